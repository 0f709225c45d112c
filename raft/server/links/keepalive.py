"""Keeps a follower in touch with its leader while the follower's disk writes a snapshot.

Replies wait for the disk, and a large snapshot can occupy it for longer than an election timeout.
All servers take their snapshots at about the same index, so a leader with check-quorum would hear
from nobody, and step down.

Meanwhile the follower therefore repeats its last acknowledgement. That promises nothing new: it was
true of the disk when it was first sent, and Raft tolerates duplicate messages. Its heartbeat round
is old, so it confirms no read and extends no lease.
"""

from __future__ import annotations

import math
from collections.abc import Callable

from raft.core.messages import Appended, AppendEntriesReply, Message
from raft.core.ready import Ready


class KeepAlive:
    """Decides when a follower repeats its last acknowledgement. ``now`` is the server's clock."""

    def __init__(self, heartbeat_interval: float, now: Callable[[], float]) -> None:
        self._pause = heartbeat_interval / 2  # short enough that every heartbeat is answered
        self._now = now
        self._unsaved_snapshots = 0
        self._last_sent: Message | None = None
        self._repeated_at = -math.inf

    def saving(self, ready: Ready) -> tuple[Message, ...]:
        """Record a Ready that now waits for the disk. Return what to send in the meantime."""
        if ready.snapshot is not None:
            self._unsaved_snapshots += 1
        if not self._unsaved_snapshots:
            return ()
        last = self._last_sent
        if not isinstance(last, AppendEntriesReply) or not isinstance(last.outcome, Appended):
            return ()
        if not any(_is_to_the_same_leader(held, last) for held in ready.messages_after_persist):
            return ()
        now = self._now()
        if now - self._repeated_at < self._pause:
            return ()
        self._repeated_at = now
        return (last,)

    def saved(self, ready: Ready) -> None:
        """Record that a Ready is on disk, and that its messages are sent."""
        if ready.snapshot is not None:
            self._unsaved_snapshots -= 1
        if ready.messages_after_persist:
            self._last_sent = ready.messages_after_persist[-1]


def _is_to_the_same_leader(message: Message, earlier: AppendEntriesReply) -> bool:
    is_reply = isinstance(message, AppendEntriesReply)
    return is_reply and (message.dst, message.term) == (earlier.dst, earlier.term)
