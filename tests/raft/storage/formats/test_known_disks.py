"""Disk IDs: which ones a server stores, and how it handles damage to them."""

from __future__ import annotations

from pathlib import Path

from raft.core.messages import ServerId
from raft.storage import Wal
from raft.storage.formats.known_disks import RECORD, KnownDisks, decode
from raft.testing.disk import SimulatedDisk

ONE, TWO, THREE = ServerId(1), ServerId(2), ServerId(3)
HOME = Path("/data")
FILE = HOME / "disks"


def opened(disk: SimulatedDisk) -> KnownDisks:
    disk.kill()
    wal = Wal(HOME, "test", ONE, disk)
    wal.load()
    return wal.disks


def test_each_new_disk_has_a_number_and_keeps_it() -> None:
    disk = SimulatedDisk(1)
    number = opened(disk).mine
    assert number
    assert opened(disk).mine == number
    assert opened(SimulatedDisk(2)).mine != number


def test_a_peers_first_disk_id_is_remembered() -> None:
    disk = SimulatedDisk()
    known = opened(disk)
    known.meet(TWO, 7)
    known.meet(TWO, 8)
    known.meet(THREE, 0)  # It has no disk ID.
    assert opened(disk).others == {TWO: 7}


def test_a_disk_counts_as_lost_until_its_replacement_is_complete() -> None:
    disk = SimulatedDisk()
    known = opened(disk)
    assert not known.has_lost(known.mine)
    assert not known.has_lost(0), "the other one has never met it"
    assert known.has_lost(known.mine + 1)
    known.complete_it()
    assert not known.has_lost(known.mine + 1)
    assert not opened(disk).has_lost(known.mine + 1)


def test_a_store_without_a_number_has_lost_nothing() -> None:
    assert not KnownDisks().has_lost(7)


def test_damage_does_not_make_a_used_disk_look_new() -> None:
    """The server would give no vote for a while, though it has forgotten nothing."""
    disk = SimulatedDisk()
    known = opened(disk)
    known.meet(TWO, 7)
    known.meet(THREE, 8)
    disk.flip(FILE, 3)
    disk.flip(FILE, RECORD * 8 + 3)
    found = opened(disk)
    assert found.mine not in (0, known.mine)
    assert not found.has_lost(known.mine)
    assert found.others == {THREE: 8}
    disk.kill()
    disk.remove(FILE)
    assert not opened(disk).has_lost(known.mine), "a log from before there was such a file"


def test_only_intact_records_are_decoded() -> None:
    known = KnownDisks(5, {TWO: 7}, complete=True)
    data = known.encode()
    found = decode(data + b"half a record")
    assert (found.mine, found.others, found.complete) == (5, {TWO: 7}, True)
    assert decode(b"").mine == 0


def test_generations_and_a_replaced_id_survive_restarts() -> None:
    disk = SimulatedDisk()
    known = opened(disk)
    known.meet(TWO, 7)
    known.meet_again(TWO, 8)
    known.supersede(TWO, 20)
    known.supersede(TWO, 30)
    known.begin_generation(40)
    for _ in range(2):  # the first restart rewrites the file
        found = opened(disk)
        assert (found.others, found.generations, found.generation) == ({TWO: 8}, {TWO: 30}, 40)
