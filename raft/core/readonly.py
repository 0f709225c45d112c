"""Linearizable reads that do not go through the log (§8; ReadIndex, thesis §6.4).

The leader records its commitIndex and sends a round of heartbeats. Replies from a majority prove
that no newer leader existed when the read arrived. The leader, or the follower that asked, may then
serve the read once it has applied the recorded index.
"""

from __future__ import annotations

from raft.core.messages import Index, ServerId
from raft.core.value import value


@value
class ReadState:
    """A confirmed ReadIndex read: serve the read with id ``context`` once ``index`` is applied."""

    context: int
    index: Index


@value
class ReadRequest:
    """A request for a read index, from ``server``: the leader itself or a follower."""

    server: ServerId
    context: int


@value
class PendingRead:
    """A read that waits for a majority to acknowledge the heartbeats of ``round``.

    ``index`` is the commitIndex when the read arrived.
    """

    request: ReadRequest
    round: int
    index: Index
