"""A laboratory that was: a recording, for the viewers that a live one has.

It can be looked at. Whoever begins again from one of its moments gets a live laboratory.
"""

from __future__ import annotations

import asyncio
import pickle
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from raftviz.api.client import LabClient
from raftviz.api.lab import NOT_FORKING, NOT_STARTED, Answer, Lab, LabError, Past, RecordingError
from raftviz.api.options import MAX_SERVERS
from raftviz.commands.begin import Fork, ForkOff
from raftviz.commands.language import CommandError, parse
from raftviz.commands.members import Add
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import Event
from raftviz.recording.chapters import Chapter, chapter_of, marks_of, open_recording
from raftviz.recording.replay_plan import OTHER_PROGRAMS, ForkRequest, ReplayPlan, as_it_was

ONLY_SHOWN = "this is a recording: to change something, begin again from one of its moments (f)"


async def _start(fork_request: ForkRequest, progress: Callable[[float], object]) -> Lab:
    """Start the laboratory that goes on from a recording. Raises LabError."""
    options = fork_request.plan.options
    if options.in_process:
        return await EmbeddedLab().go_on(fork_request, progress)
    return await LabClient.spawn(
        options, fork_request=pickle.dumps(fork_request), progress=progress
    )


class RecordedLab:
    """The ``Lab`` of a recording. It stands at its end; all else is the past."""

    def __init__(
        self, chapters: list[Chapter], last: tuple[Event, ...], *, in_process: bool = True
    ) -> None:
        """Show it; ``in_process``: servers that go on from it get no processes of their own."""
        self._in_process = in_process
        self._chapters = chapters
        self._last = list(last)
        self._end = last[-1] if last else None
        self._live: Lab | None = None
        """What goes on from one of its moments."""
        self._making: asyncio.Task[Answer] | None = None
        self._done = NOT_FORKING
        self._changed = asyncio.Event()
        """It is closed, or goes on."""

    @classmethod
    async def open(cls, path: Path, *, in_process: bool = True) -> RecordedLab:
        """Open a recording. Raises LabError."""
        try:
            return cls.of(open_recording(path), in_process=in_process)
        except RecordingError as error:
            raise LabError(f"{path}: {error}") from None

    @classmethod
    def of(cls, chapters: list[Chapter], *, in_process: bool = True) -> RecordedLab:
        """Return the laboratory of what was read from a recording. Raises RecordingError."""
        return cls(chapters, tuple(chapters[-1].events()), in_process=in_process)

    @property
    def name(self) -> str:
        """By which ``raftviz do --lab`` finds what goes on from here."""
        return "" if self._live is None else self._live.name

    @property
    def watching(self) -> bool:
        """Whether nothing can be changed: it is, and not being made, the past."""
        return self._live is None and self._making is None

    @property
    def recorded(self) -> bool:
        """Whether it is still the recording."""
        return self._live is None

    @property
    def forking(self) -> float:
        """How much is done of the cluster that goes on from one of its moments."""
        return self._done if self._live is None else self._live.forking

    async def command(self, text: str) -> Answer:
        """Carry out a command on what goes on from here. Before, there is only ``fork``."""
        if self._live is not None:
            return await self._live.command(text)
        try:
            command = parse(text)
        except CommandError as error:
            return Answer(False, str(error))
        if isinstance(command, ForkOff) and self._making is not None:
            self._give_up()
            return Answer(True, "the recording is shown again")
        if not isinstance(command, Fork) or self._making is not None:
            return Answer(False, ONLY_SHOWN)
        # It goes on if nobody waits for it any more, as every command does.
        self._making = making = asyncio.create_task(self._go_on(command))
        making.add_done_callback(self._made)
        await asyncio.wait({making})
        return Answer(False, "it was stopped") if making.cancelled() else making.result()

    def _made(self, making: asyncio.Task[Answer]) -> None:
        self._making, self._done = None, NOT_FORKING

    def _give_up(self) -> None:
        if self._making is not None and not self._making.cancelling():
            self._making.cancel()  # a second time would disturb the cleaning up

    async def _go_on(self, fork: Fork) -> Answer:
        """Make the cluster of a moment, with all that is recorded before it."""
        assert self._end is not None
        try:
            past = self._past(fork)
        except (ValueError, RecordingError) as error:
            return Answer(False, str(error))
        fork_request = ForkRequest(past, self._chapters, self._end.sequence)
        self._note(0.0)
        try:
            self._live = live = await _start(fork_request, self._note)
        except LabError as error:
            return Answer(False, str(error).removeprefix(NOT_STARTED))
        try:
            state = await live.next_events()
            self._last += state
        finally:
            self._changed.set()
        if not state:
            return Answer(False, "the laboratory ended")
        return Answer(True, as_it_was(state[0].virtual_time), state[0].sequence)

    def _note(self, done: float) -> None:
        self._done = done

    def _past(self, fork: Fork) -> ReplayPlan:
        """Return what led to the moment that is meant. Raises ValueError and RecordingError."""
        if self._end is None or fork.event > self._end.sequence:
            raise ValueError(f"event {fork.event} is not in it")
        past = ReplayPlan.recorded(self._chapters, fork)
        if past.programs:
            raise ValueError(OTHER_PROGRAMS)
        # With the wider limits at first: the fork may ask for more servers.
        past = replace(past, options=replace(past.options, in_process=True)).changed(fork)
        added = sum(isinstance(parse(order.text), Add) for order in past.submissions)
        in_process = self._in_process or past.options.servers + added > MAX_SERVERS
        return replace(past, options=replace(past.options, in_process=in_process))

    async def recall(self, event: int) -> Past:
        """Return the chapter that tells of an event. Raises LabError."""
        if self._live is not None:
            return await self._live.recall(event)
        chapter = chapter_of(self._chapters, event)
        assert chapter is not None
        try:
            events = tuple(chapter.events())
            size = sum(one.size for one in self._chapters)
            return Past(self._chapters[0].first, events, marks_of(self._chapters), size)
        except RecordingError as error:
            raise LabError(str(error)) from None

    async def next_events(self) -> list[Event]:
        """Return how it ended, once; then what happens if it goes on."""
        if not self._last:
            await self._changed.wait()
        if not self._last:
            return [] if self._live is None else await self._live.next_events()
        events, self._last = self._last, []
        return events

    def now(self) -> float:
        """Return the machine's time of the last event: nothing moves, unless it goes on."""
        if self._live is not None:
            return self._live.now()
        return 0.0 if self._end is None else self._end.monotonic_time

    async def close(self) -> None:
        """Let go of it."""
        if self._making is not None:
            self._give_up()
            await asyncio.wait({self._making})
        if self._live is not None:
            await self._live.close()
        self._changed.set()
