"""Everything that the panels draw for one moment, folded from the events up to it."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, field, fields
from typing import NamedTuple

from raft.core.events import CommitAdvanced, RoleChanged
from raft.core.messages import ServerId, Term
from raft.wire.frames import ServerState
from raftviz.diagnosis.stalls.stall import ClusterStall
from raftviz.explain.causes import Causes
from raftviz.explain.decisions import Decisions
from raftviz.explain.reading import ReadingPacer
from raftviz.explain.statement import Statement
from raftviz.model.active_faults import active_faults
from raftviz.model.events import (
    FULL_SPEED,
    AttemptChanged,
    ClockChanged,
    CommandBegun,
    Event,
    LabStarted,
    OperationInvoked,
    OperationReturned,
    RoleGuessed,
    Warned,
)
from raftviz.model.key_value import PLACEHOLDER_KEY
from raftviz.model.pace import NOMINAL_RATE, Pace, PacePhase
from raftviz.model.storage.overwrites import Overwrites
from raftviz.model.view import ClusterView
from raftviz.recording.changes import is_undoable
from raftviz.viewer.caption import Caption
from raftviz.viewer.concealment import concealed, is_injected_loss
from raftviz.viewer.feed import History
from raftviz.viewer.load import LoadHistory
from raftviz.viewer.messages import MessageLooks
from raftviz.viewer.partition import LastPartition
from raftviz.viewer.roles import RoleHistory
from raftviz.viewer.stall_watch import StallWatch

OVERWRITE_SECONDS = 10.0
"""The real seconds for which free play marks overwritten entries while time runs."""
_FROZEN = Pace(0.0, PacePhase.WATCHING)
_UNKNOWN_TERM = Term(0)
_OPERATIONS = OperationInvoked, AttemptChanged, OperationReturned
_OF_ROLES = RoleChanged, RoleGuessed, ServerState


class _Renumbering(NamedTuple):
    """A fork has repeated the events up to ``last``, with sequence numbers higher ``by`` this."""

    last: int
    by: int


@dataclass(slots=True)
class Committed:
    """The terms of all entries known to be committed, stored as the first index of each term."""

    last: int = 0
    """The highest log index that is known to be committed; 0 if there is none."""
    _firsts: list[int] = field(default_factory=list)
    """The index at which each run of entries with equal terms begins."""
    _terms: list[Term] = field(default_factory=list)
    """The term of each of those runs."""

    @property
    def last_term(self) -> Term:
        """The term of the entry at ``last``; 0 if there is none, or if it is unknown."""
        return self._terms[-1] if self._terms else Term(0)

    def add(self, term: Term, count: int = 1) -> None:
        """Record the next ``count`` log entries as committed, in ``term`` (0 if it is unknown).

        Only the first index of each run of equal terms is stored.
        """
        if not self._terms or self._terms[-1] != term:
            self._firsts.append(self.last + 1)
            self._terms.append(term)
        self.last += count

    def has(self, index: int, term: Term) -> bool:
        """Return whether the entry with this index and term is known to be committed.

        ``_firsts`` and ``_terms`` hold the first index and the term of each run of equal terms.
        """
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
    progress: StallWatch = field(default_factory=StallWatch)
    load: LoadHistory = field(default_factory=LoadHistory)
    roles: RoleHistory = field(default_factory=RoleHistory)
    overwrites: Overwrites = field(default_factory=Overwrites)
    last_partition: LastPartition = field(default_factory=LastPartition)
    last_leader: ServerId | None = None
    committed: Committed = field(default_factory=Committed)
    """The entries known to be committed.

    They are tracked apart from the servers, because a restart resets commitIndex but a committed
    entry stays committed (Leader Completeness).
    """
    conceals: bool = False
    """Whether injected faults are left out, so that no panel can draw them."""
    pacer: ReadingPacer = field(default_factory=ReadingPacer)
    pace: Pace = _FROZEN
    """How fast time runs. The phase matters only at the automatic rate."""
    is_replayed: bool = False
    """Whether the events are being shown again, one instant at a time."""
    rate_changed_in: int = 0
    """The sequence number of the event in which time last froze, resumed or changed its rate."""
    may_have_changes: bool = False
    """Whether there may be a command to undo. One may precede the events that this has seen."""
    _seen: float = 0.0
    """The lab's monotonic time at the last ``fold``."""
    _real_seen: float | None = None
    """The viewer's time at the last ``fold``."""
    _fault_count: int | None = None
    _placeholders: set[int] = field(default_factory=set)
    """The ids of the client operations that only fill typed logs."""
    _renumberings: tuple[_Renumbering, ...] = ()
    """The forks through which this moment has been carried, oldest first."""

    @property
    def first_event(self) -> int:
        """The sequence number with which the known history begins, in the current run."""
        return self.current_number(self.roles.first)

    def current_number(self, event: int) -> int:
        """Return the number that the current run has for an event of this moment's history.

        What happened before a fork keeps its number in the earlier run, which is still recorded.
        The result is too high by the warnings that a fork has not repeated.
        """
        for renumbering in self._renumberings:
            if event <= renumbering.last:
                event += renumbering.by
        return event

    def carry_over(self, sequence: int) -> None:
        """Continue in a fork that has repeated the last event with this sequence number."""
        last = self.view.sequence
        self._renumberings += (_Renumbering(last, by=sequence - last),)
        self.view.sequence = sequence

    def become(self, other: Moment) -> None:
        """Take the whole state of another moment, which must not be used afterwards.

        The view stays the same object, because a running lesson holds it.
        """
        for part in fields(ClusterView):
            setattr(self.view, part.name, getattr(other.view, part.name))
        other.view = self.view
        for part in fields(self):
            setattr(self, part.name, getattr(other, part.name))

    @property
    def fault_count(self) -> int:
        """The number of active faults. Most frames have no event, and need not count again."""
        if self._fault_count is None:
            self._fault_count = len(active_faults(self.view))
        return self._fault_count

    @property
    def stall(self) -> ClusterStall | None:
        """The cluster's lack of progress, if any."""
        return self.progress.stall

    @property
    def statement(self) -> Statement | None:
        """The sentence below the picture. A stall replaces the account of its single events."""
        if self.is_replayed:
            return self.caption.line
        return self.progress.instead_of(self.caption, self.view) or self.caption.line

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
        moment.progress.is_stepping = True
        return moment

    def fold(
        self, events: Sequence[Event], now: float | None = None, real_now: float | None = None
    ) -> str:
        """Apply events, and return the last warning among them; an empty string if there is none.

        ``now`` is the lab's monotonic time at which the events are shown. If it is None, each
        event's own ``monotonic_time`` is used. ``real_now`` is the viewer's time, if it has one.
        """
        if now is not None and self.pace.rate:
            self._elapse(self._real_seconds_until(now, real_now))
        self._real_seen = real_now
        warning = ""
        visible = filter(None, map(concealed, events)) if self.conceals else events
        for event in visible:
            self._apply(event, event.monotonic_time if now is None else now)
            if isinstance(event.what, Warned):
                warning = event.what.text
        self._seen = self.view.monotonic if now is None else now
        self.history.flush()
        virtual = self.view.clock.now(self._seen)
        if events or virtual >= self.pace.until:
            self.pace = self._pace_at(virtual)
        self._update_statement(virtual, is_live=now is not None and not self.is_replayed)
        self.traffic.prune(self._seen, self.pace.rate)
        self.last_leader = self.view.leader or self.last_leader
        return warning

    def _elapse(self, seconds: float) -> None:
        """Count real seconds in which time has run, and forget old deletions that no text cites."""
        self.caption.elapse(seconds)
        self.progress.age += seconds
        self.overwrites.age += seconds
        is_old = self.overwrites.deleted and self.overwrites.age > OVERWRITE_SECONDS
        if is_old and self.view.lesson_step is None and self.caption.outcome(self.view) is None:
            self.overwrites.deleted.clear()

    def _update_statement(self, virtual: float, *, is_live: bool) -> None:
        """Bring the caption and the stall up to date."""
        view, rate, follows = self.view, self.pace.rate, self._caption_follows_events
        if not view.servers:
            return
        if not (is_live and rate and view.clock.auto_rate):
            self.caption.update(view, rate, follows=follows, is_live=is_live)
        elif self.pacer.is_hurrying(view, virtual):
            self.caption.update(view, rate, follows=False, is_live=True)
        else:
            self.caption.tell(self.pacer.reading(view, virtual), view, virtual, follows=follows)
        self.progress.update(view, virtual, conceals=self.conceals)

    def _real_seconds_until(self, now: float, real_now: float | None) -> float:
        """Return the real seconds since the last ``fold``: measured, or else estimated."""
        if real_now is not None and self._real_seen is not None:
            return max(real_now - self._real_seen, 0.0)
        return max(now - self._seen, 0.0) / min(self.pace.rate, FULL_SPEED)

    def _apply(self, event: Event, shown_at: float) -> None:
        """Pass one event to every part of the moment.

        While a lesson conceals faults, a message that a fault dropped vanishes without a trace.
        """
        view = self.view
        self._fault_count = None
        if self.conceals and is_injected_loss(event.what):
            self.traffic.looks.pop(event.what.message_id, None)
            view.apply(event)
            return
        if isinstance(event.what, _OPERATIONS) and self._skips_placeholder(event, event.what):
            return
        if isinstance(event.what, LabStarted):
            self._reset(event)
        elif event.sequence == view.sequence and isinstance(event.what, _OPERATIONS):
            # A snapshot restates hundreds of past operations. Keep them out of the feed.
            self.load.apply(event, view)
            view.apply(event)
            return
        if isinstance(event.what, CommandBegun) and is_undoable(event.what.text):
            self._prepare_for_change(event)
        self.traffic.apply(event, view, shown_at)
        text = self.history.apply(event, view)
        self.causes.apply(event, view, text)
        self.decisions.apply(event, view)
        self.caption.apply(event, view)
        self.progress.apply(event, view)
        self.load.apply(event, view)
        self.overwrites.apply(event, view)
        self.last_partition.apply(event, view)
        self.pacer.apply(event, view)
        if isinstance(event.what, ClockChanged) and _differ_in_rate(event.what, view.clock):
            self.rate_changed_in = event.sequence
        self.roles.apply(event, view)
        view.apply(event)
        self.roles.settle(view)
        if isinstance(event.what, _OF_ROLES):  # a leader may come and go within one batch
            self.last_leader = view.leader or self.last_leader
        self._record_commits(event)

    def _prepare_for_change(self, begun: Event) -> None:
        """Note a command that can be undone, and the stall whose cause it may remove."""
        self.may_have_changes = True
        self.progress.update(self.view, begun.virtual_time, conceals=self.conceals)

    def _skips_placeholder(
        self, event: Event, what: OperationInvoked | AttemptChanged | OperationReturned
    ) -> bool:
        """Pass over an operation that only fills typed logs; return whether this is one."""
        if isinstance(what, OperationInvoked) and what.key == PLACEHOLDER_KEY:
            self._placeholders.add(what.operation_id)
        if what.operation_id not in self._placeholders:
            return False
        self.view.apply(event)  # the view must still reach the event's sequence number
        if isinstance(what, OperationInvoked):
            self.view.operations.pop()
        return True

    @property
    def _caption_follows_events(self) -> bool:
        """Whether events come slowly enough for a caption each. Under load or chaos they do not."""
        if self.pace.phase is not PacePhase.WATCHING:
            return False
        is_busy = self.view.load or self.view.chaos
        return not is_busy or not self.pace.rate or self.is_replayed

    def _pace_at(self, virtual: float) -> Pace:
        """Return the speed of the picture at a simulated time.

        Its phase is WATCHING if single events can be followed, and CRUISING at a fixed rate.
        """
        clock = self.view.clock
        if self.is_replayed:
            return Pace(NOMINAL_RATE, PacePhase.WATCHING)
        if not clock.rate:
            return _FROZEN
        if clock.auto_rate:
            return self.pacer.pace(self.view, virtual)
        return Pace(clock.rate, PacePhase.CRUISING)

    def _reset(self, start: Event) -> None:
        """Discard the previous cluster's history. ``start`` is the new cluster's first event."""
        self.may_have_changes = bool(self.view.servers) or start.virtual_time > 0
        self.traffic = MessageLooks()
        self.history = History()
        self.causes = Causes()
        self.decisions = Decisions()
        self.caption = Caption()
        self.progress = StallWatch()
        self.load = LoadHistory(since=start.virtual_time)
        self.roles = RoleHistory(first=start.sequence)
        self.last_leader = None
        self.committed = Committed()
        self.pacer = ReadingPacer(guidance=self.pacer.guidance)
        self._placeholders.clear()
        self._renumberings = ()

    def _record_commits(self, event: Event) -> None:
        """Extend ``committed`` to the commitIndex of a server that has just reported it."""
        if not isinstance(event.what, CommitAdvanced | ServerState):
            return
        server = self.view.servers.get(event.source)
        if server is None:
            return
        last = min(server.commit_index, server.log.last_index)
        compacted = min(last, server.log.known_from - 1) - self.committed.last
        if compacted > 0:  # these entries survive only in a snapshot
            self.committed.add(_UNKNOWN_TERM, compacted)
        for index in range(self.committed.last + 1, last + 1):
            entry = server.log.known_entry(index)
            self.committed.add(_UNKNOWN_TERM if entry is None else entry.term)


def _differ_in_rate(new: ClockChanged, old: ClockChanged) -> bool:
    """Return whether two clocks differ in their rate. A step changes only the time."""
    return (new.rate, new.auto_rate) != (old.rate, old.auto_rate)
