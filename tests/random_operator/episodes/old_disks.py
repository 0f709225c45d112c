"""Servers that start on backups, on replaced disks, or without their mounts."""

from __future__ import annotations

import asyncio

from tests.random_operator.cluster import Cluster
from tests.random_operator.directory import Directory
from tests.random_operator.episodes.moves import GENERATION_SECONDS, present_commands
from tests.random_operator.releases import earlier

CONNECT_SECONDS = 0.2
"""The time in which all running members connect to a server that has the configuration."""
ELECTION_SECONDS = 1.2
"""The time in which servers elect a leader and commit, if they can."""


async def bring_back_replaced_disk(cluster: Cluster) -> None:
    """A disk returns after its replacement has recovered. The replacement may then return too."""
    server = cluster.rng.choice(cluster.voters)
    original = cluster.processes[server].directory
    await cluster.start_empty(server)
    await cluster.settle("on a replacement disk")
    replacement = cluster.processes[server].directory
    await _bring_back(cluster, original)
    if cluster.rng.random() < 0.3:
        await _bring_back(cluster, replacement)


async def restore_backup(cluster: Cluster) -> None:
    """Put a voter back on a copy of its own directory, made while it ran or while it was down."""
    await present_commands(cluster)
    server = cluster.rng.choice(cluster.voters)
    stopped = cluster.rng.choice(([], [server]))
    await cluster.kill(stopped)
    backup = cluster.processes[server].directory.copy()
    await cluster.restart(stopped)
    await cluster.settle("after a backup")
    await _bring_back(cluster, backup)


async def restore_backup_from_before_upgrade(cluster: Cluster) -> None:
    """Put a voter back on a copy without a mark, which the earlier release last used."""
    server = cluster.rng.choice(cluster.voters)
    cluster.releases[server] = earlier()
    await cluster.restart([server])
    await present_commands(cluster)
    await cluster.kill([server])
    await _restore_after_a_start(cluster, cluster.processes[server].directory.unmarked_copy())


async def roll_back(cluster: Cluster) -> None:
    """Put a voter back on a state from before its latest start, by any means of copying."""
    await present_commands(cluster)
    server = cluster.rng.choice(cluster.voters)
    await cluster.kill(cluster.rng.choice(([], [server])))
    back_up = cluster.rng.choice((Directory.disk_image, Directory.unmarked_copy, Directory.copy))
    await _restore_after_a_start(cluster, back_up(cluster.processes[server].directory))


async def _restore_after_a_start(cluster: Cluster, backup: Directory) -> None:
    cluster.releases[backup.server] = cluster.newest
    await cluster.restart([backup.server])
    await cluster.settle("after a backup and a start")
    await asyncio.sleep(GENERATION_SECONDS)
    cluster.releases[backup.server] = cluster.rng.choice((cluster.newest, earlier()))
    await _bring_back(cluster, backup)


async def _bring_back(cluster: Cluster, old: Directory) -> None:
    """Start an old directory among members that lack a write which its server acknowledged."""
    await asyncio.sleep(CONNECT_SECONDS)
    old.is_intact = False
    behind = cluster.rng.sample(cluster.others(old.server), cluster.spare)
    await cluster.kill(behind)
    await cluster.require_commit("with a bare majority")
    stopped = cluster.others(old.server, *behind) if cluster.rng.random() < 0.75 else []
    await cluster.kill(stopped)
    await cluster.start(old)
    await cluster.restart(behind)
    await cluster.commits(ELECTION_SECONDS)
    await cluster.restart(stopped)
    await cluster.settle("after an old directory returned")


async def miss_mounts(cluster: Cluster) -> None:
    """So many members start empty that none can recover. Their disks then count as before."""
    servers = cluster.rng.sample(cluster.voters, cluster.spare + 1)
    originals = [cluster.processes[server].directory for server in servers]
    async with cluster.load():
        await cluster.kill(servers)
        for server in servers:
            await cluster.start_empty(server)
        await asyncio.sleep(cluster.rng.uniform(0, ELECTION_SECONDS))
        await cluster.kill(servers)
        for directory in originals:
            await cluster.start(directory)
        await cluster.settle("after the mounts returned")
