"""What the screen knows about its lab and its guests, apart from the cluster's events."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from raftviz.api.lab import NOT_FORKING
from raftviz.model.events import Event, LabStarted
from raftviz.recording.path_guard import PathGuard

LATE = 1.0
"""The delay, in real seconds, between an event and its display that counts as lagging."""


@dataclass(slots=True)
class LabStatus:
    """The lab to which the screen is connected, and what it lets the user do."""

    name: str = ""
    """The name by which other programs attach to the lab; empty if they cannot."""
    initial_settings: LabStarted | None = None
    """The settings of the lab's first cluster, before any ``begin`` or lesson replaced it."""
    recorded_bytes: int = 0
    """The size of the lab's recording when the screen last fetched past events from it."""
    watching: bool = False
    """Whether the user only watches, so that commands are refused."""
    recorded: bool = False
    """Whether the lab plays a recording, which refuses commands but can be forked."""
    has_other_viewers: bool = False
    """Whether another process is attached to the lab."""
    warning: str = field(default="", compare=False)
    """The lab's last warning, for a bug report."""
    forking: float = NOT_FORKING
    """The progress of the current fork, from 0 to 1, in whole per cent."""
    reached: float | None = None
    """The measured rate of simulated time, or None if it is close to the requested rate."""


@dataclass(slots=True)
class LabEnding:
    """How the lab ended, and what follows."""

    reason: str | None = None
    """Why the lab ended, or None while it runs."""
    bug_report: Path | None = None
    """The file with the details of the lab's failure, if it has failed."""
    offers_new_lab: bool = False
    """Whether the lab has ended, and the user can start another now."""
    awaits_new_lab: bool = False
    """Whether the lab has ended, and another is starting."""

    def await_new_lab(self) -> None:
        """Accept the offer of a new lab. ``reason`` stays set until that lab runs."""
        self.offers_new_lab = False
        self.awaits_new_lab = True
        self.bug_report = None


@dataclass(slots=True)
class SharingStatus:
    """The guests who follow this screen."""

    guests: int | None = None
    """The number of connected guests, or None if the screen is not shared."""
    guests_command: bool = False
    """Whether guests may run commands."""
    votes: tuple[int, ...] = ()
    """For each answer to the lesson's question, the number of votes from watching browsers."""
    paths: PathGuard = field(default_factory=PathGuard, compare=False)

    @property
    def is_on(self) -> bool:
        """Whether the screen is shared."""
        return self.guests is not None

    def without_matches(self, search: str) -> str:
        """Return the note on a search that has failed, whose words are not for guests."""
        return "nothing matches" if self.is_on else f"nothing matches: {search}"


@dataclass(slots=True)
class DisplayLag:
    """How late the screen shows the lab's events."""

    seconds: float = 0.0
    """The real seconds by which the screen lags behind the lab; 0 unless that exceeds ``LATE``."""
    _last_late: float = field(default=0.0, compare=False)
    """The lab's monotonic time when an event was last displayed late."""

    def update(self, events: Sequence[Event], now: float, *, is_held_back: bool) -> None:
        """Measure the lag of one frame's events, at the lab's monotonic time ``now``.

        It stays set until an event is on time, or ``LATE`` seconds pass. Events that wait for a
        step's animation (``is_held_back``) are not late.
        """
        delay = now - events[-1].monotonic_time if events and not is_held_back else 0.0
        if delay > LATE:
            self.seconds = delay
            self._last_late = now
        elif events or abs(now - self._last_late) > LATE:  # a fork sets the clock back
            self.seconds = 0.0
