"""The laboratory that somebody shows to a room, for a guest who looks around alone.

Its events come in portions, ten of them a second. They are shown a little later than they came,
each when it is due: else messages would jump.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections import deque
from contextlib import suppress

from raftviz.api.frames import events_of, past_of
from raftviz.api.lab import NOT_FORKING, Answer, LabError, Past, RecordingError
from raftviz.model.events import Event
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import Recorder

LATER, MOST = 0.2, 0.5
"""Real seconds that events are shown after they came, and at most."""
MAX_WAITING = 20_000
"""Events that a slow page may have before it; then it begins again with how all stands."""
ONLY_WATCHED = "you only watch this cluster: it is the teacher's"


class WatchedLab:
    """A ``Lab`` that hears what it is told. It remembers what has happened since it began to."""

    name = ""
    watching = True
    recorded = False
    forking = NOT_FORKING

    def __init__(self) -> None:
        self._waiting: deque[Event] = deque()
        self.arrived = asyncio.Event()
        """To be set after ``hear``, in the loop of the lab."""
        self._view = ClusterView()
        self._recorder = Recorder()
        self._at, self._since = 0.0, time.monotonic()
        """What the machine's clock showed at a moment of ours."""
        self._end = math.inf
        """Where it stands while nothing can come."""

    def receive(self, packed: bytes) -> bool:
        """Take in a portion of events; False: there are too many. Raises LabError."""
        try:
            events = list(events_of([packed]))
        except RecordingError:
            raise LabError("this page and the teacher's raftviz are of two versions") from None
        if not events:  # the laboratory has not started yet
            return True
        if len(self._waiting) > MAX_WAITING:
            self._waiting.clear()
            return False
        self._waiting += events
        self._end = math.inf
        now, speed = time.monotonic(), self._view.clock.speed
        newest = events[-1].monotonic_time
        if not 0 <= newest - self.now() <= MOST * speed:
            self._at, self._since = newest - LATER * speed, now
        return True

    def disconnect(self) -> None:
        """Note that the line is gone: time stands still once all that came is shown."""
        self._end = max(self.now(), self._waiting[-1].monotonic_time if self._waiting else 0.0)

    def now(self) -> float:
        """Return what the machine's clock shows that is seen."""
        return min(self._at + (time.monotonic() - self._since) * self._view.clock.speed, self._end)

    async def next_events(self) -> list[Event]:
        """Return those that are due since the last call, at least one."""
        while not (due := self._due()):
            self.arrived.clear()
            wait = None
            if self._waiting:
                wait = (self._waiting[0].monotonic_time - self.now()) / self._view.clock.speed
            with suppress(TimeoutError):
                await asyncio.wait_for(self.arrived.wait(), wait)
        return due

    def _due(self) -> list[Event]:
        due: list[Event] = []
        while self._waiting and self._waiting[0].monotonic_time <= self.now():
            event = self._waiting.popleft()
            speed = self._view.clock.speed
            self._view.apply(event)
            self._recorder.add(event, self._view)
            due.append(event)
            if self._view.clock.speed != speed:
                self._at, self._since = event.monotonic_time, time.monotonic()
        return due

    async def recall(self, event: int) -> Past:
        """Return the chapter of the past that tells of an event."""
        return past_of(self._recorder.recall(event))

    async def command(self, text: str) -> Answer:
        """Refuse every command."""
        return Answer(False, ONLY_WATCHED)

    async def close(self) -> None:
        """Let go of it."""
