"""Reads the published curves with which an experiment compares its results."""

from __future__ import annotations

from pathlib import Path

from raft.printable import printable
from raftviz.environment.text_file import MIB
from raftviz.experiments.spreadsheet import CsvError, Sheet

COLUMNS = ("line", "fraction", "ms")
MAX_BYTES = 4 * MIB
MIN_MS, MAX_MS = 1e-9, 1e15


def read_curves(file: Path) -> dict[str, list[tuple[float, float]]]:
    """Read named curves of (milliseconds, percent) points from CSV. Raises OSError and CsvError."""
    if file.exists() and not file.is_file():  # reading a pipe or a terminal could block forever
        raise OSError("not a regular file")
    sheet = Sheet.read(file, MAX_BYTES, COLUMNS, comment="#")
    curves: dict[str, list[tuple[float, float]]] = {}
    for line, (name, *cells) in sheet.rows():
        if name.startswith("#") or (not curves and name == COLUMNS[0]):
            continue  # a comment that a spreadsheet quoted, or a header with other names
        try:
            fraction, ms = map(sheet.number, cells)
        except ValueError as error:
            raise CsvError(line, str(error)) from None
        if not (0 <= fraction <= 1 and MIN_MS <= ms <= MAX_MS):
            raise CsvError(line, "expected a fraction from 0 to 1 and a positive time")
        curves.setdefault(printable(name), []).append((ms, 100 * fraction))
    return curves
