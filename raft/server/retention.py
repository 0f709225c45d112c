"""Decides how many applied entries stay in memory after a snapshot.

A follower that receives a snapshot needs the entries after it next. If the leader discarded those
meanwhile, it would have to send another snapshot, and so on for as long as the writes continue.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping

from raft.core.messages import Index, ServerId
from raft.core.progress import Progress
from raft.core.value import value

KEPT = 10
"""The divisor that decides how many entries every server keeps.

Of the entries applied since the previous snapshot, the last 1/KEPT are kept, so that a follower
that lags slightly does not need the snapshot.
"""

CATCH_UP_BYTES = 256 * 1024 * 1024
"""The bound on the entries that a leader keeps for followers that catch up."""

CATCH_UP_INTERVALS = 4
"""The same bound in intervals between snapshots. The higher of the two applies."""

ENTRY_OVERHEAD = 1024
"""The bytes that an entry counts beyond its data. Many small objects slow the garbage collector."""


@value
class _Interval:
    """The entries between two snapshots: they follow index ``after``, and count ``cost`` bytes."""

    after: Index
    cost: int


class Retention:
    """The entries that one server keeps. Without ``helps_followers``, only the usual share."""

    def __init__(self, *, helps_followers: bool) -> None:
        self._helps_followers = helps_followers
        self._intervals: deque[_Interval] = deque()
        """The latest intervals that together are within the bound, oldest first."""
        self._cost = 0
        self._caught_up_from: dict[ServerId, Index] = {}
        """For each follower, the index of the last snapshot from which it has caught up."""

    def compacting(
        self, index: Index, entries: int, size: int, followers: Mapping[ServerId, Progress]
    ) -> int:
        """Record a snapshot up to ``index``, and return how many of its last entries to keep.

        Since the previous one, the server has applied ``entries`` entries of ``size`` bytes.
        """
        usual = entries // KEPT
        if not self._helps_followers:
            return usual
        self._add(_Interval(Index(index - entries), size + entries * ENTRY_OVERHEAD))
        kept = usual
        for follower, progress in followers.items():
            if progress.snapshot_sent == self._caught_up_from.get(follower, 0):
                continue
            needs_after = max(progress.snapshot_sent, progress.match_index)
            lag = index - needs_after
            if lag <= usual:
                self._caught_up_from[follower] = progress.snapshot_sent
            elif progress.snapshot_sent and needs_after >= self._intervals[0].after:
                kept = max(kept, lag)
        return kept

    def _add(self, latest: _Interval) -> None:
        self._intervals.append(latest)
        self._cost += latest.cost
        bound = max(CATCH_UP_BYTES, CATCH_UP_INTERVALS * latest.cost)
        while self._cost > bound:
            self._cost -= self._intervals.popleft().cost
