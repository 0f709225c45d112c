"""``raft status --check`` passes only if every voter helps to commit. Time is simulated."""

import asyncio
import contextlib

import pytest

from raft.cli.client_commands import CannotError, print_status
from raft.clock import host_time
from raft.deterministic.loop import simulate
from raft.machine import kv
from tests.raft.server.slow_saves import delay_saves
from tests.support.simulated_store import change, simulated_store

TIMEOUT = 3.0
HANG_SECONDS = 3 * TIMEOUT


async def check(cluster):
    async with cluster.new_client() as client:
        await print_status(client, TIMEOUT, check=True)


async def expect_failure(cluster, reason):
    with pytest.raises(CannotError, match=f"^the check failed: {reason}"):
        await check(cluster)


async def leader_and_follower(cluster, client):
    leader = (await client.members()).leader
    await asyncio.sleep(0.1)  # until all disks are idle
    return leader, leader % len(cluster.servers) + 1


@contextlib.asynccontextmanager
async def steady_writes(client):
    async def write():
        while True:
            await change(client, kv.Increment(b"n"))
            await asyncio.sleep(0.04)

    writing = asyncio.create_task(write())
    yield
    writing.cancel()


@pytest.mark.parametrize("count", [1, 3])
def test_an_idle_cluster_passes_at_once_and_keeps_its_state(count):
    async def main():
        async with simulated_store(count) as (cluster, client):
            await leader_and_follower(cluster, client)
            began = host_time()
            await check(cluster)
            assert host_time() - began < 0.1
            assert not any(machine.values for machine in cluster.machines.values())

    simulate(main())


@pytest.mark.parametrize("count", [2, 3])
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_disk_that_will_hang_at_its_next_write_fails(role, count):
    async def main():
        async with simulated_store(count) as (cluster, client):
            leader, follower = await leader_and_follower(cluster, client)
            server = leader if role == "leader" else follower
            delay_saves(cluster.disks[server], HANG_SECONDS)
            await expect_failure(cluster, rf"server {server} has not written entry \d+ to its disk")
            await asyncio.sleep(HANG_SECONDS)
            await check(cluster)

    simulate(main())


def test_a_short_timeout_does_not_blame_a_disk_that_writes():
    async def main():
        async with simulated_store() as (cluster, client):
            _, follower = await leader_and_follower(cluster, client)
            delay_saves(cluster.disks[follower], 0.1)
            with pytest.raises(CannotError, match=r"within the timeout of 0\.05 s$"):
                await print_status(client, 0.05, check=True)

    simulate(main())


def test_a_follower_whose_replies_are_dropped_fails():
    async def main():
        async with simulated_store() as (cluster, client):
            _, follower = await leader_and_follower(cluster, client)
            cluster.servers[follower]._send = lambda _: None
            await expect_failure(cluster, f"server {follower} has entry .* no acknowledgement")

    simulate(main())


def test_a_leader_that_applies_nothing_fails():
    async def main():
        async with simulated_store() as (cluster, client):
            leader, _ = await leader_and_follower(cluster, client)
            cluster.servers[leader]._applier.work = lambda: None
            await expect_failure(cluster, f"server {leader} leads, but did not complete a write")

    simulate(main())


@pytest.mark.parametrize(("save_seconds", "keeps_up"), [(0.1, True), (0.5, False)])
def test_under_load_a_voter_may_lag_by_an_election_timeout(save_seconds, keeps_up):
    async def main():
        async with simulated_store() as (cluster, client):
            _, follower = await leader_and_follower(cluster, client)
            delay_saves(cluster.disks[follower], *[save_seconds] * 100)
            async with steady_writes(client):
                if keeps_up:
                    await check(cluster)
                else:
                    await expect_failure(cluster, f"server {follower} does not keep up")

    simulate(main())


def test_a_learner_need_not_help_to_commit():
    async def main():
        async with simulated_store() as (cluster, client):
            _, learner = await leader_and_follower(cluster, client)
            await client.demote(learner)
            delay_saves(cluster.disks[learner], HANG_SECONDS)
            await check(cluster)

    simulate(main())
