"""The one ordered stream (design §7): everything that happens goes through here, once."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from raft.clock import VirtualClock
from raft.core.messages import ServerId
from raftviz.model.checkers.checker import Checker
from raftviz.model.events import Event, Payload
from raftviz.model.view import ClusterView

if TYPE_CHECKING:
    from raftviz.recording.chapters import Recorder

LAB = ServerId(0)
"""The source of what the lab itself tells."""


class Stream:
    """Numbers what happens, folds and judges it, and hands each event to whoever listens."""

    def __init__(self, clock: VirtualClock) -> None:
        self.view = ClusterView()
        self.listener: Callable[[Event], None] = lambda event: None
        """Called with each event right after the view has taken it in."""
        self.recorder: Recorder | None = None
        """Keeps all of it."""
        self.after_event: set[Callable[[], None]] = set()
        """Called after each event that is in the view and with the listener."""
        self.before_event: set[Callable[[Event], None]] = set()
        """Called with each event just before the view takes it in."""
        self.clock = clock
        """The cluster's."""
        self._judge = Checker()
        self._silent = False
        self.sequence = 0
        """The number of the newest event."""

    @property
    def now(self) -> float:
        """The cluster's time."""
        return self.clock.now()

    @contextmanager
    def discarding(self) -> Iterator[None]:
        """Take nothing in for a while: a cluster ends whose place another one takes."""
        self._silent = True
        try:
            yield
        finally:
            self._silent = False

    @contextmanager
    def listener_muted(self) -> Iterator[None]:
        """Let nobody listen for a while, and then tell only how things stand."""
        listener, self.listener = self.listener, lambda event: None
        try:
            yield
        finally:
            self.listener = listener
            for event in self.view.as_events():
                listener(event)

    def renumber(self, by: int) -> None:
        """Raise the numbers of all events so far, also in the recording."""
        self.sequence = self.view.sequence = self.sequence + by
        if self.recorder is not None:
            self.recorder.renumber(by, self.view)

    def emit(self, what: Payload, source: ServerId = LAB) -> None:
        """Add something that the lab saw or did, or knows of a server, at this moment."""
        self.emit_at(source, self.clock.now(), self.clock.host_time(), what)

    def emit_at(self, source: ServerId, virtual: float, monotonic: float, what: Payload) -> None:
        """Add what ``source`` told, with the times that it gave; its place is where it arrived."""
        if self._silent:
            return
        self.sequence += 1
        event = Event(self.sequence, virtual, monotonic, source, what)
        for see in tuple(self.before_event):
            see(event)
        verdicts = self._judge.apply(event, self.view)
        self.view.apply(event)
        if self.recorder is not None:
            self.recorder.add(event, self.view)
        self.listener(event)
        for verdict in verdicts:
            self.emit_at(LAB, virtual, monotonic, verdict)
        for look in tuple(self.after_event):
            look()
