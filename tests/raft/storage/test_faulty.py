"""The disk of a server in lockstep: what each fault does, and what a power cut loses."""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Callable
from pathlib import Path

import pytest

from raft.clock import VirtualClock
from raft.core.log import HardState
from raft.core.messages import Entry, EntryKind, ServerId
from raft.deterministic.loop import DeterministicLoop, simulate
from raft.storage.base import StorageError
from raft.storage.disk import put_file, write_all
from raft.storage.faulty import FaultyDisk
from raft.storage.wal import Wal
from raft.testing.mutants.store import STORE_MUTANTS


class PowerIsOff(Exception):
    """Stands in for the end of the process."""


def turn_off() -> None:
    raise PowerIsOff


@pytest.fixture
def disk() -> FaultyDisk:
    return FaultyDisk(turn_off)


@pytest.fixture
def cut(disk: FaultyDisk) -> Callable[[], None]:
    def cut() -> None:
        with pytest.raises(PowerIsOff):
            disk.cut_power()

    return cut


Cut = Callable[[], None]


def durable(disk: FaultyDisk, path: Path, content: bytes) -> int:
    return put_file(disk, path, content)


# --- Power cuts --------------------------------------------------------------------------------


def test_a_power_cut_loses_unsynced_writes(disk: FaultyDisk, tmp_path: Path, cut: Cut) -> None:
    file = durable(disk, tmp_path / "file", b"before")
    write_all(disk, file, b"BEF", 0)
    write_all(disk, file, b"ORE and after", 3)
    write_all(disk, file, b"far", 40)
    assert (tmp_path / "file").read_bytes()[:16] == b"BEFORE and after"
    cut()
    assert (tmp_path / "file").read_bytes() == b"before"


def test_a_power_cut_keeps_synced_writes(disk: FaultyDisk, tmp_path: Path, cut: Cut) -> None:
    file = durable(disk, tmp_path / "file", b"before")
    write_all(disk, file, b"BEFORE", 0)
    disk.sync(file)
    write_all(disk, file, b" and after", 6)
    disk.sync(file)
    write_all(disk, file, b" it all", 16)
    disk.close(file)
    cut()
    assert (tmp_path / "file").read_bytes() == b"BEFORE and after"


def test_names_are_durable_when_the_directory_was_synced(
    disk: FaultyDisk, tmp_path: Path, cut: Cut
) -> None:
    for name in ("kept", "replaced", "removed"):
        durable(disk, tmp_path / name, name.encode())
    new = disk.create(tmp_path / "new")
    write_all(disk, new, b"new", 0)
    disk.sync(new)
    disk.rename(tmp_path / "new", tmp_path / "replaced")
    disk.remove(tmp_path / "removed")
    assert sorted(disk.names(tmp_path)) == ["kept", "replaced"]
    cut()
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {
        name: name.encode() for name in ("kept", "replaced", "removed")
    }


def test_synced_names_stay(disk: FaultyDisk, tmp_path: Path, cut: Cut) -> None:
    durable(disk, tmp_path / "a", b"1")
    durable(disk, tmp_path / "a", b"2")
    durable(disk, tmp_path / "b", b"3")
    disk.remove(tmp_path / "b")
    disk.sync_directory(tmp_path)
    cut()
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {"a": b"2"}


# --- Faults ------------------------------------------------------------------------------------


def test_a_full_disk_takes_nothing_new_and_loses_nothing(disk: FaultyDisk, tmp_path: Path) -> None:
    file = durable(disk, tmp_path / "file", b"12345\0\0\0")
    disk.rig(0.0, full=True, fail_sync=False, tear=False)
    for place in (5, 7):  # where zeros keep room for what will come, and beyond the end
        with pytest.raises(OSError) as caught:
            disk.write_at(file, b"xy", place)
        assert caught.value.errno == errno.ENOSPC
    write_all(disk, file, b"abc", 2)
    assert disk.read(file) == b"12abc\0\0\0"
    disk.rig(0.0, full=False, fail_sync=False, tear=False)
    write_all(disk, file, b"more", 5)
    assert disk.read(file) == b"12abcmore"


def test_data_of_a_failed_fsync_is_lost_although_later_ones_succeed(
    disk: FaultyDisk, tmp_path: Path, cut: Cut
) -> None:
    file = durable(disk, tmp_path / "file", b"12345")
    write_all(disk, file, b"67", 5)
    disk.rig(0.0, full=False, fail_sync=True, tear=False)
    with pytest.raises(OSError) as caught:
        disk.sync(file)
    assert caught.value.errno == errno.EIO
    write_all(disk, file, b"89", 7)
    disk.sync(file)  # it fails once
    assert disk.read(file) == b"123456789"
    cut()
    assert (tmp_path / "file").read_bytes() == b"12345\0\x0089"


def test_the_power_fails_in_the_middle_of_the_next_write(disk: FaultyDisk, tmp_path: Path) -> None:
    file = durable(disk, tmp_path / "file", b"12345")
    write_all(disk, file, b"lost", 5)
    disk.rig(0.0, full=False, fail_sync=False, tear=True)
    with pytest.raises(PowerIsOff):
        disk.write_at(file, b"abcdef", 5)
    assert (tmp_path / "file").read_bytes() == b"12345abc"


@pytest.mark.parametrize(
    ("rate", "in_order_after", "seconds"),
    [(2.0, None, 1800.0), (0.0, 60.0, 60.0), (2.0, 60.0, 60.0)],
    ids=["slow by its clock", "never done while time is frozen", "not once it is in order"],
)
def test_a_slow_disk_delays_in_cluster_time(
    disk: FaultyDisk, tmp_path: Path, rate: float, in_order_after: float | None, seconds: float
) -> None:
    file = durable(disk, tmp_path / "file", b"12345")

    async def sync() -> float:
        machine = asyncio.get_running_loop()
        assert isinstance(machine, DeterministicLoop)
        done = asyncio.Event()
        disk.follow(VirtualClock(rate=rate))
        disk.rig(3600.0, full=False, fail_sync=False, tear=False)
        machine.run_in_background(lambda: disk.sync(file), done.set)
        if in_order_after is not None:
            machine.call_later(in_order_after, disk.rig, 0.0, False, False, False)
        await done.wait()
        return machine.time()

    assert simulate(sync()) == pytest.approx(seconds)


@pytest.mark.parametrize(("after", "left"), [(5.0, b"12345"), (15.0, b"1234567")])
def test_a_power_cut_loses_a_slow_sync_in_progress(
    disk: FaultyDisk, tmp_path: Path, cut: Cut, after: float, left: bytes
) -> None:
    file = durable(disk, tmp_path / "file", b"12345")

    async def sync() -> None:
        machine = asyncio.get_running_loop()
        assert isinstance(machine, DeterministicLoop)
        disk.follow(VirtualClock())
        disk.rig(10.0, full=False, fail_sync=False, tear=False)
        write_all(disk, file, b"67", 5)
        machine.run_in_background(lambda: disk.sync(file), lambda: None)
        await asyncio.sleep(after)

    simulate(sync())
    cut()
    assert (tmp_path / "file").read_bytes() == left


def test_a_sync_on_the_loop_completes_the_slow_one_before_it(
    disk: FaultyDisk, tmp_path: Path, cut: Cut
) -> None:
    file, other = (durable(disk, tmp_path / name, b"12345") for name in ("file", "other"))

    async def sync() -> None:
        machine = asyncio.get_running_loop()
        assert isinstance(machine, DeterministicLoop)
        disk.follow(VirtualClock())
        disk.rig(10.0, full=False, fail_sync=False, tear=False)
        write_all(disk, file, b"67", 5)
        machine.run_in_background(lambda: disk.sync(file), lambda: None)
        disk.sync(other)

    simulate(sync())
    cut()
    assert (tmp_path / "file").read_bytes() == b"1234567"


# --- What a log makes of it ----------------------------------------------------------------------

ENTRY = Entry(1, EntryKind.COMMAND, b"x=1")
NEXT = Entry(1, EntryKind.COMMAND, b"x=2")


def opened(kind: type[Wal], home: Path, disk: FaultyDisk | None) -> Wal:
    return kind(home, "demo", ServerId(1), disk)


def test_saves_survive_a_power_cut_only_with_fsync(tmp_path: Path) -> None:
    for name, kind, kept in (
        ("sound", Wal, (ENTRY, NEXT)),
        ("broken", STORE_MUTANTS["fsync-skipped"], (ENTRY,)),
    ):
        home = tmp_path / name
        wal = opened(Wal, home, None)
        wal.load()
        wal.save(HardState(1, 1), 1, [ENTRY])
        wal.close()
        disk = FaultyDisk(turn_off)
        wal = opened(kind, home, disk)
        wal.load()
        wal.save(None, 2, [NEXT])
        with pytest.raises(PowerIsOff):
            disk.cut_power()
        wal.close()
        wal = opened(Wal, home, None)
        assert wal.load().entries == kept
        wal.close()


def test_a_torn_write_is_dropped(tmp_path: Path) -> None:
    disk = FaultyDisk(turn_off)
    wal = opened(Wal, tmp_path, disk)
    wal.load()
    wal.save(HardState(1, 1), 1, [ENTRY])
    disk.rig(0.0, full=False, fail_sync=False, tear=True)
    with pytest.raises(PowerIsOff):
        wal.save(None, 2, [NEXT])
    wal.close()
    wal = opened(Wal, tmp_path, None)
    assert wal.load().entries == (ENTRY,)
    assert wal.dropped_tail > 0
    wal.close()


def test_a_log_on_a_failing_disk_stops(tmp_path: Path) -> None:
    disk = FaultyDisk(turn_off)
    wal = opened(Wal, tmp_path, disk)
    wal.load()
    disk.rig(0.0, full=False, fail_sync=True, tear=False)
    with pytest.raises(StorageError, match="Input/output error"):
        wal.save(HardState(1, 1), 1, [ENTRY])
    with pytest.raises(StorageError, match="failed before"):
        wal.save(HardState(2, 1), 1, [ENTRY])
    wal.close()
