"""Infers the cause of each event from the order of the stream.

A server acts because a message arrived, its timer expired, or a client or command made a request. A
cause and its immediate effects have the same simulated time, and the stream orders them:
deliveries, each server's events, then the messages sent. If several messages arrive together, the
sender named in a server's event identifies the message that caused it.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Container, Iterator
from dataclasses import dataclass, field, replace

from raft.core import events as core
from raft.core import messages as msg
from raft.core.messages import ServerId
from raft.core.value import value
from raft.wire.frames import (
    CommandSkipped,
    JsonMessage,
    LeaseChanged,
    PeerMessage,
    ReadServed,
    ServerState,
)
from raftviz.explain.reads import WaitingReads
from raftviz.model import events as ev
from raftviz.model.journal import Journal, Transmission
from raftviz.model.key_value import Write, write_of, writes_in
from raftviz.model.maelstrom import CACHED, body_of, is_reply_to, rpc_of
from raftviz.model.rpc import FROM_LEADERS, REPLIES, Rpc
from raftviz.model.server_view import LAB
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.view import ClusterView

NO_EVENT = 0
"""Stands for an event that is unknown or has not happened. Sequence numbers start at 1."""
KEPT_CAUSES = 10_000
"""The number of recent events whose causes are always kept. Older ones are dropped in batches."""
KEPT_STEPS = 300
KEPT_REQUESTS = 500
_ELECTION_PRELUDE = 3
"""How many of the events just before a change of role may belong to it, such as the new term."""
REAL_TIME_SLACK = 0.002
"""In a run on real time, the most seconds between a delivery and a server event that it caused."""


@value
class CausalEvent:
    """An event with its description. ``event`` and ``cause`` (0 if none) are sequence numbers."""

    event: int
    at: float
    server: ServerId
    """The server at which the event happened, or 0 for the lab."""
    what: ev.Payload
    text: str
    cause: int


@dataclass(slots=True)
class _Instant:
    """The messages that ``arrived`` at one server at the simulated time ``at``.

    ``latest_cause`` is the sequence number of the presumed cause of the server's next event.
    """

    at: float
    arrived: list[Transmission] = field(default_factory=list)
    latest_cause: int = NO_EVENT

    @property
    def only_arrival(self) -> int:
        """The event that sent the message that arrived; 0 if none or several arrived."""
        return self.arrived[0].sent_in if len(self.arrived) == 1 else NO_EVENT


_TRIGGERS: dict[type, tuple[str | None, Container[Rpc | None]]] = {
    core.VoteCast: ("candidate", (Rpc.REQUEST_VOTE,)),
    core.PreVoteCast: ("candidate", (Rpc.REQUEST_PRE_VOTE,)),
    core.VoteReceived: ("voter", (Rpc.REQUEST_VOTE_REPLY,)),
    core.PreVoteReceived: ("voter", (Rpc.REQUEST_PRE_VOTE_REPLY,)),
    core.ProgressChanged: ("follower", (Rpc.APPEND_ENTRIES_REPLY, Rpc.INSTALL_SNAPSHOT_REPLY)),
    core.EntriesAppended: (None, FROM_LEADERS),
    core.EntriesTruncated: (None, FROM_LEADERS),
    core.SnapshotInstalled: (None, FROM_LEADERS),
    core.CommitAdvanced: (None, FROM_LEADERS),
}
"""Maps a type of server event to the RPCs that can cause it.

Each value is (the event's field that names the message's sender or None, the RPCs).
"""
_CHAINED = (
    core.RoleChanged,
    ev.RoleGuessed,
    core.EntriesAppended,
    core.EntriesTruncated,
    core.TransferChanged,
    core.VoteReceived,
    core.PreVoteReceived,
)
"""The event types that count as the cause of the same server's next event at the same instant.

For example, winning an election causes an append, which causes messages to be sent.
"""
_ANSWERED = (
    core.VoteCast,
    core.PreVoteCast,
    core.EntriesAppended,
    core.SnapshotInstalled,
)
"""The event types that a server emits while handling a request, and that cause its reply."""
_ROUTINE = (
    ev.MessageDelivered,
    core.Applied,
    core.LeaderChanged,
    core.ProgressChanged,
    core.RuleApplied,
    core.TimerArmed,
    LeaseChanged,
    ReadServed,
    CommandSkipped,
)
"""The routine event types that ``Causes.effects`` leaves out."""
_STEPS = (
    core.RoleChanged,
    ev.RoleGuessed,
    core.TermChanged,
    ServerState,
    ev.ServerSpawned,
    ev.ServerExited,
    ev.ServerPaused,
    ev.ServerResumed,
)
_PROMPTS = (Rpc.REQUEST_PRE_VOTE_REPLY, None)
"""The messages that can make a program start an election: a pre-vote, or an unknown type."""
_SPONTANEOUS = (
    core.RoleReason.STARTED,
    core.RoleReason.ASKED,
    core.RoleReason.ELECTION_TIMEOUT,
    core.RoleReason.QUORUM_LOST,
)


@dataclass(slots=True)
class Causes:
    """A record of the latest events, oldest first, each linked to the event that caused it."""

    events: list[CausalEvent] = field(default_factory=list)
    steps: list[CausalEvent] = field(default_factory=list)
    """The events in which a process or a role changes, or a leader appends or commits."""
    crashes: dict[ServerId, int] = field(default_factory=dict)
    """The sequence number of each server's latest unexpected exit."""
    notable: set[int] = field(default_factory=set)
    """The ids of the journal's messages, except heartbeats and the replies that changed nothing.

    Those that confirm a read are notable.
    """
    confirmations: dict[int, int] = field(default_factory=dict)
    """By message id, the event that began the read which an AppendEntries or its reply confirms."""
    _reads: WaitingReads = field(default_factory=WaitingReads)
    _instants: dict[ServerId, _Instant] = field(default_factory=dict)
    _delivered: dict[ServerId, Transmission] = field(default_factory=dict)
    """The latest message that each server received."""
    _answers: dict[tuple[ServerId, ServerId], int] = field(default_factory=dict)
    """By (server, requester), the server's latest event in response to a request."""
    _appended: dict[ServerId, tuple[int, int]] = field(default_factory=dict)
    """By server, the first index and the sequence number of its latest append."""
    _writes: dict[Write, int] = field(default_factory=dict)
    """The sequence numbers of clients' writes, by their commands."""
    _operations: dict[int, tuple[int, bool]] = field(default_factory=dict)
    """For each pending operation, the sequence number of its invocation and whether it writes."""
    _committed: int = NO_EVENT
    """The sequence number of the latest commit by a leader."""
    _leaders: dict[ServerId, ServerId] = field(default_factory=dict)
    """The latest leader that each server followed."""
    _elections: dict[ServerId, int] = field(default_factory=dict)
    """The sequence number at which each server last started an election."""
    _silenced: dict[ServerId, int] = field(default_factory=dict)
    """By server, the event in which it exited, was paused or stepped down."""
    _first_drops: dict[tuple[ServerId, ServerId], int] = field(default_factory=dict)
    """By (sender, receiver), the first event since their last delivery that dropped a message."""

    def apply(self, event: ev.Event, view: ClusterView, text: str) -> None:
        """Record an event with its description ``text``; ``view`` is the cluster just before it."""
        if len(self.events) > 2 * KEPT_CAUSES:
            del self.events[:KEPT_CAUSES]
            self.notable &= {known.flight.message_id for known in view.journal.messages}
            for forgotten in self.confirmations.keys() - self.notable:
                del self.confirmations[forgotten]
        self._reads.apply(event, view)
        what = event.what
        server = event.source
        in_flight = view.journal.in_flight
        match what:
            case ev.MessageSent(number, message):
                cause = self._send_cause(message, event.virtual_time, view)
                server = message.src
                if read := self._reads.confirmed_by(message, view):
                    self.confirmations[number] = read
                    cause = read if kind_of(message) is MessageKind.HEARTBEAT else cause
                self._classify(number, message, cause)
            case ev.MessageDelivered(number) | ev.MessageDropped(number):
                cause, server = self._end(in_flight.get(number), event)
            case ev.MessageDuplicated(number, copy) if number in in_flight:
                cause = in_flight[number].sent_in
                self._classify(copy, in_flight[number].message, cause)
            case ev.OperationInvoked() | ev.OperationReturned():
                cause = self._operation_cause(what, event)
            case _ if server:
                cause = self._server_cause(server, event, view)
            case _:
                cause = NO_EVENT
                server = self._record_lab_event(event)
        node = CausalEvent(event.sequence, event.virtual_time, server, what, text, cause)
        # The events that rebuild a view share one number, so that number identifies no crash.
        if isinstance(what, ev.ServerExited) and not (what.expected or self.find(node.event)):
            self.crashes[server] = node.event
        self.events.append(node)
        if isinstance(what, _STEPS) or self._is_leader_step(node):
            self.steps.append(node)
            if len(self.steps) > 2 * KEPT_STEPS:
                del self.steps[:KEPT_STEPS]

    def _is_leader_step(self, node: CausalEvent) -> bool:
        """Return whether the event is an append or a commit by a leader."""
        if self._leaders.get(node.server) != node.server:
            return False
        _, latest_append = self._appended.get(node.server, (None, NO_EVENT))
        return node.event in (self._committed, latest_append)

    # --- Queries -----------------------------------------------------------------------------

    def find(self, event: int) -> CausalEvent | None:
        """Return the event with this sequence number, or None if it is no longer kept."""
        index = bisect_left(self.events, event, key=lambda node: node.event)
        found = self.events[index] if index < len(self.events) else None
        return found if found is not None and found.event == event else None

    def ancestors(self, event: int) -> Iterator[CausalEvent]:
        """Yield an event's cause, then the cause of that, and so on."""
        node = self.find(event)
        while node is not None and node.cause:
            if (node := self.find(node.cause)) is not None:
                yield node

    def effects(self, event: int) -> Iterator[CausalEvent]:
        """Yield the events that an event caused, directly or indirectly, except routine ones.

        A chain of causes ends at the next message sent, which is included.
        """
        index = bisect_left(self.events, event, key=lambda node: node.event)
        is_message = index < len(self.events) and isinstance(
            self.events[index].what, ev.MessageSent
        )
        reached = {event}
        for node in self.events[index + 1 :]:
            is_noted = isinstance(node.what, core.ProgressChanged) and is_message
            if node.cause in reached and (is_noted or not isinstance(node.what, _ROUTINE)):
                yield node
                if not isinstance(node.what, ev.MessageSent):
                    reached.add(node.event)

    # --- Messages ----------------------------------------------------------------------------

    def _classify(self, number: int, message: PeerMessage, cause: int) -> None:
        """Note whether the message ``number``, which the event ``cause`` has sent, is notable."""
        kind = kind_of(message)
        is_routine = kind is MessageKind.HEARTBEAT
        if kind in (MessageKind.APPEND_OK, MessageKind.APPEND_REPLY):
            answered = self.find(cause)
            is_routine = answered is None or _is_routine_request(answered.what)
            match answered and answered.what:
                case ev.MessageSent(request) if request in self.confirmations:
                    self.confirmations[number] = self.confirmations[request]
        if not is_routine or number in self.confirmations:
            self.notable.add(number)

    def _end(self, transmission: Transmission | None, event: ev.Event) -> tuple[int, ServerId]:
        """Record a delivery or drop. Return the event that sent the message, and the receiver."""
        if transmission is None:
            return NO_EVENT, LAB
        src, dst = transmission.message.src, transmission.message.dst
        if isinstance(event.what, ev.MessageDropped):
            self._first_drops.setdefault((src, dst), event.sequence)
            return transmission.sent_in, dst
        self._first_drops.pop((src, dst), None)
        self._delivered[dst] = transmission
        self._instant(dst, event.virtual_time).arrived.append(transmission)
        if rpc_of(transmission.message) not in REPLIES:
            self._answers[dst, src] = transmission.sent_in
        return transmission.sent_in, dst

    def _instant(self, server: ServerId, at: float, slack: float = 0.0) -> _Instant:
        instant = self._instants.get(server)
        if instant is None or at > instant.at + slack:
            self._instants[server] = instant = _Instant(at)
        return instant

    def _send_cause(self, message: PeerMessage, at: float, view: ClusterView) -> int:
        if view.settings.real_time and (request := _request_named_by(message, view.journal)):
            return request
        if rpc_of(message) in REPLIES:
            return self._answers.get((message.src, message.dst), NO_EVENT)
        latest_append = self._appended.get(message.src)
        if isinstance(message, msg.AppendEntries) and message.entries and latest_append:
            first, event = latest_append
            if message.prev_log_index < first + len(message.entries) and event:
                return event
        instant = self._instants.get(message.src)
        if instant is None or not instant.at <= at <= instant.at + _slack(view):
            return NO_EVENT
        if instant.latest_cause:
            return instant.latest_cause
        return instant.only_arrival if rpc_of(message) is None else NO_EVENT

    # --- Servers -----------------------------------------------------------------------------

    def _server_cause(self, server: ServerId, event: ev.Event, view: ClusterView) -> int:
        """Record an event that a server reported, and return the number of its cause, or 0.

        The cause is the message that triggered the event. Without one, it is the server's previous
        step at this instant, or else the first message that arrived at this instant.
        """
        what = event.what
        instant = self._instant(server, event.virtual_time, _slack(view))
        if isinstance(what, ev.Printed):
            return instant.only_arrival
        trigger = _find_trigger(what, instant.arrived)
        if view.settings.real_time and not instant.arrived and server in self._delivered:
            trigger = _find_trigger(what, [self._delivered[server]])  # a slow program
        if isinstance(what, core.MessageIgnored):
            return trigger.sent_in if trigger else NO_EVENT
        first_arrival = instant.arrived[0].sent_in if instant.arrived else NO_EVENT
        cause = trigger.sent_in if trigger else (instant.latest_cause or first_arrival)
        if isinstance(what, core.RoleChanged | ev.RoleGuessed):
            if (reason := _reason_of(what, instant)) in _SPONTANEOUS:
                cause = self._timeout_cause(server, reason, view)
                self._adopt(server, event)
            self._record_role(server, what.role, event.sequence)
        elif isinstance(what, core.EntriesAppended):
            if trigger is None:
                cause = self._write_in(what) or cause
            self._appended[server] = what.first_index, event.sequence
        elif isinstance(what, core.LeaderChanged) and what.leader is not None:
            self._leaders[server] = what.leader
        elif isinstance(what, core.CommitAdvanced) and not trigger:
            self._committed = event.sequence
        self._record_as_cause(event, trigger, instant)
        return cause

    def _record_as_cause(
        self, event: ev.Event, trigger: Transmission | None, instant: _Instant
    ) -> None:
        """Record what will have caused the server's reply to ``trigger``, and its next event."""
        what = event.what
        if trigger is not None and isinstance(what, _ANSWERED):
            self._answers[event.source, trigger.message.src] = event.sequence
        if isinstance(what, _CHAINED) and (trigger or not _is_own_vote(event)):
            instant.latest_cause = event.sequence
        elif trigger is not None:
            instant.latest_cause = trigger.sent_in

    def _adopt(self, server: ServerId, event: ev.Event) -> None:
        """Make an election the cause of the events that just preceded it, such as the new term."""
        for node in self.events[-_ELECTION_PRELUDE:]:
            if (node.server, node.at, node.cause) == (server, event.virtual_time, NO_EVENT):
                adopted = replace(node, cause=event.sequence)
                for nodes in (self.events, self.steps):
                    recent = nodes[-_ELECTION_PRELUDE:]
                    nodes[-_ELECTION_PRELUDE:] = [adopted if n is node else n for n in recent]

    def _record_role(self, server: ServerId, role: core.Role, event: int) -> None:
        """Record the start of an election, or that a leader stepped down and so fell silent."""
        if role in (core.Role.CANDIDATE, core.Role.PRE_CANDIDATE):
            self._elections[server] = event
        elif role is core.Role.LEADER:
            self._leaders[server] = server
            self._silenced.pop(server, None)
        elif self._leaders.get(server) == server:
            self._silenced[server] = event

    def _timeout_cause(self, server: ServerId, reason: core.RoleReason, view: ClusterView) -> int:
        """Return the sequence number of the event that caused an election timeout; 0 if unknown.

        The cause is the server's previous, failed election, or the fault that cut it off from the
        leader.
        """
        if reason is not core.RoleReason.ELECTION_TIMEOUT:
            return NO_EVENT
        known = view.servers.get(server)
        if known is not None and known.role in (core.Role.CANDIDATE, core.Role.PRE_CANDIDATE):
            return self._elections.get(server, NO_EVENT)
        leader = self._leaders.get(server)
        if leader is None:
            return NO_EVENT
        if leader in self._silenced:
            return self._silenced[leader]
        return self._first_drops.get((leader, server), NO_EVENT)

    def _write_in(self, what: core.EntriesAppended) -> int:
        """Return the event in which a client asked for the first of these commands; 0 if none."""
        commands = (command for entry in what.entries for command in writes_in(entry))
        return next(
            (self._writes[command] for command in commands if command in self._writes), NO_EVENT
        )

    # --- Clients and the lab -----------------------------------------------------------------

    def _operation_cause(
        self, what: ev.OperationInvoked | ev.OperationReturned, event: ev.Event
    ) -> int:
        if isinstance(what, ev.OperationReturned):
            invoked, is_write = self._operations.pop(what.operation_id, (NO_EVENT, False))
            is_done = is_write and what.outcome is ev.Outcome.OK
            return self._committed if is_done and self._committed > invoked else invoked
        is_write = not what.kind.is_read
        self._operations[what.operation_id] = event.sequence, is_write
        if len(self._operations) > KEPT_REQUESTS:
            del self._operations[next(iter(self._operations))]
        if is_write:
            self._writes[write_of(what.kind, what.key, what.value, what.expected)] = event.sequence
            if len(self._writes) > KEPT_REQUESTS:
                del self._writes[next(iter(self._writes))]
        return NO_EVENT

    def _record_lab_event(self, event: ev.Event) -> ServerId:
        """Record that a server stopped or resumed sending. Return that server, or else ``LAB``."""
        match event.what:
            case ev.ServerExited(server) | ev.ServerPaused(server):
                self._silenced[server] = event.sequence
                return server
            case ev.ServerSpawned(server) | ev.ServerResumed(server):
                self._silenced.pop(server, None)
                return server
        return LAB


def _request_named_by(reply: PeerMessage, journal: Journal) -> int:
    """Return the event that sent the request in a program's ``in_reply_to``; 0 if unknown."""
    if not isinstance(reply, JsonMessage) or "in_reply_to" not in body_of(reply):
        return NO_EVENT
    for transmission in reversed(journal.messages[-CACHED:]):  # older ones would be parsed again
        request = transmission.message
        if isinstance(request, JsonMessage) and is_reply_to(request, reply):
            return transmission.sent_in
    return NO_EVENT


def _slack(view: ClusterView) -> float:
    return REAL_TIME_SLACK if view.settings.real_time else 0.0


def _is_own_vote(event: ev.Event) -> bool:
    """Return whether a server counts its own vote or pre-vote in this event."""
    what = event.what
    return isinstance(what, core.VoteReceived | core.PreVoteReceived) and what.voter == event.source


def _is_routine_request(what: ev.Payload) -> bool:
    """Return whether the event that an acknowledgement answers is a request without effect."""
    match what:
        case ev.MessageSent(message=JsonMessage() as request):
            return kind_of(request) is not MessageKind.APPEND  # a program may not report an append
    return isinstance(what, ev.MessageSent)


def _reason_of(what: core.RoleChanged | ev.RoleGuessed, instant: _Instant) -> core.RoleReason:
    """Return why a role changed. A program campaigns on a timeout, unless it was prompted."""
    if isinstance(what, core.RoleChanged) and what.reason is not core.RoleReason.REPORTED:
        return what.reason
    is_prompted = any(rpc_of(arrival.message) in _PROMPTS for arrival in instant.arrived)
    is_timeout = what.role is core.Role.CANDIDATE and not is_prompted
    return core.RoleReason.ELECTION_TIMEOUT if is_timeout else core.RoleReason.REPORTED


def _find_trigger(what: ev.Payload, arrived: list[Transmission]) -> Transmission | None:
    """Return the message in ``arrived`` that caused the event, if any."""
    return next((arrival for arrival in arrived if _triggers(arrival.message, what)), None)


def _triggers(message: PeerMessage, what: ev.Payload) -> bool:
    match what:
        case core.MessageIgnored(src, kind):
            return (message.src, type(message).__name__) == (src, kind)
        case core.TermChanged(term) | core.RoleChanged(core.Role.FOLLOWER, term):
            return message.term == term
    sender, kinds = _TRIGGERS.get(type(what), (None, ()))
    return rpc_of(message) in kinds and (sender is None or getattr(what, sender) == message.src)
