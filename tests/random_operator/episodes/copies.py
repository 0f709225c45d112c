"""A copy of the cluster, which runs on other ports with a full peer list of its own."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from raft import RaftError
from raft.core.messages import ServerId
from tests.random_operator.checker import Checker, Violation
from tests.random_operator.cluster import Cluster, client_of
from tests.random_operator.network import RUNNING_ON
from tests.random_operator.process import Process
from tests.random_operator.site import RECOVERY_SECONDS

COPY_PORTS = 1000
"""The port of the copy's client. A copied server's port is this plus its id."""
COPY_WRITE = b"for-the-copy"
PARTIAL_SECONDS = 1.2
"""How long a part of the copy runs alone: enough for several redials."""


async def run_copy(cluster: Cluster) -> None:
    """Start a part of the copy and write to it, and then perhaps the rest."""
    rng = cluster.rng
    ports = {server: COPY_PORTS + server for server in cluster.members}
    copies = _copy_members(cluster, ports)
    rng.shuffle(copies)
    count = rng.randint(1, len(copies) - 1)
    try:
        for process in copies[:count]:
            await process.start()
        await asyncio.sleep(rng.uniform(0, PARTIAL_SECONDS))
        await _write_to_copy(cluster, ports, PARTIAL_SECONDS)
        if rng.random() < 0.5:
            for process in copies[count:]:
                await process.start()
            if not await _write_to_copy(cluster, ports, RECOVERY_SECONDS):
                cluster.fail(Violation.STOPPED, "the copy")
    finally:
        _check_dials(cluster)
    for process in copies:
        await process.kill()
    await cluster.settle("after a copy ran")


def _copy_members(cluster: Cluster, ports: Mapping[ServerId, int]) -> list[Process]:
    checker = Checker()  # The copy is a fork by design.
    copies = []
    for server, original in cluster.processes.items():
        command = replace(cluster.full_command(server, ports), release=cluster.newest)
        copies.append(Process(cluster.site, command, original.directory.copy(), checker))
    return copies


async def _write_to_copy(cluster: Cluster, ports: Mapping[ServerId, int], seconds: float) -> bool:
    """Return whether a client of the copy gets a write acknowledged, which must stay there."""

    async def write() -> bool:
        RUNNING_ON.set(COPY_PORTS)
        async with client_of(ports) as client:
            with suppress(RaftError):
                await client.propose(COPY_WRITE, asyncio.timeout(seconds))
                return True
        return False

    is_acknowledged = await cluster.site.spawn(write())
    for server, process in cluster.processes.items():
        if any(record.startswith(COPY_WRITE) for record in process.journal.records):
            cluster.fail(Violation.LEAKED, f"server {server} applied it")
    return is_acknowledged


def _check_dials(cluster: Cluster) -> None:
    for caller, port in sorted(cluster.site.network.dials):
        if port < COPY_PORTS <= caller:
            cluster.site.checker.report(Violation.CROSSED, f"port {caller} dialed port {port}")
