"""Copies of the cluster, which run on other ports with the original's name and secret.

A copy that is meant to run has no mark, as if the operator had confirmed a move.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from raft import RaftError
from raft.core.messages import ServerId
from raft.server.identity.copies import MIN_WAIT_SECONDS, REDIAL_SECONDS
from tests.random_operator.checker import Checker, Violation
from tests.random_operator.cluster import Cluster, client_of
from tests.random_operator.command import JOIN
from tests.random_operator.episodes.moves import present_commands
from tests.random_operator.episodes.upkeep import ensure_learner
from tests.random_operator.network import RUNNING_ON
from tests.random_operator.process import Process
from tests.random_operator.site import RECOVERY_SECONDS

COPY_PORTS = 10_000
"""The port of the copy's client. A copied server's port is this plus its id."""
COPY_WRITE = b"for-the-copy"
PARTIAL_SECONDS = 1.2
"""How long a part of the copy runs alone: enough for several redials."""
MAX_COPY_RUNS = 3
TAKEOVER_SECONDS = MIN_WAIT_SECONDS + REDIAL_SECONDS
"""The time after which a server that has just started believes that the majority has moved."""


async def run_copy(cluster: Cluster) -> None:
    """Start a part of the copy and write to it, and then perhaps the rest."""
    rng = cluster.rng
    ports = {server: COPY_PORTS + server for server in cluster.members}
    cluster.site.network.dials.clear()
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


async def run_partial_copy(cluster: Cluster) -> None:
    """Run and restart a copy of a majority, whose peer lists omit all other members.

    So it dials those, among them a learner. Meanwhile members of the original restart. All of them
    run at the copy's first start, because only a mark protects in the other case.
    """
    rng = cluster.rng
    await ensure_learner(cluster)
    await asyncio.sleep(PARTIAL_SECONDS)
    copied = cluster.others(*rng.sample(cluster.voters, rng.randint(0, cluster.spare)))
    ports = {server: COPY_PORTS + server for server in copied}
    copies = _copy_members(cluster, ports)
    down: list[ServerId] = []
    for _ in range(rng.randint(2, MAX_COPY_RUNS)):
        await cluster.kill(down)
        await _start_copy(cluster, copies, ports)
        await cluster.restart([*down, *rng.sample(cluster.members, rng.randint(0, 1))])
        await _write_to_copy(cluster, ports, RECOVERY_SECONDS)
        await asyncio.sleep(PARTIAL_SECONDS)
        await cluster.settle("beside a partial copy")
        for process in copies:
            await process.kill()
        copies = _restarted(cluster, copies)
        down = rng.sample(cluster.voters, rng.randint(0, cluster.spare))
    await cluster.settle("after a partial copy ran")


async def start_copy_of_stopped_cluster(cluster: Cluster) -> None:
    """Start old copies of a majority while the original is down. Its other members then return."""
    rng = cluster.rng
    await present_commands(cluster)
    copied = cluster.others(*rng.sample(cluster.voters, rng.randint(0, cluster.spare)))
    ports = {server: COPY_PORTS + server for server in copied}
    checker = Checker()
    copies = []
    for server in copied:
        command = cluster.full_command(server, ports)
        command = rng.choice((command, command, replace(command, members=JOIN, peers={})))
        directory = cluster.processes[server].directory.copy()
        copies.append(Process(cluster.site, command, directory, checker))
    await cluster.settle("after the directories were copied")
    await cluster.kill(cluster.members)
    for process in copies:
        await process.start()
    await _write_to_copy(cluster, ports, PARTIAL_SECONDS)
    await cluster.restart(server for server in cluster.members if server not in copied)
    await asyncio.sleep(TAKEOVER_SECONDS)
    await _write_to_copy(cluster, ports, PARTIAL_SECONDS)
    for process in copies:
        await process.kill()
    await cluster.restart(copied)
    await cluster.settle("after a copy was started in the original's absence")


async def _start_copy(
    cluster: Cluster, copies: list[Process], ports: Mapping[ServerId, int]
) -> None:
    for process in copies:
        await process.start()
    if not await _write_to_copy(cluster, ports, RECOVERY_SECONDS):
        cluster.fail(Violation.STOPPED, "the copy")
    await asyncio.sleep(PARTIAL_SECONDS)


def _copy_members(cluster: Cluster, ports: Mapping[ServerId, int]) -> list[Process]:
    checker = Checker()  # The copy is a fork by design.
    copies = []
    for server in ports:
        command = cluster.full_command(server, ports)
        directory = cluster.processes[server].directory.unmarked_copy()
        copies.append(Process(cluster.site, command, directory, checker))
    return copies


def _restarted(cluster: Cluster, copies: list[Process]) -> list[Process]:
    checker = Checker()
    return [Process(cluster.site, old.command, old.directory, checker) for old in copies]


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
