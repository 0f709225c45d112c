"""A full key-value store refuses writes, and goes on. The limits are lowered; time is simulated."""

import asyncio

import pytest

from raft import BusyError, InvalidRequestError, SnapshotPolicy
from raft.deterministic.loop import simulate
from raft.machine import kv
from raft.machine.sessions import OpenSession, Perform, Performed, decode_answer, encode_request
from tests.raft.server.slow_saves import delay_saves
from tests.support.simulated_store import ask, change, simulated_store

SNAPSHOT_LIMIT = 11_000
STORE_LIMIT = 10_000
VALUE = b"v" * 1000
FITTING = 9
"""The number of keys with VALUE that fit in the store."""
OFTEN = SnapshotPolicy(entries=3)


def set_limits(monkeypatch, snapshot, store):
    monkeypatch.setattr("raft.machine.steps.MAX_STATE_BYTES", snapshot)
    monkeypatch.setattr("raft.server.capacity.MAX_STATE_BYTES", snapshot)
    monkeypatch.setattr("raft.server.capacity.MAX_STORE_BYTES", store)


@pytest.fixture(autouse=True)
def low_limits(monkeypatch):
    set_limits(monkeypatch, SNAPSHOT_LIMIT, STORE_LIMIT)


async def fill(client, count=FITTING):
    for number in range(count):
        await change(client, kv.Put(b"%d" % number, VALUE))


async def expect_full(client, command):
    with pytest.raises(InvalidRequestError, match=r"the store is full.*Delete keys"):
        await change(client, command)


@pytest.mark.parametrize(
    "command_for",
    [
        lambda key: kv.Put(key, VALUE),
        lambda key: kv.Append(key, VALUE),
        lambda key: kv.Cas(key, kv.NOTHING, VALUE),
        lambda key: kv.Increment(key.ljust(len(VALUE))),
    ],
    ids=["put", "append", "cas", "increment"],
)
def test_concurrent_writes_fill_the_store_only_to_its_limit(command_for):
    async def main():
        async with simulated_store(snapshots=OFTEN) as (cluster, client):
            for disk in cluster.disks.values():
                delay_saves(disk, 0.1)
            writes = []
            for number in range(3 * FITTING):
                writes.append(asyncio.create_task(change(client, command_for(b"%d" % number))))
                await asyncio.sleep(0.001 if number % 4 == 0 else 0)  # several batches in flight
            outcomes = await asyncio.gather(*writes, return_exceptions=True)
            refused = [each for each in outcomes if isinstance(each, InvalidRequestError)]
            assert len(refused) == 2 * FITTING
            assert len((await ask(client, kv.Scan())).pairs) == FITTING
            assert await client.snapshot()

    simulate(main())


def test_a_full_store_serves_reads_deletes_and_overwrites():
    async def main():
        async with simulated_store(1) as (cluster, client):
            await fill(client)
            await expect_full(client, kv.Put(b"new", VALUE))
            await expect_full(client, kv.Put(b"0", VALUE * 2))
            async with cluster.new_client() as other:
                assert await change(other, kv.Put(b"0", VALUE.upper())) == kv.Done()
                assert await ask(other, kv.Get(b"0")) == kv.Value(True, VALUE.upper())
                assert await change(other, kv.Delete(b"0".ljust(len(VALUE)))) == kv.Done()
                assert await change(other, kv.Delete(b"0")) == kv.Done()
            assert await change(client, kv.Put(b"new", VALUE)) == kv.Done()

    simulate(main())


def test_a_full_store_shows_in_the_status_and_once_in_the_log(monkeypatch, caplog):
    monkeypatch.setattr("raft.server.capacity.MAX_COMMAND_BYTES", len(VALUE))

    async def main():
        async with simulated_store(1) as (_, client):
            await fill(client)
            for _ in range(3):
                await expect_full(client, kv.Put(b"new", VALUE))
            (problem,) = (await client.status()).problems
            assert "the store is full" in problem.detail
            await change(client, kv.Delete(b"0"))
            assert not (await client.status()).problems

    simulate(main())
    assert caplog.text.count("the store is full") == 1


def test_the_retry_of_the_write_that_filled_the_store_gets_its_answer():
    async def main():
        async with simulated_store(1) as (_, client):
            await fill(client, FITTING - 1)
            opened = decode_answer(await client.propose(encode_request(OpenSession()), server=1))
            append = kv.encode_command(kv.Append(b"last", VALUE))
            request = encode_request(Perform(opened.session, 1, 1, append))
            for _ in range(2):
                answer = decode_answer(await client.propose(request, server=1))
                assert answer == Performed(kv.encode_answer(kv.Number(len(VALUE))))

    simulate(main())


def test_a_new_leader_allows_for_the_entries_that_it_has_not_applied():
    async def main():
        async with simulated_store() as (cluster, client):
            successor = (await client.members()).leader % 3 + 1
            applier = cluster.servers[successor]._applier
            applier.work = lambda: None  # as during a long snapshot
            await fill(client)
            await client.transfer_leadership(successor)
            with pytest.raises(BusyError, match="earlier writes are not applied"):
                await client.propose(kv.encode_command(kv.Put(b"new", VALUE)), server=successor)
            del applier.work
            await expect_full(client, kv.Put(b"new", VALUE))

    simulate(main())


def test_deletes_bring_back_a_store_that_was_filled_beyond_any_snapshot(monkeypatch):
    async def main():
        set_limits(monkeypatch, 10 * SNAPSHOT_LIMIT, 10 * STORE_LIMIT)
        async with simulated_store(1) as (cluster, client):
            await fill(client, 2 * FITTING)
            await cluster.stop(1)
            set_limits(monkeypatch, SNAPSHOT_LIMIT, STORE_LIMIT)
            cluster.settings["snapshots"] = OFTEN
            await cluster.start(1)
            assert len((await ask(client, kv.Scan())).pairs) == 2 * FITTING
            await expect_full(client, kv.Put(b"0", VALUE))
            with pytest.raises(InvalidRequestError, match="the store is full"):
                await client.snapshot()
            for number in range(FITTING + 1):
                await change(client, kv.Delete(b"%d" % number))
            await client.wait(lambda status: status.snapshot_index > 0)
            assert await change(client, kv.Put(b"new", VALUE)) == kv.Done()

    simulate(main())
