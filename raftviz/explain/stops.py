"""Decides which instants are *stops*: the moments at which the key for next holds time.

An instant is a stop if its news is worth a sentence, or if a round of heartbeats has found the
cluster at rest. The lab applies this rule to the present, and the screen and slides to the
past. Nothing that is stored depends on it.

On unequal links, a broadcast is one stop, at its last arrival, and the count before a majority is
another.

A *wait* is a stretch without news, or an election that cannot succeed. While a request or a
membership change is pending, the same wait is a stop only once, so that the next is the outcome.
A candidate with one of its two majorities is a stop only once, until some server wins.
Whatever is pending, a stop comes within ``MAX_SECONDS_TO_STOP``.
"""

from __future__ import annotations

import enum
import math
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from raft.core.events import EntriesAppended, Role, TimerArmed, VoteReceived
from raft.core.messages import ServerId
from raftviz.explain.instants import instants, starts_with_snapshot
from raftviz.explain.news.dispatch import importance_of, statement_of
from raftviz.explain.news.item import News
from raftviz.explain.news.reader import NewsReader
from raftviz.explain.situation import situation_of
from raftviz.explain.statement import Statement
from raftviz.explain.unequal_links import is_count_before_majority, is_trailing_copy
from raftviz.model.events import ClockChanged, Event, MessageDelivered, OperationReturned, Payload
from raftviz.model.presentation import Weight
from raftviz.model.reach import can_commit, connected_to, is_cut_off
from raftviz.model.server_view import ServerView
from raftviz.model.trace import RESOLUTION
from raftviz.model.view import ClusterView

MAX_SECONDS_TO_STOP = 10.0
"""The most simulated time from one stop to the next. A request or a change times out sooner."""


class StopKind(enum.Enum):
    """Why an instant is a stop."""

    NEWS = enum.auto()
    IDLE = enum.auto()
    """Nothing but a round of heartbeats has happened."""
    SILENCE = enum.auto()
    """The cluster is not at rest, but has had no news for ``longest_wait_for_news``."""


class _Wait(NamedTuple):
    """What is pending, and the headline of the situation in which it waits."""

    operations: tuple[int, ...]
    changes: int
    situation: str


class _Report(NamedTuple):
    """An event of the instant, and what it means at the instant's end."""

    news: News
    statement: Statement

    @property
    def is_half_win(self) -> bool:
        """Whether a candidate has one of its two majorities. No other count of votes is news."""
        is_count = isinstance(self.news.event.what, VoteReceived)
        return is_count and self.statement.weight is Weight.NEWS


class StopFinder:
    """Call ``apply`` before the view applies each event, and ``end_instant`` after each instant."""

    def __init__(self) -> None:
        self._told: Statement | None = None
        """The caption of the latest stop that had news. The same news is not a stop again."""
        self._told_wait: _Wait | None = None
        """The latest wait that was a stop, if anything was pending in it."""
        self._told_copy: News | None = None
        """The latest append that was a stop."""
        self._has_told_half_win = False
        """Whether a candidate with one of its two majorities was a stop since the last win."""
        self._has_change_ended = False
        self._reader = NewsReader()
        self._news: list[News] = []
        """The news of the current instant, and that of broadcasts which are still arriving."""
        self._heard: set[ServerId] = set()
        """The servers that have got a message or set a timer since the latest stop."""

    def resume(self) -> None:
        """Keep only what the stops have told, because events have passed unseen."""
        self._reader = NewsReader()
        self._news.clear()
        self._heard.clear()
        self._has_change_ended = False

    def end_change(self) -> None:
        """Record that a pending membership change has ended in the current instant."""
        self._has_change_ended = True

    def apply(self, event: Event, view: ClusterView) -> None:
        """Record an event of the current instant."""
        what = event.what
        if isinstance(what, MessageDelivered) and what.message_id in view.flights:
            self._heard.add(view.flights[what.message_id].dst)
        elif isinstance(what, TimerArmed):  # a leader without followers gets no message
            self._heard.add(event.source)
        if (news := self._reader.read(event, view)) and not news.is_drowned_by_load(view):
            self._news.append(news)
            if news.is_victory:
                self._has_told_half_win = False

    def end_instant(
        self, view: ClusterView, *, pending_changes: int, waited: float, is_overdue: bool
    ) -> StopKind | None:
        """Return why the instant that has just ended is a stop; None if it is not one.

        ``waited`` is the simulated time since the last stop. The next one ``is_overdue`` once
        ``longest_wait_for_news`` has passed.
        """
        reports = self._reports(view)
        _, self._news = self._split_news(view)
        has_candidacy = any(report.news.is_candidacy for report in reports)
        if self._has_change_ended or self._worth_a_stop(reports, view):
            kind = StopKind.NEWS
        elif not pending_changes and self._has_come_to_rest(view):
            kind = StopKind.NEWS if reports else StopKind.IDLE
        elif has_candidacy or is_overdue:
            wait = _wait_in(view, pending_changes)
            is_repeated = wait is not None and wait == self._told_wait
            if is_repeated and waited < MAX_SECONDS_TO_STOP - RESOLUTION:
                return None
            self._told_wait = wait
            kind = StopKind.NEWS if has_candidacy else StopKind.SILENCE
        else:
            return None
        self._news.clear()
        self._heard.clear()
        self._has_change_ended = False
        if reports and view.clock.rate:  # the lab looks for stops only while time runs
            best = max(reports, key=lambda report: importance_of(report.news, report.statement))
            self._told = best.statement
            self._has_told_half_win |= best.is_half_win
            if isinstance(best.news.event.what, EntriesAppended):
                self._told_copy = best.news
        return kind

    @property
    def has_news(self) -> bool:
        """Whether the current instant has had any news, even if it is not worth a stop."""
        return bool(self._news)

    def news_to_tell(self, view: ClusterView) -> list[News]:
        """Return the news that needs a caption, oldest first, if the instant is a stop so far.

        That is the most important, and a step-down or a deletion beside it. A new leader's no-op
        is told only in a lesson.
        """
        reports = [
            report
            for report in self._worth_a_stop(self._reports(view), view)
            if view.lesson_step is not None or not report.news.is_about_no_op(view)
        ]
        reports.sort(key=lambda report: importance_of(report.news, report.statement))
        setbacks = [report for report in reports if report.news.is_setback]
        by_kind = {type(news.event.what): news for news, _ in (*setbacks, *reports[-1:])}
        return sorted(by_kind.values(), key=lambda news: news.event.sequence)

    def _reports(self, view: ClusterView) -> list[_Report]:
        """Return the news that is complete and still true."""
        complete, _ = self._split_news(view)
        stated = [(news, statement_of(news, view)) for news in complete]
        return [_Report(news, statement) for news, statement in stated if statement is not None]

    def _split_news(self, view: ClusterView) -> tuple[list[News], list[News]]:
        """Return the news that is complete, and that of broadcasts which are still arriving."""
        broadcasts = {news.broadcast for news in self._news if news.broadcast}
        arriving = {broadcast for broadcast in broadcasts if broadcast.is_arriving(view)}
        complete = [news for news in self._news if news.broadcast not in arriving]
        return complete, [news for news in self._news if news.broadcast in arriving]

    def _worth_a_stop(self, reports: list[_Report], view: ClusterView) -> list[_Report]:
        return [report for report in reports if self._is_worth_a_stop(report, view)]

    def _is_worth_a_stop(self, report: _Report, view: ClusterView) -> bool:
        what = report.news.event.what
        if report.is_half_win:
            return not self._has_told_half_win
        if is_count_before_majority(report.news, view):
            return report.statement != self._told
        if self._told_copy is not None and is_trailing_copy(report.news, self._told_copy):
            return False
        if isinstance(what, VoteReceived):  # the vote had its stop when it was cast
            return False
        is_of_the_user = report.news.is_fault or isinstance(what, OperationReturned)
        if report.statement == self._told and not is_of_the_user:
            return False
        return report.statement.weight >= Weight.EVENT

    def _has_come_to_rest(self, view: ClusterView) -> bool:
        """Return whether each follower has heard a heartbeat, and the cluster is at rest."""
        running = _running_servers(view)
        followers = [server for server in running if server.role is not Role.LEADER]
        awaited = {server.id for server in followers or running}
        if not awaited or not awaited <= self._heard:
            return False
        return stays_at_rest(view)


def find_stops(
    events: Iterable[Event],
    begins_change: Callable[[Payload], bool],
    ends_change: Callable[[Payload], bool],
) -> list[int]:
    """Return the last event of each stop of a past run. Of idle stops in a row, only one counts."""
    stops = []
    previous = StopKind.IDLE
    for event, kind in classify_stops(events, begins_change, ends_change):
        if kind is not StopKind.IDLE or previous is not StopKind.IDLE:
            stops.append(event)
        previous = kind
    return stops


def classify_stops(
    events: Iterable[Event],
    begins_change: Callable[[Payload], bool],
    ends_change: Callable[[Payload], bool],
) -> Iterator[tuple[int, StopKind]]:
    """Yield the last event and the kind of every stop of a past run.

    The predicates recognise a pending change, which only the command language can do.
    """
    view = ClusterView()
    finder = StopFinder()
    pending = 0
    previous_at = 0.0
    snapshot = None
    for number, instant in enumerate(instants(events)):
        if number == 0:
            previous_at = instant[0].virtual_time
            snapshot = instant[0].sequence if starts_with_snapshot(instant) else None
        if not view.clock.rate and _resumes_time(instant):  # a wait counts from the press of next
            previous_at = instant[0].virtual_time
        for event in instant:
            if event.sequence != snapshot:
                finder.apply(event, view)
            if begins_change(event.what):
                pending += 1
            elif ends_change(event.what):
                pending = max(pending - 1, 0)  # it may have begun before these events
                finder.end_change()
            view.apply(event)
        has_waited = _has_waited_for_news(view, since=previous_at)
        is_overdue = has_waited and (pending > 0 or not stays_at_rest(view))
        stop = finder.end_instant(
            view, pending_changes=pending, waited=view.time - previous_at, is_overdue=is_overdue
        )
        if stop is not None:
            yield view.sequence, stop
            previous_at = view.time


def _resumes_time(instant: Iterable[Event]) -> bool:
    return any(isinstance(event.what, ClockChanged) and event.what.rate for event in instant)


def _has_waited_for_news(view: ClusterView, *, since: float) -> bool:
    """Return whether the longest wait for news has passed since a simulated time."""
    waited = view.time - since
    longest_wait = longest_wait_for_news(view)
    return waited > longest_wait or math.isclose(waited, longest_wait)


def stays_at_rest(view: ClusterView) -> bool:
    """Return whether a cluster is at rest, and has no learner that may yet become a voter."""
    return is_at_rest(view) and not view.configuration.learners


def _wait_in(view: ClusterView, pending_changes: int) -> _Wait | None:
    """Return the present wait; None if no outcome will end it. A load's requests never run out."""
    waiting = tuple(operation.id for operation in view.operations if operation.outcome is None)
    operations = () if view.load else waiting
    if not (operations or pending_changes):
        return None
    return _Wait(operations, pending_changes, situation_of(view).headline)


def longest_wait_for_news(view: ClusterView) -> float:
    """Return the simulated seconds after which a cluster that is not at rest stops without news.

    By then any election timer has fired, and its requests have arrived. A user's program chooses
    its own timeouts.
    """
    intervals = [server.timer.interval for server in _running_servers(view)]
    longest_timeout = max([view.settings.election_timeout_max, *intervals])
    return min(longest_timeout + 2 * view.settings.longest_delay, MAX_SECONDS_TO_STOP)


def is_at_rest(view: ClusterView) -> bool:
    """Return whether only heartbeats are to come: each running server leads, or is up to date."""
    has_waiting_client = any(operation.outcome is None for operation in view.operations)
    if view.load or view.chaos or has_waiting_client:
        return False
    return all(
        _leads_at_rest(server, view) if server.role is Role.LEADER else _is_up_to_date(server, view)
        for server in _running_servers(view)
    )


def _running_servers(view: ClusterView) -> list[ServerView]:
    return [server for server in view.servers.values() if server.process.is_running]


def _leads_at_rest(leader: ServerView, view: ClusterView) -> bool:
    """Return whether a leader is neither about to step down nor about to commit."""
    if any(view.servers[peer].term != leader.term for peer in connected_to(leader, view)):
        return False
    log = leader.log
    has_own_entry_to_commit = log.last_term == leader.term and leader.commit_index < log.last_index
    return not (has_own_entry_to_commit and can_commit(leader, view))


def _is_up_to_date(follower: ServerView, view: ClusterView) -> bool:
    """Return whether a server hears a leader, and has that leader's log and commitIndex."""
    leader = view.servers.get(follower.leader) if follower.leader else None
    if leader is None or leader.role is not Role.LEADER or not leader.process.is_running:
        return False
    has_log = follower.log.last_index >= leader.log.last_index
    has_commit_index = follower.commit_index >= leader.commit_index
    return has_log and has_commit_index and not is_cut_off(follower.id, leader, view)
