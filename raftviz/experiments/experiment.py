"""An experiment: a small file says what is done again and again, and what is measured."""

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
from raftviz.commands import language
from raftviz.commands.syntax.reader import format_duration, read_duration
from raftviz.experiments.reference import read_curves
from raftviz.experiments.spreadsheet import CsvError
from raftviz.lesson.lesson import LessonError
from raftviz.lesson.table import Source, Table
from raftviz.model.cel.expression import compiled
from raftviz.model.text.typography import normalize
from raftviz.script.parser import ScriptError, read_script
from raftviz.script.text_file import KIB, TextError, read_text

MAX_BYTES = 64 * KIB
MAX_TRIALS = 100_000
MAX_X = 1e15
MAX_SERIES = 1000
"""The most points of a figure: lines times values of x."""
SUFFIX = ".toml"
STEPS = 100
"""Points of the curve that a formula gives."""

Points = list[tuple[float, float]]
"""A curve of the figure: what stands along it, and what up."""


@dataclass(frozen=True, slots=True)
class Series:
    """Trials of the same commands: a line of the figure, or one point of it."""

    line: str
    x: float | None
    """What ``{x}`` stands for in its commands; None: nothing."""
    settings: str
    scene: tuple[str, ...]
    action: str
    until: str
    """The condition that ends a trial; empty: the action is done."""
    counts: str
    """The condition that is counted; empty: the time is measured."""
    pause: float
    """The action comes up to this many seconds after the scene, at a random moment."""
    limit: float
    """Seconds after which a trial is given up."""
    expected: float | None = None
    """What the line's formula gives."""

    @property
    def name(self) -> str:
        """The line, and the place on it."""
        return self.line if self.x is None else f"{self.line}, {number_text(self.x)}"

    def script(self, trial: int) -> tuple[str, str, str]:
        """Return the commands up to a trial's action, and those that wait for its end and count.

        The trial's number is the seed.
        """
        pause = random.Random(f"{self.name} {trial}").uniform(0, self.pause)  # noqa: S311
        wait = [f"wait {format_duration(round(pause, 9))}"] if self.pause else []
        before = [f"begin seed {trial} {self.settings}", *self.scene, *wait, self.action]
        until = f"wait {self.until} within {format_duration(self.limit)}" if self.until else ""
        return "\n".join(before), until, f"expect {self.counts}" if self.counts else ""


@dataclass(frozen=True, slots=True)
class Experiment:
    """What is measured: the cluster's time from an action until a condition holds.

    Or how often another condition holds then.
    """

    name: str
    title: str
    measure: str
    """What the numbers are, with their unit."""
    trials: int
    series: tuple[Series, ...]
    against: str = ""
    """What ``{x}`` is; empty: there is none, and the figure shows how the times are spread."""
    reference: dict[str, Points] = field(default_factory=dict)
    """Curves of somebody else's, or of formulas, by the name of the line."""
    assumed: str = ""
    """What whoever reads the results should know of how they came about."""

    @property
    def counts(self) -> bool:
        """Whether it counts in how many trials something holds, and measures no time."""
        return bool(self.series[0].counts)

    def only_line(self, number: int) -> Experiment:
        """Return the experiment reduced to one line, counted from 1. Raises LessonError."""
        lines = list(dict.fromkeys(series.line for series in self.series))
        if number > len(lines):
            raise LessonError(self.name, 1, f"there is no line {number}", f"it has {len(lines)}")
        kept = tuple(series for series in self.series if series.line == lines[number - 1])
        return replace(self, series=kept)


def names() -> list[str]:
    """Return the names of the experiments that come with the program."""
    found = (entry.name for entry in files("raftviz.experiments").iterdir())
    return sorted(name.removesuffix(SUFFIX) for name in found if name.endswith(SUFFIX))


def load(name: str) -> Experiment:
    """Return the experiment of this name, or in the file. Raises LessonError with what is wrong."""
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
    """Read an experiment; its reference is in the folder. Raises LessonError."""
    rows = _without_code_fence(text.split("\n"))
    table = Source(name, rows).toml(1, len(rows))
    against = printable(table.text("against") or "")
    xs = table.numbers("x")
    if bool(xs) != bool(against):
        right = 'write both: x = [1, 2, 5] and against = "what x is"'
        raise table.error("x" if xs else "against", "one of x and against is missing", right)
    if unfit := [x for x in xs if not 0 <= x <= MAX_X]:
        raise table.error("x", f"{unfit[0]} cannot stand in the figure", f"write 0 to {MAX_X:g}")
    if table.text("counts") and not xs:
        right = "write x and against, which the figure shows it against"
        raise table.error("counts", "there is nothing to show it against", right)
    title = printable(table.needed_text("title"))
    measure = printable(table.text("measure") or "ms")
    trials = table.number("trials", 100, 1, MAX_TRIALS)
    reference = _curves(table, folder)
    assumed = printable(" ".join((table.text("assumed") or "").split()))
    common = _Common(table)
    series: list[Series] = []
    for line in table.tables("lines"):
        if len(series) + len(xs) > MAX_SERIES:
            raise table.error("x", f"more than {MAX_SERIES} points", "use fewer values or lines")
        found = _Line(common, line)
        if any(one.line == found.name for one in series):
            raise line.error("name", f"two lines are called {found.name}", "give each its own")
        series += [found.series(x) for x in xs or (None,)]
        if xs and found.formula is not None:
            curve = reference[found.name] = _curve(found.formula, xs)
            if not all(0 <= y < math.inf for _, y in curve):
                wrong = f"`{line.text('formula')}` is negative, or has no end"
                raise line.error("formula", wrong, "write one that fits all of x")
        line.finish()
    table.finish()
    if not series:
        raise table.error("lines", "there are none", "write [[lines]] with a name and settings")
    return Experiment(name, title, measure, trials, tuple(series), against, reference, assumed)


def _without_code_fence(rows: list[str]) -> tuple[str, ...]:
    """Blank the Markdown fence around an experiment that was copied from a README or a chat."""
    filled = [index for index, row in enumerate(rows) if row.strip()]
    fences = {
        index for index in filled[:1] + filled[-1:] if re.match(r"\s*```\w*\s*$", rows[index])
    }
    return tuple("" if index in fences else row for index, row in enumerate(rows))


def number_text(number: float) -> str:
    """Return a number as one writes it: 5, or 0.05."""
    return f"{number:.9f}".rstrip("0").rstrip(".")


# --- The commands ----------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class _Row:
    """A text of the file that is a command, or becomes one."""

    table: Table
    key: str
    text: str
    before: str = ""
    """The word that makes it one."""

    def filled(self, x: float | None) -> str:
        """Return the text, with the number in its place."""
        text = self.text.replace("\n", " ")
        return text if x is None else text.replace("{x}", number_text(x))


def _check(rows: Sequence[_Row], x: float | None, servers: int) -> None:
    """Make sure that a cluster of so many servers understands these commands."""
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
    """What all lines of an experiment do."""

    def __init__(self, table: Table) -> None:
        self.settings = _Row(table, "settings", table.text("settings") or "", "begin ")
        self.scene = [_Row(table, "scene", text) for text in table.texts("scene")]
        self.action = _Row(table, "action", table.needed_text("action"))
        self.until = _Row(table, "until", table.text("until") or "", "wait ")
        self.counts = _Row(table, "counts", table.text("counts") or "", "expect ")


class _Line:
    """One line of the figure, as the file says it."""

    def __init__(self, common: _Common, table: Table) -> None:
        self.name = printable(table.needed_text("name"))
        self.formula = _formula(table, 100 if common.counts.text else 1)
        self._common = common
        self._settings = _Row(table, "settings", table.text("settings") or "", "begin ")
        self._scene = [*common.scene, *(_Row(table, "scene", one) for one in table.texts("scene"))]
        self._pause = _duration(table, "pause", "0s")
        self._limit = _duration(table, "limit", "60s")

    def series(self, x: float | None) -> Series:
        """Return its trials for this number."""
        common = self._common
        begins = [common.settings, self._settings]
        _check(begins, x, 1)
        settings = " ".join(row.filled(x) for row in begins).strip()
        begin = language.parse(f"begin {settings}")
        assert isinstance(begin, language.Begin)
        ends = [row for row in (common.until, common.counts) if row.text]
        _check([*self._scene, common.action, *ends], x, begin.servers or LabOptions().servers)
        return Series(
            self.name,
            x,
            settings,
            tuple(row.filled(x) for row in self._scene),
            common.action.filled(x),
            common.until.filled(x),
            common.counts.filled(x),
            self._pause,
            self._limit,
            None if x is None or self.formula is None else self.formula(x),
        )


def _duration(table: Table, key: str, default: str) -> float:
    text = table.text(key) or default
    if (seconds := read_duration(normalize(text).strip())) is None:
        raise table.error(key, f"{text!r} is not a duration", f'write {key} = "75ms"')
    return seconds


# --- What it is held against -------------------------------------------------------------------

_WHOLE = re.compile(r"(?<![\w.])(\d+)(?![\w.])")


def _formula(table: Table, whole: int) -> Callable[[float], float] | None:
    """Take a formula of ``x``, which is an expression of CEL; its 1 is shown as ``whole``."""
    text = table.text("formula")
    if text is None:
        return None

    def value(x: float) -> float:
        try:
            # CEL does not multiply a whole number and another one: all of them are such others.
            return whole * float(compiled(_WHOLE.sub(r"\1.0", normalize(text))).execute({"x": x}))
        except (ValueError, TypeError, RuntimeError, ArithmeticError, KeyError) as error:
            reason = f"`{text}` has no value: {str(error).splitlines()[0]}"
            raise table.error("formula", reason, 'write one such as "2 * x"', near=text) from None

    value(1.0)
    return value


def _curve(formula: Callable[[float], float], xs: Sequence[float]) -> Points:
    low, high = min(xs), max(xs)
    steps = (low + (high - low) * step / STEPS for step in range(STEPS + 1))
    return [(x, formula(x)) for x in steps]


def _curves(table: Table, folder: Path) -> dict[str, Points]:
    """Read the curves of the file that ``reference`` names, if it does."""
    file = table.text("reference")
    try:
        return {} if file is None else read_curves(folder / file)
    except (OSError, ValueError, CsvError) as error:
        right = "expected a CSV file with the columns line, fraction and ms"
        raise table.error("reference", f"{file}: {error}", right) from None
