"""Exports a recording as a scenario: a script for ``raftviz run`` that repeats the run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raft.printable import printable
from raft.system import shell
from raftviz.api.lab import RecordingError
from raftviz.api.options import options_of
from raftviz.api.shebang import shebang_line
from raftviz.commands.language import Command, parse
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.syntax.reader import MAX_LENGTH, CommandError, format_duration
from raftviz.commands.time import Advance, FreezeAt, RunUntil, StepCommand, StepUntil, TimeCommand
from raftviz.model import events as ev
from raftviz.recording.legacy_commands import with_current_commands
from raftviz.script.parser import MAX_BYTES

SESSION_COMMENT = "a recorded session"
"""The start of the generated comment. It marks saved files, so it must not change."""
NANOSECOND = 9
"""The number of decimal places to which times in seconds are rounded in the script. Timers less
than a nanosecond apart fire together, so more digits would not matter."""


def scenario(events: Iterable[ev.Event]) -> Iterator[str]:
    """Yield the lines of the script. Raises RecordingError if the run cannot be replayed.

    Refused commands are omitted: they changed nothing, and would abort the script.
    """
    lines = list(_lines(with_current_commands(events)))
    if sum(len(line.encode()) + 1 for line in lines) > MAX_BYTES:
        raise RecordingError(f"its commands exceed the {MAX_BYTES} bytes that a script may have")
    yield from lines


def _lines(events: Iterable[ev.Event]) -> Iterator[str]:
    steps, refused, now = _Steps(), set[int](), 0.0
    for event in events:
        now = event.virtual_time
        match event.what:
            case ev.LabStarted():
                yield from _opening(event.what)
            case ev.CommandBegun(number, text):
                steps.command(number, text, now)
            case ev.CommandGiven(ok=ok, number=number) if number:  # 0 is an action of `chaos`
                steps.done(number)
                refused |= set() if ok else {number}
            case ev.ClockChanged(rate=rate):
                steps.clock(now, runs=rate > 0)
    yield from list(steps.lines(refused, now)) or ["wait 0s"]  # a script needs a command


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


class _Steps:
    """A builder that collects a run's commands and their times, and yields them as script lines.

    A command that ran while time was frozen needs no ``wait`` line before it.
    """

    def __init__(self) -> None:
        self._steps: list[tuple[int, float, str]] = []
        """The number, start time (0 if time was frozen) and text of each command."""
        self._in_flight: set[int] = set()
        """The numbers of the unfinished commands that control time, such as ``step``. While there
        is one, a freeze or thaw is taken to be its effect and gets no script line of its own."""
        self._long: dict[int, str] = {}
        """The fallback script line for each unfinished multi-step command such as ``advance``, by
        command number. If the recording ends before the command does, that line replaces it."""
        self._runs = True

    def command(self, number: int, text: str, now: float) -> None:
        """Record the start of a command."""
        try:
            command = parse(text)
        except CommandError:
            return
        if isinstance(command, TimeCommand):
            self._in_flight.add(number)
        if isinstance(command, StepUntil | Advance | RunUntil) or (
            isinstance(command, StepCommand) and command.count > 1
        ):
            self._long[number] = "" if self._runs else "thaw"
        if not isinstance(command, ScriptCommand | FreezeAt):  # `wait until` replaces these
            self._add(number, now, _escaped(command, text.strip()))

    def _add(self, number: int, now: float, text: str) -> None:
        self._steps.append((number, now if self._runs else 0.0, text))

    def done(self, number: int) -> None:
        """Record the end of a command."""
        self._in_flight.discard(number)
        self._long.pop(number, None)

    def clock(self, now: float, *, runs: bool) -> None:
        """Record a freeze or a thaw. If no command caused it, add one to the script."""
        if now > 0 and runs != self._runs and not self._in_flight:
            self._add(0, now, "thaw" if runs else "freeze")
        self._runs = runs

    def lines(self, refused: set[int], end: float) -> Iterator[str]:
        """Yield the lines of a script that runs until ``end``, without the ``refused`` commands.

        A command such as ``advance`` that is unfinished at ``end`` would overshoot, so the script
        lets time run until ``end`` instead.
        """
        reached = 0.0
        last = (0, end if self._runs or self._long else 0.0, "")
        for number, at, given in [*self._steps, last]:
            now, text = round(at, NANOSECOND), self._long.get(number, given)
            if now > reached and number not in refused:
                yield f"wait until {format_duration(now)}"
                reached = now
            if text and number not in refused:
                yield text
