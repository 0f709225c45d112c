"""Infers which server has replied to a client, because no event says so.

A client that names no server asks the leader first. If that fails, it tries the others in turn
(``raft.client.routing``), and a follower may serve its read through ReadIndex (thesis §6.4).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from raft.core.events import Role
from raft.core.messages import ReadIndexReply, ServerId
from raft.wire.frames import Consistency
from raftviz.model.events import Event
from raftviz.model.journal import Journal
from raftviz.model.operation_view import OperationView
from raftviz.model.server_view import ServerView


def replying_server(
    operation: OperationView,
    end: Event,
    *,
    servers: Mapping[ServerId, ServerView],
    leader: ServerId | None,
    journal: Journal,
    may_relay: bool,
) -> ServerId | None:
    """Return the sender of the reply that causes an operation's ``end``; None if it is unknown.

    The followers of a user's program ``may_relay`` any request to their leader.
    """
    if operation.server:
        return operation.server
    if end.sequence == operation.invoked_in:
        return None  # a snapshot of the view restates the operation, without its messages
    has_same_leader = operation.asked == leader
    if has_same_leader and end.virtual_time == operation.invoked:
        return leader  # there was no time for a retry
    if operation.consistency is Consistency.STALE:
        return None  # any server can answer, and needs no message for it
    readers = _followers_with_read_index(operation, journal)
    # A deposed leader can still commit with delayed replies.
    leaders = {server.id for server in servers.values() if server.role is Role.LEADER}
    candidates = set(servers) if may_relay and not has_same_leader else readers | leaders
    # A server replies as soon as it receives the last message that the operation needs.
    if ready := candidates.intersection(_last_receivers(operation, end, journal)):
        return ready.pop() if len(ready) == 1 else None
    # The reply has needed no message, or has waited for a slow disk or link.
    needs_leader = operation.consistency is Consistency.LEASE
    return leader if needs_leader or (has_same_leader and not readers) else None


def _followers_with_read_index(operation: OperationView, journal: Journal) -> set[ServerId]:
    """Return the followers that may have served an operation, because they got a read index."""
    if not operation.kind.is_read or operation.consistency is not Consistency.LINEARIZABLE:
        return set()
    replies = (ended for ended in journal.recent if isinstance(ended.message, ReadIndexReply))
    return {
        reply.message.dst
        for reply in replies
        if reply.is_delivered and reply.ended_in > operation.invoked_in
    }


def _last_receivers(operation: OperationView, end: Event, journal: Journal) -> Iterator[ServerId]:
    """Yield the servers that have received a message at the time of an operation's ``end``."""
    for ended in reversed(journal.recent):
        if ended.ended_at < end.virtual_time or ended.ended_in < operation.invoked_in:
            return
        if ended.is_delivered:
            yield ended.message.dst
