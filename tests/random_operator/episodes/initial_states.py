"""Foundings in which the state machines matter: their data, and their first snapshots."""

from __future__ import annotations

import asyncio

from raft.core.messages import ServerId
from raft.core.quorum import majority
from tests.random_operator.checker import Journal, Violation
from tests.random_operator.cluster import Cluster, happens
from tests.random_operator.episodes.founding import (
    EXISTING_DATA,
    FOUNDING_SECONDS,
    MEETING_SECONDS,
    found,
    found_alone_and_grow,
    require_data,
    start_founder,
)
from tests.random_operator.network import RUNNING_ON
from tests.random_operator.site import RECOVERY_SECONDS

FIRST_COMMAND_SECONDS = 0.15
"""About the time from a client's first request to the first command."""
VERDICT_SECONDS = 3.0
"""The time in which a founder that has returned is compared, or catches up."""


class FailingSnapshot(Journal):
    def snapshot(self) -> bytes:
        raise OSError("database is locked")


class UnequalBytes(Journal):
    """Gives each server's snapshot other bytes for the same state, as the order of a set does."""

    def snapshot(self) -> bytes:
        return super().snapshot() + b" " * RUNNING_ON.get()


class Exempt(UnequalBytes):
    starts_fresh = True


# --- Correct uses --------------------------------------------------------------------------------


async def found_on_equal_data(cluster: Cluster) -> None:
    """All founders have the same data. Some crash around the first command."""
    rng = cluster.rng
    cluster.site.has_machine_files = True
    for server in cluster.founders:
        await start_founder(cluster, server, [EXISTING_DATA])
    await _wait_for_founding(cluster)
    async with cluster.load():
        for server in rng.sample(cluster.founders, rng.randint(0, len(cluster.founders))):
            await asyncio.sleep(rng.uniform(0, FIRST_COMMAND_SECONDS))
            await cluster.restart([server])
        await cluster.settle("after a founding on equal data")
    require_data(cluster, [EXISTING_DATA])


async def found_with_exempt_machines(cluster: Cluster) -> None:
    cluster.site.machine = Exempt
    await found(cluster)


# --- Mistakes, each followed by the remedy that its refusal names --------------------------------


async def found_on_different_data(cluster: Cluster) -> None:
    """One founder has data that the others lack. Any founder may miss the first command."""
    rng, site = cluster.rng, cluster.site
    site.has_machine_files = site.has_machine_mistake = True
    initial: dict[ServerId, list[bytes]] = {server: [] for server in cluster.founders}
    initial[rng.choice(cluster.founders)] = [EXISTING_DATA]
    for server, data in initial.items():
        await start_founder(cluster, server, data)

    lagging = rng.sample(cluster.founders, rng.choice((0, 1)))
    if lagging:
        await asyncio.sleep(MEETING_SECONDS)
    else:
        await _wait_for_founding(cluster)
    await cluster.kill(lagging)
    await cluster.commits(FOUNDING_SECONDS)
    if rng.random() < 0.3:
        await cluster.snapshot()
    await cluster.restart(lagging)
    await cluster.commits(FOUNDING_SECONDS)
    await asyncio.sleep(VERDICT_SECONDS)

    # The one gap: a founder that lags until the leader compacts gets the leader's state.
    may_be_reset = cluster.founders if site.snapshot_entries else lagging
    for server, data in initial.items():
        if server not in may_be_reset or not cluster.processes[server].is_running:
            _require_kept(cluster, server, data)
    await _repair_founding(cluster)


async def found_with_failing_snapshot(cluster: Cluster) -> None:
    """The machines keep files, and cannot take a snapshot until the program is corrected."""
    site = cluster.site
    site.has_machine_files = site.has_machine_mistake = True
    site.machine = FailingSnapshot
    for server in cluster.founders:
        await start_founder(cluster, server)
    for _ in range(2):
        await cluster.commits(FOUNDING_SECONDS)
        for server in cluster.founders:
            _require_unchanged(cluster, server, [])
        await cluster.restart(cluster.founders)
    await _correct_program(cluster, Journal)


async def found_with_unequal_bytes(cluster: Cluster) -> None:
    """The machines are in memory, but are declared exempt only after some servers have stopped."""
    cluster.site.has_machine_mistake = True
    cluster.site.machine = UnequalBytes
    for server in cluster.founders:
        await start_founder(cluster, server)
    await cluster.commits(FOUNDING_SECONDS)
    await _correct_program(cluster, Exempt)


async def _correct_program(cluster: Cluster, machine: type[Journal]) -> None:
    await cluster.kill(cluster.founders)
    cluster.site.machine = machine
    cluster.site.has_machine_mistake = False
    for server in cluster.founders:
        await cluster.start(cluster.processes[server].directory, cluster.founding_command(server))
    await cluster.settle("after the program was corrected")


async def _repair_founding(cluster: Cluster) -> None:
    """Replace the stopped founders' disks, or else found the cluster again with one server."""
    cluster.site.has_machine_mistake = False
    running = [server for server in cluster.founders if cluster.processes[server].is_running]
    if len(running) >= majority(len(cluster.founders)):
        for server in cluster.others(*running):
            await cluster.start_empty(server)
        await cluster.settle("after the stopped founders were replaced")
        return
    await cluster.kill(running)
    fullest = max(running, key=lambda server: len(_file_of(cluster, server)))
    await found_alone_and_grow(cluster, fullest, _file_of(cluster, fullest))


async def _wait_for_founding(cluster: Cluster) -> None:
    def is_founded() -> bool:
        return all(process.server.status().history for process in cluster.processes.values())

    if not await happens(is_founded, RECOVERY_SECONDS):
        cluster.fail(Violation.STOPPED, "at the founding")


def _file_of(cluster: Cluster, server: ServerId) -> list[bytes]:
    return cluster.processes[server].directory.machine_file


def _require_kept(cluster: Cluster, server: ServerId, data: list[bytes]) -> None:
    """Require that a founder has built on its own data, or has stopped without changing it."""
    file = _file_of(cluster, server)
    if not cluster.processes[server].is_running:
        _require_unchanged(cluster, server, data)
    elif (EXISTING_DATA in file) != (EXISTING_DATA in data):
        cluster.fail(Violation.CHANGED, f"server {server} had {data}, and has {file}")


def _require_unchanged(cluster: Cluster, server: ServerId, data: list[bytes]) -> None:
    if (file := _file_of(cluster, server)) != data:
        cluster.fail(Violation.CHANGED, f"server {server} had {data}, and has {file}")
