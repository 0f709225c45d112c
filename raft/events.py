"""Delivers a server's events to the application. A slow reader never blocks the server."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Sequence

from raft.core.events import CoreEvent
from raft.errors import RaftError
from raft.wire.frames import ObservationsLost

EVENTS_KEPT = 10_000
"""The maximum number of events buffered for one reader. Beyond it, the oldest are dropped."""

Event = CoreEvent | ObservationsLost
"""An item of an event stream: an event of a server's core, or a notice that events were dropped."""


class Events(AsyncIterator[Event]):
    """The events of one server from now on: ``async for event in events``.

    The iterator ends when the server stops. If the reader falls behind, the oldest events are
    dropped and one ObservationsLost reports how many. There is no ``close``: to unsubscribe, drop
    all references to the iterator.
    """

    def __init__(self) -> None:
        self._waiting: deque[CoreEvent] = deque()
        self._lost = 0
        self._ended = False
        self._error: RaftError | None = None
        self._arrived = asyncio.Event()

    def push(self, events: Sequence[CoreEvent]) -> None:
        """Buffer new events for the reader."""
        self._waiting.extend(events)
        while len(self._waiting) > EVENTS_KEPT:
            self._waiting.popleft()
            self._lost += 1
        self._arrived.set()

    def miss(self, count: int) -> None:
        """Record that ``count`` events were lost before they reached this buffer."""
        self._lost += count
        self._arrived.set()

    def end(self, error: RaftError | None = None) -> None:
        """End the iterator, with an error if one is given. Only the first call counts."""
        if not self._ended:
            self._ended, self._error = True, error
            self._arrived.set()

    async def __anext__(self) -> Event:
        await self.something()
        if self._lost:
            lost, self._lost = self._lost, 0
            return ObservationsLost(lost)
        return self._waiting.popleft()

    async def something(self) -> None:
        """Wait until an event is available, without consuming it.

        If the stream has ended, raise the error passed to ``end``, or else StopAsyncIteration.
        """
        while not (self._lost or self._waiting):
            if self._error is not None:
                raise self._error
            if self._ended:
                raise StopAsyncIteration
            self._arrived.clear()
            await self._arrived.wait()

    def skip(self) -> None:
        """Drop all buffered events."""
        self._waiting.clear()
        self._lost = 0
