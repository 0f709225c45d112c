"""Chooses the caption: a statement that is true now, and that stays long enough to be read.

The caption is about a recent event (``explain.news``) or else about the present state
(``explain.situation``). Either is stated anew after every change, so truth never depends on timing.
News that has given way to later news or to the situation is over, even if it is still true.

At the automatic rate, the lab leaves time to read each stop (``explain.reading``), and the caption
is that stop's. At other rates, and while the lab hurries, the caption chooses among the news.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from raft.core.events import EntriesAppended, ProgressChanged, TimerArmed, TimerKind
from raft.core.messages import ServerId
from raftviz.explain.in_flight import replication_in_flight
from raftviz.explain.instants import begins_instant
from raftviz.explain.news.dispatch import Importance, importance_of, statement_of
from raftviz.explain.news.item import News
from raftviz.explain.news.own_machine import divergence_of_replicas, failure_of_machine
from raftviz.explain.news.reader import NewsReader
from raftviz.explain.outcomes import RequestOutcomes
from raftviz.explain.reading import FULL_READING, ReadingTime
from raftviz.explain.situation import situation_of, surplus_of
from raftviz.explain.statement import Statement
from raftviz.explain.stops import is_at_rest
from raftviz.model.events import (
    CommandBegun,
    Event,
    LabStarted,
    OperationReturned,
    Outcome,
    Verdict,
)
from raftviz.model.pace import HOP, waiting_rate
from raftviz.model.presentation import Weight
from raftviz.model.view import ClusterView
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.viewer.messages import SLOW

MIN_CAPTION_SECONDS = 1.0
"""The real seconds for which a true caption stays while time runs."""
GATHERING = 0.1
"""The real seconds for which a stop waits for the rest of its instant, which may come later."""
READING = 3.0
"""The real seconds for which a caption about an event stays, unless a more important one waits."""
MILESTONE_SECONDS = 2.1
"""The real seconds for which a win, a step-down or a deletion stays in slow motion.

The screen may show it a frame late, and must still show it for two seconds.
"""
OUTCOME_SECONDS = 12.0
"""The real seconds for which free play says what went wrong with a request, while time runs."""
HEADLINE_SECONDS = 1.5
"""The real seconds for which a new caption is only a headline while time runs. That exceeds a hop,
so the familiar steps of an election or a write pass as headlines."""
STALE = 2.5
"""The real seconds after which an event no longer becomes the caption while time runs."""
RECENT = 0.3
"""The simulated seconds for which an event can be the caption while time is frozen."""
INSTANT = 0.001
"""The simulated seconds within which events count as simultaneous."""
MAX_HURRIED = 2
"""The captions in a row that may become false within a glance, before an overview replaces them."""

_CHAOS = Statement("Chaos is on", "random faults hit the cluster, and the checker watches safety")
_TOO_FAST = Statement("The cluster changes too fast to follow", "slow time down, or freeze it")


class _Item(NamedTuple):
    """An event that may become the caption."""

    news: News
    command: int
    """The number of commands that had begun before the event."""
    seen: float
    """The value of ``Caption._real`` when the event arrived."""

    @property
    def sequence(self) -> int:
        return self.news.event.sequence

    def is_simultaneous_with(self, other: _Item) -> bool:
        """Return whether both are of one instant or broadcast, with no command between them."""
        gap = abs(other.news.event.virtual_time - self.news.event.virtual_time)
        broadcast = self.news.broadcast
        is_one_broadcast = broadcast is not None and broadcast == other.news.broadcast
        return (gap <= INSTANT or is_one_broadcast) and self.command == other.command


_Item.__hash__ = None  # type: ignore[assignment, method-assign]  # it holds a ``News``


class _Report(NamedTuple):
    """A candidate for the caption: an event, and the statement about it that is true now."""

    statement: Statement
    item: _Item

    @property
    def event(self) -> Event:
        return self.item.news.event

    def importance(self) -> Importance:
        """Return a sort key that puts the most important event last."""
        return importance_of(self.item.news, self.statement)

    def relevance(self, subject: Subject) -> tuple[bool, bool, bool]:
        """Return a sort key for a lesson's goal, which puts the most telling event last.

        An outdated read is plainer than the verdict on it, which the header shows anyway.
        """
        what = self.event.what
        is_answer = isinstance(what, OperationReturned) and what.outcome is Outcome.OK
        is_outdated_read = is_answer and self.statement.is_bad
        return is_outdated_read, isinstance(what, Verdict), self._is_about(subject)

    def _is_about(self, subject: Subject) -> bool:
        """Return whether this concerns only the subject's servers, or only their logs.

        It does not matter which other servers had such an event at the same time.
        """
        news = self.item.news
        others = {other.server for other in news.simultaneous} - {news.server}
        logs = {server for server, _ in self.statement.entries} - others
        if logs:
            return logs <= subject.servers
        return news.server in subject.servers

    def is_overshadowed_by(self, situation: Statement) -> bool:
        """Return whether ``situation``, a statement of the cluster's state, hides this event.

        It does if it is at least as important, unless the event is a checker's verdict.
        """
        is_verdict = isinstance(self.event.what, Verdict)
        return not is_verdict and situation.weight >= self.statement.weight

    def is_quiet(self, view: ClusterView) -> bool:
        """Return whether free play omits this while time runs: a no-op, or a mere reply."""
        if view.lesson_step is not None:
            return False
        is_reply = isinstance(self.event.what, ProgressChanged)
        is_minor_reply = is_reply and self.statement.weight is Weight.DETAIL
        return is_minor_reply or self.item.news.is_about_no_op(view)


@dataclass(slots=True)
class Caption:
    """The sentence below the picture. Call ``apply`` for each event, and ``update`` each frame."""

    line: Statement | None = None
    """The sentence to show. It stays the same object for as long as its content does."""
    _item: _Item | None = None
    """The event that ``line`` reports; None if it states the situation."""
    _items: dict[tuple[type, ServerId], _Item] = field(default_factory=dict)
    """The newest event of each kind about each server, unless it has been overtaken."""
    _real: float = 0.0
    """The real seconds for which the cluster's time has been seen to run."""
    _since: float = -math.inf
    """The value of ``_real`` when ``line`` appeared."""
    _hurried: int = 0
    """The number of captions in a row that were replaced within ``MIN_CAPTION_SECONDS``."""
    _commands: int = 0
    """The number of commands that have begun."""
    _start_sequence: int = 0
    """The sequence number of ``LabStarted``, shared by all events that restate earlier state."""
    _is_settled: bool = False
    """Whether ``line`` describes the last step, and no event has come since."""
    _reported: int = 0
    """The sequence number of the newest event that has been the caption."""
    _oldest_current: int | None = None
    """The sequence number of the oldest news that is not over; None if all of it is."""
    _has_new_fault: bool = False
    """Whether a fault or a repair has happened since the last ``update``."""
    _reader: NewsReader = field(default_factory=NewsReader)
    _heartbeat_heard_at: float = -math.inf
    """The simulated time at which a server last reset its election timer."""
    _headline_since: float = -math.inf
    """The value of ``_real`` when the headline of ``line`` appeared."""
    _is_whole: bool = False
    """Whether ``line`` has its reason, which it then keeps."""
    _milestones: list[_Item] = field(default_factory=list)
    """The wins, step-downs and deletions that have not been shown for long enough, oldest first."""
    _outcomes: RequestOutcomes = field(default_factory=RequestOutcomes)
    _known_situation: tuple[int, Statement] | None = None
    """The last event's sequence number, and the situation since then. Most frames have no event."""
    _focus: Subject | None = None
    """The subject of the lesson's step while its goal is shown; otherwise None."""

    @property
    def news(self) -> News | None:
        """The event that the caption reports; None if it states the situation."""
        return None if self._item is None else self._item.news

    @property
    def event(self) -> int:
        """The sequence number of the event that the caption reports; 0 if there is none."""
        return 0 if self._item is None else self._item.news.event.sequence

    @property
    def is_headline_only(self) -> bool:
        """Whether the reason waits, because newer news may follow before it could be read."""
        return not self._is_whole

    @property
    def winners(self) -> set[ServerId]:
        """The servers whose win the caption reports, or is about to."""
        items = filter(None, (self._item, *self._milestones))
        return {item.news.server for item in items if item.news.is_victory}

    @property
    def subject(self) -> Subject:
        """The log entries that the caption is about."""
        entries = self.line.entries if self.line else None
        return Subject(entries=entries) if entries else NO_SUBJECT

    def apply(self, event: Event, view: ClusterView) -> None:
        """Remember an event that may become the caption. Call this before ``view`` applies it.

        The events that only restate earlier state share ``LabStarted``'s number, and are skipped.
        """
        self._is_settled = False
        if self._oldest_current is not None and _ends_followed_instant(event, view):
            self._end_old_news(view)
        if view.sequence == self._start_sequence != event.sequence:  # the state has been restated
            self._outcomes.adopt(view)
        if isinstance(event.what, LabStarted):
            self._start_sequence = event.sequence
            self._reader = NewsReader()
        elif isinstance(event.what, CommandBegun):
            self._commands += 1
            self._reader.read(event, view)
        elif isinstance(event.what, TimerArmed):
            if event.what.kind is TimerKind.ELECTION:
                self._heartbeat_heard_at = event.virtual_time
        elif event.sequence != self._start_sequence:
            self._outcomes.apply(event, view)
            if (news := self._reader.read(event, view)) is not None:
                self._remember(news, view)
        self._known_situation = None

    def _end_old_news(self, view: ClusterView) -> None:
        """End all news that the instant which has just ended does not report.

        This does not depend on which frames were drawn, so the past gets the present's captions.
        """
        newest = next(self._recent_reports(view), None)
        if newest is None:
            self._oldest_current = None
        else:
            current = filter(newest.item.is_simultaneous_with, self._current_items())
            self._oldest_current = min(item.sequence for item in current)

    def _current_items(self) -> list[_Item]:
        """Return the news that is not over, newest first."""
        if self._oldest_current is None:
            return []
        current = [item for item in self._items.values() if item.sequence >= self._oldest_current]
        return sorted(current, key=lambda item: item.sequence, reverse=True)

    def _remember(self, news: News, view: ClusterView) -> None:
        what = news.event.what
        kind = type(what)
        if isinstance(what, EntriesAppended) and self._outcomes.ends_with_resent_write(what):
            news = news._replace(is_resent=True)
        item = _Item(news, command=self._commands, seen=self._real)
        self._items[kind, news.server] = item
        if self._oldest_current is None:
            self._oldest_current = news.event.sequence
        if news.is_fault:
            self._has_new_fault = True
        if kind is Verdict or (news.is_fault and not view.chaos):
            self._milestones.clear()
        elif news.is_victory or (news.is_setback and kind not in self._waiting_setbacks()):
            self._milestones.append(item)

    def _waiting_setbacks(self) -> set[type]:
        """Return the kinds of the setbacks that wait. One caption covers all of a kind."""
        return {type(item.news.event.what) for item in self._milestones if item.news.is_setback}

    def elapse(self, seconds: float) -> None:
        """Count real seconds as reading time. Call this before applying a frame's events."""
        self._real += seconds

    def forget(self, view: ClusterView) -> None:
        """Report none of the events so far, such as those that set up a lesson's scene."""
        self._items.clear()
        self._reader = NewsReader()
        self._outcomes = RequestOutcomes()
        self._known_situation = None
        self.settle(view)
        self._since = -math.inf

    def focus_on(self, subject: Subject | None, view: ClusterView) -> None:
        """Prefer what concerns the subject of a step that has reached its goal. None ends that."""
        self._focus = subject
        if subject is not None:
            self.settle(view)

    def tell(
        self, reading: ReadingTime | None, view: ClusterView, now: float, *, follows: bool
    ) -> None:
        """Show the latest stop, for which the lab leaves time, at the simulated time ``now``.

        The situation replaces it once it is false, or has been read and no news ``follows``.
        """
        self._milestones.clear()
        self._is_settled = self._has_new_fault = False
        self._end_old_outcome(view)
        expects_news = follows or _is_election_near(view, now)
        is_read = self._real - self._since >= READING and not expects_news
        current = self._restated(view) if self._item is not None and not is_read else None
        stop = self._unreported_stop(reading, view)
        if stop is not None and (current is None or self._is_complete(stop.item)):
            self._report(stop)
        elif current is not None:
            self._show(current, self._item)
        else:
            self._show(self.situation(view), None)
        if reading is not None and self.event in (0, reading.news.event.sequence):
            self._is_whole |= reading.seconds >= FULL_READING
        is_lasting = self._item is None and not expects_news
        self._is_whole |= is_lasting or self._is_reason_due(expects_news=expects_news)

    def _unreported_stop(self, reading: ReadingTime | None, view: ClusterView) -> _Report | None:
        """Return a reading's news, unless it has been the caption, is forgotten or is false."""
        if reading is None or reading.news.event.sequence <= self._reported:
            return None
        event = reading.news.event
        item = self._items.get((type(event.what), reading.news.server))
        if item is None or item.sequence != event.sequence:
            return None
        statement = statement_of(item.news, view)
        return None if statement is None else _Report(statement, item)

    def _is_complete(self, item: _Item) -> bool:
        """Return whether all servers can have reported an instant. A fault waits for none."""
        return item.news.is_fault or self._real - item.seen >= GATHERING

    def update(self, view: ClusterView, rate: float, *, follows: bool, is_live: bool) -> None:
        """Restate or replace the caption, while time runs at ``rate`` whatever there is to read.

        If the caption ``follows`` the events, they come slowly enough to describe each at once.
        If the run ``is_live`` and in slow motion, faults and milestones get their reading time.
        """
        is_running = is_live and rate != 0
        is_slow = view.clock.auto_rate or (rate <= SLOW and not view.chaos)
        if not (is_running and is_slow):
            self._milestones.clear()
        if is_running:
            self._end_old_outcome(view)
        if (milestone := self._next_milestone(view)) is not None:
            self._is_settled = False
            self._report(milestone)
        elif not follows:
            self._is_settled = False
            self._update_at_reading_speed(view, rate)
        elif not self._is_settled:
            self.settle(view)
        self._has_new_fault = False
        self._is_whole |= not is_running or self._is_reason_due(expects_news=follows)

    def _report(self, report: _Report) -> None:
        """Make an event the caption, and count its reading time from its first appearance."""
        if self.line is None or report.statement.headline != self.line.headline:
            self._since = self._real
        self._show(report.statement, report.item)

    def _end_old_outcome(self, view: ClusterView) -> None:
        """Forget what went wrong with a request, once the caption has said it for long enough."""
        is_old = self._real - self._headline_since > OUTCOME_SECONDS
        if is_old and self.line and self.line.is_bad and self.line == self.outcome(view):
            self._outcomes.forget(view)
            self._known_situation = None

    def _is_reason_due(self, *, expects_news: bool) -> bool:
        """Return whether the headline should get its reason now, although time runs."""
        if self.line is None or self._is_urgent:
            return True
        if expects_news:
            return False  # it would replace the reason before that could be read
        return self._real - self._headline_since >= HEADLINE_SECONDS

    @property
    def _is_urgent(self) -> bool:
        """Whether the caption reports bad news, a turning point, a fault or a repair."""
        if self.line is not None and (self.line.is_bad or self.line.weight is Weight.TURN):
            return True
        return self.news is not None and self.news.is_fault

    def _next_milestone(self, view: ClusterView) -> _Report | None:
        """Discard the milestones that have been read or are no longer true, and return the next.

        A step-down and a deletion may come at once, or amid other events. Each gets its turn.
        """
        while self._milestones:
            item = self._milestones[0]
            is_read = item is self._item and self._real - self._since >= MILESTONE_SECONDS
            if not is_read and (statement := statement_of(item.news, view)):
                return _Report(statement, item)
            del self._milestones[0]
        return None

    def situation(self, view: ClusterView) -> Statement:
        """Return the situation, which is derived once after each event.

        ``apply`` does not get concealed events, and a snapshot's events share one sequence number.
        So both it and a new number discard the known situation.
        """
        if self._known_situation is None or self._known_situation[0] != view.sequence:
            self._known_situation = view.sequence, self._derived_situation(view)
        return self._known_situation[1]

    def _derived_situation(self, view: ClusterView) -> Statement:
        """Return the cluster's state or, if that is routine, what has gone wrong for the user.

        An error in the user's own state machine comes first, because it explains that state.
        """
        situation = failure_of_machine(view) or situation_of(view)
        if situation.weight is not Weight.ROUTINE:
            return situation
        return self.outcome(view) or divergence_of_replicas(view) or situation

    def outcome(self, view: ClusterView) -> Statement | None:
        """Return what went wrong with the user's last requests, unless a lesson's text tells."""
        return self._outcomes.statement(view) if view.lesson_step is None else None

    def _update_at_reading_speed(self, view: ClusterView, rate: float) -> None:
        """Keep a true caption until it can have been read, and otherwise choose the next one.

        In slow motion, a turning point such as a crash interrupts the caption. At higher rates, if
        captions keep becoming false before they can be read, a general remark such as "too fast to
        follow" takes their place.
        """
        if (fault := self._newest_fault(view)) is not None:
            self._show(fault.statement, fault.item)
            self._since = self._real
            self._hurried = 0
            return
        seconds_shown = self._real - self._since
        has_just_appeared = seconds_shown < MIN_CAPTION_SECONDS
        current = self._restated(view)
        is_interrupted = rate <= SLOW and self._has_new_turn(view)
        if current is not None and has_just_appeared and not is_interrupted:
            self._show(current, self._item)
            return
        self._hurried = self._hurried + 1 if has_just_appeared else 0
        max_hurried = 1 if view.chaos else MAX_HURRIED
        if rate > SLOW and self._hurried >= max_hurried:
            self._show(_overview(view), None)
        else:
            self._show_next(view, rate, unread=current if seconds_shown < READING else None)
        if self.line != current:
            self._since = self._real

    def _newest_fault(self, view: ClusterView) -> _Report | None:
        """Return the fault or repair of this frame's last command, which interrupts any caption.

        Under chaos faults are too frequent for that, and a fresh verdict matters more.
        """
        if not self._has_new_fault or view.chaos:
            return None
        reports = []
        for item in self._items.values():
            if isinstance(item.news.event.what, Verdict) and self._real - item.seen < READING:
                return None
            is_new_fault = item.news.is_fault and item.seen == self._real
            if is_new_fault and (statement := statement_of(item.news, view)):
                reports.append(_Report(statement, item))
        return max(
            reports, key=lambda report: (report.item.command, report.importance()), default=None
        )

    def _has_new_turn(self, view: ClusterView) -> bool:
        """Return whether a turning point, such as a crash, has happened in this frame.

        Under chaos such events are too frequent to count.
        """
        if view.chaos:
            return False
        new = (item for item in self._items.values() if item.seen == self._real)
        statements = (statement_of(item.news, view) for item in new)
        return any(
            statement is not None and statement.weight is Weight.TURN for statement in statements
        )

    def settle(self, view: ClusterView) -> None:
        """Choose the caption for the last step: in frozen time, and in the past.

        The caption reports the most important event of the latest instant. If no event is recent,
        it describes the cluster's present state (the situation).
        """
        self._is_settled = True
        self._milestones = []
        self._since = self._real
        self._hurried = 0
        if (surplus := self._surplus_in_focus(view)) is not None:
            self._show(surplus, None)
        elif (best := self._best_of_last_step(view)) is None:
            self._show(_in_detail(self.situation(view), view), None)
        else:
            self._show(best.statement, best.item)

    def _surplus_in_focus(self, view: ClusterView) -> Statement | None:
        """Return a statement if the goal is that entries have stayed, which no event reports."""
        if self._focus is None:
            return None
        for server in view.servers.values():
            surplus = surplus_of(server, view)
            if surplus is not None and surplus.entries <= self._focus.entries:
                return surplus
        return None

    def _last_step(self, view: ClusterView) -> list[_Report]:
        """Return the events of the latest instant that has a recent one."""
        reports = list(self._recent_reports(view))
        return [report for report in reports if reports[0].item.is_simultaneous_with(report.item)]

    def _best_of_last_step(self, view: ClusterView) -> _Report | None:
        """Return the most important of those events."""
        last_step = self._last_step(view)
        if not last_step:
            return None
        focus = self._focus
        if focus is None:
            return max(last_step, key=_Report.importance)
        return max(last_step, key=lambda report: (report.relevance(focus), report.importance()))

    def _recent_reports(self, view: ClusterView) -> Iterator[_Report]:
        """Yield the caption's candidates, newest first: each recent event, as it is true now.

        An event of the last hop (one network delay, or one instant while time is frozen) always
        counts. An older one counts for ``RECENT`` simulated seconds, unless the situation, the
        statement of the cluster's present state, is at least as important. It is also over
        once a later heartbeat has found the cluster at rest.
        """
        hop = max(view.settings.delay, INSTANT) if view.clock.rate else INSTANT
        situation = None
        for item in self._current_items():
            age = view.time - item.news.event.virtual_time
            if age > hop and self._has_aged(age, view):
                continue
            statement = statement_of(item.news, view)
            if statement is None:
                continue
            report = _Report(statement, item)
            if age > hop:
                situation = situation or self.situation(view)
                if report.is_overshadowed_by(situation):
                    continue
            yield report

    def _has_aged(self, age: float, view: ClusterView) -> bool:
        """Return whether an event of this age in simulated seconds is no longer recent."""
        precedes_heartbeat = age > view.time - self._heartbeat_heard_at + INSTANT
        return age > RECENT or (precedes_heartbeat and is_at_rest(view))

    def _restated(self, view: ClusterView) -> Statement | None:
        """Return the caption, reworded for this view; None if it would need another headline."""
        if self._item is not None and self.line is not None:
            now = statement_of(self._item.news, view)
            return now if now and now.headline == self.line.headline else None
        if self.line is _overview(view):
            return self.line
        situation = self.situation(view)
        return situation if self.line and situation.headline == self.line.headline else None

    def _show_next(self, view: ClusterView, rate: float, unread: Statement | None) -> None:
        """Show the most important unreported event, or else the cluster's state (the situation).

        ``unread`` is the current caption, if its reading time has not passed. If it reports an
        event, it stays until the situation or a waiting event is at least as important. In slow
        motion, any waiting event replaces it.
        """
        situation = self.situation(view)
        self._discard_stale_items(view)
        best = max(self._waiting_reports(view, situation), key=_Report.importance, default=None)
        if unread is not None and self._item is not None:
            is_outranked = best is not None and (
                rate <= SLOW or best.statement.weight >= unread.weight
            )
            if not is_outranked and not _Report(unread, self._item).is_overshadowed_by(situation):
                self._show(unread, self._item)
                return
        if best is None:
            self._show(situation, None)
        else:
            self._show(best.statement, best.item)

    def _discard_stale_items(self, view: ClusterView) -> None:
        """Discard the events that are too old for a caption, in both real and simulated time."""
        for key, item in list(self._items.items()):
            real_age = self._real - item.seen
            simulated_age = view.time - item.news.event.virtual_time
            if real_age > STALE and simulated_age > RECENT:
                del self._items[key]

    def _waiting_reports(self, view: ClusterView, situation: Statement) -> Iterator[_Report]:
        """Yield the caption's candidates: the fresh events that are newer than any it has reported.

        Each must be at least as important as ``situation``, the statement of the cluster's state.
        """
        min_weight = max(situation.weight, Weight.EVENT)
        for item in self._items.values():
            is_fresh = self._real - item.seen <= STALE
            if not (is_fresh and self._is_unreported(item.news, view)):
                continue
            statement = statement_of(item.news, view)
            if statement is None or statement.weight < min_weight:
                continue
            report = _Report(statement, item)
            if not report.is_quiet(view):
                yield report

    def _is_unreported(self, news: News, view: ClusterView) -> bool:
        """Return whether an event is still news."""
        return news.event.sequence > self._reported and not news.is_drowned_by_load(view)

    def _show(self, statement: Statement, item: _Item | None) -> None:
        """Make ``statement`` the caption. ``item`` is the event that it reports, if any."""
        self._item = item
        self._reported = max(self._reported, self.event)
        if self.line is None or statement.headline != self.line.headline:
            self._headline_since = self._real
            self._is_whole = False
        if statement != self.line:
            self.line = statement


def _is_election_near(view: ClusterView, now: float) -> bool:
    """Return whether an election timeout may elapse before a new caption could be read."""
    horizon = now + HOP * waiting_rate(view.settings)
    timers = (server.timer for server in view.servers.values() if server.process.is_running)
    return any(
        timer.is_armed and timer.kind is TimerKind.ELECTION and timer.deadline < horizon
        for timer in timers
    )


def _ends_followed_instant(event: Event, view: ClusterView) -> bool:
    """Return whether an event ends an instant whose picture the user may have seen.

    A load has too many instants to examine, so only those before a command count.
    """
    if view.load:
        return isinstance(event.what, CommandBegun)
    return begins_instant(event, view.time)


def _in_detail(situation: Statement, view: ClusterView) -> Statement:
    """Return ``situation`` or, if it is routine and time is frozen, what is in flight instead."""
    if situation.weight is not Weight.ROUTINE or view.clock.rate:
        return situation
    return replication_in_flight(view) or situation


def _overview(view: ClusterView) -> Statement:
    """Return a statement that stays true however fast the cluster changes."""
    return _CHAOS if view.chaos else _TOO_FAST
