"""Mistyped addresses."""

from __future__ import annotations

from dataclasses import replace

from tests.random_operator.cluster import Cluster
from tests.random_operator.command import Command

UNUSED_PORT = 99


def with_typo(cluster: Cluster, command: Command) -> Command:
    """Return the command with one peer at an unused port, or at that of another server."""
    peer = cluster.rng.choice(sorted(command.peers))
    taken = cluster.ports[cluster.rng.choice(cluster.others(peer))]
    wrong = cluster.rng.choice((UNUSED_PORT, taken))
    return replace(command, peers={**command.peers, peer: wrong})


async def mistype_peer(cluster: Cluster) -> None:
    """Restart a member with a typo, which stays until its next restart."""
    server = cluster.rng.choice(cluster.members)
    command = with_typo(cluster, cluster.full_command(server, cluster.ports))
    async with cluster.load():
        await cluster.start(cluster.processes[server].directory, command)
        await cluster.settle("after a typo")
        await cluster.transfer(cluster.rng.choice((server, *cluster.members)))
        await cluster.settle("after a typo and a transfer")
