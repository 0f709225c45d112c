"""A sole founder that has added servers, and then restarts on an empty disk."""

import asyncio
from contextlib import asynccontextmanager

import pytest

from raft import Config, InvalidRequestError, Member, ServerConfig
from raft.clock import host_time
from raft.security.problems import LASTS_SECONDS
from raft.testing import simulate
from raft.transport.peer_link import BACKOFF_MAX
from tests.raft.server.identity.hosts import (
    GIVE_UP,
    SECRET,
    SEVERAL_REDIALS,
    StoreWithDiskIds,
    address,
    until,
)
from tests.raft.server.journal import Journal

SEEDS = range(4)
"""They vary the moment at which the other servers redial."""


def member(server, store, listen=None, **settings):
    founders = (1,) if server == 1 else ()
    addresses = ((server, listen or address(server)),)
    core = Config(server, founders, addresses=addresses, pre_vote=True, check_quorum=True)
    config = ServerConfig(core, "test", SECRET, **settings)
    return Member(config, store, Journal())


@asynccontextmanager
async def others(stores):
    async with member(2, stores[2]) as two, member(3, stores[3]):
        yield two


async def grow():
    """Return the stores of servers 2 and 3, which server 1 has added."""
    stores = {server: StoreWithDiskIds() for server in (2, 3)}
    async with others(stores), member(1, StoreWithDiskIds()) as founder:
        await founder.propose(b"first")
        for server in stores:
            await founder.add(server, address(server))
    return stores


async def assert_acknowledges_nothing(founder):
    for request in (founder.propose, founder.read):
        with pytest.raises(InvalidRequestError, match=r"earlier cluster.*members=\(\).*stop them"):
            await request(b"stray", GIVE_UP)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", SEEDS)
def test_the_founder_returns_to_servers_that_dial_it(seed):
    async def main():
        async with others(await grow()) as two:
            await asyncio.sleep(SEVERAL_REDIALS)
            async with member(1, StoreWithDiskIds()) as founder:
                await founder.propose(b"second", GIVE_UP)
                return (await two.read(b"")).split()

    assert simulate(main(), seed) == [b"first", b"second"]


def test_the_founder_acknowledges_nothing_until_servers_that_call_late_are_stopped():
    async def main():
        stores = await grow()
        async with member(1, StoreWithDiskIds()) as founder:
            await founder.propose(b"unnoticed")
            async with others(stores):
                await until(lambda: founder._status().problems)
                await assert_acknowledges_nothing(founder)
                await asyncio.sleep(2 * LASTS_SECONDS)
                await assert_acknowledges_nothing(founder)
            await asyncio.sleep(LASTS_SECONDS)
            await founder.propose(b"anew")
            return (await founder.read(b"")).split()

    assert simulate(main()) == [b"unnoticed", b"anew"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", SEEDS)
def test_a_restart_does_not_let_the_founder_acknowledge_before_the_next_call(seed):
    async def main():
        stores, stray = await grow(), StoreWithDiskIds()
        async with member(1, stray) as founder:
            await founder.propose(b"unnoticed")
        async with others(stores):
            await asyncio.sleep(SEVERAL_REDIALS)
            async with member(1, stray) as founder:
                await assert_acknowledges_nothing(founder)

    simulate(main(), seed)


def test_a_server_that_was_never_added_does_not_stop_a_new_cluster():
    def waiting(store):
        return member(2, store, peers={1: address(1)})

    async def main():
        store = StoreWithDiskIds()
        async with member(1, StoreWithDiskIds()), waiting(store):
            await asyncio.sleep(SEVERAL_REDIALS)
        async with member(1, StoreWithDiskIds()) as founder:
            await founder.propose(b"first")
            async with waiting(store):
                await asyncio.sleep(SEVERAL_REDIALS)
                assert (await founder.read(b"")).split() == [b"first"]

    simulate(main())


@pytest.mark.parametrize(("listen", "waits"), [(address(1), True), ("127.0.0.1:0", False)])
def test_only_a_founder_that_others_could_dial_waits_for_them(listen, waits):
    async def main():
        began = host_time()
        async with member(1, StoreWithDiskIds(), listen) as founder:
            await founder.propose(b"first")
            return host_time() - began

    waited = simulate(main())
    assert (waited > BACKOFF_MAX) == waits
    assert waited < 2 * BACKOFF_MAX
