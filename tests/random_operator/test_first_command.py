"""The comparison of the founders delays the first command little, in simulated time."""

import asyncio

import pytest

from tests.random_operator import directory, network
from tests.random_operator.cluster import Cluster, client_of
from tests.random_operator.episodes.founding import FOUNDING_SECONDS, start_founder
from tests.random_operator.releases import CURRENT, earlier
from tests.random_operator.run import run_scenario

LATENCY = 0.010
SYNC_SECONDS = 0.001
SNAPSHOT_SECONDS = 0.030
SEED = 1

pytestmark = pytest.mark.thorough


async def take_slowly(take_snapshot):
    await asyncio.sleep(SNAPSHOT_SECONDS)
    return take_snapshot()


def first_command_seconds(release):
    seconds = []

    async def scenario(site):
        site.network.run_in_executor = lambda _, take: site.spawn(take_slowly(take))
        site.has_machine_files, site.snapshot_entries = True, 0
        cluster = Cluster(site, (1, 2, 3), release)
        for server in cluster.founders:
            await start_founder(cluster, server)
        async with client_of(cluster.ports) as client:
            await client.members()
            await asyncio.sleep(FOUNDING_SECONDS)
            began = site.network.time()
            await site.write(client, limit=asyncio.timeout(FOUNDING_SECONDS))
            seconds.append(site.network.time() - began)

    checker, _ = run_scenario(scenario, SEED)
    assert not checker.violations
    return seconds.pop()


def test_it_takes_at_most_a_round_trip_and_a_snapshot_longer_than_in_the_last_release(monkeypatch):
    if earlier() is CURRENT:
        pytest.skip("this checkout lacks that release")
    monkeypatch.setattr(network, "LATENCY", (LATENCY, LATENCY))
    monkeypatch.setattr(directory, "SYNC_SECONDS", (SYNC_SECONDS, SYNC_SECONDS))
    before, now = first_command_seconds(earlier()), first_command_seconds(CURRENT)
    assert before > SNAPSHOT_SECONDS + 4 * LATENCY
    assert now <= before + 2 * LATENCY + SNAPSHOT_SECONDS
