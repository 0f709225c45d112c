"""A server names a disk that hangs, for as long as it hangs. The tests run in simulated time."""

import asyncio
from contextlib import asynccontextmanager

import pytest

from raft import Config, MemoryStore, Raft, ServerConfig, Wal
from raft.clock import host_time
from raft.deterministic.loop import simulate
from raft.server.server import Server
from raft.testing.disk import SimulatedDisk
from raft.wire.frames import SetClock
from tests.raft.server.journal import Journal
from tests.raft.server.slow_saves import delay_saves

SECRET = b"s" * 32
HANG_SECONDS = 60.0
NAMED_AFTER_SECONDS = 12.0
SLOW_SECONDS = 9.0
REPORT = "the disk of server 1 does not respond"
each_store = pytest.mark.parametrize(
    "new_store", [MemoryStore, lambda: Wal("/data", "test", 1, SimulatedDisk())], ids=["own", "wal"]
)


@asynccontextmanager
async def serving(store, *, held=False):
    """Yield the only server of a cluster, and a client."""
    config = ServerConfig(Config(1, (1,)), "test", SECRET, "127.0.0.1:7001", held=held)
    server = Server(config, store, Journal())
    address = await server.start()
    if held:
        server.control(None, SetClock(0.0, host_time(), 1.0))
    running = asyncio.create_task(server.run())
    async with Raft({1: address}, "test", SECRET, sessions=False) as client:
        await client.propose(b"first")
        yield server, client
    server.stop()
    await running


@each_store
def test_each_hang_is_named_until_it_ends(new_store, caplog):
    async def main():
        async with serving(store := new_store()) as (server, client):
            for hangs in (1, 2):
                delay_saves(store, HANG_SECONDS)
                write = asyncio.create_task(client.propose(b"x", timeout=None))
                await asyncio.sleep(NAMED_AFTER_SECONDS)
                while not write.done():
                    assert [REPORT in each.detail for each in server.status().problems] == [True]
                    await asyncio.wait([write], timeout=7.0)  # not a deadline: simulated time
                assert server.status().problems == ()
                assert caplog.text.count(REPORT) == hangs
                assert caplog.text.count("the disk responds again") == hangs

    simulate(main())


@pytest.mark.parametrize(
    ("held", "durations"),
    [(False, [SLOW_SECONDS] * 4), (True, [HANG_SECONDS])],
    ids=["slow writes in a row", "a delay in a lab"],
)
@each_store
def test_a_slow_disk_is_no_problem(new_store, held, durations, caplog):
    async def main():
        async with serving(store := new_store(), held=held) as (_, client):
            delay_saves(store, *durations)
            started = host_time()
            for _ in durations:
                await client.propose(b"x", timeout=None)
            assert host_time() - started == pytest.approx(sum(durations))

    simulate(main())
    assert "the disk" not in caplog.text
