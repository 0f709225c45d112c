"""A fetched part of the recording, and the moments in it at which the keys of the past stop."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from functools import cache, cached_property, partial

from raftviz.commands.pending import begins_pending_change, ends_pending_change
from raftviz.explain.instants import begins_instant, is_later, starts_with_snapshot
from raftviz.explain.stops import StopKind, classify_stops, find_stops
from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, Event, Printed
from raftviz.model.text.events import noteworthy
from raftviz.model.view import ClusterView
from raftviz.viewer.feed import FeedFilter

RUN_UP = 1000
"""The minimum number of preceding events that are replayed to display a past state.

They fill the event list on screen.
"""
STRIDE = 100
"""A replay starts at a multiple of this many events, so that nearby seeks share a cached state."""
_BOOKKEEPING = CommandBegun, CommandGiven, ClockChanged
"""The only events of a command that leaves the cluster as it is, such as ``thaw``."""


class FetchedChapter:
    """A self-contained segment of the recording: the cluster's full state, then later events.

    The initial state (the "snapshot") is itself encoded as events, which all share one sequence
    number. A large state takes thousands of them.
    """

    def __init__(
        self, events: tuple[Event, ...], quiet_before: int = 0, quiet_after: int = 0
    ) -> None:
        self.events = events
        # The numbers of routine events on each side, which stepping skips without fetching them.
        self.quiet_before = quiet_before
        self.quiet_after = quiet_after
        self._snapshot: list[Event] = []
        """The cluster state from which the last seek started to replay, encoded as events.

        It is cached because a seek to a nearby event starts from the same state.
        """
        self.notable = cache(partial(_notable, events))
        """Returns the numbers of the notable events that stepping through the past visits."""

    @property
    def first(self) -> int:
        """The sequence number at which this segment of the recording starts."""
        return self.events[0].sequence

    @property
    def last(self) -> int:
        """The sequence number at which this segment of the recording ends."""
        return self.events[-1].sequence

    @property
    def is_continuation(self) -> bool:
        """Whether this segment of the recording continues a cluster that started before it."""
        return starts_with_snapshot(self.events)

    @property
    def opening(self) -> Sequence[Event]:
        """The events that have the first number: a snapshot, or the start of a cluster."""
        return self.events[: self._index_after(self.first)]

    @cached_property
    def stops(self) -> list[int]:
        """The last event of each stop of the story, and of each freeze.

        A freeze records where next has held time, also where no event marks that moment. It
        replaces the stop that has its picture, because the caption differs in frozen time.
        """
        found = find_stops(self.events, begins_pending_change, ends_pending_change)
        in_order = sorted({*found, *_freezes(self.events)})
        by_picture = {self.first_with_picture_of(stop): stop for stop in in_order}
        return list(by_picture.values())

    @cached_property
    def eventful_stops(self) -> list[int]:
        """The ``stops`` that follow more than a round of heartbeats."""
        found = classify_stops(self.events, begins_pending_change, ends_pending_change)
        idle = {self.first_with_picture_of(stop) for stop, kind in found if kind is StopKind.IDLE}
        return [stop for stop in self.stops if self.first_with_picture_of(stop) not in idle]

    def first_with_picture_of(self, event: int) -> int:
        """Return the earliest event since which the cluster has looked as it does at ``event``.

        A command that only freezes or resumes time does not change the picture.
        """
        index = max(self._index_after(event) - 1, 0)
        while index > 0:
            current = self.events[index]
            previous = self.events[index - 1]
            is_visible = ends_pending_change(current.what) or not isinstance(
                current.what, _BOOKKEEPING
            )
            if is_visible or is_later(current, previous.virtual_time):
                break
            index -= 1
        return self.events[index].sequence

    def between(self, after: int, last: int) -> Sequence[Event]:
        """Return the events that follow the number ``after``, up to the number ``last``."""
        return self.events[self._index_after(max(after, self.first)) : self._index_after(last)]

    def joined_to(self, earlier: FetchedChapter) -> FetchedChapter:
        """Return the previous segment of the recording and this one as a single segment.

        This one's opening snapshot of the cluster is dropped, because the earlier events lead to
        it.
        """
        after_snapshot = self.events[self._index_after(self.first) :]
        return FetchedChapter(
            (*earlier.events, *after_snapshot), earlier.quiet_before, self.quiet_after
        )

    def leading_to(self, event: int, since: int) -> Sequence[Event]:
        """Return events that rebuild the state just after ``event``, clamped to this segment.

        They are a snapshot of the cluster, followed by at least the events after ``since``.
        """
        event = min(event, self.last)
        stop = max(self._index_after(event), 1)
        begin = since - (since - self.first) % STRIDE
        if begin <= self.first:
            return self.events[:stop]
        run_up = self.events[self._index_after(begin) : stop]
        return (*self._snapshot_after(begin), *run_up)

    def end_of_instant(self, event: int) -> int:
        """Return the number of the last event of an event's instant, clamped to this segment."""
        end = self._event_at(event)
        for following in self.between(event, self.last):
            if begins_instant(following, end.virtual_time):
                break
            end = following
        return end.sequence

    def _view_after(self, event: int) -> ClusterView:
        """Return the cluster just after an event."""
        view = ClusterView()
        for earlier in self.events[: self._index_after(event)]:
            view.apply(earlier)
        return view

    def _snapshot_after(self, event: int) -> list[Event]:
        """Return the cluster's state just after an event, encoded as events."""
        if not self._snapshot or self._snapshot[0].sequence != event:
            self._snapshot = self._view_after(event).as_events(with_prints=True)
        return self._snapshot

    def _event_at(self, number: int) -> Event:
        """Return the event with a sequence number, clamped to this segment.

        A snapshot's events share one number. Only the first is sure to have the snapshot's time:
        the others may carry earlier times, such as that of a message's sending.
        """
        if number <= self.first:
            return self.events[0]
        return self.events[self._index_after(number) - 1]

    def _index_after(self, event: int) -> int:
        """Return the index in ``events`` of the first one with a higher sequence number."""
        return bisect_right(self.events, event, key=lambda recorded: recorded.sequence)


def _freezes(events: Sequence[Event]) -> Iterator[int]:
    """Yield the number of each event with which running time has frozen."""
    is_running = False
    for event in events:
        if isinstance(event.what, ClockChanged):
            if is_running and not event.what.rate:
                yield event.sequence
            is_running = event.what.rate != 0


def _notable(events: tuple[Event, ...], only: FeedFilter) -> list[int]:
    """Return the last notable event of each instant at which stepping through the past stops.

    The snapshot that opens a segment of the recording is not notable, nor is a command that leaves
    the picture as it was at the previous stop. The start of a cluster is, and so is a printed line
    that ``only`` shows.
    """
    view = ClusterView()
    stops: dict[int, int] = {}  # by the first event of the instant
    instant = 0
    has_changed = True  # since the previous stop
    snapshot = events[0].sequence if starts_with_snapshot(events) else 0
    for event in events:
        if begins_instant(event, view.time):
            has_changed = has_changed and instant not in stops
            instant = event.sequence
        if is_later(event, view.time) or not isinstance(event.what, _BOOKKEEPING):
            has_changed = True
        if isinstance(event.what, Printed):
            matters = only.shows_prints_of(event.source)
        else:
            matters = only.has_events and noteworthy(event, view)
        view.apply(event)
        if matters and has_changed and event.sequence != snapshot:
            stops[instant] = event.sequence
    return list(stops.values())
