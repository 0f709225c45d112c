"""All that the panels draw of a moment, folded from the events up to it."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from raft.core.events import CommitAdvanced
from raft.core.messages import ServerId, Term
from raft.wire.frames import ServerState
from raftviz.model.events import Event, LabStarted, OperationInvoked, OperationReturned, Warned
from raftviz.model.explain.causes import Causes
from raftviz.model.explain.decisions import Decisions
from raftviz.model.view import ClusterView
from raftviz.tui.state.feed import Caption, History
from raftviz.tui.state.messages import MessageLooks

_OPERATIONS = OperationInvoked, OperationReturned


@dataclass(slots=True)
class Committed:
    """The terms of all entries known to be committed: where in the log each of them begins."""

    last: int = 0
    """The index of the last of these entries."""
    _firsts: list[int] = field(default_factory=list)
    _terms: list[Term] = field(default_factory=list)

    def add(self, term: Term, count: int = 1) -> None:
        """Take note of the term of the next ``count`` entries (0: not known)."""
        if not self._terms or self._terms[-1] != term:
            self._firsts.append(self.last + 1)
            self._terms.append(term)
        self.last += count

    def has(self, index: int, term: Term) -> bool:
        """Tell whether the entry at ``index``, if it is of ``term``, is known to be committed."""
        place = bisect_right(self._firsts, index) - 1
        return 1 <= index <= self.last and self._terms[place] == term


@dataclass(slots=True)
class Moment:
    """A moment of the cluster, and what led to it."""

    view: ClusterView = field(default_factory=ClusterView)
    traffic: MessageLooks = field(default_factory=MessageLooks)
    history: History = field(default_factory=History)
    causes: Causes = field(default_factory=Causes)
    decisions: Decisions = field(default_factory=Decisions)
    caption: Caption = field(default_factory=Caption)
    last_leader: ServerId | None = None
    committed: Committed = field(default_factory=Committed)
    """Every commitIndex may be lost with its process, but what was committed once is for ever
    (Leader Completeness)."""

    @classmethod
    def after(cls, events: Sequence[Event]) -> Moment:
        """Return the moment right after these events, the first of which tell how things stood.

        Of the messages that arrived or were lost, only that of the last event is seen.
        """
        picture = cls()
        picture.fold(events[:-1])
        picture.traffic.ended.clear()
        picture.caption = Caption(picture.caption.line, -math.inf)  # nobody is still reading it
        picture.fold(events[-1:])
        return picture

    def fold(self, events: Iterable[Event], now: float | None = None) -> str:
        """Take in what happened next, and return the last warning.

        ``now`` is the machine's time when it is seen; None: each event is seen when it happens.
        """
        warning = ""
        for event in events:
            if isinstance(event.what, LabStarted):
                self._begin()
            elif event.sequence == self.view.sequence and isinstance(event.what, _OPERATIONS):
                self.view.apply(event)  # hundreds are told again with a state; they are no news
                continue
            self.traffic.apply(event, self.view, event.monotonic_time if now is None else now)
            self.causes.apply(event, self.view, self.history.apply(event, self.view))
            self.decisions.apply(event, self.view)
            self.view.apply(event)
            self._take_commits(event)
            if isinstance(event.what, Warned):
                warning = event.what.text
        seen = self.view.monotonic if now is None else now
        clock = self.view.clock
        self.caption.take(self.history.settle(still=clock.rate == 0), seen, clock)
        self.traffic.prune(seen)
        self.last_leader = self.view.leader or self.last_leader
        return warning

    def _begin(self) -> None:
        """Forget the cluster whose place a new one takes."""
        self.traffic, self.history = MessageLooks(), History()
        self.committed, self.caption, self.last_leader = Committed(), Caption(), None
        self.decisions, self.causes = Decisions(), Causes()

    def _take_commits(self, event: Event) -> None:
        if isinstance(event.what, CommitAdvanced | ServerState):
            server = self.view.servers.get(event.source)
            if server is None:
                return
            last = min(server.commit_index, server.last_index)
            forgotten = min(last, server.known_from - 1) - self.committed.last
            if forgotten > 0:  # by all but a snapshot
                self.committed.add(Term(0), forgotten)
            for index in range(self.committed.last + 1, last + 1):
                entry = server.known_entry(index)
                self.committed.add(Term(0) if entry is None else entry.term)
