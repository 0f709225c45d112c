"""Keeps each caption on the screen for long enough to be read, at the automatic rate."""

from __future__ import annotations

import math
from dataclasses import dataclass

from raft.core.events import TimerKind
from raftviz.explain.instants import is_later
from raftviz.explain.statement import Statement
from raftviz.model.events import Event
from raftviz.model.pace import HOP, waiting_rate
from raftviz.model.view import ClusterView

MIN_CAPTION_SECONDS = 1.0
"""The real seconds for which a caption stays while time runs; at a fixed rate, only while true."""
GATHERING = 0.1
"""The real seconds for which news waits for the rest of its instant, which may be a frame late."""
MAX_LATENESS = 0.2
"""The real seconds that a hop's news may wait. Later, its dwell would outlast the next hop."""


@dataclass(slots=True)
class Dwell:
    """The time in which only the user's action or a violation replaces the caption.

    Real times are those of ``Caption``, which counts only while the cluster's time runs.
    """

    until: float = -math.inf
    """The real time at which the dwell ends."""
    stall: Statement | None = None
    """The stall's sentence, if that is what the screen shows."""
    frame_seconds: float = 0.0
    """The real seconds between the last two frames, in which the latest events have arrived."""
    _stall_since: float = -math.inf
    """The real time at which ``stall`` appeared."""
    _topic: object = None
    """What identifies the caption on the screen."""
    _instant: float = -math.inf
    """The simulated time of the caption's appearance, or of a later command."""
    _news_seen: float = -math.inf
    """The real time just before the latest news of another instant arrived."""

    def begin(self, topic: object, real: float, view: ClusterView) -> None:
        """Dwell on a caption, unless the screen has shown its topic already."""
        if topic != self._topic:
            self._topic = topic
            self.until = real + MIN_CAPTION_SECONDS
            self._instant = view.time

    def note_stall(self, stall: Statement | None, real: float) -> None:
        """Record which stall's sentence is due, if any. Its rising count changes once a second."""
        is_recent = real - self._stall_since < MIN_CAPTION_SECONDS
        if stall != self.stall and not (stall and self.stall and is_recent):
            self.stall = stall
            self._stall_since = real

    def end(self) -> None:
        self.until = -math.inf
        self.stall = None

    def yield_to(self, command: Event) -> None:
        """Let the effects of a command replace the caption at once."""
        self.end()
        self._instant = command.virtual_time

    def hear(self, news: Event, real: float) -> None:
        """Note news. If it completes the caption's own instant, it may correct the caption."""
        if is_later(news, self._instant):
            self._news_seen = real - self.frame_seconds
        else:
            self.end()

    def is_gathering(self, real: float) -> bool:
        """Return whether more news of the latest instant may be on its way from the lab."""
        return real - self._news_seen < GATHERING


def is_election_near(view: ClusterView, virtual: float) -> bool:
    """Return whether an election timeout may elapse before a new caption could be read."""
    horizon = virtual + HOP * waiting_rate(view.settings)
    timers = (server.timer for server in view.servers.values() if server.process.is_running)
    return any(
        timer.is_armed and timer.kind is TimerKind.ELECTION and timer.deadline < horizon
        for timer in timers
    )
