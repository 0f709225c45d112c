"""Whether the cluster on screen is stalled, and when the caption says so."""

from __future__ import annotations

from raftviz.commands.language import CommandText
from raftviz.commands.messages import OnMessages
from raftviz.commands.servers import Timeout
from raftviz.commands.time import Fire, StepCommand, StepUntil
from raftviz.diagnosis.stalls.detector import StallDetector
from raftviz.diagnosis.stalls.stall import ClusterStall
from raftviz.explain.news.item import News
from raftviz.explain.statement import Statement
from raftviz.model.events import CommandBegun, Event, ServerExited, Verdict
from raftviz.model.pace import INSTANT
from raftviz.model.presentation import Weight
from raftviz.model.view import ClusterView
from raftviz.viewer.caption import MIN_CAPTION_SECONDS, Caption

_STEPS = StepCommand, StepUntil, Fire, Timeout, OnMessages
"""The commands with which the user follows single events in frozen time."""


class StallWatch:
    """Follows the cluster's progress. Call ``apply`` for each event, and ``update`` each frame."""

    def __init__(self) -> None:
        self.stall: ClusterStall | None = None
        self.is_stepping = False
        """Whether the user follows single events, each of which then has its own caption."""
        self.age = 0.0
        """The real seconds for which time has run since ``stall`` changed."""
        self._detector = StallDetector()
        self._statement: Statement | None = None
        self._has_lost_cause = False
        """Whether the stall had a cause that is gone, so that the cluster is recovering."""

    def apply(self, event: Event, view: ClusterView) -> None:
        """Record an event. Call this before ``view`` applies it."""
        self._detector.apply(event, view)
        what = event.what
        if isinstance(what, CommandBegun):
            self.is_stepping = isinstance(CommandText(what.text).parsed, _STEPS)

    def update(self, view: ClusterView, now: float, *, conceals: bool) -> None:
        """Examine the cluster at a simulated time. If faults are concealed, so is the cause."""
        if view.clock.rate:
            self.is_stepping = False
        stall = self._detector.stall(view, now)
        if stall is not None and conceals:
            stall = ClusterStall(kind=stall.kind, since=stall.since, headline=stall.headline)
        if stall != self.stall and not self._is_recount_early(stall, view):
            self.age = 0.0
            had_cause = self._has_lost_cause or bool(self.stall and self.stall.cause)
            self._has_lost_cause = had_cause and stall is not None and stall.cause is None
            self.stall = stall
            self._statement = None if stall is None else stall_statement(stall)

    def _is_recount_early(self, stall: ClusterStall | None, view: ClusterView) -> bool:
        """Return whether the same stall has only lasted longer, and its sentence is still new."""
        if stall is None or self.stall is None or not (view.clock.rate and view.clock.auto_rate):
            return False
        is_same = (stall.kind, stall.cause) == (self.stall.kind, self.stall.cause)
        return is_same and stall.since == self.stall.since and self.age < MIN_CAPTION_SECONDS

    def instead_of(self, caption: Caption, view: ClusterView) -> Statement | None:
        """Return the stall's sentence if it replaces the usual caption; otherwise None.

        What happens outranks what persists. A stall replaces only the description of the state,
        and the routine of failing that its cause explains, such as one more election in vain.
        While time is frozen at an event, only such an election makes way, and only for a cause.
        """
        if self.stall is None or caption.news is None:
            return self._statement
        if self.is_stepping or self._has_lost_cause or _is_turning_point(caption.news):
            return None
        if caption.news.is_candidacy and self.stall.cause is not None:
            return self._statement
        is_of_this_instant = view.time - caption.news.event.virtual_time < INSTANT
        return None if is_of_this_instant and not view.clock.rate else self._statement


def _is_turning_point(news: News) -> bool:
    is_failure = isinstance(news.event.what, Verdict | ServerExited)
    return is_failure or news.is_setback or news.is_victory


def stall_statement(stall: ClusterStall) -> Statement:
    """Return what was observed and, if it is established, the cause."""
    if stall.cause is None:
        return Statement(stall.headline, weight=Weight.EVENT, is_bad=True)
    statement = Statement(stall.headline, stall.cause.text, Weight.EVENT, is_bad=True)
    return statement.or_briefly(stall.cause.brief)
