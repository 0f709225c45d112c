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


class ReadQueue:
    """The ReadIndex reads that a leader has not yet confirmed in its current term, oldest first."""

    __slots__ = ("_early", "_pending")

    def __init__(self) -> None:
        self._early: list[ReadRequest] = []
        self._pending: list[PendingRead] = []

    @property
    def waiting(self) -> bool:
        """Whether any read waits for a majority to acknowledge a round of heartbeats."""
        return bool(self._pending)

    def wait_for_commit(self, request: ReadRequest) -> None:
        """Queue a read until this leader has committed an entry of its term."""
        self._early.append(request)

    def take_early(self) -> list[ReadRequest]:
        """Remove and return the reads that ``wait_for_commit`` queued."""
        early, self._early = self._early, []
        return early

    def wait_for_round(self, read: PendingRead) -> None:
        """Queue a read until a majority acknowledges its heartbeat round.

        Rounds must not decrease between calls.
        """
        self._pending.append(read)

    def take_confirmed(self, round_: int) -> list[PendingRead]:
        """Remove and return the reads that wait for heartbeat round ``round_`` or earlier."""
        done = 0
        while done < len(self._pending) and self._pending[done].round <= round_:
            done += 1
        confirmed = self._pending[:done]
        del self._pending[:done]
        return confirmed
