"""Reading time: at the automatic rate, no further news comes until a stop can have been read.

Time does not halt at a stop. It slows down, so that the earliest possible news is far enough away.
Brief readings do not slow down a notable message, so minor news during one gets no caption.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from itertools import pairwise

from raft.core.events import Role, RoleChanged, TimerKind, VoteCast
from raft.core.messages import AppendEntries, AppendEntriesReply
from raftviz.explain.instants import begins_instant, is_later
from raftviz.explain.news.dispatch import statement_of
from raftviz.explain.news.item import News
from raftviz.explain.stops import StopFinder
from raftviz.model.events import ClockChanged, Event, LinkChanged
from raftviz.model.journal import Flight
from raftviz.model.pace import CLOSEST_ARRIVALS, HOP, INSTANT, Guidance, Pace, PacePhase, Pacer
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

FULL_READING = 2.0
"""The real seconds in which a newcomer reads a caption with its reason."""
BRIEF_READING = HOP
"""The real seconds for a familiar stop, or one that a lesson's or a walkthrough's text explains."""
OPENING_READING = 4.5
"""The real seconds in which a newcomer reads what the timers are, before any can run out."""
FULL_READINGS = 2
"""How many stops of a kind make it familiar."""


@dataclass(slots=True)
class ReadingTime:
    """News that gets some real seconds, which pass between two simulated times."""

    news: News
    seconds: float
    since: float
    until: float

    @property
    def is_full(self) -> bool:
        return self.seconds == FULL_READING

    def reaches(self, now: float) -> bool:
        return now < self.until + INSTANT

    def is_over(self, now: float) -> bool:
        return now >= self.until - INSTANT


class ReadingPacer(Pacer):
    """A ``Pacer`` that also leaves time to read each stop, except while it hurries."""

    def __init__(self, now: float = 0.0, guidance: Guidance = Guidance.NONE) -> None:
        super().__init__(now)
        self.guidance = guidance
        self._is_introduced = False
        self._finder = StopFinder()
        self._readings: list[ReadingTime] = []
        """Those of the latest stop whose instant has ended, in order."""
        self._planned: list[ReadingTime] | None = []
        """Those of the current instant; None if events have come since they were planned."""
        self._occurrences: Counter[object] = Counter()
        """How many stops of each kind have ended."""

    def apply(self, event: Event, view: ClusterView) -> None:
        is_freeze = isinstance(event.what, ClockChanged) and not event.what.rate
        if self._finder.has_news and (is_freeze or begins_instant(event, view.time)):
            self._end_instant(view)
        if is_freeze:  # the user reads for as long as it lasts
            self.end_reading()
        is_restated = event.sequence == view.sequence
        if view.clock.auto_rate and not (is_restated or view.load or view.chaos):
            self._finder.apply(event, view)
        self._planned = None if self._finder.has_news else []
        super().apply(event, view)

    def end_reading(self) -> None:
        """Give no more time to what has been told so far, because the user wants to go on."""
        self._is_introduced = True
        for reading in self._readings:
            reading.until = reading.since

    def _end_instant(self, view: ClusterView) -> None:
        readings = self._plan(view) if self._planned is None else self._planned
        self._occurrences.update(_kind_of(reading.news) for reading in readings)
        self._readings = readings or self._readings
        self._finder.end_instant(view, pending_changes=0, waited=0.0, is_overdue=False)

    def _plan(self, view: ClusterView) -> list[ReadingTime]:
        """Divide the coming lull among the news of the current instant, if that is a stop."""
        told = self._finder.news_to_tell(view)
        last = self._readings[-1] if self._readings else None
        if not told or (last is not None and self._outranks(last, told[-1], view)):
            return []
        seconds = max(self._seconds_for(news, view) for news in told)
        # Rivals that start in all but the same instant share one reading.
        margin = CLOSEST_ARRIVALS * view.settings.delay if told[-1].is_candidacy else 0.0
        lull = self._earliest_news(view, after=view.time + margin) - view.time
        if seconds == BRIEF_READING and not (last and last.is_full and last.reaches(view.time)):
            hops = 2 if view.settings.delay_spread else 1  # the stops of a round trip are crowded
            lull = max(lull, hops * view.settings.delay)
        bounds = [view.time + lull * place / len(told) for place in range(len(told) + 1)]
        return [
            ReadingTime(news, seconds, since, until)
            for news, (since, until) in zip(told, pairwise(bounds), strict=True)
        ]

    def _outranks(self, reading: ReadingTime, news: News, view: ClusterView) -> bool:
        """Return whether a reading goes on, because later news that no command caused is minor."""
        command = self._begun
        is_commanded = command is not None and not is_later(news.event, command.virtual_time)
        if is_commanded or news.is_setback or reading.is_over(view.time):
            return False
        unread, new = statement_of(reading.news, view), statement_of(news, view)
        return unread is not None and new is not None and new.weight <= unread.weight

    def _seconds_for(self, news: News, view: ClusterView) -> float:
        is_presented = self.guidance is Guidance.WALKTHROUGH or view.lesson_step is not None
        if is_presented or self._commands or not _is_ordinary(view):
            return BRIEF_READING
        is_new = self._occurrences[_kind_of(news)] < FULL_READINGS
        return FULL_READING if is_new or self.guidance is Guidance.INVITATION else BRIEF_READING

    def _earliest_news(self, view: ClusterView, after: float) -> float:
        """Return the first simulated time at which a delivery or a timeout may be news."""
        dues = [request.due for request in view.requests.values() if not request.held]
        dues += [flight.due for flight in view.flights.values() if self._may_be_news(flight, view)]
        running = [server for server in view.servers.values() if server.process.is_running]
        for server in filter(lambda server: server.timer.is_armed, running):
            if server.timer.kind is TimerKind.ELECTION:
                dues.append(server.timer.deadline)
            elif not all(_are_in_step(server, peer) for peer in running):
                dues.append(server.timer.deadline + view.settings.delay)
        horizon = view.time + view.settings.election_timeout_max
        return min([horizon, *(due for due in dues if due > after + INSTANT)])

    def _may_be_news(self, flight: Flight, view: ClusterView) -> bool:
        """Return whether a message is more than a periodic heartbeat, or the reply to one."""
        hop = self._hops.get(flight.message_id)
        sender, receiver = view.servers.get(flight.src), view.servers.get(flight.dst)
        if flight.held or receiver is None or not receiver.process.is_running:
            return False
        if hop is None or hop.is_notable or sender is None:
            return True
        is_replication = isinstance(flight.message, AppendEntries | AppendEntriesReply)
        return not (is_replication and _are_in_step(sender, receiver))

    def reading(self, view: ClusterView, now: float) -> ReadingTime | None:
        """Return the reading at a simulated time, or else the last one; None before the first."""
        if self._planned is None:  # a viewer cannot tell whether the instant has ended
            self._planned = self._plan(view)
        readings = self._planned or self._readings
        unfinished = (reading for reading in readings if not reading.is_over(now))
        return next(unfinished, readings[-1] if readings else None)

    def pace(self, view: ClusterView, now: float, *, is_scripted: bool = False) -> Pace:
        pace = super().pace(view, now, is_scripted=is_scripted)
        if self._is_opening(view, now):
            earliest_timeout = view.settings.election_timeout_min
            rate = min(pace.rate, earliest_timeout / OPENING_READING)
            return Pace(rate, pace.phase, min(pace.until, earliest_timeout))
        reading = None if self.is_hurrying(view, now) else self.reading(view, now)
        if reading is not None and reading.is_full and view.settings.delay_spread:
            pace = self._with_beat(pace, view)
        if reading is None or reading.is_over(now):
            return pace
        rate = (reading.until - reading.since) / reading.seconds
        phase = PacePhase.WATCHING if rate < pace.rate else pace.phase
        return Pace(min(rate, pace.rate), phase, min(pace.until, reading.until))

    def _is_opening(self, view: ClusterView, now: float) -> bool:
        """Return whether the invitation introduces the timers, and the user has not yet acted."""
        has_user_acted = self._is_introduced or self._begun is not None
        if self.guidance is not Guidance.INVITATION or view.term or has_user_acted:
            return False
        return now < view.settings.election_timeout_min - INSTANT


def _are_in_step(server: ServerView, peer: ServerView) -> bool:
    """Return whether two servers agree in their terms and logs, so that a heartbeat is no news."""
    return (server.term, server.log.recency) == (peer.term, peer.log.recency)


def _is_ordinary(view: ClusterView) -> bool:
    """Return whether no rule is broken and no clock skewed, which only many elections show."""
    return not view.broken and all(server.host.clock == 1 for server in view.servers.values())


def _kind_of(news: News) -> object:
    """Return what the stops have in common whose captions differ only in names and numbers."""
    match news.event.what:
        case RoleChanged(role=role):
            return role, news.role_before is Role.LEADER
        case VoteCast(outcome=outcome):
            return type(outcome)
        case LinkChanged(rules=rules):
            return LinkChanged, rules.blocked
        case what:
            return type(what), news.role_before
