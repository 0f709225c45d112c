"""Animates what takes no real time in the lab: single steps, and the replay of a past moment.

A step moves frozen time at once, and ``deliver`` does not move it at all. The screen therefore
holds their events back until the timers and the messages have moved to where the events find them.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile
from typing import NamedTuple

from raft.core.events import CommitAdvanced, EntriesAppended, Role, RoleChanged
from raft.core.messages import EntryKind, ServerId
from raft.core.value import value
from raftviz.model.events import ClockChanged, CommandBegun, Event, LabStarted, MessageDelivered
from raftviz.model.journal import Flight
from raftviz.model.pace import HOP, INSTANT, ROUTINE_HOP, waiting_rate
from raftviz.model.view import ClusterView
from raftviz.viewer.messages import progress
from raftviz.viewer.moment import Moment

COMMAND_INTERVAL = 0.7
"""The real seconds for which the effect of a scene's command is shown before the next one."""
HALF_WAY = 0.5
"""The middle of a message's path, as a fraction of its length."""
FRAME = 1 / 60
"""The real seconds below which a movement is not worth a frame."""
WATCHED_SECONDS = 12.0
"""The real seconds of one command's animation after which the rest of it accelerates."""
ACCELERATION = 8
"""The exponent of that acceleration. It is high, so that even a long command ends soon: after half
as much time again, the animation is 25 times as fast."""


@value
class Move:
    """A movement from the picture of one moment to that of the next, in real time."""

    began: float = 0.0
    """The real time at which the movement started."""
    seconds: float = 0.0
    """The real seconds that it takes."""
    span: float = 0.0
    """The simulated seconds that pass."""
    arriving: frozenset[int] = frozenset()
    """The messages that travel to their receivers although they are not due."""

    def fraction(self, real_now: float | None) -> float:
        """Return how much of the movement is done, from 0 to 1."""
        if real_now is None or not self.seconds:
            return 0.0
        return min(max((real_now - self.began) / self.seconds, 0.0), 1.0)


@value
class Pull:
    """How far the messages ``arriving`` are drawn ahead of their time, from 0 to 1."""

    arriving: frozenset[int] = frozenset()
    fraction: float = 0.0

    def progress(self, flight: Flight, virtual: float) -> float:
        """Return the fraction of its path at which a message is drawn.

        A message that a command delivers early (``arriving``) has also covered ``fraction`` of the
        rest of its path.
        """
        share = progress(flight, virtual)
        if flight.message_id in self.arriving:
            return share + (1 - share) * self.fraction
        return share

    def drawn_share(self, flight: Flight, virtual: float, *, animated: bool) -> float:
        """Return a message's ``progress``, or ``HALF_WAY`` if the picture is not animated."""
        return self.progress(flight, virtual) if animated else HALF_WAY


STILL = Move()
NO_PULL = Pull()


def next_move(events: Sequence[Event], moment: Moment, real_now: float) -> tuple[Move, int]:
    """Return the animation to show before the first of the events, and how many follow it.

    Steps of frozen time take no real time in the lab, so the screen first moves the timers and the
    messages. The events that follow are those of the same instant, up to a delivery that needs a
    movement of its own.
    """
    span = events[0].virtual_time - moment.view.time
    if span > INSTANT:
        move = _passage_of_time(span, moment, real_now)
    else:
        move = _early_arrival(_leading_deliveries(events), moment, real_now)
    count = max(len(move.arriving), 1)
    instant_end = events[0].virtual_time + INSTANT
    while count < len(events):
        event = events[count]
        if event.virtual_time > instant_end or isinstance(event.what, MessageDelivered):
            break
        count += 1
    return move, count


def _passage_of_time(span: float, moment: Moment, real_now: float) -> Move:
    """Return the movement in which ``span`` simulated seconds pass.

    It is slow enough to follow every moving message, but takes at most ``HOP`` real seconds.
    """
    rates = [
        (flight.due - flight.sent) / _hop_seconds(flight, moment)
        for flight in moment.view.flights.values()
        if not flight.held and flight.due != flight.sent
    ]
    rate = min(rates, default=waiting_rate(moment.view.settings))
    return Move(began=real_now, seconds=min(span / rate, HOP), span=span)


def _early_arrival(message_ids: frozenset[int], moment: Moment, real_now: float) -> Move:
    """Return the movement in which messages travel the rest of their paths while no time passes."""
    view = moment.view
    seconds_left = [
        _hop_seconds(flight, moment) * (1 - progress(flight, view.time))
        for flight in view.flights.values()
        if flight.message_id in message_ids
    ]
    return Move(began=real_now, seconds=max(seconds_left, default=0.0), arriving=message_ids)


def _hop_seconds(flight: Flight, moment: Moment) -> float:
    """Return the real seconds in which a message is shown to travel its whole path."""
    return ROUTINE_HOP if moment.traffic.look(flight, moment.view).is_routine else HOP


def _leading_deliveries(events: Sequence[Event]) -> frozenset[int]:
    """Return the ids of the messages that are delivered before any other kind of event."""
    message_ids = set()
    for event in events:
        if not isinstance(event.what, MessageDelivered):
            break
        message_ids.add(event.what.message_id)
    return frozenset(message_ids)


class _Action(NamedTuple):
    """An election or a commit, as the sequence numbers of its first and its last event."""

    first: int
    """0 if the action began before the known events."""
    last: int


def last_action(events: Sequence[Event], end: int) -> Sequence[Event]:
    """Return the events of the last election or commit up to the number ``end``; none if unknown.

    ``events`` begin with a cluster's full state. The result includes the action's aftermath: the
    further events of its last instant, up to the next command.
    """
    known = [event for event in events if event.sequence <= end]
    action = _find_last_action(known)
    if action is None or action.first <= events[0].sequence:
        return []
    during = [event for event in known if action.first <= event.sequence <= action.last]
    later = [event for event in known if event.sequence > action.last]
    instant_end = during[-1].virtual_time + INSTANT

    def is_aftermath(event: Event) -> bool:
        return event.virtual_time <= instant_end and not isinstance(event.what, CommandBegun)

    return [*during, *takewhile(is_aftermath, later)]


def _find_last_action(events: Sequence[Event]) -> _Action | None:
    """Return the last election or commit that is completed within the events.

    An election lasts from the winner's timeout until it has won or committed its no-op. A commit
    begins when the leader appends. Sequence numbers mark these limits, because a script can play
    whole elections without moving time.
    """
    view = ClusterView()
    action = None
    campaign_starts: dict[ServerId, int] = {}
    commit_starts: dict[int, int] = {}  # by the last index of each append
    for event in events:
        server = view.servers.get(event.source)
        old_role = None if server is None else server.role
        campaign_start = campaign_starts.get(event.source, 0)
        match event.what:
            case RoleChanged(role=Role.LEADER):
                action = _Action(campaign_start, event.sequence)
            case RoleChanged(role=Role.CANDIDATE) if old_role is Role.PRE_CANDIDATE:
                pass  # the campaign began with the pre-vote
            case RoleChanged(role=Role.CANDIDATE | Role.PRE_CANDIDATE):
                campaign_starts[event.source] = event.sequence
            case EntriesAppended(first_index, entries) if entries and old_role is Role.LEADER:
                is_no_op = entries[-1].kind is EntryKind.NOOP and not view.settings.textbook
                last_index = first_index + len(entries) - 1
                commit_starts[last_index] = campaign_start if is_no_op else event.sequence
            case CommitAdvanced(index) if index in commit_starts and old_role is Role.LEADER:
                action = _Action(commit_starts[index], event.sequence)
        view.apply(event)
    return action


class StepAnimator:
    """Decides when the screen applies the events of frozen time."""

    def __init__(self) -> None:
        self.move = STILL
        self._following = 0
        """The number of events that are due when ``move`` ends."""
        self._newest = 0
        """The sequence number of the last event that is queued."""
        self._skipped = 0
        """The sequence number up to which events are shown without a movement."""
        self._watched = 0.0
        """The real seconds for which the present command has been animated."""

    def skip(self) -> None:
        """Show the queued events at once, because the user has moved on."""
        self._skipped = self._newest

    def take(self, events: Sequence[Event], moment: Moment, real_now: float) -> int:
        """Return how many of the queued events are due: 0 while a movement is in progress.

        While time is frozen, events wait until the animation has moved the timers and the messages
        to where the events find them. While time runs, they are due at once.
        """
        self._newest = events[-1].sequence
        if any(isinstance(event.what, LabStarted) for event in events):
            self.skip()  # the steps that are queued with a new cluster are its history
        if moment.view.clock.rate:
            self.move = STILL
            return _count_through_freeze(events)  # steps may follow the freeze
        if any(map(_resumes_time, events)):
            self.skip()
        if events[0].sequence <= self._skipped:
            self.move = STILL
            return len([event for event in events if event.sequence <= self._skipped])
        if self.move is STILL:
            self._begin_move(events, moment, real_now)
        if real_now < self.move.began + self.move.seconds - FRAME:
            return 0
        self.move = STILL
        if any(isinstance(event.what, CommandBegun) for event in events[: self._following]):
            self._watched = 0.0
        return self._following

    def _begin_move(self, events: Sequence[Event], moment: Moment, real_now: float) -> None:
        """Start the movement that precedes the events, faster if the command has taken long."""
        move, self._following = next_move(events, moment, real_now)
        speed_up = max(self._watched / WATCHED_SECONDS, 1.0) ** ACCELERATION
        self.move = replace(move, seconds=move.seconds / speed_up)
        self._watched += self.move.seconds


def _count_through_freeze(events: Sequence[Event]) -> int:
    """Return the number of events up to and including the first that freezes time, or of all."""
    for count, event in enumerate(events, 1):
        if isinstance(event.what, ClockChanged) and not event.what.rate:
            return count
    return len(events)


def _resumes_time(event: Event) -> bool:
    """Return whether time runs again, so that the screen must catch up."""
    return isinstance(event.what, ClockChanged) and event.what.rate > 0
