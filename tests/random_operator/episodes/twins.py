"""A second process with the id of a running member."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from tests.random_operator.checker import Violation
from tests.random_operator.cluster import Cluster, happens
from tests.random_operator.command import JOIN
from tests.random_operator.directory import Directory
from tests.random_operator.process import Process
from tests.random_operator.releases import earlier

TWIN_DISTANCE = 20
"""How far a second process's port is from that of the first."""
CONNECT_SECONDS = 0.3
"""The time in which all members connect to each other, and the last client's session ends."""
IDLE_SECONDS = 1.5
IDLE_ENTRIES = 2
"""The entries by which an idle log may grow, as through an election."""


async def start_id_twice(cluster: Cluster) -> None:
    """Start the second process on an empty directory or a copy. Only an empty one takes over."""
    rng = cluster.rng
    server = rng.choice(cluster.voters)
    await asyncio.sleep(CONNECT_SECONDS)
    first = cluster.processes[server]
    is_copy = rng.random() < 0.5
    directory = _any_copy(cluster, first.directory) if is_copy else cluster.empty_directory(server)
    ports = {**cluster.ports, server: first.command.port + TWIN_DISTANCE}
    release = rng.choice((cluster.newest, cluster.newest, earlier()))
    command = replace(cluster.full_command(server, ports), release=release)
    second = Process(cluster.site, command, directory, cluster.site.checker)

    await second.start()
    await _require_idle_log(cluster)
    await cluster.settle("beside a second process")

    takes_over = not is_copy and rng.random() < 0.5
    await second.kill()
    if takes_over:
        await first.kill()
        restarted = Process(cluster.site, command, directory, cluster.site.checker)
        await restarted.start()
        cluster.processes[server] = restarted
        cluster.ports[server] = command.port
        cluster.releases[server] = release
    await cluster.settle("after one of two processes ended")


async def overlap_restart(cluster: Cluster) -> None:
    """Start a member's next process elsewhere, before the old one stops. It is not restarted.

    On a copy of the directory it lacks the writes of the overlap, so it must recover.
    """
    rng = cluster.rng
    await asyncio.sleep(CONNECT_SECONDS)
    server = rng.choice(cluster.members)
    old = cluster.processes[server]
    directory = rng.choice((_any_copy(cluster, old.directory), cluster.empty_directory(server)))
    ports = {**cluster.ports, server: old.command.port + TWIN_DISTANCE}
    command = replace(cluster.full_command(server, ports), members=JOIN)
    new = Process(cluster.site, command, directory, cluster.site.checker)
    await new.start()
    async with cluster.load():
        await asyncio.sleep(rng.uniform(CONNECT_SECONDS, IDLE_SECONDS))
        await rng.choice((old.kill, old.vanish))()
    cluster.processes[server] = new
    cluster.ports[server] = command.port
    await cluster.settle("after an overlapping restart")
    if not await happens(lambda: new.has_recovered, CONNECT_SECONDS):
        cluster.fail(Violation.STALE_COUNTED, str(command))


def _any_copy(cluster: Cluster, directory: Directory) -> Directory:
    return cluster.rng.choice((directory.copy, directory.unmarked_copy))()


async def _require_idle_log(cluster: Cluster) -> None:
    before = _last_index(cluster)
    await asyncio.sleep(IDLE_SECONDS)
    growth = _last_index(cluster) - before
    if growth > IDLE_ENTRIES:
        cluster.fail(Violation.IDLE_GROWTH, f"by {growth} entries, beside a second process")


def _last_index(cluster: Cluster) -> int:
    return max(process.server.status().last_index for process in cluster.processes.values())
