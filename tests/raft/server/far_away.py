"""``raft`` whose servers are 40 ms further from each other than they are, as they measure it.

Run as ``python -m tests.raft.server.far_away serve …``.
"""

from __future__ import annotations

import sys

from raft.cli import command_line
from raft.core.messages import ServerId
from raft.server.links.round_trips import RoundTrips

FURTHER = 0.040


class FarAway(RoundTrips):
    """Evaluates the measurements as if the other servers were far away."""

    def _add_sample(self, peer: ServerId, took: float) -> None:
        super()._add_sample(peer, took + FURTHER)


if __name__ == "__main__":
    from raft.server import server

    server.RoundTrips = FarAway  # type: ignore[misc]
    sys.exit(command_line.main())
