"""Members that start on empty directories, without ``--join``."""

from __future__ import annotations

import asyncio

from raft.core.messages import ServerId
from raft.core.quorum import majority
from tests.random_operator.cluster import Cluster
from tests.random_operator.command import Command
from tests.random_operator.episodes.founding import FOUNDING_SECONDS

REDIAL_SECONDS = 1.5
"""The time within which every server dials a peer that has refused or missed its last call."""


async def forget_join(cluster: Cluster) -> None:
    """The hosts reboot, most of them without their mounts. The others may stay down meanwhile."""
    founders = [voter for voter in cluster.voters if voter in cluster.founders]
    needed = majority(len(cluster.founders))
    # Nothing stops the only founder while all others are down.
    if len(founders) < needed or len(cluster.founders) == 1:
        return
    emptied = cluster.rng.sample(founders, needed)
    originals = [cluster.processes[member].directory for member in cluster.members]
    await cluster.kill(cluster.members)

    can_recover = len(emptied) <= cluster.spare
    if not can_recover and cluster.rng.random() < 0.3:
        await cluster.restart(cluster.others(*emptied))
    for server in emptied:
        await cluster.start(cluster.empty_directory(server), _first_command(cluster, server))
    await cluster.commits(FOUNDING_SECONDS)

    await cluster.kill(emptied)
    for directory in originals:
        await cluster.start(directory)
    await cluster.settle("after a majority started empty without --join")


async def found_alone(cluster: Cluster) -> None:
    """A member loses its disk, and starts without peers. New clients ask it first."""
    server = cluster.rng.choice(cluster.voters)
    port = cluster.ports[server]
    cluster.ports = {server: port} | cluster.ports
    cluster.site.network.partition(cluster.rng.choice(([], [port])))
    alone = Command(server, port, (server,), {}, cluster.releases[server])
    await cluster.start(cluster.empty_directory(server), alone)
    await asyncio.sleep(cluster.rng.choice((0, FOUNDING_SECONDS)))
    await cluster.commits(FOUNDING_SECONDS)

    cluster.site.network.partition([])
    await cluster.start_empty(server)
    await cluster.settle("after a member founded a cluster of its own")


async def write_to_stray_founder(cluster: Cluster) -> None:
    """A member loses its disk, and starts as a sole founder. Its client knows no other server.

    While it is cut off, nobody writes to it: that would be a first start like any other.
    """
    rng, network = cluster.rng, cluster.site.network
    server = rng.choice(cluster.voters)
    port = cluster.ports[server]
    await cluster.kill([server])
    await asyncio.sleep(rng.uniform(0, REDIAL_SECONDS))
    is_cut_off = rng.random() < 0.5
    network.partition([port] if is_cut_off else [])
    stray = cluster.empty_directory(server)
    alone = Command(server, port, (server,), {}, cluster.newest)
    await cluster.start(stray, alone)
    if is_cut_off:
        await asyncio.sleep(FOUNDING_SECONDS)
        network.partition([])
        if rng.random() < 0.5:
            await cluster.start(stray, alone)
        else:
            await asyncio.sleep(REDIAL_SECONDS)
    await cluster.commits(FOUNDING_SECONDS, via=server)

    await cluster.start_empty(server)
    await cluster.settle("after a write to a stray founder")


def _first_command(cluster: Cluster, server: ServerId) -> Command:
    """Return a command that names all founders, also those that have been removed."""
    peers = {peer: cluster.ports.get(peer, peer) for peer in cluster.founders if peer != server}
    port = cluster.ports[server]
    return Command(server, port, cluster.founders, peers, cluster.releases[server])
