"""A log notices that its files were deleted, moved or replaced while it was open."""

import asyncio
import errno
import os
import shutil
from contextlib import closing

import pytest

from raft import Config, Member, Register, ServerConfig
from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry
from raft.deterministic.loop import simulate
from raft.storage import StorageError, Wal
from raft.storage.disk import RealDisk
from raft.storage.faulty import FaultyDisk
from raft.testing.disk import SimulatedDisk
from tests.support.systems import linux_only

ENTRY = Entry(1, data=b"x" * 600)
SEGMENT_BYTES = 1024
LAST_INDEX = 4


@pytest.fixture
def wal(tmp_path):
    """An open log with a snapshot, and an entry in each of several segments."""
    with closing(Wal(tmp_path / "data", "demo", 1, segment_bytes=SEGMENT_BYTES)) as wal:
        wal.load()
        for index in range(1, LAST_INDEX + 1):
            wal.save(None, index, [ENTRY])
        wal.save(None, 0, [], Snapshot(1, 1, Configuration((1,)), b"state"))
        wal.verify()
        yield wal


def restore_backup(directory):
    backup = shutil.copytree(directory, directory.with_name("backup"))
    shutil.rmtree(directory)
    backup.rename(directory)


def swap_for_copy(directory):
    copy = shutil.copytree(directory, directory.with_name("copy"))
    directory.rename(directory.with_name("old"))
    directory.symlink_to(copy)


def delete_newest_segment(directory):
    max(directory.glob("log-*")).unlink()


@pytest.mark.parametrize(
    "damage", [shutil.rmtree, restore_backup, swap_for_copy, delete_newest_segment]
)
@pytest.mark.parametrize("entry", [Entry(1), ENTRY], ids=["same segment", "next segment"])
def test_no_save_to_a_deleted_file_succeeds(wal, damage, entry):
    damage(wal.path)
    for _ in range(2):
        with pytest.raises(StorageError, match=r"log-4 was deleted, moved or replaced"):
            wal.save(None, LAST_INDEX + 1, [entry])


@pytest.mark.parametrize("name", ["", "vote", "disks", "log-2", "log-4", "snapshot-1"])
def test_verify_names_what_was_moved_away(wal, name, tmp_path):
    (wal.path / name).rename(tmp_path / "elsewhere")
    with pytest.raises(StorageError, match=f"{name or 'data'} was deleted, moved or replaced"):
        wal.verify()


def test_no_vote_is_saved_to_a_replaced_file(wal, tmp_path):
    shutil.copy(wal.path / "vote", tmp_path / "copy")
    (tmp_path / "copy").replace(wal.path / "vote")
    with pytest.raises(StorageError, match="vote was deleted, moved or replaced"):
        wal.save(HardState(2, 1), 0, [])


def test_a_directory_may_move_behind_a_link(wal, tmp_path):
    wal.path.symlink_to(wal.path.rename(tmp_path / "elsewhere"))
    wal.save(None, LAST_INDEX + 1, [ENTRY])
    wal.verify()
    assert (tmp_path / "elsewhere" / f"log-{LAST_INDEX + 1}").exists()


def test_an_idle_server_stops_when_a_file_is_deleted():
    async def main():
        wal = Wal("/data", "demo", 1, disk := SimulatedDisk())
        config = ServerConfig(Config(1, (1,)), "demo", b"s" * 32, "127.0.0.1:7001")
        async with Member(config, wal, Register()):
            await asyncio.sleep(10)
            disk.remove(wal.path / "vote")
            await asyncio.sleep(10)

    with pytest.raises(StorageError, match="vote was deleted"):
        simulate(main())


@pytest.fixture
def _windows_drive_under_wsl(monkeypatch):
    """Make ``fstat`` fail for a file that has been renamed since it was opened."""
    real_open, real_fstat = os.open, os.fstat
    opened_as = {}

    def name_of(file):
        return os.readlink(f"/proc/self/fd/{file}")

    def open_and_record(*args, **options):
        file = real_open(*args, **options)
        opened_as[file, real_fstat(file).st_ino] = name_of(file)
        return file

    def fstat(file):
        status = real_fstat(file)
        if opened_as.get((file, status.st_ino)) not in (None, name_of(file)):
            raise OSError(errno.ENOENT, os.strerror(errno.ENOENT))
        return status

    monkeypatch.setattr(os, "open", open_and_record)
    monkeypatch.setattr(os, "fstat", fstat)


@linux_only("the mock reads /proc")
@pytest.mark.usefixtures("_windows_drive_under_wsl")
@pytest.mark.parametrize(
    "make_disk", [RealDisk, lambda: FaultyDisk(pytest.fail)], ids=["real", "lab"]
)
def test_only_a_swap_stops_a_log_where_a_rename_breaks_descriptors(tmp_path, make_disk):
    with closing(Wal(tmp_path / "data", "demo", 1, make_disk())) as wal:
        wal.load()
        wal.save(HardState(1, 1), 1, [ENTRY])
        wal.verify()
        swap_for_copy(wal.path)
        with pytest.raises(StorageError, match="was deleted, moved or replaced"):
            wal.verify()


def test_a_check_that_cannot_be_made_stops_no_save(wal, monkeypatch):
    def fstat(file):
        raise OSError(errno.ENOMEM, os.strerror(errno.ENOMEM))

    with monkeypatch.context() as patch:
        patch.setattr(os, "fstat", fstat)
        wal.save(HardState(2, 1), LAST_INDEX + 1, [Entry(2)])
        wal.verify()


def test_a_relative_directory_outlives_the_working_directory(tmp_path, monkeypatch):
    former = tmp_path / "former"
    former.mkdir()
    monkeypatch.chdir(former)
    with closing(Wal("../data", "demo", 1)) as wal:
        wal.load()
        monkeypatch.chdir(tmp_path)
        former.rmdir()
        wal.save(None, 1, [ENTRY])
        wal.verify()
