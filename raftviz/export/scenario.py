"""Exports a recording as a scenario: a script for ``raftviz run`` that repeats the run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from raft.printable import printable
from raft.system import shell
from raftviz.api.lab import RecordingError
from raftviz.api.options import options_of
from raftviz.api.shebang import shebang_line
from raftviz.commands.language import Command, parse
from raftviz.commands.members import MemberCommand
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.syntax.reader import MAX_LENGTH, CommandError, format_duration
from raftviz.commands.time import Advance, FreezeAt, RunUntil, StepCommand, StepUntil, TimeCommand
from raftviz.model import events as ev
from raftviz.model.simulation import simulation_of
from raftviz.recording.legacy_commands import with_current_commands
from raftviz.script.parser import MAX_BYTES, SESSION_COMMENT

NANOSECOND = 9
"""The number of decimal places to which times in seconds are rounded in the script. Timers less
than a nanosecond apart fire together, so more digits would not matter."""
_MICROSECOND = 1e-6
_MOVES_TIME = StepCommand, StepUntil, Advance, RunUntil


def scenario(events: Iterable[ev.Event], end: float | None = None) -> Iterator[str]:
    """Yield the lines of the script. Raises RecordingError if the run cannot be replayed.

    Refused commands are omitted, because they would abort the script. A change that failed only
    later stays, because the cluster has worked on it meanwhile. The script runs until the time
    ``end``, by default that of the last event.
    """
    lines = list(_lines(with_current_commands(events), end))
    if sum(len(line.encode()) + 1 for line in lines) > MAX_BYTES:
        raise RecordingError(f"its commands exceed the {MAX_BYTES} bytes that a script may have")
    yield from lines


def _lines(events: Iterable[ev.Event], end: float | None) -> Iterator[str]:
    steps = _Steps()
    now = 0.0
    for event in events:
        now = event.virtual_time
        match event.what:
            case ev.LabStarted():
                steps.start(event.what)
                yield from _opening(event.what)
            case ev.CommandBegun(number, text):
                steps.command(number, text, now)
            case ev.CommandGiven(ok=True, number=number):
                steps.done(number)
            case ev.CommandGiven(ok=False, number=number):
                steps.refused(number, now)
            case ev.ClockChanged(rate=rate):
                steps.clock(now, runs=rate > 0)
    lines = list(steps.lines(now if end is None else end))
    yield from lines or ["wait 0s"]  # a script needs a command


def _escaped(command: Command, typed: str) -> str:
    """Return a command as typed, or with escapes if it has characters that are not printable."""
    if printable(typed) == typed:
        return typed
    escaped = printable(str(command))  # a condition is formatted as it was typed
    if len(escaped) > MAX_LENGTH:
        raise RecordingError(f"with escapes, `{printable(typed, 40)}` is too long for a script")
    return escaped


def _opening(began: ev.LabStarted) -> Iterator[str]:
    yield shebang_line(options_of(began))
    yield f"# {SESSION_COMMENT}"
    protocol = " --maelstrom" if began.maelstrom else ""
    for program in began.programs:
        given = printable(shell.join([f"{program.server or 'all'}={program.command}"]))
        yield f"# no file starts other programs: give --program {given}{protocol}"
    if began.machine:
        yield f"# no file runs code: give --machine {printable(shell.join([began.machine]))}"
    yield ""


@dataclass(slots=True, eq=False)
class _Step:
    """A line of the script, and the moment at which it is given."""

    text: str
    time: float
    is_frozen: bool
    """Whether time was frozen at that moment, so that the line needs no ``wait`` before it."""
    command: Command | None = None
    """The recorded command, if the line stands for one."""

    def let_time_run(self) -> None:
        """Replace a command that moves time, such as ``advance``, with running time."""
        self.text = "thaw" if self.is_frozen else ""


class _Steps:
    """A builder that collects a run's commands and their times, and yields them as script lines."""

    def __init__(self) -> None:
        self._steps: list[_Step] = []
        self._omitted: set[_Step] = set()
        self._unanswered: dict[int, _Step] = {}
        """The commands in flight, by number."""
        self._runs = True
        self._can_leave_pending = False
        """Whether a change of the members or of the leader can begin in frozen time."""
        self._earliest_end = 0.0
        """Just after the last change failed. A wait ends before the events of its last instant."""

    def start(self, began: ev.LabStarted) -> None:
        simulation = simulation_of(began.simulation)
        self._can_leave_pending = simulation.changes_members_while_frozen and not began.real_time

    def command(self, number: int, text: str, now: float) -> None:
        """Record the start of a command."""
        try:
            command = parse(text)
        except CommandError:
            return
        if isinstance(command, ScriptCommand | FreezeAt):  # `wait until` replaces these
            return
        line = _escaped(command, text.strip())
        step = _Step(line, now, is_frozen=not self._runs, command=command)
        self._steps.append(step)
        self._unanswered[number] = step

    def done(self, number: int) -> None:
        """Record that a command was accepted."""
        self._unanswered.pop(number, None)

    def refused(self, number: int, now: float) -> None:
        """Omit a command. If it had an effect before it gave up, keep that effect."""
        step = self._unanswered.pop(number, None)
        if step is None:
            return
        has_frozen_time = not step.is_frozen and not self._runs
        is_failed_change = isinstance(step.command, MemberCommand) and now > step.time
        if is_failed_change and self._can_leave_pending and not step.is_frozen:
            self._leave_pending(step)
            self._earliest_end = now + _MICROSECOND
        elif isinstance(step.command, _MOVES_TIME) and (now > step.time or has_frozen_time):
            step.let_time_run()
            if not self._runs:
                self._steps.append(_Step("freeze", now, is_frozen=False))
        else:
            self._omitted.add(step)

    def _leave_pending(self, step: _Step) -> None:
        """Give a change in frozen time, so that the script does not wait for its failure."""
        position = self._steps.index(step)
        freeze = _Step("freeze", step.time, is_frozen=False)
        thaw = _Step("thaw", step.time, is_frozen=True)
        self._steps[position : position + 1] = freeze, step, thaw

    def clock(self, now: float, *, runs: bool) -> None:
        """Record a freeze or a thaw. If no command caused it, add one to the script."""
        in_flight = (step.command for step in self._unanswered.values())
        is_commanded = any(isinstance(command, TimeCommand) for command in in_flight)
        if now > 0 and runs != self._runs and not is_commanded:
            text = "thaw" if runs else "freeze"
            self._steps.append(_Step(text, now, is_frozen=not self._runs))
        self._runs = runs

    def lines(self, end: float) -> Iterator[str]:
        """Yield the lines of a script that runs until ``end``.

        A command such as ``advance`` that is unfinished at ``end`` would overshoot, so the script
        lets time run until ``end`` instead.
        """
        unfinished = [step for step in self._unanswered.values() if _takes_many_steps(step.command)]
        for step in unfinished:
            step.let_time_run()
        kept = [step for step in self._steps if step not in self._omitted]
        end = max(end, self._earliest_end)
        last = _Step("", end, is_frozen=not (self._runs or unfinished))
        reached = 0.0
        for step in [*kept, last]:
            time = round(step.time, NANOSECOND)
            if time > reached and not step.is_frozen:
                yield f"wait until {format_duration(time)}"
                reached = time
            if step.text:
                yield step.text


def _takes_many_steps(command: Command | None) -> bool:
    if isinstance(command, StepCommand):
        return command.count > 1
    return isinstance(command, _MOVES_TIME)
