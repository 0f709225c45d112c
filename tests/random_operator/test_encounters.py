"""Encounters that the random operator reaches too rarely, or cannot judge."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

import pytest

from raft.core.membership import AddLearner, Remove
from raft.core.messages import Index
from raft.errors import ConfigurationMovedError
from tests.random_operator.directory import Directory, StoreKind
from tests.random_operator.network import address
from tests.random_operator.run import Scenario, run_scenario
from tests.random_operator.site import RECOVERY_SECONDS, SERVERS, Site

S1, S2, S3, S4, _ = SERVERS
FOUNDERS = (S1, S2, S3)
ENCOUNTER_SECONDS = 3.0
PROPOSAL_INDEX = 2
SEED = 2
"""A seed with which the half-founded stranger and the cluster propose their ids in one term."""


async def until(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(RECOVERY_SECONDS):
        while not condition():
            await asyncio.sleep(0.001)


async def start_founders(site: Site, *, is_old: bool = False) -> None:
    for server in FOUNDERS:
        await site.start(site.new_directory(server, FOUNDERS), is_old=is_old)


async def start_founders_and_lose_the_third(site: Site) -> None:
    """Stop server 3 once the others have met it, which is before any election."""
    await start_founders(site)
    await until(lambda: not any(server.status().problems for server in site.running.values()))
    await site.kill(S3)


async def leftover_of_stopped_cluster(site: Site, *, is_old: bool) -> Directory:
    await start_founders(site, is_old=is_old)
    leftover = site.new_directory(S4, ())
    await site.start(leftover, is_old=is_old)
    async with site.client(FOUNDERS) as client:
        await client.add(S4, address(S4))
    await asyncio.sleep(1)
    await asyncio.gather(*map(site.kill, SERVERS))
    return leftover


async def leftover_of_an_old_release_stops_nothing(site: Site) -> None:
    leftover = await leftover_of_stopped_cluster(site, is_old=True)
    await start_founders(site)
    assert await site.commits(list(FOUNDERS), RECOVERY_SECONDS)
    await site.start(leftover, is_old=True)
    await asyncio.sleep(ENCOUNTER_SECONDS)
    assert await site.commits(list(FOUNDERS), RECOVERY_SECONDS)


async def leftover_before_the_commit_stops_nothing(site: Site) -> None:
    leftover = await leftover_of_stopped_cluster(site, is_old=False)
    await start_founders_and_lose_the_third(site)
    cores = [server.core for server in site.running.values()]
    await until(lambda: all(core.log.last_index == PROPOSAL_INDEX for core in cores))
    site.partition([S1])
    await site.start(leftover)
    await asyncio.sleep(ENCOUNTER_SECONDS)
    site.partition([])
    assert await site.commits([S1, S2], RECOVERY_SECONDS)


async def half_founded_stranger_does_not_keep_deposing_leaders(site: Site) -> None:
    site.pre_vote = False
    site.store_kind = StoreKind.OWN
    site.partition([S3, S4])
    for server in (S3, S4):
        await site.start(site.new_directory(server, (S3, S4)))
    await until(lambda: site.running[S3].core.log.last_index == PROPOSAL_INDEX)
    await site.kill(S4)
    await site.kill(S3)
    stranger = site.directories[S3][-1]
    site.partition([])
    await start_founders_and_lose_the_third(site)
    assert await site.commits([S1, S2], RECOVERY_SECONDS)
    await site.start(stranger)
    await until(lambda: site.warnings)
    await asyncio.sleep(ENCOUNTER_SECONDS)
    term = site.running[S1].core.term
    await asyncio.sleep(ENCOUNTER_SECONDS)
    assert site.running[S1].core.term == term


async def own_store_with_disk_ids_detects_its_loss(site: Site) -> None:
    site.store_kind = StoreKind.OWN_WITH_DISK_IDS
    await start_founders(site)
    assert await site.commits(list(FOUNDERS), RECOVERY_SECONDS)
    for server in FOUNDERS:
        await site.start(site.directories[server][-1])
    await site.start(site.new_directory(S3, ()))
    core = site.running[S3].core
    await until(lambda: core.has_forgotten)
    await until(lambda: not core.has_forgotten)


async def index_0_names_the_first_configuration(site: Site) -> None:
    await start_founders(site)
    async with site.client(FOUNDERS) as client:
        await client.change_membership([AddLearner(S4, address(S4))], expected_index=Index(0))
        with pytest.raises(ConfigurationMovedError):
            await client.change_membership([Remove(S4)], expected_index=Index(0))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "scenario",
    [
        leftover_of_an_old_release_stops_nothing,
        leftover_before_the_commit_stops_nothing,
        half_founded_stranger_does_not_keep_deposing_leaders,
        own_store_with_disk_ids_detects_its_loss,
        index_0_names_the_first_configuration,
    ],
)
def test_encounter(scenario: Scenario) -> None:
    checker, _ = run_scenario(scenario, SEED)
    assert not checker.violations
