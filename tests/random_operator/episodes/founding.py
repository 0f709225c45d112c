"""First starts."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

from raft.core.messages import ServerId
from tests.random_operator.checker import Violation
from tests.random_operator.cluster import Cluster, client_of
from tests.random_operator.command import Command
from tests.random_operator.episodes.typos import with_typo
from tests.random_operator.network import address
from tests.random_operator.site import RECOVERY_SECONDS

EXISTING_DATA = b"existing-data"
MEETING_SECONDS = 0.12
"""Long enough for a handshake, and shorter than any election timeout."""
FOUNDING_SECONDS = 2.0
"""The time in which servers found a cluster and commit, if they can."""
REPORT_SECONDS = 0.5
"""The time in which an emptied founder hears of its first disk from members that have caught up."""


async def found(cluster: Cluster) -> None:
    for server in cluster.founders:
        await start_founder(cluster, server)
    await cluster.settle("after the founding")


async def found_on_existing_data(cluster: Cluster) -> None:
    cluster.site.has_machine_files = True
    await found_alone_and_grow(cluster, cluster.members[0], [EXISTING_DATA])


async def found_alone_and_grow(cluster: Cluster, founder: ServerId, data: list[bytes]) -> None:
    """One server has data in its machine's file, and adds the others before the first command.

    Those have empty files, or leftovers.
    """
    joiners = cluster.others(founder)
    cluster.founders = (founder,)
    directory = cluster.empty_directory(founder)
    directory.machine_file += data
    await cluster.start(directory, Command(founder, founder, (founder,), {}, cluster.newest))
    async with client_of({founder: founder}) as client:
        for server in joiners:
            directory = cluster.empty_directory(server)
            directory.machine_file += cluster.rng.choice(([], [b"left-over"]))
            await cluster.start(directory, cluster.joining_command(server))
            await client.add(server, address(server), RECOVERY_SECONDS)
            await cluster.restart(cluster.rng.choice(([], [], [server])))
    await cluster.settle("after a founding on existing data")
    require_data(cluster, data)


def require_data(cluster: Cluster, data: list[bytes]) -> None:
    for server, process in cluster.processes.items():
        if process.journal.records[: len(data)] != data:
            cluster.fail(Violation.LOST, f"the existing data, on server {server}")


async def found_with_typo(cluster: Cluster) -> None:
    mistaken = cluster.rng.choice(cluster.founders)
    command = with_typo(cluster, cluster.founding_command(mistaken))
    await cluster.start(cluster.empty_directory(mistaken), command)
    for server in cluster.others(mistaken):
        await start_founder(cluster, server)
    await cluster.settle("after a founding with a typo")


async def fumble_first_start(cluster: Cluster) -> None:
    """Some founders meet before any election. One is emptied, and the others may return late.

    The emptied one may be told of its loss, but not later, when the cluster depends on it.
    """
    rng = cluster.rng
    early = rng.sample(cluster.founders, rng.randint(2, cluster.spare + 1))
    emptied, *kept = early
    for server in early:
        await start_founder(cluster, server)
    await asyncio.sleep(MEETING_SECONDS)
    await cluster.kill(early)

    for server in cluster.others(*kept):
        await start_founder(cluster, server)
    replacement = cluster.processes[emptied].directory
    replacement.is_intact = False
    # Only a mutant founds the cluster without the early founders.
    if rng.random() < 0.75 and await cluster.commits(FOUNDING_SECONDS):
        await cluster.transfer(rng.choice((emptied, *cluster.others(*kept))))
    for server in kept:
        process = cluster.processes[server]
        await cluster.start(process.directory, process.command)
    await cluster.settle("after a fumbled first start")

    replacement.is_intact = False
    await asyncio.sleep(REPORT_SECONDS)
    await cluster.settle("after the early founders have reported")
    await _survive_crashes(cluster)


async def _survive_crashes(cluster: Cluster) -> None:
    crashed = cluster.rng.sample(cluster.voters, cluster.spare)
    await cluster.kill(crashed)
    await cluster.require_commit("without a minority")
    await cluster.restart(crashed)
    await cluster.settle("after a minority crashed")


async def start_founder(cluster: Cluster, server: ServerId, data: Iterable[bytes] = ()) -> None:
    directory = cluster.empty_directory(server)
    directory.is_intact = True
    directory.machine_file += data
    await cluster.start(directory, cluster.founding_command(server))
