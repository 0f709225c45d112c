"""A held scan of several pages is one state. Pages are small, and time is simulated."""

import asyncio
import itertools

import pytest

from raft import BusyError, Consistency, InvalidRequestError, RaftError
from raft.cli import client_commands
from raft.client.scan import read_pairs
from raft.deterministic.loop import simulate
from raft.machine import kv
from tests.support.simulated_store import ask, change, simulated_store

PAGE_BYTES = 100
KEYS = [b"k%02d" % number for number in range(12)]
FIRST_STATE = dict.fromkeys(KEYS, b"first")


@pytest.fixture(autouse=True)
def small_pages(monkeypatch):
    monkeypatch.setattr(kv, "MAX_SCAN_BYTES", PAGE_BYTES)


async def put_all(client, value):
    await asyncio.gather(*(change(client, kv.Put(key, value)) for key in KEYS))


async def printed_scan(cluster, capsysbinary, between_pages, limit=0):
    """Return what ``raft scan`` prints. ``between_pages`` runs before each later page."""
    async with cluster.new_client() as client:
        read = client.read

        async def interrupted_read(query, *arguments, **options):
            if kv.decode_query(query).start:
                await between_pages()
            return await read(query, *arguments, **options)

        client.read = interrupted_read
        await client_commands.scan(client, 5.0, b"k", limit, Consistency.LINEARIZABLE)
    return [tuple(line.split(b"\t")) for line in capsysbinary.readouterr().out.splitlines()]


@pytest.mark.parametrize("limit", [0, 7])
def test_writes_and_new_leaders_neither_change_nor_end_a_scan(limit, capsysbinary):
    async def main():
        async with simulated_store() as (cluster, client):
            await put_all(client, b"first")
            numbers = itertools.count()

            async def write():
                await put_all(client, b"later")
                await change(client, kv.Delete(KEYS[-1]))
                await change(client, kv.Put(b"k05-%d" % next(numbers), b"new"))
                await client.transfer_leadership()

            return await printed_scan(cluster, capsysbinary, write, limit)

    assert simulate(main()) == list(FIRST_STATE.items())[: limit or None]


def test_a_scan_begins_again_if_its_server_stops(capsysbinary):
    async def main():
        async with simulated_store() as (cluster, client):
            await put_all(client, b"first")

            async def stop_the_scans_server():
                if len(cluster.servers) == 3:
                    await cluster.stop(1)  # a new client asks this one first
                    await put_all(client, b"later")

            return await printed_scan(cluster, capsysbinary, stop_the_scans_server)

    assert simulate(main()) == [(key, b"later") for key in KEYS]


def test_a_server_that_holds_no_scans_gives_one_state_or_an_error(monkeypatch, capsysbinary):
    monkeypatch.setattr("raft.server.server.scans_of", lambda _: None)

    async def main():
        async with simulated_store(1) as (cluster, client):
            await put_all(client, b"first")
            quiet = await printed_scan(cluster, capsysbinary, lambda: asyncio.sleep(0))
            assert dict(quiet) == FIRST_STATE
            with pytest.raises(RaftError, match="upgrade that server, or pause the writes"):
                await printed_scan(cluster, capsysbinary, lambda: put_all(client, b"later"))

    simulate(main())
    assert capsysbinary.readouterr().out == b""


def next_page(page, number=1):
    return kv.HeldScan(kv.Scan().after(page), number, continues=True)


def test_only_the_server_of_the_first_page_continues_a_held_scan():
    async def main():
        async with simulated_store() as (_, client):
            await put_all(client, b"first")
            following = next_page(await ask(client, kv.HeldScan(kv.Scan(), 1), 1))
            await put_all(client, b"later")
            with pytest.raises(InvalidRequestError, match="repeat the scan from its first page"):
                await ask(client, following, 2)
            assert {pair.value for pair in (await ask(client, following, 1)).pairs} == {b"first"}
            with pytest.raises(InvalidRequestError, match="does not hold"):
                await ask(client, following, 1)

    simulate(main())


@pytest.mark.parametrize("limit", [0, 1, 7])
@pytest.mark.parametrize("server", [1, 2], ids=["same server", "another server"])
def test_each_page_of_a_plain_scan_is_current(server, limit):
    async def main():
        async with simulated_store() as (_, client):
            await put_all(client, b"first")
            page = await ask(client, kv.Scan(limit=limit), 1)
            await put_all(client, b"later")
            following = kv.Scan(b"", page.next_start, limit)
            return len(page.pairs), await ask(client, following, server)

    count, second_page = simulate(main())
    assert second_page.pairs[0] == kv.Put(KEYS[count], b"later")


def test_two_scans_share_a_client():
    async def main():
        async with simulated_store(1) as (_, client):
            await put_all(client, b"first")
            scans = (read_pairs(client, kv.Scan(), 5.0, Consistency.LINEARIZABLE) for _ in range(2))
            return await asyncio.gather(*scans)

    assert simulate(main()) == [[kv.Put(*pair) for pair in FIRST_STATE.items()]] * 2


def test_a_scan_waits_for_memory_until_another_is_idle_or_disconnected(monkeypatch):
    monkeypatch.setattr("raft.server.scans.MAX_HELD_BYTES", 3 * PAGE_BYTES)  # one scan's worth
    held = kv.HeldScan(kv.Scan(), 1)

    async def main():
        async with simulated_store(1) as (cluster, client):
            await put_all(client, b"first")
            page = await ask(client, held, 1)
            async with cluster.new_client() as other:
                with pytest.raises(BusyError, match="other scans"):
                    await ask(other, held, 1)
                assert await ask(other, kv.Scan(), 1) == page  # a plain scan needs no memory
                assert await ask(other, held) == page  # retried until the first is idle
                with pytest.raises(InvalidRequestError, match="does not hold"):
                    await ask(client, next_page(page), 1)
            await client.status(1)
            assert await ask(client, held, 1) == page

    simulate(main())
