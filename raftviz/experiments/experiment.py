"""Parses an experiment: a TOML file that defines the commands of a trial and what to measure."""

from __future__ import annotations

import math
import random
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from importlib.resources import files
from pathlib import Path

from raft.printable import printable
from raftviz.api.options import LabOptions
from raftviz.cel.expression import Expression
from raftviz.commands import language
from raftviz.commands.syntax.reader import format_duration, read_duration
from raftviz.environment.text_file import KIB, MIB, TextError, read_text
from raftviz.experiments.spreadsheet import CsvError, Sheet
from raftviz.lesson.lesson import LessonError
from raftviz.lesson.table import Source, Table
from raftviz.model.text.typography import normalize
from raftviz.script.parser import ScriptError, read_script

MAX_BYTES = 64 * KIB
MAX_TRIALS = 100_000
MAX_X = 1e15
MAX_SERIES = 1000
"""The most data points that an experiment may define: its curves times its values of x."""
DEFAULT_TRIALS = 100
SUFFIX = ".toml"
STEPS = 100
"""The number of straight segments with which the curve of an experiment's formula is drawn."""
CURVE_COLUMNS = ("line", "fraction", "ms")
MAX_CURVES_BYTES = 4 * MIB
MIN_MS, MAX_MS = 1e-9, 1e15

Points = list[tuple[float, float]]
"""The (x, y) points of a curve."""
_Formula = Callable[[float], float]
"""The result that an experiment predicts for a value of x."""


@dataclass(frozen=True, slots=True)
class Series:
    """A group of an experiment's trials that run the same commands, each with a different seed.

    A series is one curve of the chart or, if the experiment varies ``x``, one point on a curve.
    """

    line: str
    x: float | None
    """The number that replaces ``{x}`` in this series' commands, or None if no value is varied."""
    settings: str
    scene: tuple[str, ...]
    action: str
    until: str
    """The CEL condition that ends a trial. If empty, the trial ends right after ``action``."""
    counts: str
    """A CEL condition that is tested at the end of each trial, to count how often it holds.

    If it is empty, the trials measure elapsed time instead.
    """
    pause: float
    """The longest random wait, in simulated seconds, between a trial's setup and its ``action``."""
    limit: float
    """The simulated seconds that a trial waits for its end condition before it times out."""
    expected: float | None = None
    """The result that the experiment's formula predicts at ``x``, or None without a formula."""

    @property
    def name(self) -> str:
        """The name of the series' curve in the chart, followed by ``x`` if there is one."""
        return self.line if self.x is None else f"{self.line}, {number_text(self.x)}"

    def script(self, trial: int) -> tuple[str, str, str]:
        """Return a trial's commands: its setup and action, its ``wait`` and its ``expect``.

        The last two are empty if the series has no such condition. ``trial`` is used as the seed.
        """
        pause = random.Random(f"{self.name} {trial}").uniform(0, self.pause)  # noqa: S311
        wait = [f"wait {format_duration(round(pause, 9))}"] if self.pause else []
        before = [f"begin seed {trial} {self.settings}", *self.scene, *wait, self.action]
        until = f"wait {self.until} within {format_duration(self.limit)}" if self.until else ""
        return "\n".join(before), until, f"expect {self.counts}" if self.counts else ""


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
    against = printable(table.text("against") or "")
    xs = _x_values(table, against)
    title = printable(table.needed_text("title"))
    measure = printable(table.text("measure") or "ms")
    trials = table.number("trials", DEFAULT_TRIALS, 1, MAX_TRIALS)
    published = _curves(table, folder)
    assumed = printable(" ".join((table.text("assumed") or "").split()))
    series, predicted = _lines(table, xs)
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
    )


def _x_values(table: Table, against: str) -> Sequence[float]:
    """Return the values of ``x``, if it is varied. ``against`` is the label of the x axis."""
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
    return xs


def _lines(table: Table, xs: Sequence[float]) -> tuple[list[Series], dict[str, Points]]:
    """Return the series of all ``[[lines]]``, and the curves of their formulas by line name."""
    common = _Common(table)
    series: list[Series] = []
    predicted: dict[str, Points] = {}
    for line_table in table.tables("lines"):
        if len(series) + len(xs) > MAX_SERIES:
            raise table.error("x", f"more than {MAX_SERIES} points", "use fewer values or lines")
        name = printable(line_table.needed_text("name"))
        if any(existing.line == name for existing in series):
            raise line_table.error("name", f"two lines are called {name}", "give each its own")
        line = _Line(name, line_table, common)
        series += [line.series(x) for x in xs or (None,)]
        if xs and line.formula is not None:
            predicted[name] = _formula_curve(line_table, line.formula, xs)
        line_table.finish()
    return series, predicted


def _without_code_fence(rows: list[str]) -> tuple[str, ...]:
    """Blank the Markdown fence around an experiment that was copied from a README or a chat."""
    filled = [index for index, row in enumerate(rows) if row.strip()]
    fences = {
        index for index in filled[:1] + filled[-1:] if re.match(r"\s*```\w*\s*$", rows[index])
    }
    return tuple("" if index in fences else row for index, row in enumerate(rows))


def number_text(number: float) -> str:
    """Format a number without exponent or trailing zeros: 5, or 0.05."""
    return f"{number:.9f}".rstrip("0").rstrip(".")


# --- The commands ----------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class _Row:
    """A value in an experiment's TOML file that holds a command, or the argument of one."""

    table: Table
    key: str
    text: str
    before: str = ""
    """The command word to put before ``text``, if ``text`` is only an argument."""

    def filled(self, x: float | None) -> str:
        """Return the text on one line, with ``{x}`` substituted."""
        text = self.text.replace("\n", " ")
        return text if x is None else text.replace("{x}", number_text(x))


def _check(rows: Sequence[_Row], x: float | None, servers: int) -> None:
    """Raise LessonError unless the rows are a valid script for a cluster of this size."""
    commands = [f"{row.before}{row.filled(x)}" for row in rows]
    try:
        read_script("\n".join(commands).encode(), servers)
    except ScriptError as error:
        wrong = error.problems[0]
        row = rows[wrong.line - 1]
        right = f"perhaps `{wrong.nearest}`" if wrong.nearest else "raftviz commands lists them all"
        place = max(wrong.column - 1 - len(row.before), 0)
        reason = f"`{row.filled(x)}`: {wrong.reason}"
        raise row.table.error(row.key, reason, right, near=row.text, place=place) from None


class _Common:
    """The commands that all curves of an experiment share."""

    def __init__(self, table: Table) -> None:
        self.settings = _Row(table, "settings", table.text("settings") or "", "begin ")
        self.scene = [_Row(table, "scene", text) for text in table.texts("scene")]
        self.action = _Row(table, "action", table.needed_text("action"))
        self.until = _Row(table, "until", table.text("until") or "", "wait ")
        self.counts = _Row(table, "counts", table.text("counts") or "", "expect ")


class _Line:
    """One ``[[lines]]`` table of an experiment, which defines one curve of the chart."""

    def __init__(self, name: str, table: Table, common: _Common) -> None:
        # The formula of an experiment that counts gives a probability, and the chart shows percent.
        self.formula = _formula(table, scale=100 if common.counts.text else 1)
        self._name = name
        self._common = common
        own_settings = _Row(table, "settings", table.text("settings") or "", "begin ")
        self._settings = [common.settings, own_settings]
        own_scene = [_Row(table, "scene", text) for text in table.texts("scene")]
        self._scene = common.scene + own_scene
        self._pause = _duration(table, "pause", "0s")
        self._limit = _duration(table, "limit", "60s")

    def series(self, x: float | None) -> Series:
        """Validate the commands for this value of x, and return the series. Raises LessonError."""
        common = self._common
        _check(self._settings, x, servers=1)
        settings = " ".join(row.filled(x) for row in self._settings).strip()
        servers = language.parse_settings(settings).servers or LabOptions().servers
        conditions = [row for row in (common.until, common.counts) if row.text]
        _check([*self._scene, common.action, *conditions], x, servers)
        return Series(
            line=self._name,
            x=x,
            settings=settings,
            scene=tuple(row.filled(x) for row in self._scene),
            action=common.action.filled(x),
            until=common.until.filled(x),
            counts=common.counts.filled(x),
            pause=self._pause,
            limit=self._limit,
            expected=None if x is None or self.formula is None else self.formula(x),
        )


def _duration(table: Table, key: str, default: str) -> float:
    text = table.text(key) or default
    if (seconds := read_duration(normalize(text).strip())) is None:
        raise table.error(key, f"{text!r} is not a duration", f'write {key} = "75ms"')
    return seconds


# --- Reference curves --------------------------------------------------------------------------

_WHOLE = re.compile(r"(?<![\w.])(\d+)(?![\w.])")


def _formula(table: Table, scale: int) -> _Formula | None:
    """Compile the table's ``formula``, a CEL expression of ``x``, multiplied by ``scale``."""
    text = table.text("formula")
    if text is None:
        return None

    def value(x: float) -> float:
        try:
            # CEL cannot mix integers with doubles, so turn every integer literal into a double.
            return scale * float(Expression(_WHOLE.sub(r"\1.0", normalize(text))).execute({"x": x}))
        except (ValueError, TypeError, RuntimeError, ArithmeticError, KeyError) as error:
            reason = f"`{text}` has no value: {str(error).splitlines()[0]}"
            raise table.error("formula", reason, 'write one such as "2 * x"', near=text) from None

    value(1.0)  # reports an invalid formula even if x is not varied
    return value


def _formula_curve(table: Table, formula: _Formula, xs: Sequence[float]) -> Points:
    """Sample the table's formula evenly over the range of ``xs``. Raises LessonError."""
    low = min(xs)
    span = max(xs) - low
    steps = (low + span * step / STEPS for step in range(STEPS + 1))
    curve = [(x, formula(x)) for x in steps]
    if not all(0 <= y < math.inf for _, y in curve):
        wrong = f"`{table.text('formula')}` is negative or infinite"
        raise table.error("formula", wrong, "write one that fits all of x")
    return curve


def _curves(table: Table, folder: Path) -> dict[str, Points]:
    """Load the published curves from the CSV file that the key ``reference`` names, if any."""
    file = table.text("reference")
    try:
        return {} if file is None else read_curves(folder / file)
    except (OSError, ValueError, CsvError) as error:
        right = "expected a CSV file with the columns line, fraction and ms"
        raise table.error("reference", f"{file}: {error}", right) from None


def read_curves(file: Path) -> dict[str, Points]:
    """Read named curves of (milliseconds, percent) points from CSV. Raises OSError and CsvError."""
    if file.exists() and not file.is_file():  # reading a pipe or a terminal could block forever
        raise OSError("not a regular file")
    sheet = Sheet.read(file, MAX_CURVES_BYTES, CURVE_COLUMNS, comment="#")
    curves: dict[str, Points] = {}
    for line, (name, *cells) in sheet.rows():
        if name.startswith("#") or (not curves and name == CURVE_COLUMNS[0]):
            continue  # a comment that a spreadsheet quoted, or a header with other names
        try:
            fraction, ms = map(sheet.number, cells)
        except ValueError as error:
            raise CsvError(line, str(error)) from None
        if not (0 <= fraction <= 1 and MIN_MS <= ms <= MAX_MS):
            raise CsvError(line, "expected a fraction from 0 to 1 and a positive time")
        curves.setdefault(printable(name), []).append((ms, 100 * fraction))
    return curves
