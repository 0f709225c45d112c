"""A laboratory whose servers have no processes of their own, in this very process.

What is imported here works in a web page, too: there are no threads, processes or sockets.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import replace

from raft.clock import host_time
from raftviz.api.frames import past_of
from raftviz.api.lab import NOT_FORKING, NOT_STARTED, Answer, LabError, Past
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import Backend, ServerStartError, first_error
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.fork.instance import LabEnvironment, LabInstance
from raftviz.lab.fork.switchover import Switchover
from raftviz.lab.laboratory import LabHandle, Laboratory
from raftviz.model.events import Event
from raftviz.recording.chapters import Recorder, recorder_for
from raftviz.recording.replay_plan import ForkRequest, ReplayPlan

SECRET = b"known to nobody else"


class _Inbox:
    """The events that nobody has asked for yet."""

    def __init__(self, events: Iterable[Event] = ()) -> None:
        self._events = list(events)
        self._arrived = asyncio.Event()
        self._ended = False

    def add(self, *events: Event) -> None:
        self._events += events
        self._arrived.set()

    def end(self) -> None:
        self._ended = True
        self._arrived.set()

    async def next_events(self) -> list[Event]:
        """Return all events since the last call, at least one; none: there will be no more."""
        while not self._events and not self._ended:
            self._arrived.clear()
            await self._arrived.wait()
        events, self._events = self._events, []
        return events


def recalled(stream: Stream, event: int) -> Past:
    """Return the chapter of a stream's past that tells of an event."""
    return past_of(stream.recorder.recall(event)) if stream.recorder else Past(0, ())


class LocalLab:
    """A ``Lab`` for a viewer that runs on the same simulated machine as the laboratory."""

    name = ""
    watching = recorded = False
    forking = NOT_FORKING

    def __init__(self, handle: LabHandle) -> None:
        self._desk = handle
        self._inbox = _Inbox(handle.stream.view.as_events())
        self._life: asyncio.Task[None] | None = None
        handle.stream.listener = self._inbox.add

    @classmethod
    async def start(
        cls,
        options: LabOptions,
        secret: bytes,
        processes: Backend,
        pace: Callable[[float], object],
        recorder: Recorder | None = None,
        past: ReplayPlan | None = None,
        progress: Callable[[float], object] = lambda share: None,
    ) -> LocalLab:
        """Start a laboratory, and lead it to a moment of the past.

        Raises ServerStartError, and LabError if it does not get there.
        ``options`` have a seed; ``progress`` hears now and then how much is done of that past.
        """
        loop = asyncio.get_running_loop()
        ready: asyncio.Future[LocalLab] = loop.create_future()

        @asynccontextmanager
        async def reception(handle: LabHandle) -> AsyncIterator[None]:
            ready.set_result(cls(handle))
            yield

        laboratory = Laboratory(options, secret, processes, pace, recorder)
        laboratory.progress = progress
        life = loop.create_task(laboratory.live(reception, past))
        try:
            await asyncio.wait((life, ready), return_when=asyncio.FIRST_COMPLETED)
            if not ready.done() and (error := life.exception()) is not None:
                raise first_error(error)
            lab = ready.result()
            lab._life = life
            life.add_done_callback(lambda _: lab._inbox.end())
            if past is not None and not (answer := await laboratory.repeat(past)).ok:
                raise LabError(answer.text)
        except BaseException:
            life.cancel()
            await asyncio.wait({life})
            raise
        return lab

    def now(self) -> float:
        """Return the machine's time, by which the events go."""
        return host_time()

    async def recall(self, event: int) -> Past:
        """Return the chapter of the past that tells of an event."""
        return recalled(self._desk.stream, event)

    async def command(self, text: str) -> Answer:
        """Carry out one command; return when its effect and its events are there."""
        answer = await self._desk.execute(text)
        return replace(answer, sequence=self._desk.stream.view.sequence)

    async def next_events(self) -> list[Event]:
        """Return all events since the last call, at least one; none: the laboratory ended."""
        return await self._inbox.next_events()

    async def close(self) -> None:
        """End the laboratory with all its servers."""
        if self._life is not None:
            self._life.cancel()
            await asyncio.wait({self._life})


class EmbeddedLab:
    """A laboratory within this process that runs no faster than real time: for a screen."""

    name = ""
    watching = recorded = False

    def __init__(self) -> None:
        self.forking = NOT_FORKING
        self._switchover = Switchover(SECRET, _place, self._show)
        self._switchover.forked = self._forked
        self._inbox = _Inbox()
        self._ending: asyncio.Task[None] | None = None

    async def start(self, options: LabOptions) -> EmbeddedLab:
        """Start the laboratory. Raises LabError."""
        options = options.with_seed()
        try:
            await self._switchover.start(options, recorder_for(options))
        except ServerStartError as error:
            raise LabError(f"{NOT_STARTED}{error}") from error
        self._ending = asyncio.create_task(self._wait_for_end())
        return self

    async def go_on(
        self, fork_request: ForkRequest, progress: Callable[[float], object]
    ) -> EmbeddedLab:
        """Start at a moment of a recording, or leave nothing behind. Raises LabError."""
        try:
            await self._switchover.go_on(fork_request, progress)
        except BaseException as error:
            await self.close()
            if isinstance(error, ServerStartError):
                raise LabError(f"{NOT_STARTED}{error}") from error
            raise
        self._ending = asyncio.create_task(self._wait_for_end())
        return self

    def _show(self, there: LabInstance) -> None:
        self._inbox.add(*there.handle.stream.view.as_events())
        there.handle.stream.listener = self._inbox.add

    def _forked(self, share: float) -> None:
        self.forking = share

    async def _wait_for_end(self) -> None:
        try:
            await self._switchover.ended()
        finally:
            self._inbox.end()

    @property
    def _current(self) -> LabInstance:
        assert self._switchover.current is not None
        return self._switchover.current

    def now(self) -> float:
        """Return the machine's time, by which the events go."""
        there = self._switchover.current
        return 0.0 if there is None else there.environment.scheduler.now()

    async def recall(self, event: int) -> Past:
        """Return the chapter of the past that tells of an event."""
        return recalled(self._current.handle.stream, event)

    async def command(self, text: str) -> Answer:
        """Carry out one command; return when its effect and its events are there."""
        there = self._current
        answer = await there.environment.scheduler.call(there.handle.execute(text))
        there = self._switchover.current or there  # another one, or none any more
        return replace(answer, sequence=there.handle.stream.view.sequence)

    async def next_events(self) -> list[Event]:
        """Return all events since the last call, at least one; none: the laboratory ended."""
        return await self._inbox.next_events()

    async def close(self) -> None:
        """End the laboratory with all its servers."""
        if self._switchover.current is not None:
            await self._switchover.close()
            self._inbox.end()


def _place(options: LabOptions) -> LabEnvironment:
    return LabEnvironment.in_process(options, SECRET)
