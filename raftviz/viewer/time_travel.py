"""Moves the screen to past moments and back to the present.

The lab returns its recorded events one chapter at a time. To show a past moment, the screen folds
that chapter up to the chosen event, or only the events since a saved copy of the present. The live
cluster keeps running meanwhile.

The rewind stops only at the end of an instant (``raftviz.explain.instants``).
"""

from __future__ import annotations

import asyncio
import sys
import time
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Coroutine, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby
from typing import TYPE_CHECKING, Any

from raftviz.api.lab import Answer, Lab, LabError, Past
from raftviz.commands.language import try_parse
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.time import Freeze, Thaw
from raftviz.explain.instants import begins_instant, instants
from raftviz.explain.timeline import MAX_MARKS, Mark, mark_of
from raftviz.model.conditions.error import ConditionError
from raftviz.model.events import (
    CommandBegun,
    CommandGiven,
    Event,
    LabStarted,
    Warned,
)
from raftviz.model.pace import HOP, INSTANT
from raftviz.model.presentation import MarkKind
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView
from raftviz.viewer.chapter import RUN_UP, FetchedChapter
from raftviz.viewer.moment import Moment
from raftviz.viewer.motion import STILL, last_action, next_move
from raftviz.viewer.restoration import restore_present
from raftviz.viewer.saved import SavedMoment
from raftviz.viewer.screen import ScreenState

if TYPE_CHECKING:
    from raftviz.model.conditions.condition import Condition

NO_PAST = "nothing earlier is recorded"
RECORDING_ENDS = "the recording ends here, and then starts again"
_PRESENT = sys.maxsize
"""Stands for the number of the latest event, which grows while time runs."""
RUN_UP_IN_SET_UP = 200
"""The events of a lesson's set-up that a seek replays. Building a scene may take thousands."""
RUN_UP_OF_REPLAY = 200
"""The run-up of a replay that follows no recent command, fault or election, and so little news."""
PLAYED_INSTANTS = 3
"""The most instants that are animated on the way to a past stop. Earlier ones are skipped."""
UNHURRIED_HOPS = 15
"""A longer experiment is replayed faster, in the time of this many hops."""
REPLAY_FACTOR = 1.5
"""How many times longer a hop takes in a replay than at the automatic rate."""
MAX_SEARCH = 20_000
"""The number of recent events among which a replay looks for an election or a commit."""
POLL_SECONDS = 0.01
"""How often ``wait_for_events`` looks at the view, in real seconds."""
_COMMANDS = CommandBegun, CommandGiven
_STOPS = MarkKind.FAULT, MarkKind.LEADER, MarkKind.VIOLATION
_RESTATED = MarkKind.BEGINNING, MarkKind.VIOLATION
"""The kinds of mark that a snapshot produces again, at the event where the viewer joined."""


class TimeTravel:
    """Navigates the recorded past by setting ``state.past``.

    ``marks`` are the known timeline marks, oldest first.
    """

    def __init__(self, state: ScreenState) -> None:
        self.lab: Lab | None = None
        self.marks: list[Mark] = []
        self.end_revisit: Callable[[], None] = lambda: None
        """Ends a walkthrough's revisit, whose caption would not fit another moment."""
        self._state = state
        self._past: FetchedChapter | None = None
        """The chapter that was last fetched from the lab."""
        self._lab_marks: tuple[Mark, ...] = ()
        """The timeline marks (notable events) as last fetched from the lab.

        Unlike ``marks``, they also cover clusters in which nothing happened.
        """
        self.last_withheld = 0
        """The sequence number of the last event that a lesson has withheld at its goal."""
        self._last_sequence = 0
        """The sequence number of the last event received."""
        self._heading_for = 0
        """The past stop to which the screen is playing; 0 if there is none."""
        self.has_missed = False
        """Whether the lab skipped events and sent the cluster's full state instead.

        If so, ``catch_up`` must fetch the missed history.
        """

    @property
    def in_past(self) -> bool:
        """Whether the past is shown."""
        return self._state.past is not None

    @property
    def position(self) -> int:
        """The sequence number of the last event shown."""
        return self._state.view.sequence

    @property
    def end(self) -> int:
        """The sequence number of the shown cluster's last event; 0 for the current cluster.

        A recording may hold several clusters, each of which starts at a ``BEGINNING`` mark.
        """
        later_beginnings = [
            mark.event
            for mark in (*self._lab_marks, *self.marks)
            if mark.kind is MarkKind.BEGINNING and mark.event > self.position
        ]
        return min(later_beginnings) - 1 if later_beginnings else 0

    async def command(self) -> int:
        """Return the number of the last command before the past moment shown; 0 if there is none.

        The search goes back through the segments of the shown cluster's recording. It uses the
        timeline's marks to skip the segments that have no command.
        """
        end = self.position
        while self.in_past and (past := await self._recall(end)) is not None:
            if number := _last_command(past.events, end):
                return number
            earlier = [
                mark.event
                for mark in self.marks
                if mark.event < past.first and mark.kind in (MarkKind.COMMAND, MarkKind.BEGINNING)
            ]
            if not past.is_continuation or not earlier or earlier[-1] >= end:
                break
            end = earlier[-1]
        return 0

    def add_events(self, events: Iterable[Event]) -> None:
        """Collect the timeline marks of new events, and set ``has_missed`` at a snapshot.

        The lab sends a snapshot of the cluster in place of events that this viewer has missed.
        """
        for event in events:
            if event.sequence == self._last_sequence:  # only a snapshot's events share a number
                self.has_missed = True
            elif (mark := mark_of(event)) is not None:
                self._add(mark)
            self._last_sequence = event.sequence
        if len(self.marks) > MAX_MARKS:
            del self.marks[: -MAX_MARKS // 2]

    def _add(self, mark: Mark) -> None:
        """Append a timeline mark. Of two cluster starts in a row, only the second is kept."""
        follows_beginning = bool(self.marks) and self.marks[-1].kind is MarkKind.BEGINNING
        if follows_beginning and mark.kind is MarkKind.BEGINNING:
            del self.marks[-1]  # that cluster had no events, or a snapshot repeats its start
        self.marks.append(mark)

    async def catch_up(self) -> None:
        """Fetch the timeline's marks and the history that this viewer missed.

        A viewer misses events when the lab skips them and sends the cluster's state instead: when
        the viewer attaches or lags, and after a fork.
        """
        if self.lab is None:
            return
        live = self._state.live
        asked = live.view.sequence
        try:
            past = self._admitted(await self.lab.recall(asked))
        except LabError:  # a seek reports the error when the user needs the past
            return
        if not past.events:
            return
        self._merge_marks(past, asked)
        if self._state.lab.recorded:
            return
        self._restore_warning(past.events)
        await restore_present(self._state, self.lab, past)

    def _restore_warning(self, missed: tuple[Event, ...]) -> None:
        """Keep the last missed warning, because a lab starts before its first viewer attaches."""
        warnings = [event.what.text for event in missed if isinstance(event.what, Warned)]
        if warnings and not self._state.lab.warning:
            self._state.lab.warning = warnings[-1]

    async def wait_for_events(self, answer: Answer) -> None:
        """Wait until the screen shows or withholds the events before an answer, or has no lab."""
        lab = self.lab
        while self.lab is lab and not self.has_reached(answer.sequence):  # noqa: ASYNC110 - a view announces no changes
            await asyncio.sleep(POLL_SECONDS)

    def has_reached(self, sequence: int) -> bool:
        """Return whether the screen shows or withholds an event, or will get no more events."""
        state = self._state
        received = max(state.live.view.sequence, self.last_withheld)
        return state.ending.reason is not None or received >= sequence

    def switch_to(self, lab: Lab) -> None:
        """Follow a new lab, which does not have the past of any earlier one."""
        self.lab = lab
        self.marks = []
        self._lab_marks = ()
        self.last_withheld = 0
        self._last_sequence = 0
        self.leave()

    def leave(self) -> None:
        """Show the present."""
        self._state.past = self._past = None

    # --- Seeking -----------------------------------------------------------------------------

    async def seek(self, event: int, *, needs_causes: bool = False) -> None:
        """Show the cluster just after an event, or at the oldest recorded one."""
        if needs_causes:
            await self._show_after(event, RUN_UP, saved=None)
        else:
            await self._show_after(event, self._run_up_to(event), self._copy_before(event))

    async def _show_after(self, event: int, run_up: int, saved: SavedMoment | None) -> None:
        """Show the cluster just after an event: from a saved copy, or else by a run-up."""
        moment = None if saved is None else await self._moment_from_copy(saved, event)
        if moment is None:
            conceals = self._state.masked is not None
            moment = await self._moment_after(event, run_up, conceals=conceals)
        if moment is None:
            return
        if self._state.revisits_scene:
            self.end_revisit()
        self._state.past = moment

    def _run_up_to(self, event: int) -> int:
        """Return how many events to replay before one. Little of a scene's set-up is worth it."""
        live = self._state.live
        set_up_end = live.current_number(self._state.set_up_end)
        if min(event, set_up_end) < live.first_event:  # this cluster had no set-up
            return RUN_UP
        return min(max(event - set_up_end, 0) + RUN_UP_IN_SET_UP, RUN_UP)

    def _copy_before(self, event: int) -> SavedMoment | None:
        """Return a saved copy of the present that spares part of the run-up to an event.

        A presenter's copies lack what it has left out, and have the faults that it conceals.
        """
        state = self._state
        return None if state.has_presenter else state.saved.last_between(event - RUN_UP, event)

    async def _moment_from_copy(self, saved: SavedMoment, event: int) -> Moment | None:
        """Return the cluster just after an event; None if the events since a copy are unknown."""
        past = await self._recall(event)
        if past is not None and not saved.follows_start_of(past):
            past = await self._extended(past)
        if past is None or not saved.follows_start_of(past) or event > past.last:
            return None
        start = saved.last_event_in(past, saved.sequence)
        return _still_picture(saved.resumed_after(start), past.between(start, event))

    async def _moment_after(self, event: int, run_up: int, *, conceals: bool) -> Moment | None:
        """Return the cluster just after an event, or at the oldest recorded one, if any.

        The ``run_up`` events before it are replayed too, to fill the event list.
        """
        past = await self._recall(event)
        if past is None:
            return None
        since = min(event, past.last) - run_up
        if since < past.first:  # the run-up starts in the chapter before
            past = await self._extended(past) or past
        events = past.leading_to(event, since)
        opening = bisect_right(events, events[0].sequence, key=lambda event: event.sequence)
        moment = Moment(conceals=conceals)
        moment.fold(events[:opening])
        return _still_picture(moment, events[opening:])

    async def seek_instant(self, event: int) -> None:
        """Show the cluster at the end of an event's instant."""
        await self.seek(await self._end_of_instant(event))

    async def seek_origin(self, origin: int) -> None:
        """Show the instant of the event in which a failure arose, with that event's causes.

        A seek replays only about ``RUN_UP`` events. In a long instant, this one stops early, so
        that half of them precede the origin.
        """
        end_of_instant = await self._end_of_instant(origin)
        last_with_causes = origin + RUN_UP // 2
        await self.seek(min(end_of_instant, last_with_causes), needs_causes=True)

    async def _end_of_instant(self, event: int) -> int:
        """Return the number of the last event of an event's instant, which may span chapters."""
        end = event
        chapter = await self._recall(event)
        while chapter is not None:
            end = chapter.end_of_instant(end)
            if end < chapter.last:
                break
            chapter = await self._chapter_continuing(end)
        return end

    async def _chapter_continuing(self, event: int) -> FetchedChapter | None:
        """Return the chapter that goes on from an event; None if its cluster has no later one."""
        chapter = await self._recall(event + 1)
        if chapter is not None and chapter.first <= event < chapter.last:
            return chapter
        return None

    async def _extended(self, past: FetchedChapter) -> FetchedChapter | None:
        """Return a segment of the recording joined to the one before it, and cache the result.

        Return None if its cluster has no earlier segment.
        """
        earlier = await self._recall(past.first - 1) if past.is_continuation else None
        if earlier is None or earlier.last != past.first:
            return None
        self._past = past.joined_to(earlier)
        return self._past

    async def _recall(self, event: int) -> FetchedChapter | None:
        """Return the segment of the recording that contains an event, from the cache or the lab.

        On failure, set a notice and return None.
        """
        known = self._past
        if known and known.first <= event <= known.last:
            return known
        if self.lab is None:
            return None
        asked = self._state.live.view.sequence
        try:
            past = self._admitted(await self.lab.recall(event))
        except LabError as error:
            self._state.prompt.notice = str(error)
            return None
        if not past.events:
            self._state.prompt.notice = NO_PAST
            return None
        self._past = FetchedChapter(past.events, past.quiet_before, past.quiet_after)
        self._merge_marks(past, asked)
        return self._past

    def _admitted(self, past: Past) -> Past:
        """Return a chapter as the screen may show it."""
        return replace(past, events=tuple(self._state.sharing.paths.admit(past.events)))

    def refetch(self) -> None:
        """Leave the past, and have the history fetched again."""
        self.leave()
        self.has_missed = True

    def _merge_marks(self, past: Past, asked: int) -> None:
        """Merge the lab's timeline marks, complete up to the event ``asked``, with the local ones.

        Local start and violation marks up to ``asked`` are dropped, because a snapshot produces
        them where the viewer joined. The lab's marks beyond the live view are skipped, because the
        stream will deliver them.
        """
        self._state.lab.recorded_bytes = past.size
        self._lab_marks = past.marks
        newest = self._state.live.view.sequence
        known = {
            mark.event: mark
            for mark in self.marks
            if mark.kind not in _RESTATED or mark.event > asked
        }
        known |= {mark.event: mark for mark in past.marks if mark.event <= newest}
        self.marks = []
        for event in sorted(known):
            self._add(known[event])

    async def replay(self) -> None:
        """Show the last election or commit again in slow motion, and then return."""
        origin = self._state.past
        events = await self._last_action(self.position)
        if not events:
            self._state.prompt.notice = "there is no recent election or commit to replay"
            return
        start = events[0].sequence - 1
        follows_mark = any(start - RUN_UP < mark.event <= start for mark in self.marks)
        run_up = self._run_up_to(start) if follows_mark else RUN_UP_OF_REPLAY
        await self._show_after(start, run_up, self._copy_before(start))
        if self._state.past is None:
            return
        with self._replaying(self._state.past) as moment:
            await self._animate(events, moment, slowdown=REPLAY_FACTOR)
            await asyncio.sleep(REPLAY_FACTOR * HOP)
        if origin is None:
            self.leave()
        else:
            self._state.past = origin

    async def play(self, after: int, last: int, *, conceals: bool) -> None:
        """Animate the events after one number up to another. Many are played faster."""
        past = await self._recall(last)
        if past is not None and after < past.first:
            past = await self._extended(past) or past
        events = () if past is None else past.between(after, last)
        if not events:
            return
        moment = await self._moment_after(events[0].sequence - 1, RUN_UP, conceals=conceals)
        if moment is None:
            return
        moment.caption.forget(moment.view)
        self._state.past = moment
        hops = len({event.virtual_time for event in events})
        with self._replaying(moment):
            await self._animate(events, moment, slowdown=min(UNHURRIED_HOPS / hops, 1.0))

    async def _last_action(self, end: int) -> Sequence[Event]:
        """Return the events of the last election or commit up to ``end``; none if it is too old."""
        past = await self._recall(end)
        while past is not None:
            if events := last_action(past.events, end):
                return events
            if end - past.first >= MAX_SEARCH:
                break
            past = await self._extended(past)
        return []

    @contextmanager
    def _replaying(self, moment: Moment) -> Iterator[Moment]:
        """Mark a past moment as moving, within this context."""
        moment.is_replayed = True
        try:
            yield moment
        finally:
            self._state.animation.replay_move = STILL
            moment.is_replayed = False

    async def _animate(self, events: Sequence[Event], moment: Moment, *, slowdown: float) -> None:
        """Replay events on the moment shown, one animated instant at a time."""
        animation = self._state.animation
        while events:
            move, count = next_move(events, moment, time.monotonic())
            animation.replay_move = replace(move, seconds=move.seconds * slowdown)
            await asyncio.sleep(animation.replay_move.seconds)
            moment.fold(events[:count])
            animation.replay_move = STILL
            events = events[count:]

    # --- The story's stops -------------------------------------------------------------------

    def _stops_in(self, chapter: FetchedChapter) -> list[int]:
        """Return the stops to visit. An experiment omits idle ones, to keep the way back short."""
        return chapter.eventful_stops if self._state.lesson.is_experiment else chapter.stops

    async def previous_stop(self, *, was_running: bool) -> None:
        """Seek to the last stop before the picture. A running one has left its last event."""
        end = self.position
        shown = end + 1 if was_running else None
        while (past := await self._recall(end)) is not None:
            shown = shown or past.first_with_picture_of(end)
            if earlier := [stop for stop in self._stops_in(past) if stop < shown]:
                await self._seek_stop(earlier[-1])
                return
            if past.first > end:  # there is no older chapter
                await self._seek_start(shown)
                return
            end = past.first - past.quiet_before - 1

    async def _seek_stop(self, stop: int) -> None:
        """Show a stop with the caption that it had in the present, which may be a stall's."""
        await self.seek_instant(stop)
        if self._state.past is not None:
            self._state.past.progress.is_stepping = False

    async def _seek_start(self, shown: int) -> None:
        """Seek to the oldest recorded instant, unless that is the picture ``shown``."""
        start = await self._end_of_instant(0)
        if start < shown:
            await self.seek(start)
        else:
            self._state.prompt.notice = NO_PAST

    def next_stop(self) -> Coroutine[Any, Any, None]:
        """Return the seek that plays to the next stop of the past, or finishes doing so at once.

        After the last stop comes the present. The end of a recording leads to its start.
        """
        if self._heading_for:
            return self._arrive_at(self._heading_for)
        return self._play_to_next_stop() if self.in_past else self._seek_start(self.position)

    async def _play_to_next_stop(self) -> None:
        position = self.position
        present = self._state.live.view.sequence
        stop = await self._first_after(position, self._stops_in) or _PRESENT
        self._heading_for = stop
        try:
            if self._state.animation.animates_steps:
                await self._animate_arrival(position, min(stop, present))
        finally:
            self._heading_for = 0
        await self._arrive_at(stop)

    async def _animate_arrival(self, position: int, target: int) -> None:
        """Animate the last instants of the way from one event to a later one."""
        past = await self._recall(target)
        if past is None:
            return
        way = list(instants(past.between(position, past.first_with_picture_of(target))))
        played = [event for instant in way[-PLAYED_INSTANTS:] for event in instant]
        if not played or any(isinstance(event.what, LabStarted) for event in played):
            return
        await self.seek(played[0].sequence - 1)
        if self._state.past is not None:
            with self._replaying(self._state.past) as moment:
                await self._animate(played, moment, slowdown=1.0)

    async def _arrive_at(self, stop: int) -> None:
        """Show a stop, or the present if that has the same picture or follows the last stop."""
        present = self._state.live.view.sequence
        past = await self._recall(present)
        if past is not None and stop < past.first_with_picture_of(present):
            await self._seek_stop(stop)
            return
        self.leave()
        if self._state.lab.recorded:
            self._state.prompt.notice = RECORDING_ENDS

    # --- Stepping ----------------------------------------------------------------------------

    async def _seek_before(self, stops: Sequence[int], position: int) -> bool:
        """Seek to the instant of the last stop before ``position``; return whether there is one.

        In the past, the stops within the instant on screen do not count.
        """
        for stop in reversed(stops[: bisect_left(stops, position)]):
            end = await self._end_of_instant(stop)
            if end < position or not self.in_past:
                await self.seek(end)
                return True
        return False

    async def earlier(self) -> None:
        """Seek to the previous notable event."""
        end = position = self.position
        only = self._state.feed_filter
        while (past := await self._recall(end)) is not None:
            if await self._seek_before(past.notable(only), position):
                return
            if past.first > end:  # there is no older chapter
                self._state.prompt.notice = (
                    NO_PAST if only.has_events else "no earlier line is recorded"
                )
                return
            end = past.first - past.quiet_before - 1

    async def later(self) -> None:
        """Seek to the next notable event; after the last one, return to the present."""
        only = self._state.feed_filter
        event = await self._first_after(self.position, lambda past: past.notable(only))
        if event is None:
            self.leave()
        elif self.in_past:
            await self.seek_instant(event)

    async def _first_after(
        self, position: int, candidates_in: Callable[[FetchedChapter], Sequence[int]]
    ) -> int | None:
        """Return the first of the chapters' candidates after an event; None if there is none."""
        previous_first: int | None = None
        past = await self._recall(position + 1)
        while past is not None and self.in_past:
            candidates = candidates_in(past)
            if later := candidates[bisect_right(candidates, position) :]:
                return later[0]
            if past.first == previous_first:  # the lab has no newer chapter
                break
            previous_first = past.first
            past = await self._recall(past.last + past.quiet_after + 1)
        return None

    async def previous_mark(self) -> None:
        """Seek to the previous election, fault or violation."""
        if not await self._seek_before(_mark_stops(self.marks), self.position):
            self._state.prompt.notice = NO_PAST

    async def next_mark(self) -> None:
        """Seek to the next election, fault or violation; after the last one, to the present."""
        ahead = [event for event in _mark_stops(self.marks) if event > self.position]
        if ahead and self.in_past:
            await self.seek_instant(ahead[0])
        else:
            self.leave()

    async def until(self, condition: Condition) -> None:
        """Go back to the last moment at which a condition held, one recorded segment at a time."""
        try:
            condition.holds(self._state.view)
            hint = ""
        except ConditionError as error:  # it may name a server that has since been removed
            hint = f" ({error.reason})"
        end = self.position
        while (past := await self._recall(end - 1)) is not None:
            if found := _last_true(condition, past.events, end):
                self._state.prompt.notice = ""
                await self.seek(found)
                return
            if past.first >= end:
                self._state.prompt.notice = (
                    f"never true in the recording before this moment: {condition.text}{hint}"
                )
                return
            end = past.first
            since = clock_text(past.events[0].virtual_time)
            self._state.prompt.notice = (
                f"not true since {since}; searching further back (Esc cancels)"
            )
            await asyncio.sleep(0)


def _still_picture(moment: Moment, events: Sequence[Event]) -> Moment:
    """Fold events into a moment, and leave it the losses that slow motion would still show.

    Those are the losses of the last hop, which is one network delay.
    """
    end = events[-1].virtual_time if events else moment.view.time
    hop_start = end - moment.view.settings.delay - INSTANT
    split = bisect_left(events, hop_start, key=lambda event: event.virtual_time)
    moment.fold(events[:split])
    of_last_hop = [sent.flight for sent in moment.view.journal.recent if sent.ended_at >= hop_start]
    moment.traffic.ended = [each for each in moment.traffic.ended if each.flight in of_last_hop]
    moment.fold(events[split:])
    moment.traffic.forget_deliveries()
    moment.caption.settle(moment.view)
    moment.progress.is_stepping = True
    return moment


def _last_command(events: Sequence[Event], end: int) -> int:
    """Return the number of the last command up to the event ``end``; 0 if there is none.

    Commands that only scripts use do not count, nor do those that only stop or resume time.
    """
    for event in reversed(events):
        what = event.what
        if event.sequence > end or not isinstance(what, _COMMANDS):
            continue
        if what.number and not isinstance(try_parse(what.text), ScriptCommand | Freeze | Thaw):
            return what.number
    return 0


def _last_true(condition: Condition, events: tuple[Event, ...], end: int) -> int:
    """Return the last event before ``end`` after which a condition held, 0 if there is none.

    That is the end of an instant, unless the condition last held only within one.
    """
    view = ClusterView()
    found = 0
    held = False
    has_outlasted_instant = False
    # A snapshot's events share one number, and the view is complete only after all of them.
    for number, group in groupby(events, lambda event: event.sequence):
        together = list(group)
        if held and begins_instant(together[0], view.time):
            found = view.sequence
            has_outlasted_instant = True
        if number >= end:
            break
        for event in together:
            view.apply(event)
        held = _holds(condition, view)
        if not held:
            has_outlasted_instant = False
        elif not has_outlasted_instant:
            found = number
    return found


def _holds(condition: Condition, view: ClusterView) -> bool:
    """Return whether a condition holds in a cluster that has started."""
    try:
        return not _is_starting(view) and condition.holds(view)
    except ConditionError:  # a server that it names was not there yet
        return False


def _is_starting(view: ClusterView) -> bool:
    """Return whether a new cluster still waits for one of its servers."""
    processes = (server.process for server in view.servers.values())
    return view.time == 0 and not all(process.was_started for process in processes)


def _mark_stops(marks: Iterable[Mark]) -> list[int]:
    """Return the events at whose instants ``previous_mark`` and ``next_mark`` stop.

    The simultaneous faults of one command, such as the cuts of a partition, are a single stop.
    """
    stops: list[int] = []
    for (kind, _), group in groupby(marks, key=lambda mark: (mark.kind, mark.time)):
        if kind in _STOPS:
            events = [mark.event for mark in group]
            stops += events[-1:] if kind is MarkKind.FAULT else events
    return stops
