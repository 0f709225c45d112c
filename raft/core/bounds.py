"""The highest terms, indexes and server ids that a server accepts in a message.

Terms only increase, and each election needs a higher one. A server that accepted the largest term
that fits in a message could never hold another election. A fixed limit does not help, because a
message with exactly that term has the same effect. So the limit grows with wall-clock time, by a
million per second, which far exceeds a cluster's rate of elections and of appended entries. The
limit is the same on all servers, including new and restarted ones.
"""

from __future__ import annotations

from typing import Final

CERTAIN: Final = 2**50
"""The highest term or log index that a server accepts whatever its wall clock reads."""

MAX_SERVER: Final = 2**63 - 1
"""The highest server id."""


def highest(now: float) -> int:
    """Return the highest term and index that are accepted at ``now`` (seconds since 1970)."""
    return CERTAIN + int(now * 1_000_000)
