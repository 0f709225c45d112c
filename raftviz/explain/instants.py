"""Divides a run into instants, at whose ends the lab is idle and the picture is complete.

An instant is all that happens at one simulated time, with no command in between. Within one, a
candidate may not have sent its requests yet. Each command begins an instant, even in frozen time.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from raftviz.model.events import CommandBegun, Event, LabStarted
from raftviz.model.pace import INSTANT


def is_later(event: Event, simulated_time: float) -> bool:
    """Return whether an event follows a time by more than a rounding error."""
    return event.virtual_time > simulated_time + INSTANT


def begins_instant(event: Event, previous_time: float) -> bool:
    """Return whether an event begins an instant, given the simulated time of the one before it."""
    return isinstance(event.what, CommandBegun | LabStarted) or is_later(event, previous_time)


def starts_with_snapshot(events: Sequence[Event]) -> bool:
    """Return whether the events begin with a cluster's state, whose events share one number."""
    return len(events) > 1 and events[1].sequence == events[0].sequence


def instants(events: Iterable[Event]) -> Iterator[list[Event]]:
    """Yield the events of each instant. Those that restate a cluster's state stay together."""
    instant: list[Event] = []
    for event in events:
        if instant and _follows(event, instant[0]):
            yield instant
            instant = []
        instant.append(event)
    if instant:
        yield instant


def _follows(event: Event, first_of_instant: Event) -> bool:
    is_restated = event.sequence == first_of_instant.sequence
    return not is_restated and begins_instant(event, first_of_instant.virtual_time)
