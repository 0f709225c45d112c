"""A run as what led to each of its moments: if that happens once more, the run is there again.

Or another one is: with one thing changed, people see what came of it.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from itertools import takewhile
from typing import NamedTuple

from raft.core.events import Role, RoleChanged
from raft.printable import printable
from raftviz.api.lab import RecordingError
from raftviz.api.options import LabOptions, options_of
from raftviz.commands.begin import NOW, Fork
from raftviz.commands.language import (
    BeginCommand,
    Command,
    CommandError,
    LabCommand,
    ScriptCommand,
    parse,
)
from raftviz.commands.syntax.reader import MAX_ECHO
from raftviz.model import events as ev
from raftviz.model.text.events import clock_text
from raftviz.model.trace import TraceEntry, change_of
from raftviz.recording.chapters import Chapter, last_cluster, recorded_events
from raftviz.recording.legacy_commands import with_current_commands
from raftviz.recording.verification import RecordedTrace

MAX_LISTED = 8
"""Commands that are named if the one that is meant is not among them."""
OTHER_PROGRAMS = "it ran with --program, and no recording starts programs: export a scenario"


class LoggedCommand(NamedTuple):
    """A command as it was given."""

    simulated_time: float
    """When, by the machine's clock ..."""
    time: float
    """... and by the cluster's, in seconds."""
    after: int
    """How many events there had been since the cluster began."""
    number: int
    """Its place among all commands, from 1; 0: it may be a script of several."""
    text: str
    leader: int = 0
    """Who led then, or had led last; 0: nobody yet."""

    def is_meant(self, wanted: str) -> bool:
        """Tell whether it has this number or says this; its server may be called the leader."""
        named = re.sub(r"\bleader\b", str(self.leader), wanted)
        return wanted == str(self.number) or any(
            _says_the_same(self.text, one) for one in (wanted, named)
        )


@dataclass(frozen=True, slots=True)
class ReplayPlan:
    """What led to a moment of a cluster."""

    options: LabOptions
    submissions: tuple[LoggedCommand, ...]
    """All that was given. If it is given again just like this, each event is the same."""
    lines: tuple[LoggedCommand, ...]
    """Each command of it by itself."""
    time: float
    """The moment, by the cluster's clock ..."""
    event: int | None = None
    """... or right after this many events."""
    added: tuple[float, str] | None = None
    """A command that was not given then, and when it is, by the cluster's clock."""
    trace: RecordedTrace | None = None
    """What the replay must reproduce, if the plan comes unchanged from a recording."""
    baseline: ReplayPlan | None = None
    """The unchanged plan, if this one changes a recorded run. Unless the baseline reproduces its
    trace, a difference from the recording cannot be attributed to the change."""
    programs: tuple[ev.Program, ...] = ()
    """The programs that the recording names. They are data: only ``options`` can start one."""

    @classmethod
    def of(cls, events: Iterable[ev.Event]) -> ReplayPlan:
        """Return what led to the end of a recorded cluster. Raises RecordingError."""
        orders: list[LoggedCommand] = []
        changes: list[TraceEntry] = []
        options, now, leader, release = LabOptions(), 0.0, 0, ""
        programs: tuple[ev.Program, ...] = ()
        for count, event in enumerate(with_current_commands(events)):
            now = event.virtual_time
            if (change := change_of(event)) is not None:
                changes.append(change)
            if isinstance(event.what, ev.LabStarted):
                release, programs = event.what.version, event.what.programs
                options = options_of(event.what)
            elif isinstance(event.what, RoleChanged) and event.what.role is Role.LEADER:
                leader = event.source
            elif isinstance(event.what, ev.CommandBegun):
                number, text = event.what.number, event.what.text
                if not isinstance(_recorded_command(text), ScriptCommand):
                    orders.append(
                        LoggedCommand(event.monotonic_time, now, count, number, text, leader)
                    )
        trace = RecordedTrace(tuple(changes), now, release)
        return cls(options, tuple(orders), tuple(orders), now, trace=trace, programs=programs)

    @classmethod
    def recorded(cls, chapters: Iterable[Chapter], fork: Fork) -> ReplayPlan:
        """Return what led to the moment of a fork, in whichever recorded cluster that is.

        Nothing is ``changed`` yet. Raises RecordingError and ValueError.
        """
        end = fork.event or math.inf
        cluster = last_cluster([chapter for chapter in chapters if chapter.first < end])
        if not cluster or not cluster[0].is_beginning:
            raise ValueError("the beginning of that cluster is no longer remembered")
        # By its time, not by counting events: what scripts waited for is not given again.
        known = cls.of(takewhile(lambda event: event.sequence <= end, recorded_events(cluster)))
        return known.up_to(fork.time)

    def share(self, events: int, now: float) -> float:
        """Return how much of it is done after these events, at this time of the cluster."""
        done, all_of_it = (now, self.time) if self.event is None else (events, self.event)
        return min(done / all_of_it, 1.0) if all_of_it else 1.0

    def up_to(self, time: float, event: int | None = None) -> ReplayPlan:
        """Return what led to an earlier moment, or right behind an event. Raises ValueError."""
        if event is not None:
            return replace(self._given(lambda one: one.after < event), event=event)
        if time == NOW:
            return self
        if round(time - self.time, 3) > 0:  # people are shown milliseconds
            raise ValueError(f"it is only {clock_text(self.time)}")
        time, earlier = min(time, self.time), self._given(lambda one: one.time <= time)
        return replace(earlier, time=time, trace=self.trace and self.trace.before(time))

    def _given(self, is_early: Callable[[LoggedCommand], bool]) -> ReplayPlan:
        orders, lines = [*filter(is_early, self.submissions)], tuple(filter(is_early, self.lines))
        last, late = lines[-1:], self.lines[len(lines) :]
        # The lines of a script follow each other at once: no freezing could come between two.
        if orders and last and late and last[0].simulated_time == late[0].simulated_time:
            orders[-1] = _cut(orders[-1], lines, late[0])
        return replace(self, submissions=tuple(orders), lines=lines)

    def changed(self, fork: Fork) -> ReplayPlan:
        """Return it with what is otherwise in a fork. Raises ValueError."""
        options, orders = replace(self.options, **fork.changed.settings), self.submissions
        if fork.without:
            orders = _without(self._line(fork.without), self.lines, orders)
        if fork.added is not None:
            _check(*fork.added, self.time)
        changed = replace(self, options=options, submissions=orders, added=fork.added)
        if self.trace is None or changed == self:
            return changed
        return replace(changed, trace=None, baseline=self)

    def _line(self, wanted: str) -> LoggedCommand:
        """Return the last command with this number, or that says this. Raises ValueError."""
        for one in reversed(self.lines):
            if one.is_meant(wanted):
                return one
        given = ", ".join(f"{one.number} {one.text}" for one in self.lines[-MAX_LISTED:])
        raise ValueError(f"no such command was given up to there; the last ones: {given or 'none'}")


@dataclass(frozen=True, slots=True)
class ForkRequest:
    """What a laboratory needs to go on from a moment of a recording."""

    plan: ReplayPlan
    chapters: list[Chapter]
    """All that is recorded: the new laboratory remembers it."""
    after: int
    """The number of the last event of that."""


def as_it_was(time: float) -> str:
    """Say that a fork has reached its moment, in seconds of the cluster's time."""
    return f"as it was at {clock_text(time)}; time stands still"


def too_late(moment: float, end: float) -> str:
    """Say that a command cannot be added at a moment, since the fork ends before."""
    return f"{clock_text(moment)} is after the moment of the fork, {clock_text(end)}"


def _recorded_command(text: str) -> Command:
    try:
        return parse(text)
    except CommandError as error:
        shown = printable(text, MAX_ECHO)
        raise RecordingError(f"it has the unknown command `{shown}`: {error.reason}") from None


def _cut(
    script: LoggedCommand, given: tuple[LoggedCommand, ...], late: LoggedCommand
) -> LoggedCommand:
    """Return a script up to a line that comes too late; before it those were ``given``."""
    rows, done = script.text.split("\n"), 0
    for line in given:
        if line.after >= script.after and line.text in rows[done:]:
            done = rows.index(line.text, done) + 1
    if late.text not in rows[done:]:
        return script
    return script._replace(text="\n".join(rows[:done]) + "\n")


def _without(
    line: LoggedCommand, given: tuple[LoggedCommand, ...], orders: tuple[LoggedCommand, ...]
) -> tuple[LoggedCommand, ...]:
    """Leave out one of the commands that were ``given``: alone, or as a line of a script."""
    for place, order in reversed(list(enumerate(orders))):
        lines = order.text.split("\n")
        equal = [row for row, text in enumerate(lines) if text == line.text]
        if order.after <= line.after and equal:
            before = sum(
                one.text == line.text and order.after <= one.after < line.after for one in given
            )
            del lines[equal[min(before, len(equal) - 1)]]
            text = "\n".join([*lines, ""])  # what is left of a script is still one
            rest = (order._replace(text=text),) if text.strip() else ()
            return (*orders[:place], *rest, *orders[place + 1 :])
    return orders


def _says_the_same(one: str, other: str) -> bool:
    try:
        return parse(one) == parse(other)
    except CommandError:
        return False


def _check(moment: float, text: str, end: float) -> None:
    """Raise ValueError for a command that cannot be added at this moment."""
    try:
        command = parse(text)
    except CommandError as error:
        raise ValueError(str(error)) from None
    if not isinstance(command, LabCommand) or isinstance(command, BeginCommand):
        raise ValueError(f"{text.split()[0]} does nothing to the cluster")
    if moment > end:
        raise ValueError(too_late(moment, end))
