"""Finds the read that a leader's AppendEntries asks its followers to confirm (§8).

While a read waits at a leader, the replies to each AppendEntries count towards its confirmation.
The read waits from its arrival, but not before the leader has committed an entry of its own term.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from raft.core.events import Role, RoleChanged
from raft.core.messages import AppendEntries, ReadIndex, ReadIndexReply, ServerId
from raft.wire.frames import Consistency, PeerMessage
from raftviz.model import events as ev
from raftviz.model.journal import Transmission
from raftviz.model.view import ClusterView


@dataclass(slots=True)
class WaitingReads:
    """The reads that may wait for a round of heartbeats."""

    _of_clients: set[int] = field(default_factory=set)
    """The ids of the pending reads, except those of a load."""
    _forwarded: list[Transmission] = field(default_factory=list)
    """The ReadIndex requests that a leader has received, and has not answered."""

    def apply(self, event: ev.Event, view: ClusterView) -> None:
        """Note a read's arrival or its end. ``view`` is the cluster just before the event."""
        match what := event.what:
            case ev.MessageDelivered(number) if number in view.journal.in_flight:
                arrival = view.journal.in_flight[number]
                if _reaches_leader(arrival.message, view):
                    self._forwarded.append(arrival)
            case ev.MessageSent(message=ReadIndexReply() as reply):
                self._forwarded = [each for each in self._forwarded if not _answers(reply, each)]
            case RoleChanged():
                self._forwarded = [
                    each for each in self._forwarded if each.message.dst != event.source
                ]
            case ev.AttemptChanged(stage=ev.AttemptStage.SENT):
                operation = view.operation(what.operation_id)
                if operation and operation.kind.is_read:
                    self._of_clients.add(operation.id)
            case ev.OperationReturned():
                self._of_clients.discard(what.operation_id)

    def confirmed_by(self, message: PeerMessage, view: ClusterView) -> int | None:
        """Return the event that began the latest read which a message is sent to confirm."""
        if not (self._of_clients or self._forwarded) or not isinstance(message, AppendEntries):
            return None
        leader = view.servers.get(message.src)
        committed = leader and leader.log.known_entry(leader.commit_index)
        if committed is None or committed.term != message.term:
            return None
        forwarded = [each.sent_in for each in self._forwarded if each.message.dst == message.src]
        return max([*forwarded, *self._invocations_at(message.src, view)], default=None)

    def _invocations_at(self, server: ServerId, view: ClusterView) -> list[int]:
        """Return the events that began the clients' reads which a server has yet to serve."""
        invocations = []
        for read in filter(None, map(view.operation, self._of_clients)):
            attempt = read.attempts[-1]
            is_sent = attempt.server == server and attempt.stage is ev.AttemptStage.SENT
            has_arrived = is_sent and attempt.loss is None and view.flight_of(read) is None
            if has_arrived and attempt.read is None and read.consistency is not Consistency.STALE:
                invocations.append(read.invoked_in)
        return invocations


def _reaches_leader(message: PeerMessage, view: ClusterView) -> bool:
    """Return whether a message is a ReadIndex for the leader of its term."""
    if not isinstance(message, ReadIndex) or message.dst not in view.servers:
        return False
    receiver = view.servers[message.dst]
    return (receiver.role, receiver.term) == (Role.LEADER, message.term)


def _answers(reply: ReadIndexReply, arrival: Transmission) -> bool:
    return arrival.message == ReadIndex(reply.dst, reply.src, reply.term, reply.context)
