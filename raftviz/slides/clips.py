"""The clip, a part of a run, and how to cut one for a span of time."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import islice, takewhile

from raftviz.model.events import Event, LabStarted
from raftviz.model.text.values import clock_text
from raftviz.recording.chapters import Chapter, last_cluster, past_at, recorded_events
from raftviz.script.walkthrough import Scene

MAX_EVENTS = 200_000
"""The most events of an export, which holds them all in memory."""

ShowProgress = Callable[[float], object]


class SlidesError(Exception):
    """The slides cannot be made. The message says why."""


@dataclass(frozen=True, slots=True)
class Clip:
    """A part of a run, from the simulated time ``start`` to ``end``."""

    before: Sequence[Event]
    """The events that lead here from the previous clip or, for the first, from nothing."""
    events: Sequence[Event]
    start: float
    end: float
    scene: Scene = field(default_factory=Scene)
    is_rehearsed: bool = False
    """Whether it is a page of ``--stops``, which has no earlier event's caption."""
    previous_page: int = 0
    """The last event of the milestone before this one, if it ends at a milestone."""
    preface: str = ""
    """The text of a title page before its own, if it opens a walkthrough's whole deck."""

    @property
    def news(self) -> list[Event]:
        """The events that no earlier page is about, whichever pages are exported."""
        return [event for event in self.events if event.sequence > self.previous_page]


def check_event_count(events: int) -> None:
    """Raise SlidesError if an export cannot hold this many events."""
    if events > MAX_EVENTS:
        raise SlidesError(f"an export covers at most {MAX_EVENTS:,} events; choose a shorter part")


def script_span(clips: Sequence[Clip], start: float, end: float | None) -> Clip:
    """Return a span of the last cluster in a script's clips. Raises SlidesError."""
    last = clips[-1]
    end = last.end if end is None else end
    if max(start, end) > last.end:
        raise SlidesError(f"it ends at {clock_text(last.end)}")
    events = [event for clip in clips for event in (*clip.before, *clip.events)]
    began = max(at for at, event in enumerate(events) if isinstance(event.what, LabStarted))
    last_set_up = max(number for number, clip in enumerate(clips) if clip.before)
    since_set_up = sum(len(clip.events) for clip in clips[last_set_up:])
    watched_from = max(began + 1, len(events) - since_set_up)
    watched = events[watched_from:]
    before = events[began:watched_from] + [event for event in watched if event.virtual_time < start]
    during = [event for event in watched if start <= event.virtual_time <= end]
    scene = Scene(layout=last.scene.layout, example=last.scene.example)
    return Clip(before, during, max(start, before[-1].virtual_time), end, scene)


def recorded_span(chapters: list[Chapter], start: float | None, end: float | None) -> Clip:
    """Return a span of a recording's last cluster. None is the recording's end.

    Raises RecordingError and SlidesError.
    """
    past, start = past_at(chapters, start)
    _, end = past_at(chapters, end)
    # In frozen time much can happen at the very start, and that belongs to the span.
    first = past.events[0].sequence
    before = [
        event for event in past.events if event.virtual_time < start or event.sequence == first
    ]
    remaining = [chapter for chapter in last_cluster(chapters) if chapter.first >= first - 1]
    later = (event for event in recorded_events(remaining) if event.sequence > before[-1].sequence)
    during = list(islice(takewhile(lambda event: event.virtual_time <= end, later), MAX_EVENTS + 1))
    check_event_count(len(during))
    return Clip(before, during, start, end)
