"""Goes to moments of the past, and back to the present.

A laboratory recalls a chapter of its stream at a time. The screen then shows the fold of it up to
one event, and the cluster goes on unseen.
"""

from __future__ import annotations

import asyncio
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import groupby

from raftviz.api.lab import Lab, LabError, Past
from raftviz.commands.language import is_script_command
from raftviz.model.conditions.condition import Condition, ConditionError
from raftviz.model.events import CommandBegun, CommandGiven, Event
from raftviz.model.explain.timeline import MAX_MARKS, Mark, MarkKind, mark_of
from raftviz.model.text.events import clock_text, noteworthy
from raftviz.model.view import ClusterView
from raftviz.tui.state.moment import Moment
from raftviz.tui.state.screen import ScreenState

NO_PAST = "nothing earlier is remembered"
RUN_UP = 1000
"""At least so many events before a moment are put into words, and at most twice as many."""
_COMMANDS = CommandBegun, CommandGiven
_STOPS = MarkKind.FAULT, MarkKind.LEADER, MarkKind.VIOLATION


class _Chapter:
    """A chapter that was recalled. Where the state is large, it has many thousands of events."""

    def __init__(self, events: tuple[Event, ...]) -> None:
        self.events = events
        self._opening: list[Event] = []
        """How things stood where the last run-up began: the next step needs the same."""

    @cached_property
    def stops(self) -> list[int]:
        """The events at which something happened that is worth a look."""
        return _stops(self.events)

    @property
    def first(self) -> int:
        """The number of its first event, and of all that tell how things stood then."""
        return self.events[0].sequence

    @property
    def goes_on(self) -> bool:
        """Whether its cluster began in an earlier chapter."""
        return self._behind(self.first) > 1

    def behind(self, earlier: _Chapter) -> _Chapter:
        """Return it as one chapter with the one before it."""
        return _Chapter((*earlier.events, *self.events[self._behind(self.first) :]))

    def leading_to(self, event: int) -> Sequence[Event]:
        """Return events whose fold is the cluster right after this one, or else the first."""
        first = self.first
        event = min(event, self.events[-1].sequence)
        begin = event - (event - first) % RUN_UP - RUN_UP
        if begin <= first:
            return self.events[: self._behind(event) or 1]
        if not self._opening or self._opening[0].sequence != begin:
            view = ClusterView()
            for one in self.events[: self._behind(begin)]:
                view.apply(one)
            self._opening = view.as_events()
        return (*self._opening, *self.events[self._behind(begin) : self._behind(event)])

    def _behind(self, event: int) -> int:
        return bisect_right(self.events, event, key=lambda one: one.sequence)


class TimeTravel:
    """The way through time; ``state`` is what it shows.

    ``marks`` are those of all that is known, oldest first.
    """

    def __init__(self, state: ScreenState) -> None:
        self.lab: Lab | None = None
        self.marks: list[Mark] = []
        self._state = state
        self._past: _Chapter | None = None
        self._remembered: tuple[Mark, ...] = ()
        """The marks as the laboratory has them: also of clusters in which nothing happened."""
        self._noted = 0
        """The number of the last event that was heard of."""
        self.has_missed = False
        """It was told only how things stand, so there is something to ``survey``."""

    @property
    def in_past(self) -> bool:
        """Whether the past is shown."""
        return self._state.past is not None

    @property
    def position(self) -> int:
        """The number of the last event that is shown."""
        return self._state.view.sequence

    @property
    def end(self) -> int:
        """The last event of the cluster that is shown; 0: it is the one that is there now."""
        later = (one for one in (*self._remembered, *self.marks) if one.event > self.position)
        return min((one.event - 1 for one in later if one.kind is MarkKind.BEGINNING), default=0)

    async def command(self) -> int:
        """Return the number of the last command that the cluster that is shown was given; or 0."""
        end = self.position
        while self.in_past and (past := await self._recall(end)) is not None:
            for what in (event.what for event in reversed(past.events) if event.sequence <= end):
                if isinstance(what, _COMMANDS) and what.number and not is_script_command(what.text):
                    return what.number
            kinds = MarkKind.COMMAND, MarkKind.BEGINNING
            before = [one for one in self.marks if one.event < past.first and one.kind in kinds]
            if not past.goes_on or not before or before[-1].event >= end:
                break
            end = before[-1].event
        return 0

    def note(self, events: Iterable[Event]) -> None:
        """Take note of what has just happened."""
        for event in events:
            is_retold, self._noted = event.sequence == self._noted, event.sequence
            self.has_missed |= is_retold
            if not is_retold and (mark := mark_of(event)) is not None:
                self._add(mark)
        if len(self.marks) > MAX_MARKS:
            del self.marks[: -MAX_MARKS // 2]

    def _add(self, mark: Mark) -> None:
        if self.marks and self.marks[-1].kind is mark.kind is MarkKind.BEGINNING:
            del self.marks[-1]  # nothing happened in that cluster, or this one is told of again
        self.marks.append(mark)

    async def survey(self) -> None:
        """Learn what happened before this screen heard of the cluster: all marks, and the end."""
        live = self._state.live
        asked = live.view.sequence
        try:
            past = await self.lab.recall(asked) if self.lab is not None else None
        except LabError:  # whoever goes there is told
            return
        if past is None or not past.events:
            return
        self._learn(past, asked)
        if live.view.sequence == asked and live.view.time and not self._state.recorded:
            again = Moment.after(_Chapter(past.events).leading_to(asked))
            live.history, live.causes, live.decisions = again.history, again.causes, again.decisions

    def leave(self) -> None:
        """Show the present."""
        self._state.past = self._past = None

    # --- To a moment -------------------------------------------------------------------------

    async def seek(self, event: int) -> None:
        """Show the cluster right after an event, or the oldest that is remembered."""
        past = await self._recall(event)
        if past is None:
            return
        if past.goes_on and event < past.first + RUN_UP:  # or nothing would have led to it
            earlier = await self._recall(past.first - 1)
            if earlier is not None and earlier.events[-1].sequence == past.first:
                self._past = past = past.behind(earlier)
        self._state.past = Moment.after(past.leading_to(event))

    async def _recall(self, event: int) -> _Chapter | None:
        """Return the chapter that tells of an event; if there is none, say so: None."""
        known = self._past
        if known and known.first <= event <= known.events[-1].sequence:
            return known
        if self.lab is None:
            return None
        asked = self._state.live.view.sequence
        try:
            past = await self.lab.recall(event)
        except LabError as error:
            self._state.notice = str(error)
            return None
        if not past.events:
            self._state.notice = NO_PAST
            return None
        self._past = _Chapter(past.events)
        self._learn(past, asked)
        return self._past

    def _learn(self, past: Past, asked: int) -> None:
        """Take in the marks of all that is remembered, at least up to the event ``asked``.

        Where this screen first heard of a cluster is no beginning, nor a violation: that is known
        now. And what has not come here yet is brought by the stream, with its marks.
        """
        self._state.remembered, self._remembered = past.size, past.marks
        newest = self._state.live.view.sequence
        known = {
            mark.event: mark
            for mark in self.marks
            if mark.kind < MarkKind.BEGINNING or mark.event > asked
        }
        known |= {mark.event: mark for mark in past.marks if mark.event <= newest}
        self.marks = []
        for event in sorted(known):
            self._add(known[event])

    # --- Step by step ------------------------------------------------------------------------

    async def earlier(self) -> None:
        """Show the moment before the last thing that mattered."""
        end = here = self.position
        while (past := await self._recall(end)) is not None:
            if before := past.stops[: bisect_left(past.stops, here)]:
                await self.seek(before[-1])
                return
            if past.first > end:  # there is no older chapter
                self._state.notice = NO_PAST
                return
            end = past.first - 1

    async def later(self) -> None:
        """Show the next thing that mattered; after the last one, the present."""
        here, first = self.position, -1
        past = await self._recall(here + 1)
        while past is not None and self.in_past:
            if after := past.stops[bisect_right(past.stops, here) :]:
                await self.seek(after[0])
                return
            if past.first == first:  # the newest chapter, which still grows
                self.leave()
                return
            first = past.first
            past = await self._recall(past.events[-1].sequence + 1)

    async def to_mark(self, step: int) -> None:
        """Go to the next election, fault or violation (1), or to the one before (-1)."""
        places = [mark.event for mark in self.marks if mark.kind in _STOPS]
        if step > 0:
            ahead = [event for event in places if event > self.position]
            if ahead and self.in_past:
                await self.seek(ahead[0])
            else:
                self.leave()
            return
        if behind := [event for event in places if event < self.position]:
            await self.seek(behind[-1])
        else:
            self._state.notice = NO_PAST

    async def until(self, condition: Condition) -> None:
        """Go back to the last moment at which a condition held."""
        try:
            condition.holds(self._state.view)
            hint = ""
        except ConditionError as error:  # it may name a server that has gone since
            hint = f" ({error.reason})"
        end = self.position
        while (past := await self._recall(end - 1)) is not None:
            if found := _last(condition, past.events, end):
                self._state.notice = ""
                await self.seek(found)
                return
            if past.first >= end:
                self._state.notice = f"it never held in what is remembered: {condition.text}{hint}"
                return
            end, time = past.first, clock_text(past.events[0].virtual_time)
            self._state.notice = f"it has not held since {time}; looking further back (Esc stops)"
            await asyncio.sleep(0)


def _last(condition: Condition, events: tuple[Event, ...], end: int) -> int:
    """Return the last event before ``end`` after which a condition held, 0 if there is none."""
    view, found = ClusterView(), 0
    # Those that tell how things stood have one number, and only all of them make a cluster.
    for number, together in groupby(events, lambda event: event.sequence):
        if number >= end:
            break
        for event in together:
            view.apply(event)
        with suppress(ConditionError):  # a server that it names was not there yet
            found = number if condition.holds(view) else found
    return found


def _stops(events: tuple[Event, ...]) -> list[int]:
    """Return the last event of each moment at which something worth a look happened.

    How things stood when the chapter began is no news, unless a cluster began with it.
    """
    view, moment = ClusterView(), -1.0
    stops: list[int] = []
    told = events[0].sequence if len(events) > 1 and events[1].sequence == events[0].sequence else 0
    for event in events:
        matters = event.sequence != told and noteworthy(event, view)
        view.apply(event)
        if matters and event.virtual_time == moment and stops:
            stops[-1] = event.sequence
        elif matters:
            stops.append(event.sequence)
            moment = event.virtual_time
    return stops
