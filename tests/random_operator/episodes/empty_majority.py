"""A majority of the founders starts on empty directories, without ``--join``."""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.core.quorum import majority
from tests.random_operator.cluster import Cluster
from tests.random_operator.command import Command
from tests.random_operator.episodes.founding import FOUNDING_SECONDS


async def forget_join(cluster: Cluster) -> None:
    """The hosts reboot, most of them without their mounts. The others may stay down meanwhile."""
    founders = [voter for voter in cluster.voters if voter in cluster.founders]
    needed = majority(len(cluster.founders))
    if len(founders) < needed:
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


def _first_command(cluster: Cluster, server: ServerId) -> Command:
    """Return a command that names all founders, also those that have been removed."""
    peers = {peer: cluster.ports.get(peer, peer) for peer in cluster.founders if peer != server}
    port = cluster.ports[server]
    return Command(server, port, cluster.founders, peers, cluster.releases[server])
