"""Decides whether a server may get the messages of one instant in separate steps.

While time runs, a server reads all of them before it saves, sends or applies anything. A step may
deliver just one only if that makes no difference. When in doubt, the messages stay together.
"""

from __future__ import annotations

from collections.abc import Sequence

from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    EntryKind,
    RequestVote,
    RequestVoteReply,
)
from raft.wire.frames import PeerMessage
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


def are_separable(messages: Sequence[PeerMessage], server: ServerView, view: ClusterView) -> bool:
    """Return whether a server does the same if it gets these messages one at a time."""
    if not view.settings.supports.raft_messages:
        return True  # a Maelstrom program answers each message before it reads the next
    votes = [message for message in messages if isinstance(message, RequestVote | RequestVoteReply)]
    if len(votes) == len(messages):
        return len({vote.term for vote in votes}) == 1
    requests = [message for message in messages if isinstance(message, AppendEntries)]
    if len(requests) == len(messages):
        commit_indexes: set[int] = {request.leader_commit for request in requests}
        return not _may_take_snapshot(max(commit_indexes), server, view)
    replies = [message for message in messages if isinstance(message, AppendEntriesReply)]
    return len(replies) == len(messages) and _are_replies_separable(replies, server, view)


def _are_replies_separable(
    replies: Sequence[AppendEntriesReply], leader: ServerView, view: ClusterView
) -> bool:
    """Return whether no reply changes what the leader sends or applies for an earlier one."""
    if len({reply.term for reply in replies}) > 1:
        return False
    committable = _committable_indexes(replies, leader)
    if committable and _commit_causes_broadcast(leader, view):
        return False
    may_commit_in_steps = len(committable) > 1
    if may_commit_in_steps and _may_take_snapshot(max(committable), leader, view):
        return False
    if all(_leaves_nothing_to_send(reply, leader) for reply in replies):
        return True
    # The leader sends a request, which depends on the commit index and the follower's progress.
    is_one_from_each = len({reply.src for reply in replies}) == len(replies)
    return is_one_from_each and not committable


def _committable_indexes(replies: Sequence[AppendEntriesReply], leader: ServerView) -> set[int]:
    """Return the indexes to which these replies may advance the leader's commit index."""
    outcomes = (reply.outcome for reply in replies)
    acknowledged = {outcome.match_index for outcome in outcomes if isinstance(outcome, Appended)}
    return {index for index in acknowledged if _may_commit(index, leader)}


def _commit_causes_broadcast(leader: ServerView, view: ClusterView) -> bool:
    """Return whether a commit may make the leader send to all followers at once."""
    return _is_changing_members(leader) or _has_pending_read(view)


def _is_changing_members(leader: ServerView) -> bool:
    uncommitted = map(leader.log.entry, range(leader.commit_index + 1, leader.log.last_index + 1))
    return any(entry and entry.kind is EntryKind.CONFIGURATION for entry in uncommitted)


def _has_pending_read(view: ClusterView) -> bool:
    return any(
        operation.kind.is_read and operation.outcome is None for operation in view.operations
    )


def _may_commit(index: int, leader: ServerView) -> bool:
    entry = leader.log.entry(index)
    return index > leader.commit_index and entry is not None and entry.term == leader.term


def _leaves_nothing_to_send(reply: AppendEntriesReply, leader: ServerView) -> bool:
    progress = leader.progress.get(reply.src)
    if progress is None or reply.term != leader.term:
        return True
    if not isinstance(reply.outcome, Appended):
        return False
    return max(progress.next_index, reply.outcome.match_index + 1) > leader.log.last_index


def _may_take_snapshot(commit_index: int, server: ServerView, view: ClusterView) -> bool:
    """Return whether a commit may cause a snapshot, which covers all that is applied with it."""
    interval = view.settings.snapshot_entries
    snapshot_index, _ = server.log.snapshot or (0, 0)
    return commit_index > server.commit_index and 0 < interval <= commit_index - snapshot_index
