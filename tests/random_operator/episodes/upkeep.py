"""Procedures of the manual, in which any server may run an earlier release."""

from __future__ import annotations

from raft import RaftError
from raft.core.messages import ServerId
from tests.random_operator.checker import Violation
from tests.random_operator.cluster import Cluster, client_of
from tests.random_operator.network import address
from tests.random_operator.releases import earlier
from tests.random_operator.site import RECOVERY_SECONDS, log

FEWEST_MEMBERS = 3
MOVE_DISTANCE = 100
"""What a move adds to a server's port."""


async def change_releases(cluster: Cluster) -> None:
    """Upgrade or downgrade some members, one at a time."""
    count = cluster.rng.randint(1, FEWEST_MEMBERS)
    async with cluster.load():
        for server in cluster.rng.sample(cluster.members, count):
            if cluster.releases[server] is cluster.newest:
                cluster.releases[server] = earlier()
            else:
                cluster.releases[server] = cluster.newest
            await cluster.restart([server])
            await cluster.settle("after a change of release")


async def change_members(cluster: Cluster) -> None:
    """Add a member, remove one, or both."""
    must_add = len(cluster.voters) == FEWEST_MEMBERS
    try:
        if must_add:
            await _add(cluster)
        if not must_add or cluster.rng.random() < 0.5:
            await _remove(cluster)
    except RaftError as error:
        cluster.fail(Violation.REFUSED, repr(error))


async def ensure_learner(cluster: Cluster) -> ServerId:
    """Return a learner, which is added if there is none."""
    if not cluster.learners:
        await _add(cluster, as_learner=True)
    return min(cluster.learners)


async def add_learner(cluster: Cluster) -> None:
    await _add(cluster, as_learner=True)


async def _add(cluster: Cluster, *, as_learner: bool = False) -> None:
    server = ServerId(max(cluster.used_ids) + 1)
    log.info("add %d", server)
    cluster.used_ids.add(server)
    async with client_of(cluster.ports) as client:
        cluster.ports[server] = server
        cluster.releases[server] = cluster.rng.choice(list(cluster.releases.values()))
        await cluster.start_empty(server)
        cluster.processes[server].directory.is_intact = True
        if as_learner:
            cluster.learners.add(server)
        add = client.add_learner if as_learner else client.add
        await add(server, address(server), RECOVERY_SECONDS)
    await cluster.settle("after an addition")


async def _remove(cluster: Cluster) -> None:
    server = cluster.rng.choice(cluster.voters)
    log.info("remove %d", server)
    async with client_of(cluster.ports) as client:
        await client.remove(server, RECOVERY_SECONDS)
    await cluster.kill([server])
    del cluster.ports[server], cluster.processes[server], cluster.releases[server]
    await cluster.settle("after a removal")


async def move(cluster: Cluster) -> None:
    server = cluster.rng.choice(cluster.members)
    async with cluster.load():
        cluster.ports[server] += MOVE_DISTANCE
        await cluster.restart([server])
        await cluster.settle("after a move")


async def replace_disk(cluster: Cluster) -> None:
    async with cluster.load():
        await cluster.start_empty(cluster.rng.choice(cluster.members))
        await cluster.settle("after the loss of a disk")
