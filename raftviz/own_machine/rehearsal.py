"""Makes two servers restore a snapshot after every command, as any server may have to.

A bug in ``snapshot`` or ``restore`` then shows at once, as a difference from a server that never
restores. Each server still applies each command once, so the run is one that Raft allows.
"""

from __future__ import annotations

import enum


class Rehearsal(enum.Enum):
    """Which instance restores the snapshot, and carries on. The value is its server's id."""

    RESTART = 2
    """A new one, as after a restart."""
    CATCH_UP = 3
    """The one that is a command behind, as when a follower receives the leader's snapshot."""


def rehearsal_of(server: int) -> Rehearsal | None:
    """Return what a server rehearses; None if it runs as usual."""
    return next((kind for kind in Rehearsal if kind.value == server), None)
