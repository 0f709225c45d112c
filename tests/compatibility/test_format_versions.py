"""A data directory of a newer format version is refused.

``raft.storage.formats.versions`` has the rules, and ``test_shapes.py`` says when a version rises.
"""

import dataclasses
from contextlib import closing

import pytest

from raft.cli import command_line
from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry
from raft.storage import StorageError, Wal
from raft.storage.disk import RealDisk
from raft.storage.formats import log_file, snapshot_file, vote_file
from raft.storage.formats.checksums import flip
from raft.storage.reading import read_directory

FORMATS = {"log": log_file, "snapshot": snapshot_file, "vote": vote_file}


def write(directory):
    with closing(Wal(directory, "test", 1, segment_bytes=512)) as wal:
        wal.load()
        wal.save(HardState(1, 1), 1, [Entry(1)] * 3)
        wal.save(None, 0, [], Snapshot(2, 1, Configuration((1, 2, 3)), b"state"))


def files(directory):
    return {path.name: path.read_bytes() for path in directory.iterdir()}


@pytest.mark.parametrize("name", FORMATS)
def test_a_newer_version_is_refused_and_no_byte_changes(name, tmp_path, monkeypatch, capsys):
    module, directory = FORMATS[name], tmp_path / "data"
    newer = module.VERSION + 1
    with monkeypatch.context() as future:
        future.setattr(module, "VERSION", newer)
        if module is log_file:
            encode = log_file.encode_header
            future.setattr(
                "raft.storage.wal.encode_header",
                lambda header: encode(dataclasses.replace(header, version=newer)),
            )
        write(directory)
    (directory / "log-2.tmp").write_bytes(b"raft-log")
    before = files(directory)
    message = f"format version {newer}; this program reads {newer - 1}. A newer release wrote"
    # With two other members, mere damage would start a recovery.
    wal = Wal(directory, "test", 1, members=(1, 2, 3))
    with closing(wal), pytest.raises(StorageError, match=rf"/{name}(-\d+)?: {message}"):
        wal.load()
    assert command_line.main(["inspect", str(directory)]) == 2
    rescue = ["--cluster", "new", "--address", "127.0.0.1:7001", "--accept-loss", "--data"]
    assert command_line.main(["new-cluster", str(directory), *rescue, str(tmp_path / "new")]) == 3
    assert capsys.readouterr().err.count(message) == 2
    assert files(directory) == before
    assert list(tmp_path.iterdir()) == [directory]


def test_one_newer_slot_of_the_vote_file_is_enough(tmp_path, monkeypatch):
    write(tmp_path)
    data = (tmp_path / "vote").read_bytes()
    slot = vote_file.decode_file(data).newest
    with monkeypatch.context() as future:
        future.setattr(vote_file, "VERSION", vote_file.VERSION + 1)
        newer = vote_file.encode_slot(slot) + b"more content"
    (tmp_path / "vote").write_bytes(newer + data[len(newer) :])
    with pytest.raises(StorageError, match="A newer release wrote"):
        read_directory(RealDisk(), tmp_path)


@pytest.mark.parametrize("name", ["log-1", "snapshot-2", "vote"])
def test_a_flipped_bit_in_the_version_is_damage(name, tmp_path):
    write(tmp_path)
    whole = (tmp_path / name).read_bytes()
    for bit in range(8 * 8, 12 * 8):
        (tmp_path / name).write_bytes(flip(whole, bit))
        reading = read_directory(RealDisk(), tmp_path)
        assert (reading.damage or reading.remarks()[0]).path.name == name
