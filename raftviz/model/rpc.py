"""The kinds of message between servers, under the names of the paper and the thesis."""

from __future__ import annotations

import enum


class Rpc(enum.StrEnum):
    """A request or a reply. The value is its name in commands, and that of its built-in class."""

    REQUEST_VOTE = "RequestVote"
    REQUEST_VOTE_REPLY = "RequestVoteReply"
    REQUEST_PRE_VOTE = "RequestPreVote"
    REQUEST_PRE_VOTE_REPLY = "RequestPreVoteReply"
    APPEND_ENTRIES = "AppendEntries"
    APPEND_ENTRIES_REPLY = "AppendEntriesReply"
    INSTALL_SNAPSHOT = "InstallSnapshot"
    INSTALL_SNAPSHOT_REPLY = "InstallSnapshotReply"
    READ_INDEX = "ReadIndex"
    READ_INDEX_REPLY = "ReadIndexReply"
    TIMEOUT_NOW = "TimeoutNow"


REPLY_TO = {
    Rpc.REQUEST_VOTE: Rpc.REQUEST_VOTE_REPLY,
    Rpc.REQUEST_PRE_VOTE: Rpc.REQUEST_PRE_VOTE_REPLY,
    Rpc.APPEND_ENTRIES: Rpc.APPEND_ENTRIES_REPLY,
    Rpc.INSTALL_SNAPSHOT: Rpc.INSTALL_SNAPSHOT_REPLY,
    Rpc.READ_INDEX: Rpc.READ_INDEX_REPLY,
}
"""The reply to each request that has one."""
REPLIES = frozenset(REPLY_TO.values())
FROM_LEADERS = frozenset({Rpc.APPEND_ENTRIES, Rpc.INSTALL_SNAPSHOT})
"""The requests that can change their receiver's log."""
PRE_VOTES = frozenset({Rpc.REQUEST_PRE_VOTE, Rpc.REQUEST_PRE_VOTE_REPLY})
"""The messages that may state a term which their sender has not entered."""
