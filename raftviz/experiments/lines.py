"""Reads the commands of an experiment's ``[[lines]]`` into series."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from raftviz.api.options import LabOptions
from raftviz.commands import language
from raftviz.commands.scripts import Expect
from raftviz.commands.settings import SETTINGS
from raftviz.commands.syntax.reader import read_duration
from raftviz.experiments.formula import read_formula
from raftviz.experiments.seeding import stated_seed, trial_seed
from raftviz.experiments.series import Series, number_text
from raftviz.lesson.lesson import LessonError
from raftviz.lesson.table import Table
from raftviz.model.text.quoting import blanked
from raftviz.model.text.typography import normalize
from raftviz.script.parser import ScriptError, read_script

X = "{x}"
"""What stands for the value of x in a command."""

Warn = Callable[[LessonError], None]
"""A function that reports a part of an experiment that is ignored, or is read another way."""

_COMMENT = re.compile(r"(?<!\S)#(?!\d).*", re.DOTALL)
_WITHIN = re.compile(r"\bwithin\b", re.IGNORECASE)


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
        return text if x is None else text.replace(X, number_text(x))

    def command(self, x: float | None) -> str:
        return f"{self.before}{self.filled(x)}"

    def remark(self, wrong: str, right: str) -> LessonError:
        """Return an error or a warning about this row."""
        return self.table.error(self.key, wrong, right, near=self.text)


def _check(rows: Sequence[_Row], x: float | None, servers: int, warn: Warn) -> None:
    """Raise LessonError unless the rows are a valid script for a cluster of this size."""
    commands = [row.command(x) for row in rows]
    try:
        lines = read_script("\n".join(commands).encode(), servers)
    except ScriptError as error:
        wrong = error.problems[0]
        row = rows[wrong.line - 1]
        right = f"perhaps `{wrong.nearest}`" if wrong.nearest else "raftviz commands lists them all"
        place = max(wrong.column - 1 - len(row.before), 0)
        reason = f"`{row.filled(x)}`: {wrong.reason}"
        raise row.table.error(row.key, reason, right, near=row.text, place=place) from None
    for problem in (problem for line in lines for problem in line.impossible):
        warn(rows[problem.line - 1].remark(problem.reason, "correct the condition"))


class CommonCommands:
    """The commands that all curves of an experiment share."""

    def __init__(self, table: Table) -> None:
        self.settings = _Row(table, "settings", table.text("settings") or "", "begin ")
        self.scene = [_Row(table, "scene", text) for text in table.texts("scene")]
        self.action = _Row(table, "action", table.needed_text("action"))
        self.until = _Row(table, "until", table.text("until") or "", "wait ")
        self.counts = _Row(table, "counts", table.text("counts") or "", "expect ")


class ExperimentLine:
    """One ``[[lines]]`` table of an experiment, which defines one curve of the chart."""

    def __init__(self, name: str, table: Table, common: CommonCommands, warn: Warn) -> None:
        # The formula of an experiment that counts gives a probability, and the chart shows percent.
        self.formula = read_formula(table, scale=100 if common.counts.text else 1)
        self._name = name
        self._table = table
        self._common = common
        self._warn = warn
        own_settings = _Row(table, "settings", table.text("settings") or "", "begin ")
        self._settings = [common.settings, own_settings]
        own_scene = [_Row(table, "scene", text) for text in table.texts("scene")]
        self._scene = common.scene + own_scene
        self._pause = _duration(table, "pause", "0s")
        self._limit = _duration(table, "limit", "60s")
        self._rows = [*self._settings, *self._scene, common.action, common.until, common.counts]
        self.uses_x = any(X in row.text for row in self._rows)
        if table.has("limit") and not common.until.text:
            warn(table.error("limit", "it has no effect without until", "write until"))

    def series(self, x: float | None) -> Series:
        """Validate the commands for this value of x, and return the series. Raises LessonError."""
        common = self._common
        _check(self._settings, x, 1, self._warn)
        literal = Series(
            line=self._name,
            x=x,
            settings=" ".join(row.filled(x) for row in self._settings).strip(),
            scene=tuple(row.filled(x) for row in self._scene),
            action=common.action.filled(x),
            until=common.until.filled(x),
            counts=common.counts.filled(x),
            pause=self._pause,
            limit=self._limit,
            varies_seeds=False,
        )
        settings = self._joined_settings(x)
        servers = language.parse_settings(settings).servers or LabOptions().servers
        conditions = [row for row in (common.until, common.counts) if row.text]
        _check([*self._scene, common.action, *conditions], x, servers, self._warn)
        self._warn_of_settings(x)
        self._warn_of_commands(x)
        until, limit = self._until_and_limit(x)
        series = replace(
            literal,
            settings=settings,
            until=until,
            limit=limit,
            expected=None if x is None or self.formula is None else self.formula(x),
            varies_seeds=True,
        )
        return series if series.script(1) == literal.script(1) else replace(series, literal=literal)

    def _joined_settings(self, x: float | None) -> str:
        """Return the common settings and then the line's own, which no comment may swallow."""
        common, own = (row.filled(x) for row in self._settings)
        return f"{_COMMENT.sub('', common) if own else common} {own}".strip()

    def _until_and_limit(self, x: float | None) -> tuple[str, float]:
        """Return the end condition alone, and its time limit. Raises LessonError."""
        row = self._common.until
        if not row.text:
            return "", self._limit
        wait = language.parse(row.command(x))
        if not isinstance(wait, Expect):
            raise row.remark(f"`{row.text}` is no condition", 'write one such as "leaders == 1"')
        code = blanked(normalize(row.filled(x)))
        if not _WITHIN.search(_COMMENT.sub("", code)):
            return wait.condition if _COMMENT.search(code) else row.filled(x), self._limit
        if not self._table.has("limit"):
            return wait.condition, wait.within
        self._warn(self._table.error("limit", "it replaces the within of until", "write only one"))
        return wait.condition, self._limit

    def _warn_of_settings(self, x: float | None) -> None:
        """Warn of a setting that a later one cancels. A line may replace a common single value."""
        common, own = (
            Counter(normalize(_COMMENT.sub("", row.filled(x))).lower().split())
            for row in self._settings
        )
        for setting in SETTINGS:
            keyword = setting.keyword or ""
            if not setting.repeatable and max(common[keyword], own[keyword]) > 1:
                row = self._settings[0] if common[keyword] > 1 else self._settings[1]
                self._warn(row.remark(f"only the last {keyword} has an effect", "write it once"))

    def _warn_of_commands(self, x: float | None) -> None:
        for row in self._rows:
            if x is None and X in row.text:
                self._warn(row.remark(f"{X} is not replaced", "write x and against"))
            if (seed := stated_seed(row.command(x))) is not None:
                seeds = f"{trial_seed(seed, 1)}, {trial_seed(seed, 2)}, …"
                wrong = f"seed {seed} would make all trials alike, so they use the seeds {seeds}"
                self._warn(row.remark(wrong, "without a seed, they use 1, 2, …"))


def _duration(table: Table, key: str, default: str) -> float:
    text = table.text(key) or default
    if (seconds := read_duration(normalize(text).strip())) is None:
        raise table.error(key, f"{text!r} is not a duration", f'write {key} = "75ms"')
    return seconds
