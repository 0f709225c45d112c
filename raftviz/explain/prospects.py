"""What a server can still achieve, although it reaches no majority now.

Acknowledgements and votes outlast the fault that follows them: some are counted already, and others
are in flight or wait for a disk. A caption may say "cannot" only if these do not suffice either.
"""

from __future__ import annotations

from collections.abc import Iterator

from raft.core.events import Role
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    EntryKind,
    Granted,
    ServerId,
)
from raftviz.explain.ballots import ballots_of
from raftviz.model.quorum import is_quorum
from raftviz.model.reach import can_commit, reached_by, reaches_quorum, rules_for
from raftviz.model.rpc import Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


def last_committable(leader: ServerView, view: ClusterView) -> int | None:
    """Return the last uncommitted index that a majority may yet acknowledge; None if none."""
    if not leader.process.is_running:
        return None
    acknowledged: dict[ServerId, int] = {}
    for server, index in _possible_acknowledgements(leader, view):
        acknowledged[server] = max(index, acknowledged.get(server, 0))
    uncommitted = {index for index in acknowledged.values() if index > leader.commit_index}
    for index in sorted(uncommitted, reverse=True):
        holders = {server for server, last in acknowledged.items() if last >= index}
        if is_quorum(holders, leader, view):
            return index
    return None


def _possible_acknowledgements(
    leader: ServerView, view: ClusterView
) -> Iterator[tuple[ServerId, int]]:
    """Yield each server with an index that it has acknowledged to the leader, or still may."""
    for server in reached_by(leader, view):
        if view.servers[server].term <= leader.term:
            yield server, leader.log.last_index
    for progress in leader.progress.values():
        if not progress.forgotten:
            yield progress.follower, progress.match_index
    yield from _acknowledgements_in_flight(leader, view)
    for follower in view.servers.values():
        synced = follower.disk.synced
        is_waiting = synced is not None and leader.id in synced.replies_to
        if is_waiting and _can_reply(follower, leader, view):
            yield follower.id, min(follower.log.last_index, leader.log.last_index)


def _acknowledgements_in_flight(
    leader: ServerView, view: ClusterView
) -> Iterator[tuple[ServerId, int]]:
    """Yield the acknowledgements on the network, and those that the requests there may earn."""
    for flight in view.flights.values():
        message = flight.message
        if isinstance(message, AppendEntriesReply) and message.dst == leader.id:
            counts = message.term == leader.term and not message.recovery
            if counts and isinstance(message.outcome, Appended):
                yield message.src, message.outcome.match_index
        elif isinstance(message, AppendEntries) and message.src == leader.id:
            follower = view.servers.get(message.dst)
            if follower and follower.term <= message.term and _can_reply(follower, leader, view):
                yield follower.id, message.prev_log_index + len(message.entries)


def _can_reply(follower: ServerView, leader: ServerView, view: ClusterView) -> bool:
    """Return whether a follower's acknowledgement would arrive, and count."""
    link = rules_for(Rpc.APPEND_ENTRIES_REPLY, follower.id, leader.id, view)
    return follower.process.is_running and not follower.forgotten and not link.is_broken


def is_readmission_in_flight(view: ClusterView) -> bool:
    """Return whether a message is about to let a server that lost its disk count again."""
    messages = (flight.message for flight in view.flights.values())
    return any(isinstance(message, AppendEntries) and message.recovered for message in messages)


def may_readmit(leader: ServerView, view: ClusterView) -> bool:
    """Return whether a leader needs no new majority to readmit a follower that lost its disk.

    It appends a no-op for each loss, and a follower's latest must be committed
    (``raft.core.disk_loss``). The view does not show which no-op belongs to which follower.
    """
    rejoining = [progress for progress in leader.progress.values() if progress.forgotten]
    if not rejoining:
        return False
    final_commit_index = last_committable(leader, view) or leader.commit_index
    stuck = map(leader.log.entry, range(final_commit_index + 1, leader.log.last_index + 1))
    no_ops = [entry for entry in stuck if entry is not None and entry.kind is EntryKind.NOOP]
    if len(no_ops) < len(rejoining):
        return True
    # All of these no-ops may belong to one follower that has lost its disk repeatedly.
    return len(rejoining) > 1 and _may_have_no_op_for_loss(leader, final_commit_index, view)


def _may_have_no_op_for_loss(leader: ServerView, last_index: int, view: ClusterView) -> bool:
    """Return whether a leader's term may have a no-op besides its election's, up to an index."""
    of_election = 0 if view.settings.textbook else 1
    no_ops = 0
    for index in range(last_index, 0, -1):
        entry = leader.log.entry(index)
        if entry is None:  # compacted
            return True
        if entry.term != leader.term:
            break
        if entry.kind is EntryKind.NOOP:
            no_ops += 1
    return no_ops > of_election


def is_only_committer(leader: ServerView, view: ClusterView) -> bool:
    """Return whether a leader can commit, and no other one can commit even a single entry."""
    rivals = (
        server
        for server in view.servers.values()
        if server.role is Role.LEADER and server.id != leader.id
    )
    return can_commit(leader, view) and not any(_may_commit(rival, view) for rival in rivals)


def _may_commit(leader: ServerView, view: ClusterView) -> bool:
    if leader.host.broken:  # it may commit without a majority
        return True
    return can_commit(leader, view) or last_committable(leader, view) is not None


def may_win(server: ServerView, view: ClusterView) -> bool:
    """Return whether a server reaches a majority, counting the votes that it was granted."""
    if reaches_quorum(server, view):
        return True
    if server.role is not Role.CANDIDATE or not server.process.is_running:
        return False
    ballots = ballots_of(server, view)
    granted = {ballot.voter for ballot in ballots if isinstance(ballot.outcome, Granted)}
    return is_quorum(granted | reached_by(server, view), server, view)
