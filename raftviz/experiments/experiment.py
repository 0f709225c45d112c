"""Parses an experiment: a TOML file that defines the commands of a trial and what to measure."""

from __future__ import annotations

import difflib
import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from importlib.resources import files
from pathlib import Path

from raft.printable import printable
from raftviz.environment.text_file import KIB, TextError, read_text
from raftviz.experiments.formula import formula_curve
from raftviz.experiments.lines import CommonCommands, ExperimentLine, Warn, X
from raftviz.experiments.reference import COMMENT, Points, median, read_curves, why_no_median
from raftviz.experiments.series import Series, number_text
from raftviz.experiments.spreadsheet import CsvError
from raftviz.lesson.lesson import LessonError
from raftviz.lesson.table import Source, Table

MAX_BYTES = 64 * KIB
MAX_TRIALS = 100_000
MAX_X = 1e15
MAX_SERIES = 1000
"""The most data points that an experiment may define: its curves times its values of x."""
DEFAULT_TRIALS = 100
SUFFIX = ".toml"
MAX_WARNINGS = 100
"""The most warnings that are kept. A reference file can deserve one for each row."""


@dataclass(frozen=True, slots=True)
class Experiment:
    """A measurement of the simulated time from an action until a condition holds, over many trials.

    With ``counts``, it measures instead how often a second condition holds at that moment.
    """

    name: str
    title: str
    measure: str
    """The label of the measured quantity, with its unit."""
    trials: int
    series: tuple[Series, ...]
    against: str = ""
    """The label of the x axis. If empty, the chart is the cumulative distribution of the times."""
    reference: dict[str, Points] = field(default_factory=dict)
    """The published or calculated points to compare with the results, by the name of the curve."""
    assumed: str = ""
    """A note on the experiment's assumptions, written for the reader of its results."""
    warnings: tuple[str, ...] = ()
    """The parts of the file that are ignored, or have another effect than they seem to."""

    @property
    def counts(self) -> bool:
        """Whether the experiment counts how often a condition holds, instead of measuring time."""
        return bool(self.series[0].counts)

    def only_line(self, number: int) -> Experiment:
        """Return the experiment with only its curve ``number`` (from 1). Raises LessonError."""
        lines = list(dict.fromkeys(series.line for series in self.series))
        if number > len(lines):
            raise LessonError(self.name, 1, f"there is no line {number}", f"it has {len(lines)}")
        kept = tuple(series for series in self.series if series.line == lines[number - 1])
        return replace(self, series=kept)


def names() -> list[str]:
    """Return the names of the built-in experiments."""
    found = (entry.name for entry in files("raftviz.experiments").iterdir())
    return sorted(name.removesuffix(SUFFIX) for name in found if name.endswith(SUFFIX))


def load(name: str) -> Experiment:
    """Load a built-in experiment by name, or a file by path. Raises LessonError."""
    folder = Path(str(files("raftviz.experiments")))
    path = folder / f"{name}{SUFFIX}" if name in names() else Path(name)
    try:
        text = read_text(path, MAX_BYTES)
    except OSError as error:
        right = f"name a file, or one of {', '.join(names())}"
        raise LessonError(name, 1, f"cannot be read: {error.strerror}", right) from None
    except TextError as error:
        raise LessonError(name, error.line, error.reason, error.remedy) from None
    return parse(path.stem, text, path.parent)


def parse(name: str, text: str, folder: Path = Path()) -> Experiment:
    """Parse an experiment whose reference file is relative to ``folder``. Raises LessonError."""
    rows = _without_code_fence(text.split("\n"))
    table = Source(name, rows).toml(1, len(rows))
    warnings: dict[str, None] = {}

    def warn(remark: LessonError) -> None:
        is_full = len(warnings) >= MAX_WARNINGS
        warnings["there are more; correct these first" if is_full else str(remark)] = None

    against = printable(table.text("against") or "")
    xs = _x_values(table, against, warn)
    title = printable(table.needed_text("title"))
    measure = printable(table.text("measure") or ("%" if table.text("counts") else "ms"))
    trials = table.number("trials", DEFAULT_TRIALS, 1, MAX_TRIALS)
    assumed = printable(" ".join((table.text("assumed") or "").split()))
    series, predicted = _lines(table, xs, warn)
    published = _published_curves(table, folder, series, predicted, warn)
    table.finish()
    if not series:
        raise table.error("lines", "there are none", "write [[lines]] with a name and settings")
    return Experiment(
        name=name,
        title=title,
        measure=measure,
        trials=trials,
        series=tuple(series),
        against=against,
        reference=published | predicted,
        assumed=assumed,
        warnings=tuple(warnings),
    )


def _x_values(table: Table, against: str, warn: Warn) -> Sequence[float]:
    """Return the distinct values of ``x``, if it is varied. ``against`` labels the x axis."""
    xs = table.numbers("x")
    if bool(xs) != bool(against):
        right = 'write both: x = [1, 2, 5] and against = "what x is"'
        raise table.error("x" if xs else "against", "one of x and against is missing", right)
    for x in xs:
        if not 0 <= x <= MAX_X:
            raise table.error("x", f"{x} is out of range", f"write 0 to {MAX_X:g}")
    if table.text("counts") and not xs:
        right = "write x and against, which the figure shows it against"
        raise table.error("counts", "there is nothing to show it against", right)
    if len(xs) > MAX_SERIES:
        raise table.error("x", f"more than {MAX_SERIES} points", "use fewer values or lines")
    for x in xs:
        if float(number_text(x)) != x:
            warn(table.error("x", f"{x} is rounded to {number_text(x)}", "use a smaller unit"))
    for text, count in Counter(map(number_text, xs)).items():
        if count > 1:
            warn(table.error("x", f"{text} is repeated, and is measured once", "write it once"))
    return list({number_text(x): x for x in xs}.values())


def _lines(table: Table, xs: Sequence[float], warn: Warn) -> tuple[list[Series], dict[str, Points]]:
    """Return the series of all ``[[lines]]``, and the curves of their formulas by line name."""
    common = CommonCommands(table)
    uses_x = False
    series: list[Series] = []
    predicted: dict[str, Points] = {}
    for line_table in table.tables("lines"):
        if len(series) + len(xs) > MAX_SERIES:
            raise table.error("x", f"more than {MAX_SERIES} points", "use fewer values or lines")
        name = printable(line_table.needed_text("name"))
        if any(existing.line == name for existing in series):
            raise line_table.error("name", f"two lines are called {name}", "give each its own")
        line = ExperimentLine(name, line_table, common, warn)
        uses_x = uses_x or line.uses_x
        series += [line.series(x) for x in xs or (None,)]
        if line.formula is not None and not xs:
            warn(line_table.error("formula", "it has no effect without x", "write x and against"))
        elif line.formula is not None:
            predicted[name] = formula_curve(line_table, line.formula, xs)
        line_table.finish()
    if xs and not uses_x:
        warn(table.error("x", "no command depends on it", f"write {X} where it belongs"))
    return series, predicted


def _without_code_fence(rows: list[str]) -> tuple[str, ...]:
    """Blank the Markdown fence around an experiment that was copied from a README or a chat."""
    filled = [index for index, row in enumerate(rows) if row.strip()]
    fences = {
        index for index in filled[:1] + filled[-1:] if re.match(r"\s*```\w*\s*$", rows[index])
    }
    return tuple("" if index in fences else row for index, row in enumerate(rows))


# --- The reference file --------------------------------------------------------------------------


def _published_curves(
    table: Table,
    folder: Path,
    series: Sequence[Series],
    predicted: Mapping[str, Points],
    warn: Warn,
) -> dict[str, Points]:
    """Return the curves of the file that the key ``reference`` names, as far as they are shown."""
    file = table.text("reference")
    if file is None:
        return {}
    columns = "expected a CSV file with the columns line, fraction and ms"

    def remark(wrong: str, right: str = columns) -> None:
        warn(table.error("reference", f"{file}: {wrong}", right))

    try:
        curves = read_curves(folder / file, remark)
    except (OSError, ValueError, CsvError) as error:
        raise table.error("reference", f"{file}: {error}", columns) from None
    if any(each.x is not None and not each.counts for each in series):
        remark("a chart of times against x cannot show its fractions", "write a formula instead")
        return {}
    lines = {each.line: each for each in series}
    for name in lines:
        if name.startswith(COMMENT):
            remark(f"any rows for {name} are comments", f"begin no name with {COMMENT}")
    shown: dict[str, Points] = {}
    for name, points in curves.items():
        if name not in lines:
            remark(f"the curve {name} is ignored, as no line has that name", _meant(name, lines))
        elif name in predicted:
            remark(f"the curve {name} is ignored, as its line has a formula", "keep one of them")
        else:
            shown[name] = points
            if lines[name].x is None and median(points) is None:
                remark(f"the curve {name} has no median", why_no_median(points))
    return shown


def _meant(name: str, lines: Iterable[str]) -> str:
    near = difflib.get_close_matches(name, lines, 1)
    return f"did you mean {near[0]}?" if near else "name it as one of the [[lines]]"
