"""Damage to the last write of a server's log is damage, and not a torn tail."""

import asyncio
from pathlib import Path

import pytest

from raft import Wal
from raft.core.log import HardState
from raft.core.messages import Entry
from raft.deterministic.loop import simulate
from raft.storage.reading import read_directory
from raft.testing.disk import SimulatedDisk
from tests.raft.server.identity.hosts import GIVE_UP, SEVERAL_REDIALS, THREE, hosts

DATA = Path("/data")
WRITE = b"PRECIOUS"
SEGMENT_BYTES = 4096
SEAL_SECONDS = 2.1
"""A little more than the time in which an idle server seals its log."""


def wal(server, disk, segment_bytes=SEGMENT_BYTES):
    return Wal(DATA, "test", server, disk, members=THREE, segment_bytes=segment_bytes)


def damage_the_write(disk):
    (path,) = [path for path in disk.paths() if WRITE in disk.content(path)]
    disk.put(path, disk.content(path).replace(WRITE, b"XXXXIOUS"))


@pytest.mark.parametrize("is_crash", [False, True], ids=["clean stop", "crash when idle"])
def test_a_damaged_last_write_is_repaired(is_crash):
    disks = {server: SimulatedDisk(server) for server in THREE}

    async def main():
        async with hosts() as cluster, cluster.client() as client:
            for server in THREE:
                await cluster.start(server, wal(server, disks[server]))
            await cluster.write(b"first")
            await client.transfer_leadership(1, GIVE_UP)
            await cluster.stop(2)
            await client.propose(WRITE, GIVE_UP)
            if is_crash:
                await asyncio.sleep(SEAL_SECONDS)
                disks[3].read_only = True  # so that the stop seals nothing
            await cluster.stop(3, 1)
            disks[3].crash()
            damage_the_write(disks[3])
            for server in (2, 3):
                await cluster.start(server, wal(server, disks[server]))
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.start(1, wal(1, disks[1]))
            assert await cluster.read() == [b"first", WRITE]

    simulate(main())


def test_only_an_idle_log_is_sealed_and_only_once():
    disk = SimulatedDisk()
    store = wal(1, disk)
    store.load()
    before = disk.calls["sync"]
    for index in (1, 2, 3):
        store.save(None, index, [Entry(1)])
        store.maintain()
    assert disk.calls["sync"] == before + 3
    for _ in range(3):
        store.maintain()
    assert disk.calls["sync"] == before + 4


@pytest.mark.parametrize("has_room", [True, False])
def test_a_full_segment_is_sealed_by_the_next_if_that_has_room(has_room):
    disk = SimulatedDisk()
    store = wal(1, disk, segment_bytes=1)
    store.load()
    store.save(HardState(1), 1, [Entry(1, data=WRITE)])
    if not has_room:
        disk.capacity = 0
    store.finish()
    damage_the_write(disk)
    assert (read_directory(disk, DATA).damage is not None) == has_room
