"""The history ids of whole clusters, in simulated time."""

import asyncio
import logging
from contextlib import AsyncExitStack, asynccontextmanager

import pytest

from raft import Config, Consistency, Member, MemoryStore, ServerConfig, StorageError, Wal
from raft.deterministic.loop import simulate
from raft.storage.formats.founding import history_text
from raft.storage.new_cluster import begin_cluster, read_remains
from tests.raft.server.journal import Journal

SECRET = b"s" * 32
THREE = (1, 2, 3)
JOIN = ()
SEVERAL_REDIALS = 4.0
"""Simulated seconds."""

with_and_without_snapshot = pytest.mark.parametrize(
    "compacts", [False, True], ids=["log", "snapshot"]
)


def address(server):
    return f"127.0.0.1:{7000 + server}"


def member(server, founders, store, cluster="test"):
    addresses = tuple((founder, address(founder)) for founder in founders)
    core = Config(server, founders, addresses=addresses, pre_vote=True)
    return Member(ServerConfig(core, cluster, SECRET, listen=address(server)), store, Journal())


def empty_stores(*servers):
    return {server: MemoryStore() for server in servers}


@asynccontextmanager
async def running(stores, founders=THREE):
    async with AsyncExitStack() as stack:
        yield [
            await stack.enter_async_context(member(server, founders, store))
            for server, store in stores.items()
        ]


async def write(members, command, compacts=False):
    """Wait until all members have applied a command. Return their common history id."""
    await members[0].propose(command)
    committed = max([(await each.status()).commit_index for each in members])
    for each in members:
        await each.wait(lambda status: status.last_applied >= committed)
        if compacts:
            await each.snapshot(each.id)
    (history,) = {(await each.status()).history for each in members}
    assert history != 0
    return history


async def journal(raft):
    return (await raft.read(b"", server=raft.id, consistency=Consistency.STALE)).split()


def logged(caplog, words):
    return [message for message in caplog.messages if words in message]


@pytest.mark.thorough_variants
@with_and_without_snapshot
def test_the_id_survives_restarts_and_membership_changes(compacts, caplog):
    caplog.set_level(logging.INFO)
    stores = empty_stores(*THREE)

    async def main():
        async with running(stores) as members:
            history = await write(members, b"a", compacts)
        async with member(1, THREE, stores[1]) as without_quorum:
            assert (await without_quorum.status()).history == history
        async with running(stores) as (one, two, _), member(4, JOIN, MemoryStore()) as four:
            await one.add(4, address(4))
            await one.remove(3)
            assert await write([one, two, four], b"b", compacts) == history
        del stores[3]
        async with running(stores) as members:
            assert await write(members, b"c") == history
        (announcement,) = logged(caplog, "founded a new cluster")
        assert history_text(history) in announcement

    simulate(main())


@pytest.mark.thorough_variants
@with_and_without_snapshot
def test_new_cluster_draws_a_new_id_which_a_newcomer_adopts(compacts, tmp_path):
    async def main():
        stores = {1: Wal(tmp_path / "old", "test", 1), **empty_stores(2, 3)}
        async with running(stores) as members:
            old_history = await write(members, b"a", compacts)
        remains = read_remains(tmp_path / "old")
        assert remains.others == (2, 3)
        begin_cluster(remains, "new", address(1), tmp_path / "new")
        async with (
            member(1, (1,), Wal(tmp_path / "new", "new", 1), "new") as survivor,
            member(4, JOIN, MemoryStore(), "new") as newcomer,
        ):
            await survivor.add(4, address(4))
            assert await write([survivor, newcomer], b"b") != old_history
            assert await journal(newcomer) == [b"a", b"b"]

    simulate(main())


@pytest.mark.thorough
def test_strangers_keep_their_data_and_each_side_logs_once(caplog):
    stores = empty_stores(*THREE)

    async def main():
        async with running(stores) as members:
            await write(members, b"first")
        before = stores[3].load()
        async with running(empty_stores(1, 2)) as members:
            async with member(3, THREE, MemoryStore()):
                await write(members, b"second")
            caplog.clear()
            async with member(3, THREE, stores[3]):
                await asyncio.sleep(SEVERAL_REDIALS)
                await write(members, b"third")
                assert await journal(members[0]) == [b"second", b"third"]
        assert stores[3].load() == before

    simulate(main())
    reports = {server: len(logged(caplog, f"server {server} belongs to")) for server in THREE}
    assert reports == {1: 1, 2: 1, 3: 2}
    assert len(caplog.messages) == sum(reports.values()), caplog.text


@pytest.mark.thorough_variants
@with_and_without_snapshot
@pytest.mark.parametrize("uses_wal", [True, False], ids=["Wal", "another store"])
def test_a_member_refuses_other_founders(uses_wal, compacts, tmp_path):
    memory = MemoryStore()

    def store():
        return Wal(tmp_path / "data", "test", 1) if uses_wal else memory

    async def main():
        async with running({1: store(), **empty_stores(2, 3)}) as members:
            history = await write(members, b"a", compacts)
        for founders in [(1,), (1, 2, 4), (1, 2, 3, 4)]:
            with pytest.raises(StorageError, match="founded by 1 2 3"):
                member(1, founders, store())
        for founders in (THREE, JOIN):
            async with member(1, founders, store()) as restarted:
                assert (await restarted.status()).history == history

    simulate(main())


def test_an_omitted_founder_is_reported(caplog):
    async def main():
        async with running(empty_stores(1, 2), founders=(1, 2)) as members:
            await write(members, b"a")
            async with member(3, THREE, MemoryStore()) as omitted:
                await asyncio.sleep(SEVERAL_REDIALS)
                assert (await omitted.status()).last_index == 0
        assert len(logged(caplog, "founded without it")) == len(members)

    simulate(main())
