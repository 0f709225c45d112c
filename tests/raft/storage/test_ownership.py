"""A server removes, renames and replaces only its own files in its data directory."""

import gzip
import os
from contextlib import closing

import pytest

from raft.cli import command_line
from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry
from raft.storage import StorageError, Wal
from raft.storage.disk import RealDisk

TEXT = "Notes, not Raft's: café\n".encode() * 40
BINARY = gzip.compress(TEXT, mtime=0)


def opened(directory, server=1):
    return closing(Wal(directory, "test", server, members=(1, 2, 3), segment_bytes=512))


def snapshot(index):
    return Snapshot(index, 1, Configuration((1, 2, 3)), b"state")


def files(directory):
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def fill(directory):
    with opened(directory) as wal:
        wal.load()
        wal.save(HardState(1), 1, [Entry(1)] * 3, None)
        wal.save(None, 0, [], snapshot(2))


def test_other_files_survive_starts_and_compaction(tmp_path):
    mine = dict.fromkeys(["thesis.tmp", "log-old.tmp", "damaged-notes", "log-01"], TEXT)
    for name, content in mine.items():
        (tmp_path / name).write_bytes(content)
    fill(tmp_path)
    backups = {"snapshot-2024": BINARY, "snapshot-2025": (tmp_path / "snapshot-2").read_bytes()}
    for name, content in backups.items():
        (tmp_path / name).write_bytes(content)
    with opened(tmp_path) as wal:
        assert wal.load().snapshot == snapshot(2)
        wal.save(None, 0, [], snapshot(3))
    after = files(tmp_path)
    assert {name: after.get(name) for name in mine | backups} == mine | backups
    assert "snapshot-2" not in after


@pytest.mark.parametrize(
    ("name", "content", "in_use"),
    [
        *((name, TEXT, False) for name in ("vote", "disks", "log-1", "snapshot-1")),
        *((name, BINARY, False) for name in ("vote", "disks", "snapshot-1")),
        *((name, TEXT, True) for name in ("log-20240131", "snapshot-7")),
    ],
    ids=lambda value: {TEXT: "text", BINARY: "binary"}.get(value),
)
def test_a_foreign_file_with_a_reserved_name_stops_the_start(tmp_path, name, content, in_use):
    if in_use:
        fill(tmp_path)
    (tmp_path / name).write_bytes(content)
    before = files(tmp_path)
    with opened(tmp_path) as wal, pytest.raises(StorageError, match=f"{name}: no server wrote"):
        wal.load()
    assert files(tmp_path) == before


def test_a_sector_of_text_in_a_segment_is_damage(tmp_path):
    with closing(Wal(tmp_path, "test", 1, segment_bytes=8192)) as wal:
        wal.load()
    with (tmp_path / "log-1").open("r+b") as log:
        log.write(b"text" * 1024)
    with opened(tmp_path) as wal:
        assert wal.load().hard_state.recovering
    assert (tmp_path / "damaged-log-1").exists()


def test_another_servers_unfinished_file_stays(tmp_path):
    fill(tmp_path)
    (tmp_path / "log-2.tmp").write_bytes(b"raft-log")
    before = files(tmp_path)
    with opened(tmp_path, 2) as wal, pytest.raises(StorageError, match="belongs to server 1"):
        wal.load()
    assert files(tmp_path) == before


def test_a_damaged_file_does_not_replace_one_that_was_set_aside(tmp_path):
    fill(tmp_path)
    (tmp_path / "damaged-snapshot-2").write_bytes(b"first")
    (tmp_path / "snapshot-2").write_bytes(b"\0second")
    with opened(tmp_path) as wal:
        wal.load()
    after = files(tmp_path)
    assert (after["damaged-snapshot-2"], after["damaged-snapshot-2.2"]) == (b"first", b"\0second")


@pytest.mark.parametrize("name", ["vote", "disks", "founders"])
def test_a_huge_file_is_refused_without_reading_it(tmp_path, name):
    fill(tmp_path)
    (tmp_path / name).touch()
    os.truncate(tmp_path / name, 2 * 1024**3)
    if name == "disks":  # only a server reads it
        with opened(tmp_path) as wal, pytest.raises(StorageError, match="the limit is 1 MiB"):
            wal.load()
    else:
        assert command_line.main(["inspect", str(tmp_path)]) == 2


def test_a_log_that_does_not_fit_into_memory_is_refused(tmp_path, monkeypatch, capsys):
    def fail(self, file):
        raise MemoryError

    fill(tmp_path)
    monkeypatch.setattr(RealDisk, "read", fail)
    assert command_line.main(["inspect", str(tmp_path)]) == 2
    assert "do not fit into memory" in capsys.readouterr().err
