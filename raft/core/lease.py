"""The leader's lease, during which it serves reads without a round of heartbeats (thesis §6.4.1).

With check-quorum, a follower denies its vote to other servers for some time after each heartbeat.
Once a majority has acknowledged a round of heartbeats, no other leader can be elected in that time.
"""

from __future__ import annotations

from collections.abc import Mapping

from raft.core.messages import ServerId
from raft.core.progress import Progress
from raft.core.state import State


class Lease:
    """The time until which no other leader can be elected. Times are on the leader's clock."""

    def __init__(self, state: State) -> None:
        self._state = state
        self.expires_at = float("-inf")
        self.unconfirmed: dict[int, float] = {}
        """The send time of each heartbeat round that no majority has acknowledged yet."""

    def round_sent(self, round_: int, now: float) -> None:
        """Record a round of heartbeats. Without check-quorum, no round grants a lease."""
        if self._state.config.check_quorum:
            self.unconfirmed[round_] = now

    def extend(self, confirmed: int, followers: Mapping[ServerId, Progress], now: float) -> None:
        """Extend the lease, now that a majority has acknowledged the rounds up to ``confirmed``."""
        rounds = [round_ for round_ in self.unconfirmed if round_ <= confirmed]
        if not rounds:
            return
        state = self._state
        duration = self._vote_denial_time(confirmed, followers) * (1 - state.config.clock_drift)
        for round_ in rounds:
            start = state.rules.lease_start(self.unconfirmed.pop(round_), now)
            self.expires_at = max(self.expires_at, start + duration)

    def revoke(self) -> None:
        """End the lease. Only a round that is sent from now on can start another."""
        self.unconfirmed.clear()
        self.expires_at = float("-inf")

    def _vote_denial_time(self, round_: int, followers: Mapping[ServerId, Progress]) -> float:
        """Return for how many seconds the voters that acknowledged ``round_`` deny other votes.

        Those voters are a majority (of both C_old and C_new in a joint configuration), so another
        leader needs the vote of one of them, unless this leader transfers leadership. Each reply
        carries its sender's own duration, because servers differ while a cluster's settings are
        being changed. Servers without check-quorum report 0.
        """
        state = self._state
        milliseconds = [
            progress.patience
            for peer, progress in followers.items()
            if progress.round >= round_ and state.configuration.is_voter(peer)
        ]
        return min([state.config.patience, *milliseconds]) / 1000
