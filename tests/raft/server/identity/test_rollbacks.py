"""Older states of a directory that its mark does not reveal, under servers in simulated time."""

import asyncio
import os
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest

from raft import NoLeaderError, StorageError, Wal
from raft.cli import client_commands, command_line
from raft.cli.client_commands import CannotError
from raft.deterministic.loop import simulate
from raft.server.server import VERIFY_SECONDS
from raft.storage import original
from raft.system import fingerprints
from tests.raft.server.identity.hosts import SEVERAL_REDIALS, THREE, hosts, until
from tests.raft.server.identity.test_copied_directories import (
    MARK,
    found,
    is_copy,
    replace_directory,
    run_alone,
    start,
)
from tests.support.systems import linux_only


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def back_up_without_mark(directory, backup):
    shutil.copytree(directory, backup, ignore=shutil.ignore_patterns("original-*"))


def back_up_by_hard_links(directory, backup):
    shutil.copytree(directory, backup, copy_function=os.link)


async def restart(cluster, server):
    await cluster.stop(server)
    await start(cluster, server)
    await asyncio.sleep(SEVERAL_REDIALS)


def follower_and_others(cluster):
    (leader,) = cluster.leaders()
    first = leader.core.config.server
    follower, other = (server for server in THREE if server != first)
    return follower, first, other


@pytest.mark.parametrize(
    ("back_up", "idle_restarts"), [(back_up_without_mark, 2), (back_up_by_hard_links, 0)]
)
def test_a_peer_that_has_met_a_later_start_notices_a_backup(back_up, idle_restarts):
    async def main():
        async with hosts() as cluster:
            await found(cluster)
            restored, has_write, lacks_write = follower_and_others(cluster)
            for _ in range(idle_restarts):
                await restart(cluster, restored)
            await cluster.stop(restored)
            back_up(f"d{restored}", "backup")
            await start(cluster, restored)
            await asyncio.sleep(SEVERAL_REDIALS)

            await cluster.stop(lacks_write)
            await cluster.write(b"paid")
            await cluster.stop(restored, has_write)
            shutil.rmtree(f"d{restored}")
            Path("backup").rename(f"d{restored}")
            assert not is_copy(f"d{restored}")
            await start(cluster, restored, lacks_write)
            await asyncio.sleep(SEVERAL_REDIALS)
            assert not cluster.leaders()

            await start(cluster, has_write)
            assert await cluster.read() == [b"first", b"paid"]
            await until(lambda: not cluster[restored].status().forgotten)

    simulate(main())


def test_a_restart_takes_a_generation_although_its_address_is_never_logged():
    async def main():
        async with hosts() as cluster:
            await found(cluster)
            follower, leader, _ = follower_and_others(cluster)
            await cluster.stop(follower)
            await start(cluster, follower, advertise="127.0.0.1:9")
            await asyncio.sleep(SEVERAL_REDIALS)
            assert cluster[leader].core.configuration.address(follower) != "127.0.0.1:9"
            assert cluster[leader]._identity.disks.generations[follower] > 0

    simulate(main())


def test_a_peer_that_restarts_without_end_does_not_fill_the_file_of_disks(monkeypatch):
    monkeypatch.setattr("raft.storage.wal.MAX_SMALL_FILE_BYTES", 480)
    with closing(Wal("d1", "test", 1)) as store:
        store.load()
        for generation in range(1, 50):
            store.disks.supersede(2, generation, then=lambda: None)
        store.disks.remember_removal(3)
    assert Path("d1/disks").stat().st_size < 480
    with closing(Wal("d1", "test", 1)) as store:
        store.load()
        assert (store.disks.generations, store.disks.removed) == ({2: 49}, {3})


def test_no_generation_exceeds_the_commit_index_and_a_restart_costs_one_entry():
    """A higher one could be that of the disk's successor too, and the old disk would count."""

    async def main():
        async with hosts() as cluster:
            await found(cluster)
            follower, leader, _ = follower_and_others(cluster)
            cluster[leader]._own_disk.make_room_for_generations = lambda: None  # as release 0.19
            for _ in range(3):
                await restart(cluster, follower)
                generation = cluster[follower]._identity.disks.generation
                assert 0 < generation <= cluster[leader].core.commit_index

            del cluster[leader]._own_disk.make_room_for_generations
            await asyncio.sleep(SEVERAL_REDIALS)
            before = cluster[leader].core.commit_index
            await restart(cluster, follower)
            assert cluster[follower]._identity.disks.generation == before
            assert cluster[leader].core.commit_index == before + 1

    simulate(main())


def test_a_rollback_of_all_servers_names_the_step_that_ends_it(capsys, caplog):
    async def main():
        async with hosts() as cluster:
            await found(cluster)
            for server in THREE:
                await cluster.stop(server)
                back_up_without_mark(f"d{server}", f"backup{server}")
                await start(cluster, server)
                await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(*THREE)
            for server in THREE:
                replace_directory(f"backup{server}", f"d{server}")
            await start(cluster, *THREE)
            await asyncio.sleep(SEVERAL_REDIALS)
            async with cluster.client() as client:
                with pytest.raises(CannotError):
                    await client_commands.print_status(client, SEVERAL_REDIALS, check=True)
                with pytest.raises(NoLeaderError) as failure:
                    await client.propose(b"x", SEVERAL_REDIALS)
        return str(failure.value)

    async def read_new_cluster():
        async with hosts((3,)) as cluster:
            cluster.name = "rescued"
            await cluster.start(3, Wal("rescued", "rescued", 3), join=True)
            return await cluster.read()

    for told in (simulate(main()), capsys.readouterr().out, caplog.text):
        assert "run raft new-cluster on the directory with the newest log" in told
    rescue = "new-cluster backup3 --cluster rescued --data rescued --address 127.0.0.1:7003"
    assert command_line.main([*rescue.split(), "--accept-loss"]) == 0
    assert simulate(read_new_cluster()) == [b"first"]


@pytest.mark.parametrize("delay", [0, 2 * VERIFY_SECONDS], ids=["stopped at once", "left running"])
def test_a_backup_that_is_copied_over_a_running_server_stays_a_copy(delay):
    async def main():
        async with hosts((1,)) as cluster:
            await found(cluster)
            shutil.copytree("d1", "backup")
            await cluster.write(b"paid")
            await asyncio.sleep(SEVERAL_REDIALS)
            shutil.copytree("backup", "d1", dirs_exist_ok=True)
            await asyncio.sleep(delay)

    if delay:
        with pytest.raises(StorageError, match=f"{MARK} was deleted, moved or replaced"):
            simulate(main())
    else:
        simulate(main())
    assert is_copy("d1")


@pytest.mark.parametrize("pattern", ["original-witness*", "original-*"])
def test_a_running_server_replaces_its_deleted_witnesses(pattern):
    async def main():
        async with hosts((1,)) as cluster:
            await found(cluster)
            for path in Path("d1").glob(pattern):
                path.unlink()
            await asyncio.sleep(SEVERAL_REDIALS)

    simulate(main())
    assert not is_copy("d1")
    assert Path("d1", MARK).exists()


@linux_only("elsewhere, no inode number is reused")
def test_a_restore_that_reuses_the_inode_numbers_is_a_copy_without_birth_times(monkeypatch):
    monkeypatch.setattr(fingerprints, "_birth_time", lambda path: "unknown")
    run_alone()
    if not fingerprints._inode_generation(Path("d1", MARK)):
        pytest.skip("this file system has no generations")
    shutil.copytree("d1", "restored")
    mark = Path("d1", MARK).read_text()
    for witness in original.WITNESS_NAMES:
        old, new = (Path(directory, witness).stat().st_ino for directory in ("d1", "restored"))
        mark = re.sub(rf"inode {old}\b", f"inode {new}", mark)
    Path("restored", MARK).write_text(mark)
    assert is_copy("restored")
