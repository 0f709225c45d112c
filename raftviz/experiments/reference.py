"""The published curves that an experiment is compared with."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

from raft.printable import printable
from raftviz.environment.text_file import MIB
from raftviz.experiments.spreadsheet import CsvError, Sheet

CURVE_COLUMNS = ("line", "fraction", "ms")
COMMENT = "#"
MAX_CURVES_BYTES = 4 * MIB
MIN_MS, MAX_MS = 1e-9, 1e15
HALF = 50.0
"""The percentage of the trials that have ended at the median."""

Points = list[tuple[float, float]]
"""The (x, y) points of a curve."""


def read_curves(file: Path, warn: Callable[[str], object]) -> dict[str, Points]:
    """Read named curves of (milliseconds, percent) points, each in order of time.

    ``warn`` is told of whatever the curves leave out. Raises OSError and CsvError.
    """
    if file.exists() and not file.is_file():  # reading a pipe or a terminal could block forever
        raise OSError("not a regular file")
    sheet = Sheet.read(file, MAX_CURVES_BYTES, CURVE_COLUMNS, comment=COMMENT)
    curves: dict[str, set[tuple[float, float]]] = {}
    for line, (name, *cells) in sheet.rows():
        if name.startswith(COMMENT):
            continue  # a comment that a spreadsheet quoted
        try:
            fraction, ms = map(sheet.number, cells)
        except ValueError as error:
            if curves or name != CURVE_COLUMNS[0]:
                raise CsvError(line, str(error)) from None
            warn(f"line {line} has other headings; its columns are read as line, fraction and ms")
            continue
        if not (0 <= fraction <= 1 and MIN_MS <= ms <= MAX_MS):
            raise CsvError(line, "expected a fraction from 0 to 1 and a positive time")
        points = curves.setdefault(printable(name), set())
        point = ms, 100 * fraction
        if point in points:
            warn(f"line {line} repeats a point, which counts once")
        points.add(point)
    for remark in sheet.unread():
        warn(remark)
    if not curves:
        warn("it has no points")
    return {name: sorted(points) for name, points in curves.items()}


def median(points: Points) -> float | None:
    """Return the time at which a cumulative distribution reaches 50 %, if its points show that.

    Between two points, the curve is taken to be straight.
    """
    if _falls(points):
        return None
    for ms, percent in points:
        if percent == HALF:
            return ms
    for (early, low), (late, high) in pairwise(points):
        if low < HALF < high:
            return early + (late - early) * (HALF - low) / (high - low)
    return None


def why_no_median(points: Points) -> str:
    """Return the reason why ``median`` is None for a curve."""
    if _falls(points):
        return "its fractions fall as its times rise"
    return "all its fractions are on one side of 0.5"


def _falls(points: Points) -> bool:
    return any(later < earlier for (_, earlier), (_, later) in pairwise(points))
