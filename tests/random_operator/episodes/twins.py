"""A second process with the id of a running member."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from tests.random_operator.checker import Violation
from tests.random_operator.cluster import Cluster
from tests.random_operator.process import Process
from tests.random_operator.releases import previous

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
    server = rng.choice(cluster.members)
    await cluster.upgrade(cluster.others(server))
    await asyncio.sleep(CONNECT_SECONDS)
    first = cluster.processes[server]
    is_copy = rng.random() < 0.5
    directory = first.directory.copy() if is_copy else cluster.empty_directory(server)
    ports = {**cluster.ports, server: first.command.port + TWIN_DISTANCE}
    release = rng.choice((cluster.newest, cluster.newest, previous()))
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
        await restarted.start()  # a duplicate stays refused until it is restarted
        cluster.processes[server] = restarted
        cluster.ports[server] = command.port
        cluster.releases[server] = release
    await cluster.settle("after one of two processes ended")


async def _require_idle_log(cluster: Cluster) -> None:
    before = _last_index(cluster)
    await asyncio.sleep(IDLE_SECONDS)
    growth = _last_index(cluster) - before
    if growth > IDLE_ENTRIES:
        cluster.fail(Violation.IDLE_GROWTH, f"by {growth} entries, beside a second process")


def _last_index(cluster: Cluster) -> int:
    return max(process.server.status().last_index for process in cluster.processes.values())
