"""Everything that the panels draw for one moment, folded from the events up to it."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, field

from raft.core.events import CommitAdvanced
from raft.core.messages import ServerId, Term
from raft.wire.frames import ServerState
from raftviz.model.events import (
    FULL_SPEED,
    Event,
    LabStarted,
    OperationInvoked,
    OperationReturned,
    Warned,
)
from raftviz.model.explain.causes import Causes
from raftviz.model.explain.decisions import Decisions
from raftviz.model.pace import NOMINAL_RATE, Pace, PacePhase, Pacer
from raftviz.model.view import ClusterView
from raftviz.tui.state.caption import Caption
from raftviz.tui.state.concealment import concealed, is_injected_loss
from raftviz.tui.state.feed import History
from raftviz.tui.state.load import LoadHistory
from raftviz.tui.state.messages import MessageLooks
from raftviz.tui.state.roles import RoleHistory

_FROZEN = Pace(0.0, PacePhase.WATCHING)
_OPERATIONS = OperationInvoked, OperationReturned


@dataclass(slots=True)
class Committed:
    """The terms of all entries known to be committed, stored as the first index of each term."""

    last: int = 0
    """The highest log index that is known to be committed; 0 if there is none."""
    _firsts: list[int] = field(default_factory=list)
    _terms: list[Term] = field(default_factory=list)

    def add(self, term: Term, count: int = 1) -> None:
        """Append ``count`` entries of ``term``. Term 0 means that their term is unknown."""
        if not self._terms or self._terms[-1] != term:
            self._firsts.append(self.last + 1)
            self._terms.append(term)
        self.last += count

    def has(self, index: int, term: Term) -> bool:
        """Return whether the entry with this index and term is known to be committed."""
        run = bisect_right(self._firsts, index) - 1
        return 1 <= index <= self.last and self._terms[run] == term


@dataclass(slots=True)
class Moment:
    """The cluster's state at one moment, and the history that led to it."""

    view: ClusterView = field(default_factory=ClusterView)
    traffic: MessageLooks = field(default_factory=MessageLooks)
    history: History = field(default_factory=History)
    causes: Causes = field(default_factory=Causes)
    decisions: Decisions = field(default_factory=Decisions)
    caption: Caption = field(default_factory=Caption)
    load: LoadHistory = field(default_factory=LoadHistory)
    roles: RoleHistory = field(default_factory=RoleHistory)
    last_leader: ServerId | None = None
    committed: Committed = field(default_factory=Committed)
    """The entries known to be committed.

    They are tracked apart from the servers, because a restart resets commitIndex but a committed
    entry stays committed (Leader Completeness).
    """
    conceals: bool = False
    """Whether injected faults are left out, so that no panel can draw them."""
    pacer: Pacer = field(default_factory=Pacer)
    pace: Pace = _FROZEN
    """How fast time runs. The phase matters only at the automatic rate."""
    is_replayed: bool = False
    """Whether the events are being shown again, one instant at a time."""
    _seen: float = 0.0

    @classmethod
    def after(cls, events: Sequence[Event], *, conceals: bool = False) -> Moment:
        """Return the moment just after ``events``, which must begin with a cluster's full state.

        Of the messages already delivered or dropped, only that of the last event is still drawn.
        """
        moment = cls(conceals=conceals)
        moment.fold(events[:-1])
        moment.traffic.ended.clear()
        moment.fold(events[-1:])
        moment.caption.settle(moment.view)
        return moment

    def fold(self, events: Sequence[Event], now: float | None = None) -> str:
        """Apply events, and return the last warning among them.

        ``now`` is the lab's monotonic time at which the events are shown. If it is None, each
        event's own ``monotonic_time`` is used.
        """
        warning = ""
        if now is not None and self.pace.rate:
            self.caption.elapse(max(now - self._seen, 0.0) / min(self.pace.rate, FULL_SPEED))
        for event in filter(None, map(concealed, events)) if self.conceals else events:
            if self.conceals and is_injected_loss(event.what):
                self.traffic.looks.pop(event.what.message_id, None)
                self.view.apply(event)
                continue
            if isinstance(event.what, LabStarted):
                self._reset()
                self.load, self.roles = LoadHistory(event.virtual_time), RoleHistory(event.sequence)
            elif event.sequence == self.view.sequence and isinstance(event.what, _OPERATIONS):
                self.load.apply(event, self.view)
                self.view.apply(event)  # a snapshot repeats hundreds; keep them out of the feed
                continue
            self.traffic.apply(event, self.view, event.monotonic_time if now is None else now)
            self.causes.apply(event, self.view, self.history.apply(event, self.view))
            self.decisions.apply(event, self.view)
            self.caption.apply(event, self.view)
            self.load.apply(event, self.view)
            self.pacer.apply(event, self.view)
            self.view.apply(event)
            self.roles.apply(event, self.view)
            self._record_commits(event)
            if isinstance(event.what, Warned):
                warning = event.what.text
        self._seen = seen = self.view.monotonic if now is None else now
        self.history.flush()
        if events or self.view.clock.now(seen) >= self.pace.until:
            self.pace = self._pace_at(self.view.clock.now(seen))
        follows = self.pace.phase is PacePhase.WATCHING and not (self.pace.rate and self._is_busy)
        self.caption.update(self.view, self.pace.rate, follows=follows)
        self.traffic.prune(seen, self.pace.rate)
        self.last_leader = self.view.leader or self.last_leader
        return warning

    @property
    def _is_busy(self) -> bool:
        return bool(self.view.load or self.view.chaos) and not self.is_replayed

    def _pace_at(self, virtual: float) -> Pace:
        clock = self.view.clock
        if self.is_replayed:
            return Pace(NOMINAL_RATE, PacePhase.WATCHING)
        if clock.rate and clock.auto_rate:
            return self.pacer.pace(self.view, virtual)
        return Pace(clock.rate, PacePhase.CRUISING) if clock.rate else _FROZEN

    def _reset(self) -> None:
        """Discard the previous cluster's history."""
        self.traffic, self.history = MessageLooks(), History()
        self.committed, self.caption, self.last_leader = Committed(), Caption(), None
        self.decisions, self.causes, self.pacer = Decisions(), Causes(), Pacer()

    def _record_commits(self, event: Event) -> None:
        if isinstance(event.what, CommitAdvanced | ServerState):
            server = self.view.servers.get(event.source)
            if server is None:
                return
            last = min(server.commit_index, server.last_index)
            compacted = min(last, server.known_from - 1) - self.committed.last
            if compacted > 0:  # these entries survive only in a snapshot
                self.committed.add(Term(0), compacted)
            for index in range(self.committed.last + 1, last + 1):
                entry = server.known_entry(index)
                self.committed.add(Term(0) if entry is None else entry.term)
