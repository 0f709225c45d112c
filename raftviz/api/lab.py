"""The interface of a lab: commands go in, one stream of events comes out."""

from __future__ import annotations

from typing import Protocol

from raft.core.value import value
from raftviz.model.events import Event
from raftviz.model.explain.timeline import Mark

NOT_FORKING = -1.0
NOT_STARTED = "the laboratory did not start: "


class LabError(Exception):
    """The laboratory could not be started or reached; the message says why, for a person."""


@value
class Answer:
    """How a command went, in words. Not ``ok``: it was refused and changed nothing.

    The events up to number ``sequence`` contain all that the command caused.
    """

    ok: bool
    text: str
    sequence: int = 0


@value
class Past:
    """Part of what a laboratory remembers."""

    oldest: int
    """The number of the oldest event that it still does."""
    events: tuple[Event, ...]
    """First such as tell how things were, then what happened."""
    marks: tuple[Mark, ...] = ()
    """What is worth going to in all that is remembered, oldest first."""
    size: int = 0
    """Bytes of all that is remembered."""


class Lab(Protocol):
    """A laboratory as its viewers see it."""

    @property
    def name(self) -> str:
        """By which ``raftviz do --lab`` finds it; empty if nobody else can."""

    @property
    def watching(self) -> bool:
        """Whether this viewer only watches: its commands are refused."""

    @property
    def recorded(self) -> bool:
        """Whether it is a recording: all that can be done is to begin again from the past."""

    @property
    def forking(self) -> float:
        """How much is done of the cluster of a past moment, from 0 to 1; else ``NOT_FORKING``."""

    async def command(self, text: str) -> Answer:
        """Carry out one command; return when its effect and its events are there.

        A text with line breaks is a script. Its lines are carried out up to the first that fails,
        while time runs as fast as it can. It ends a script that is under way.
        """

    async def next_events(self) -> list[Event]:
        """Return all events since the last call, at least one; none: the laboratory ended."""

    async def recall(self, event: int) -> Past:
        """Return the chapter of the past that tells of an event. Raises LabError."""

    def now(self) -> float:
        """Return what the clock shows by which the events go (``monotonic_time``)."""

    async def close(self) -> None:
        """Leave; the laboratory that was started for this viewer ends with all its servers."""


class RecordingError(Exception):
    """What should be a recording cannot be read as one; the message says why, for a person."""
