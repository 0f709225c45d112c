"""Infers which server has replied to a client, because no event says so.

A client that names no server asks the leader first. If that fails, it tries the others in turn
(``raft.client.routing``), and a follower may serve its read through ReadIndex (thesis §6.4).
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from raft.core.events import Role
from raft.core.messages import ReadIndexReply, ServerId
from raft.wire.frames import Consistency

if TYPE_CHECKING:
    from raftviz.model.events import Event
    from raftviz.model.journal import Transmission
    from raftviz.model.view import ClusterView, OperationView


def replying_server(operation: OperationView, end: Event, view: ClusterView) -> ServerId | None:
    """Return the sender of the reply that causes an operation's ``end``; None if it is unknown."""
    if operation.server:
        return operation.server
    if end.sequence == operation.invoked_in:
        return None  # a snapshot of the view restates the operation, without its messages
    now = end.virtual_time
    has_same_leader = operation.asked == view.leader
    if has_same_leader and now == operation.invoked:
        return view.leader  # there was no time for a retry
    if has_same_leader and view.load:
        return view.leader  # no reply is drawn under load, so spare the search for a rare retry
    if operation.consistency is Consistency.STALE:
        return None  # any server can answer, and needs no message for it
    deliveries = [
        transmission
        for transmission in view.journal.recent
        if transmission.is_delivered and transmission.ended_in > operation.invoked_in
    ]
    readers = _followers_with_read_index(operation, deliveries)
    may_be_relayed = not view.settings.supports.raft_messages and not has_same_leader
    candidates = set(view.servers) if may_be_relayed else readers | _leaders(view)
    # A server replies as soon as it receives the last message that the operation needs.
    receivers = {delivery.message.dst for delivery in deliveries if delivery.ended_at == now}
    if ready := candidates & receivers:
        return ready.pop() if len(ready) == 1 else None
    # The reply has needed no message, or has waited for a slow disk or link.
    needs_leader = operation.consistency is Consistency.LEASE
    return view.leader if needs_leader or (has_same_leader and not readers) else None


def _followers_with_read_index(
    operation: OperationView, deliveries: Sequence[Transmission]
) -> set[ServerId]:
    """Return the followers that may have served an operation, because they got a read index."""
    if not operation.kind.is_read or operation.consistency is not Consistency.LINEARIZABLE:
        return set()
    messages = (delivery.message for delivery in deliveries)
    return {message.dst for message in messages if isinstance(message, ReadIndexReply)}


def _leaders(view: ClusterView) -> set[ServerId]:
    """Return the leaders of all terms. A deposed one can still commit with delayed replies."""
    return {server.id for server in view.servers.values() if server.role is Role.LEADER}
