"""Real data directories that are copied, restored and moved, under servers in simulated time."""

import asyncio
import errno
import shutil
from contextlib import closing
from pathlib import Path

import pytest

from raft import Config, NoLeaderError, Raft, StorageError, Wal
from raft.cli import client_commands, command_line
from raft.cli.client_commands import CannotError
from raft.core.log import HardState
from raft.deterministic.loop import simulate
from raft.server.identity.restored import can_recover
from raft.server.server import VERIFY_SECONDS
from raft.storage import original
from raft.storage.base import Recovered
from raft.storage.disk import RealDisk
from raft.storage.formats.known_disks import KnownDisks
from raft.storage.reading import read_directory
from tests.raft.server.identity.hosts import (
    ELSEWHERE,
    SECRET,
    SEVERAL_REDIALS,
    THREE,
    hosts,
    until,
)

MARK, WITNESS = "original-mark", "original-witness"
SEGMENT_BYTES = 8192


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def wal(server, prefix="d"):
    return Wal(f"{prefix}{server}", "test", server, members=THREE, segment_bytes=SEGMENT_BYTES)


async def start(cluster, *servers, prefix="d", **options):
    return [await cluster.start(server, wal(server, prefix), **options) for server in servers]


async def found(cluster):
    servers = await start(cluster, *cluster.founders)
    await cluster.write(b"first")
    await asyncio.sleep(SEVERAL_REDIALS)
    return servers


def files(directory):
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def is_copy(directory):
    return original.is_copy(RealDisk(), read_directory(RealDisk(), Path(directory)))


def replace_directory(backup, directory):
    shutil.rmtree(directory)
    shutil.copytree(backup, directory)


def overwrite_files(backup, directory):
    for path in directory.glob("log-*"):
        path.unlink()
    shutil.copytree(backup, directory, dirs_exist_ok=True)


@pytest.mark.parametrize("restore", [replace_directory, overwrite_files])
@pytest.mark.parametrize("is_live", [False, True], ids=["stopped", "live"])
def test_a_member_on_a_backup_loses_no_write(restore, is_live, tmp_path):
    async def main():
        async with hosts() as cluster:
            await found(cluster)
            if not is_live:
                await cluster.stop(3)
            shutil.copytree("d3", "backup")
            if not is_live:
                await start(cluster, 3)
            await cluster.stop(2)
            await cluster.write(b"paid")
            await cluster.stop(1, 3)
            restore(tmp_path / "backup", tmp_path / "d3")
            await start(cluster, 2, 3)
            await asyncio.sleep(SEVERAL_REDIALS)
            await start(cluster, 1)
            assert await cluster.read() == [b"first", b"paid"]

            await until(lambda: not cluster[3].status().forgotten)
            await cluster.stop(1, 3)
            await start(cluster, 3)
            await cluster.write(b"server 3 is an original again")

    simulate(main())


@pytest.mark.parametrize("is_idle", [False, True], ids=["busy", "idle"])
def test_a_live_backup_that_is_copied_over_a_crashed_server_is_noticed(
    is_idle, tmp_path, monkeypatch
):
    monkeypatch.setattr(Wal, "finish", lambda _: None)  # as after kill -9

    async def main():
        async with hosts((1,)) as cluster:
            await found(cluster)
            if not is_idle:
                await cluster.write(b"second")
            shutil.copytree("d1", "backup")
            await cluster.write(b"paid")
            if not is_idle:
                await asyncio.sleep(VERIFY_SECONDS)
            await cluster.stop(1)

    simulate(main())
    assert not is_copy("d1")
    overwrite_files(tmp_path / "backup", tmp_path / "d1")
    assert is_copy("d1")


@pytest.mark.parametrize("renames", [0, 1])
def test_a_renewal_that_ends_early_leaves_a_true_mark(renames):
    class Fails(RealDisk):
        renames_left = None

        def rename(self, old, new):
            if self.renames_left == 0:
                raise OSError(errno.EIO, "power cut")
            if self.renames_left:
                self.renames_left -= 1
            super().rename(old, new)

    disk = Fails()
    with closing(Wal("d1", "test", 1, disk)) as store:
        store.distrust_copies(lambda *_: False)
        store.load()
        disk.renames_left = renames
        store.save(HardState(1), 0, ())
    assert not is_copy("d1")
    assert is_copy(shutil.copytree("d1", "backup"))


def test_a_peer_under_another_spelling_of_its_address_has_not_moved():
    addresses = tuple((server, f"127.0.0.1:700{server}") for server in THREE)
    config = Config(3, THREE, addresses=addresses)
    stored = Recovered(HardState(), (), None)
    assert can_recover(config, {2: "localhost:7002"}, stored, KnownDisks())
    assert not can_recover(config, {2: "localhost:7012"}, stored, KnownDisks())
    assert not can_recover(config, {2: "127.0.0.2:7002"}, stored, KnownDisks())


@pytest.mark.parametrize("founders", [(1,), (1, 2), THREE], ids=str)
def test_a_copied_cluster_starts_only_once_its_move_is_confirmed(founders, tmp_path):
    async def main():
        async with hosts(founders) as cluster:
            await found(cluster)
            await cluster.stop(*founders)
            for server in founders:
                copy = shutil.copytree(f"d{server}", tmp_path / f"copy{server}")
                before = files(copy)
                with closing(wal(server, "copy")) as store, pytest.raises(StorageError) as refusal:
                    await cluster.start(server, store, ports=ELSEWHERE)
                assert files(copy) == before
                assert f"delete {copy / MARK}," in str(refusal.value)
                assert "raft new-cluster" in str(refusal.value)
                (copy / MARK).unlink()
            await start(cluster, *founders, prefix="copy", ports=ELSEWHERE)
            assert await cluster.read(ELSEWHERE) == [b"first"]

    simulate(main())


def test_a_false_alarm_on_every_server_loses_nothing(tmp_path, capsys, caplog):
    async def main():
        async with hosts() as cluster:
            await found(cluster)
            await cluster.stop(*THREE)
            for server in THREE:
                shutil.copytree(f"d{server}", f"copy{server}")
            await start(cluster, *THREE, prefix="copy")
            await asyncio.sleep(SEVERAL_REDIALS)
            assert not cluster.leaders()
            async with Raft(cluster.addresses(), cluster.name, SECRET) as client:
                with pytest.raises(CannotError):
                    await client_commands.print_status(client, SEVERAL_REDIALS, check=True)
                with pytest.raises(NoLeaderError, match="is a copy") as failure:
                    await client.propose(b"x", SEVERAL_REDIALS)
                assert f"delete {tmp_path / 'copy1' / MARK}," in str(failure.value)
                assert "longer timeout" not in failure.value.advice
            await cluster.stop(1, 2)
            for server in (1, 2):
                (tmp_path / f"copy{server}" / MARK).unlink()
            await start(cluster, 1, 2, prefix="copy")
            assert await cluster.read() == [b"first"]
            await until(lambda: not cluster[3].status().forgotten)
            assert not cluster[3].status().problems

    simulate(main())
    for told in (capsys.readouterr().out, caplog.text):
        assert f"delete {tmp_path / 'copy1' / MARK}," in told
        assert "lost its disk" not in told


def run_alone():
    """Start and stop the only server of a cluster, which refuses to run on a copy."""

    async def main():
        async with hosts((1,)) as cluster:
            with closing(wal(1)) as store:
                await cluster.start(1, store)
                await cluster.write(b"x")
                await cluster.stop(1)

    simulate(main())


def copy_in_place(directory):
    shutil.copytree(directory.rename("aside"), directory)


def test_renaming_and_changing_permissions_make_no_copy(tmp_path):
    run_alone()
    (tmp_path / "d1").rename("elsewhere")
    for path in (tmp_path / "elsewhere").iterdir():
        path.chmod(0o640)
    (tmp_path / "d1").symlink_to("elsewhere")
    run_alone()


def test_a_move_under_a_release_without_marks_raises_no_alarm(tmp_path, monkeypatch):
    run_alone()
    copy_in_place(tmp_path / "d1")
    with monkeypatch.context() as downgrade, closing(wal(1)) as store:
        downgrade.setattr("raft.storage.original.tagged", lambda salt: salt)
        store.load()
    run_alone()


def test_a_program_that_opens_a_copy_does_not_confirm_it(tmp_path):
    run_alone()
    copy_in_place(tmp_path / "d1")
    with closing(wal(1)) as store:
        store.save(HardState(store.load().hard_state.term + 1), 0, ())
    with pytest.raises(StorageError, match="is a copy"):
        run_alone()


@pytest.mark.parametrize("name", [MARK, WITNESS])
def test_a_users_file_is_not_overwritten(name, tmp_path):
    (tmp_path / "d1").mkdir()
    (tmp_path / "d1" / name).write_bytes(b"\x89PNG")
    with pytest.raises(StorageError, match=f"{name}: no server wrote this file"):
        run_alone()
    assert files(tmp_path / "d1") == {name: b"\x89PNG"}


def test_inspect_mentions_a_copy(capsys):
    run_alone()
    shutil.copytree("d1", "backup")
    for directory, is_mentioned in (("d1", False), ("backup", True)):
        assert command_line.main(["inspect", directory]) == 0
        assert ("the directory is a copy" in capsys.readouterr().out) == is_mentioned
