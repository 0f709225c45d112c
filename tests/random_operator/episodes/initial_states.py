"""Foundings in which the state machines matter: their data, and their first snapshots."""

from __future__ import annotations

import asyncio
import zlib
from contextlib import suppress

from raft import RaftError
from raft.core.messages import ServerId
from tests.random_operator.checker import Journal, Violation
from tests.random_operator.cluster import Cluster, client_of, happens
from tests.random_operator.episodes.founding import (
    EXISTING_DATA,
    FOUNDING_SECONDS,
    MEETING_SECONDS,
    found,
    require_data,
    start_founder,
)
from tests.random_operator.network import RUNNING_ON
from tests.random_operator.site import RECOVERY_SECONDS, REQUEST_SECONDS

FIRST_COMMAND_SECONDS = 0.15
"""About the time from a client's first request to the first command."""
VERDICT_SECONDS = 3.0
"""The time in which a founder that has returned is compared, or catches up."""
CRC_BYTES = 4


class FailingSnapshot(Journal):
    def snapshot(self) -> bytes:
        raise OSError("database is locked")


class UnequalBytes(Journal):
    """Gives each server's snapshot other bytes for the same state, as the order of a set does."""

    def snapshot(self) -> bytes:
        return super().snapshot() + b" " * RUNNING_ON.get()


class Exempt(UnequalBytes):
    starts_fresh = True


class EndsInChecksum(Journal):
    """Gives all short states snapshots of one size and one CRC-32."""

    def snapshot(self) -> bytes:
        state = super().snapshot().ljust(len(EXISTING_DATA))
        return state + zlib.crc32(state).to_bytes(CRC_BYTES, "little")

    def restore(self, snapshot: bytes) -> None:
        super().restore(snapshot[:-CRC_BYTES])


class DeclaredFresh(Journal):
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


async def load_all_running_founders(cluster: Cluster) -> None:
    """The founders get equal data after their start. A minority misses the first command."""
    cluster.site.has_machine_files = True
    for server in cluster.founders:
        await start_founder(cluster, server)
    await _wait_for_founding(cluster)
    for server in cluster.founders:
        _file_of(cluster, server).append(EXISTING_DATA)
    down = cluster.rng.sample(cluster.founders, cluster.rng.randint(0, cluster.spare))
    await cluster.kill(down)
    await cluster.require_commit("without a minority of equal founders")
    await cluster.restart(down)
    await cluster.settle("after data was loaded into all founders")
    require_data(cluster, [EXISTING_DATA])


async def found_with_exempt_machines(cluster: Cluster) -> None:
    cluster.site.machine = Exempt
    await found(cluster)


# --- Mistakes, each followed by the remedy that its refusal names --------------------------------


async def found_on_different_data(cluster: Cluster) -> None:
    """Only some founders have the data. Any of them may crash, lag or take a snapshot."""
    rng = cluster.rng
    cluster.site.has_machine_files = True
    cluster.site.machine = rng.choice((Journal, EndsInChecksum))
    with_data = rng.sample(cluster.founders, rng.randint(1, len(cluster.founders) - 1))
    for server in cluster.founders:
        await start_founder(cluster, server, [EXISTING_DATA] if server in with_data else [])

    lagging = rng.sample(cluster.founders, rng.choice((0, 1)))
    if lagging:
        await asyncio.sleep(MEETING_SECONDS)
    else:
        await _wait_for_founding(cluster)
    await cluster.kill(lagging)
    await _require_refusal(cluster, with_data)
    if rng.random() < 0.3:
        await cluster.snapshot()
    await cluster.restart(rng.choice((lagging, cluster.founders)))
    await _require_refusal(cluster, with_data)
    await _copy_data(cluster, with_data)


async def load_one_running_founder(cluster: Cluster) -> None:
    cluster.site.has_machine_files = True
    for server in cluster.founders:
        await start_founder(cluster, server)
    await _wait_for_founding(cluster)
    loaded = cluster.rng.choice(cluster.founders)
    _file_of(cluster, loaded).append(EXISTING_DATA)
    if await cluster.commits(FOUNDING_SECONDS):
        cluster.fail(Violation.CHANGED, "a command was admitted after data was loaded")
    await _require_refusal(cluster, [loaded])
    await _copy_data(cluster, [loaded])


async def load_one_stopped_founder(cluster: Cluster) -> None:
    """The others run on without the data. Its founder must stop with it, or set it aside."""
    site = cluster.site
    site.has_machine_files = site.has_machine_mistake = True
    for server in cluster.founders:
        await start_founder(cluster, server)
    await _wait_for_founding(cluster)
    loaded = cluster.rng.choice(cluster.founders)
    await cluster.kill([loaded])
    directory = cluster.processes[loaded].directory
    directory.machine_file.append(EXISTING_DATA)
    await cluster.require_commit("without the loaded founder")
    if cluster.rng.random() < 0.5:
        await cluster.snapshot()
    await cluster.restart([loaded])
    await asyncio.sleep(VERDICT_SECONDS)

    if not cluster.processes[loaded].is_running:
        _require_unchanged(cluster, loaded, [EXISTING_DATA])
        await cluster.start_empty(loaded)
    elif directory.has_files and EXISTING_DATA not in directory.states_set_aside():
        cluster.fail(Violation.LOST, f"the data that was loaded into server {loaded}")
    site.has_machine_mistake = False
    await cluster.settle("after a founder with other data returned")


async def declare_files_fresh(cluster: Cluster) -> None:
    """Machines that keep files claim to start fresh. No restart may apply a command twice."""
    cluster.site.has_machine_files = True
    cluster.site.machine = DeclaredFresh
    await found(cluster)
    await cluster.restart(cluster.founders)
    await cluster.settle("after a restart of machines that were declared fresh")
    for server in cluster.founders:
        records = _file_of(cluster, server)
        if len(set(records)) < len(records):
            cluster.fail(Violation.REPEATED, f"server {server} has {records}")


async def found_with_failing_snapshot(cluster: Cluster) -> None:
    """The machines keep files, and cannot take a snapshot until the program is corrected."""
    site = cluster.site
    site.has_machine_files = True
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
    """The machines are in memory, but are declared exempt only after a refusal."""
    cluster.site.machine = UnequalBytes
    for server in cluster.founders:
        await start_founder(cluster, server)
    await cluster.commits(FOUNDING_SECONDS)
    await _correct_program(cluster, Exempt)


async def _correct_program(cluster: Cluster, machine: type[Journal]) -> None:
    await cluster.kill(cluster.founders)
    cluster.site.machine = machine
    for server in cluster.founders:
        await cluster.start(cluster.processes[server].directory, cluster.founding_command(server))
    await cluster.settle("after the program was corrected")


async def _require_refusal(cluster: Cluster, with_data: list[ServerId]) -> None:
    """Require that no write or read succeeds, and that every founder keeps its state."""
    await cluster.commits(FOUNDING_SECONDS)
    async with client_of(cluster.ports) as client:
        with suppress(RaftError):
            answer = await client.read(b"", timeout=REQUEST_SECONDS)
            cluster.fail(Violation.FALSE_ANSWER, f"founders that differ answered {answer!r}")
    for server in cluster.founders:
        _require_unchanged(cluster, server, [EXISTING_DATA] if server in with_data else [])


async def _copy_data(cluster: Cluster, with_data: list[ServerId]) -> None:
    for server in cluster.others(*with_data):
        await cluster.kill([server])
        await asyncio.sleep(cluster.rng.uniform(0, VERDICT_SECONDS))
        _file_of(cluster, server).append(EXISTING_DATA)
        await cluster.restart([server])
    await cluster.settle("after the data was copied")
    require_data(cluster, [EXISTING_DATA])


async def _wait_for_founding(cluster: Cluster) -> None:
    def is_founded() -> bool:
        return all(process.server.status().history for process in cluster.processes.values())

    if not await happens(is_founded, RECOVERY_SECONDS):
        cluster.fail(Violation.STOPPED, "at the founding")


def _file_of(cluster: Cluster, server: ServerId) -> list[bytes]:
    return cluster.processes[server].directory.machine_file


def _require_unchanged(cluster: Cluster, server: ServerId, data: list[bytes]) -> None:
    if (file := _file_of(cluster, server)) != data:
        cluster.fail(Violation.CHANGED, f"server {server} had {data}, and has {file}")
