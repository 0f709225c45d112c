"""Damage to a dead server's files does not depend on the random salt of its log."""

from pathlib import Path

from raft.core.log import HardState
from raft.core.messages import Entry, EntryKind
from raft.storage.wal import Wal
from raft.testing.disk import SimulatedDisk
from raftviz.lab.cluster.corruption import flip

DATA = Path("/data")
HEAD_BYTES = 40
SALTS = 600
"""Enough for some checksums that end in a zero byte."""


def flip_after_torn_write(seed):
    """Tear a batch right after its head, which ends in a checksum, and flip a bit of the log."""
    disk = SimulatedDisk(seed)
    wal = Wal(DATA, "demo", 1, disk, segment_bytes=512)
    wal.load()
    (segment,) = (path for path in disk.paths() if path.name.startswith("log"))
    start = len(disk.content(segment).rstrip(b"\0"))
    wal.save(HardState(1, 1), 1, [Entry(1, EntryKind.COMMAND, b"x=1")])
    disk.put(segment, disk.content(segment)[: start + HEAD_BYTES].ljust(512, b"\0"))
    return flip(disk, DATA, "log", offset=None)


def test_a_flip_hits_the_same_byte_of_a_torn_log_whatever_its_salt():
    assert len({flip_after_torn_write(seed) for seed in range(SALTS)}) == 1
