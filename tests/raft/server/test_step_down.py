"""A server's last log line about its role is true. The tests run in simulated time."""

import asyncio
import logging

import pytest

from raft.deterministic.loop import simulate
from tests.raft.server.identity.hosts import GIVE_UP, SEVERAL_REDIALS, THREE, hosts


async def lose_the_majority(cluster, followers):
    await cluster.stop(*followers)


async def transfer(cluster, followers):
    async with cluster.client() as client:
        await client.transfer_leadership(followers[0], GIVE_UP)


@pytest.mark.parametrize(("depose", "new_terms"), [(lose_the_majority, 0), (transfer, 1)])
def test_a_deposed_leader_logs_once_that_it_no_longer_leads(caplog, depose, new_terms):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            (leader,) = cluster.leaders()
            term = leader.core.term
            followers = [server for server in THREE if server != leader.core.config.server]
            await depose(cluster, followers)
            await asyncio.sleep(SEVERAL_REDIALS)
            lines = [line for line in caplog.messages if "no longer" in line]
            assert lines == [f"term {term + new_terms}: we no longer lead"]

    caplog.set_level(logging.INFO, "raft.server.server")
    simulate(main())
