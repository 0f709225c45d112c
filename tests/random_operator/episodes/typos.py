"""Mistyped addresses."""

from __future__ import annotations

from dataclasses import replace

from tests.random_operator.checker import Violation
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
    server = cluster.rng.choice(cluster.voters)
    command = with_typo(cluster, cluster.full_command(server, cluster.ports))
    async with cluster.load():
        await cluster.start(cluster.processes[server].directory, command)
        await cluster.settle("after a typo")
        await cluster.transfer(cluster.rng.choice((server, *cluster.voters)))
        await cluster.settle("after a typo and a transfer")


async def share_an_address(cluster: Cluster) -> None:
    """Restart a member with another member's ``--advertise``, and let it lead. Then correct it."""
    mistaken, owner = cluster.rng.sample(cluster.voters, 2)
    directory = cluster.processes[mistaken].directory
    command = cluster.full_command(mistaken, cluster.ports)
    await cluster.start(directory, replace(command, advertised_port=cluster.ports[owner]))
    await cluster.settle("with a shared address")
    await cluster.transfer(mistaken)
    await cluster.settle("under a leader with a shared address")
    if cluster.logged_ports()[mistaken] == cluster.ports[owner]:
        cluster.fail(Violation.WRONG_ADDRESS, f"server {mistaken} at the address of {owner}")
    await cluster.start(directory)
    await cluster.settle("after an address was corrected")
