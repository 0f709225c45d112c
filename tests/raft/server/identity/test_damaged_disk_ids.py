"""Damage to the file ``disks`` in a cluster of two, where no server can recover."""

import asyncio
import shutil
from pathlib import Path

import pytest

from raft.deterministic.loop import simulate
from raft.storage.formats.known_disks import NAME, RECORD
from raft.storage.original import MARK_NAME
from tests.raft.server.identity.hosts import SEVERAL_REDIALS, hosts
from tests.raft.server.identity.test_copied_directories import found, start

TWO = (1, 2)
DIRECTORY = Path("d1")
MISSING = "disks is missing"
WITHOUT_MARK = shutil.ignore_patterns(MARK_NAME)


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


async def restart_both(cluster):
    await cluster.stop(*TWO)
    for server in TWO:
        await start(cluster, server)
    await asyncio.sleep(SEVERAL_REDIALS)


def flip_a_bit(path, record):
    data = bytearray(path.read_bytes())
    data[record * RECORD + RECORD // 2] ^= 1
    path.write_bytes(data)


async def found_and_stop():
    """Leave two directories whose disks have each taken a generation."""
    async with hosts(TWO) as cluster:
        await found(cluster)
        await restart_both(cluster)


async def read_after_start():
    async with hosts(TWO) as cluster:
        for server in TWO:
            await start(cluster, server)
        return await cluster.read()


def test_the_cluster_runs_whichever_record_is_damaged(tmp_path, monkeypatch):
    original = tmp_path / "original"
    original.mkdir()
    monkeypatch.chdir(original)
    simulate(found_and_stop())
    for record in range((DIRECTORY / NAME).stat().st_size // RECORD):
        moved = shutil.copytree(original, tmp_path / f"record-{record}", ignore=WITHOUT_MARK)
        monkeypatch.chdir(moved)
        flip_a_bit(DIRECTORY / NAME, record)
        assert simulate(read_after_start()) == [b"first"]


def test_the_log_names_a_missing_file(caplog):
    async def start_one():
        async with hosts(TWO) as cluster:
            await start(cluster, 1)

    simulate(found_and_stop())
    assert MISSING not in caplog.text
    (DIRECTORY / NAME).unlink()
    simulate(start_one())
    assert MISSING in caplog.text
