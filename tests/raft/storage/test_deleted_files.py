"""A log notices that its files were deleted, moved or replaced while it was open."""

import asyncio
import shutil
from contextlib import closing

import pytest

from raft import Config, Member, Register, ServerConfig
from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry
from raft.deterministic.loop import simulate
from raft.storage import StorageError, Wal
from raft.testing.disk import SimulatedDisk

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
