"""What the servers have done since the last fault: their deliveries and their changes of state."""

from __future__ import annotations

import enum
import math
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from raft.core.events import EntriesAppended, Role, TimerArmed
from raft.core.messages import Index, ServerId, Term
from raft.core.quorum import majority
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.commands.clients import ClientCommand
from raftviz.commands.language import try_parse
from raftviz.commands.load import LoadCommand
from raftviz.commands.servers import Preempt
from raftviz.diagnosis.deliveries import MessageStep, arrivals_after
from raftviz.diagnosis.liveness_bugs.hindrances import is_late
from raftviz.diagnosis.origin import Origin
from raftviz.diagnosis.progress import FAULT_EVENTS, followed_leader, is_answer
from raftviz.model import events as ev
from raftviz.model.faults import DiskDamaged
from raftviz.model.maelstrom import previous_index, rpc_of
from raftviz.model.rpc import Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

KEPT = 20_000
"""The number of changes of state that are kept, and of messages that a journal should keep."""


class LivenessBugKind(enum.Enum):
    """What liveness bugs have in common, on any server and in any term."""

    SILENCE = enum.auto()
    DEPOSED_LEADERS = enum.auto()
    LOST_ELECTIONS = enum.auto()
    NO_ELECTION = enum.auto()
    IGNORED_TERM = enum.auto()
    IGNORED_MAJORITY = enum.auto()
    SPLIT_VOTES = enum.auto()
    OUTDATED_REQUESTS = enum.auto()
    MISSING_ENTRY = enum.auto()
    UNAPPLIED = enum.auto()
    UNCOMMITTED = enum.auto()
    UNANSWERED = enum.auto()
    REPEATED_SNAPSHOT = enum.auto()
    REPEATED_REJECTION = enum.auto()


@dataclass(frozen=True, slots=True)
class LivenessBug:
    """Something that the cluster keeps doing, or has stopped doing."""

    kind: LivenessBugKind
    text: str
    since: float
    """The time since which it has gone on without any change."""
    origins: tuple[Origin, ...] = ()
    is_conclusive: bool = False
    """Whether neither chance nor slowness can explain it, provided that it lasts.

    Only a loop is conclusive, in which the same request is repeated or refused. An absence never
    is, because a correct program may be waiting to retry.
    """

    @property
    def line(self) -> str:
        """The indented line of a report."""
        return f"  no progress: {self.text}"


class RaftState(NamedTuple):
    """The parts of a server's state by which progress is measured."""

    role: Role
    term: Term
    last_index: Index
    last_term: Term
    commit_index: Index
    last_applied: Index

    @classmethod
    def of(cls, server: ServerView) -> RaftState:
        return cls(
            role=server.role,
            term=server.term,
            last_index=server.log.last_index,
            last_term=server.log.last_term,
            commit_index=server.commit_index,
            last_applied=server.machine.last_applied,
        )


class Transition(NamedTuple):
    """The change of a server's state in one instant."""

    time: float
    server: ServerId
    old: RaftState
    new: RaftState

    @property
    def origin(self) -> Origin:
        return Origin(self.time, self.server)

    def enters(self, role: Role) -> bool:
        """Return whether the server has this role, and did not have it in this term before."""
        is_new = (self.old.role, self.old.term) != (self.new.role, self.new.term)
        return is_new and self.new.role is role

    @property
    def changes_log(self) -> bool:
        old, new = self.old, self.new
        return (old.last_index, old.last_term) != (new.last_index, new.last_term)


class Activity:
    """The record of a cluster since ``calm_since``, when a fault last began or ended."""

    def __init__(self, view: ClusterView) -> None:
        self.view = view
        self.calm_since = 0.0
        self._calm_from = 0
        """The sequence number of the event that set ``calm_since``."""
        self._unsettled: ev.Event | None = None
        self._deliveries: list[MessageStep] | None = None
        """The result of ``deliveries``, until the next event."""
        self.transitions: deque[Transition] = deque(maxlen=KEPT)
        self.first_sent: Origin | None = None
        """The sending of the run's first message."""
        self.last_sent: Origin | None = None
        """The sending of the run's latest message, even if that was before ``calm_since``."""
        self.reports_timers = False
        """Whether any server has ever reported a timer. A program that polls has none."""
        self.appenders: set[ServerId] = set()
        """The servers that have ever reported a new entry. Others may not report their logs."""
        self.may_count_from_zero = False
        """Whether a prevLogIndex has been negative. Messages and reports may then number an entry
        differently."""
        self.last_success = -math.inf
        """The time at which a client's operation last succeeded."""
        self.deposed_at: dict[ServerId, float] = {}
        """When each former leader stepped down, if it has not campaigned or restarted since."""
        self.has_lost_data = False
        """Whether a disk was damaged. Raft assumes stable storage, and need not recover then."""
        self._states: dict[ServerId, RaftState] = {}
        self._stalled_until = 0.0
        """When the stalls of ``preempt`` end, which no event marks."""

    def apply(self, event: ev.Event, view: ClusterView) -> None:
        """Take the next event. It counts from the next call of this method or of ``settle``."""
        self.settle(view)
        self._unsettled = event

    def settle(self, view: ClusterView) -> None:
        """Record the latest event, now that ``view`` has applied it."""
        self.view = view
        event, self._unsettled = self._unsettled, None
        if event is None:
            return
        self._deliveries = None
        what = event.what
        if type(what) is EntriesAppended:
            self.appenders.add(event.source)
        elif type(what) is ev.ServerSpawned:
            self.deposed_at.pop(what.server, None)
        elif type(what) is DiskDamaged:
            self.has_lost_data = True
        elif type(what) is ev.LabStarted:
            self._stalled_until = 0.0
        elif type(what) is ev.CommandBegun:
            self._note_stalls(what, event.virtual_time)
        if type(what) is ev.MessageSent:
            self._note_sending(what.message, event.virtual_time)
        elif type(what) is ev.MessageDelivered:
            self._note_delivery(event)
        elif type(what) is ev.OperationReturned and is_answer(what):
            self.last_success = event.virtual_time
        elif type(what) is TimerArmed:
            self.reports_timers |= what.interval > 0
        elif _is_disturbance(what):
            self._start_over(event)
        elif event.source in self.view.servers:
            self._note_state(self.view.servers[event.source], event.virtual_time)

    def _note_stalls(self, begun: ev.CommandBegun, now: float) -> None:
        command = try_parse(begun.text)
        if isinstance(command, Preempt):
            self._stalled_until = max(self._stalled_until, now + command.seconds)

    def _start_over(self, event: ev.Event) -> None:
        self.calm_since = max(event.virtual_time, self._stalled_until)
        self._calm_from = event.sequence
        self.transitions.clear()
        self._states = {server.id: RaftState.of(server) for server in self.view.servers.values()}

    def _note_sending(self, message: PeerMessage, now: float) -> None:
        self.last_sent = Origin(now, message.src)
        self.first_sent = self.first_sent or self.last_sent
        if isinstance(message, JsonMessage) and rpc_of(message) is Rpc.APPEND_ENTRIES:
            index = previous_index(message)
            self.may_count_from_zero |= index is not None and index < 0

    def _note_delivery(self, event: ev.Event) -> None:
        for latest in self.view.journal.ended[-1:]:
            if latest.ending is event and is_late(latest.flight, self.view):
                self._start_over(event)  # a delay acts until its last message arrives

    def _note_state(self, server: ServerView, time: float) -> None:
        """Record a change of state. The events of one report make a single transition."""
        new = RaftState.of(server)
        old = self._states.get(server.id, new)
        self._states[server.id] = new
        if new == old:
            return
        if new.role is not Role.FOLLOWER:
            self.deposed_at.pop(server.id, None)
        elif old.role is Role.LEADER:
            self.deposed_at[server.id] = time
        if time < self._stalled_until:
            return
        if self.transitions and self.transitions[-1].origin == (time, server.id):
            old = self.transitions.pop().old
        self.transitions.append(Transition(time, server.id, old, new))

    @property
    def deliveries(self) -> Sequence[MessageStep]:
        """The arrivals of messages, oldest first."""
        if self._deliveries is None:
            arrivals = arrivals_after(self._calm_from, self.view.journal)
            self._deliveries = [step for step in arrivals if step.time >= self._stalled_until]
        return self._deliveries

    @property
    def running(self) -> list[ServerView]:
        return [server for server in self.view.servers.values() if server.process.is_running]

    @property
    def knows_logs(self) -> bool:
        """Whether the servers report their logs, and not merely guesses."""
        return bool(self.appenders) and not self.view.has_guessed_logs

    @property
    def knows_timers(self) -> bool:
        """Whether a server that reports no timer has none.

        A program that sends messages, and has never reported a timer, keeps its timers to itself.
        """
        hides_timers = self.first_sent is not None and not self.reports_timers
        return not hides_timers and not self.view.settings.real_time

    @property
    def majority(self) -> int:
        return majority(len(self.view.servers))

    @property
    def leader(self) -> ServerView | None:
        return followed_leader(self.view)

    def between(self, src: ServerId, dst: ServerId, since: float) -> list[MessageStep]:
        """Return the delivered messages that one server has sent another since a time."""
        on_link = (delivery for delivery in self.deliveries if delivery.message.src == src)
        return [
            delivery
            for delivery in on_link
            if delivery.message.dst == dst and delivery.sent >= since
        ]


def _is_disturbance(what: ev.Payload) -> bool:
    """Return whether an event begins or ends a fault, or interferes with the cluster otherwise."""
    if type(what) is ev.MessageDropped:
        return what.reason in (ev.DropReason.LOSS, ev.DropReason.BY_HAND)
    if type(what) is ev.CommandBegun:
        return not isinstance(try_parse(what.text), ClientCommand | LoadCommand)
    return type(what) is ev.MessageHeld or type(what) in FAULT_EVENTS
