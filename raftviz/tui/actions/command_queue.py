"""Gives the lab the user's commands in the order of their input.

Input never waits for the lab, so the screen answers a key while a command is slow. The commands
wait here instead, each only for as long as it could overtake an earlier one.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from functools import partial

from textual.app import App
from textual.worker import Worker

from raftviz.api.lab import Answer
from raftviz.commands.begin import Fork, ForkOff
from raftviz.commands.language import CommandText
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.time import Freeze
from raftviz.model.events import CommandBegun, Event
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

Then = Callable[[], object] | None
"""What to call once a command has succeeded, if anything. It may give further commands."""
_Work = Callable[[], Awaitable[Answer]]
NO_EVENT = 0
"""The sequence number of an effect for which there is nothing to wait."""


@dataclass(eq=False, slots=True)
class _Entry:
    """A command, from the user's input until the screen shows its effect."""

    line: CommandText
    runs_alone: bool = False
    lets_pass: bool = False
    """Whether later commands may go to the lab."""
    effect: int | None = None
    """The sequence number of the event with which it has taken effect, once that is known."""
    is_due: asyncio.Event = field(default_factory=asyncio.Event)
    has_left: asyncio.Event = field(default_factory=asyncio.Event)


class CommandQueue:
    """The commands whose effects the screen does not show yet."""

    def __init__(self, app: App[None], state: ScreenState, travel: TimeTravel) -> None:
        self._app = app
        self._state = state
        self._travel = travel
        self._entries: list[_Entry] = []
        self._continued: _Entry | None = None
        """The entry whose ``then`` is being called. The commands that it gives take its place."""

    def send(self, line: CommandText, perform: _Work, then: Then = None) -> Worker[Answer]:
        """Call ``perform``, which sends a command, once all earlier commands have been sent."""
        return self._start(_Entry(line), perform, then)

    def run_alone(self, line: CommandText, steps: _Work, then: Then = None) -> None:
        """Execute a command of several ``steps``, for which later commands wait.

        The steps begin once the screen shows the effects of all earlier commands.
        """
        self._state.animation.steps.skip()
        self._start(_Entry(line, runs_alone=True), steps, then)

    async def wait_for_earlier(self) -> None:
        """Wait until the screen shows the effects of the commands so far. Later ones go on."""
        for entry in list(self._entries):
            await entry.has_left.wait()

    def follow(self, events: Sequence[Event]) -> None:
        """Take the events that the screen has just applied."""
        if not self._entries:
            return
        for event in events:
            if isinstance(event.what, CommandBegun):
                self._note_beginning(event.what.text, event.sequence)
        self._advance()

    def _note_beginning(self, text: str, sequence: int) -> None:
        """Take a request's first event as its effect, because its answer may never come.

        The event may hold only the start of a long ``text``.
        """
        for entry in self._entries:
            is_open = entry.lets_pass and entry.effect is None
            if is_open and entry.line.text.startswith(text) and not _concerns_faults(entry.line):
                entry.effect = sequence + 1
                return

    def _start(self, entry: _Entry, work: _Work, then: Then) -> Worker[Answer]:
        if self._continued is None:
            self._entries.append(entry)
        else:
            self._entries.insert(self._entries.index(self._continued) + 1, entry)
            self._continued = entry
        self._advance()
        # A coroutine would never be awaited if the worker is cancelled before it starts.
        execution: Callable[[], Coroutine[None, None, Answer]]
        execution = partial(self._execute, entry, work, then)
        return self._app.run_worker(execution, group="commands")

    async def _execute(self, entry: _Entry, work: _Work, then: Then) -> Answer:
        command = entry.line.parsed
        if not isinstance(command, ForkOff):  # it ends the fork for which the others wait
            await entry.is_due.wait()
        continues_at_once = then is not None and _is_answered_at_once(entry.line)
        entry.lets_pass = not (entry.runs_alone or continues_at_once)
        if isinstance(command, CommandError):  # a request such as next, which has no beginning
            entry.effect = NO_EVENT
        self._advance()
        answer = await work()
        if answer.ok:
            self._continue(entry, then)
        entry.lets_pass = True
        entry.effect = answer.sequence if answer.ok else NO_EVENT
        self._advance()
        return answer

    def _continue(self, entry: _Entry, then: Then) -> None:
        """Call ``then``. If later commands have waited for that, its commands go before them."""
        if then is not None:
            self._continued = None if entry.lets_pass else entry
            try:
                then()
            finally:
                self._continued = None

    def _advance(self) -> None:
        """Remove the commands whose effects are shown, and start the one whose turn has come."""
        for entry in list(self._entries):
            if entry.effect is not None and self._travel.has_reached(entry.effect):
                self._entries.remove(entry)
                entry.has_left.set()
        self._state.prompt.under_way = tuple(entry.line for entry in self._entries)
        waiting = next((entry for entry in self._entries if not entry.lets_pass), None)
        if waiting is not None and (waiting is self._entries[0] or not waiting.runs_alone):
            waiting.is_due.set()


def _concerns_faults(line: CommandText) -> bool:
    return not isinstance(line.parsed, CommandError) and line.parsed.traits.concerns_faults


def _is_answered_at_once(line: CommandText) -> bool:
    """Return whether a command needs neither simulated time nor a replay."""
    match command := line.parsed:
        case Freeze():
            return True
        case CommandError() | Fork():
            return False
    return command.traits.concerns_faults and not command.traits.may_be_pending
