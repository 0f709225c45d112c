"""What a server knows of its own history and its peers', for its connections to compare.

``raft.server.history`` explains what a history is, and how a cluster agrees on its id.
"""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.security.problems import Problems
from raft.security.standing import are_apart
from raft.wire.frames import HistoryClaim

ANOTHER_HISTORY = "it belongs to another history of this cluster"
"""Why a connection to a stranger closes."""


class KnownHistories:
    """One server's claim, and the latest claim of each connected peer that makes claims."""

    def __init__(self, problems: Problems | None = None) -> None:
        self.mine = HistoryClaim()
        self.peers: dict[ServerId, HistoryClaim] = {}
        self.problems = problems or Problems()

    def is_foreign(self, history: int) -> bool:
        """Return whether a committed id differs from this server's. 0 stands for none."""
        return are_apart(history, self.mine)

    def report_stranger(self, peer: ServerId, history: int) -> None:
        """Report that a peer belongs to another history."""
        self.problems.stranger(peer, history, self.mine.history)
