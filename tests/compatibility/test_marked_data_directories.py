"""Data directories with a mark and the record of a removal open whole.

Release cc7e194c wrote ``golden/data_directories/cc7e194c``. Three servers of the cluster ``golden``
started at the ports 28751 to 28753, and a fourth at 28754 with ``--join``. They had certificates,
without which a server records no removal. All were killed after these commands::

    raft put x 1; raft add 4 127.0.0.1:28754; raft remove 4; raft snapshot 1
    raft put y 2; raft status --check; raft append x +

Releases bfd5c950 and 6cd2897f ran the same commands, and then restarted server 2, which took a
generation. An unpacked directory is a copy, and its mark says so.
"""

from contextlib import closing
from dataclasses import dataclass

import pytest

from raft.cli import command_line
from raft.core.disk_loss import FORGOTTEN
from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.machine import kv
from raft.machine.sessions import KeepSession
from raft.storage import Wal
from raft.storage.disk import RealDisk
from raft.storage.formats.founders import read_founders
from raft.storage.formats.founding import Founding, founding_of, is_confirmed, removed_servers
from tests.compatibility.test_data_directories import alone, content, load, replayed, unpack

FOUNDERS = (1, 2, 3)
SNAPSHOT_INDEX = 9
VOTE = HardState(term=1, voted_for=1)
RESTARTED = 2


@dataclass(frozen=True)
class Release:
    """What differs between the releases' directories."""

    commit: str
    history: int
    disks: tuple[int, ...]
    """The disk IDs of the servers 1 to 4."""
    generation: int = 0
    """That of the server ``RESTARTED``, if the release has restarted it."""


RELEASES = (
    Release(
        "cc7e194c",
        history=0x0C0B7E777E0DB60E,
        disks=(0x50D17F23D8294D02, 0x49B29EC982C334EC, 0x0DB05657FAABA303, 0xCEC8E757CCAADAAD),
    ),
    Release(
        "bfd5c950",
        history=0x11AAC8A519650E26,
        disks=(0x7161EBD7B1104B84, 0xD94A14A9088EC1A8, 0x35819D8C38706040, 0x9275DBD8DB116BF4),
        generation=16,
    ),
    Release(
        "6cd2897f",
        history=0x00F0A242E63893E8,
        disks=(0xE3235479E274C74A, 0x780B065C35E11EFD, 0xC4406664B2153085, 0x59FA70DD24E6494E),
        generation=16,
    ),
)


def address(server):
    return f"127.0.0.1:2875{server}"


def members(voters, *, learners=(), removed=(), is_confirmed=True):
    addresses = tuple((server, address(server)) for server in (*voters, *learners))
    return voters, learners, addresses, removed, is_confirmed


def described(found, release):
    """Describe a configuration as ``members`` does, and return other content as it is."""
    if not isinstance(found, Configuration):
        return found
    assert founding_of(found) == Founding(release.history, index=2, founders=len(FOUNDERS))
    return (
        found.voters,
        found.learners,
        found.addresses,
        removed_servers(found),
        is_confirmed(found),
    )


LOG = [
    None,
    members(FOUNDERS, is_confirmed=False),
    members(FOUNDERS),
    *alone(4, kv.Put(b"x", b"1")),
    members(FOUNDERS, learners=(4,)),
    members((*FOUNDERS, 4)),
    members(FOUNDERS, removed=(4,)),
    *alone(10, kv.Put(b"y", b"2")),
    KeepSession(0),
    *alone(14, kv.Append(b"x", b"+")),
]


@pytest.fixture(params=[1, 2], ids=["snapshot", "log-only"])
def server(request):
    return request.param


@pytest.fixture(params=RELEASES, ids=lambda release: release.commit)
def release(request):
    return request.param


@pytest.fixture
def directory(release, server, tmp_path):
    return unpack(release.commit, server, tmp_path / "data")


def hard_state_at_start(directory, server):
    """Load a directory as a server does, which reads the mark."""
    with closing(Wal(directory, "golden", server, segment_bytes=4096)) as wal:
        wal.distrust_copies(can_recover=lambda recovered, disks: True)
        return wal.load().hard_state


def test_log_snapshot_and_vote(release, server, directory):
    found, _ = load(directory, server)
    first = SNAPSHOT_INDEX if server == 1 else 0
    assert found.hard_state == VOTE
    log = [*LOG, None] if release.generation else LOG  # a no-op follows a generation
    assert [described(content(entry), release) for entry in found.entries] == log[first:]
    assert {entry.term for entry in found.entries} == {1}
    if server == 1:
        assert (found.snapshot.index, found.snapshot.term) == (first, 1)
        assert described(found.snapshot.configuration, release) == LOG[first - 1]
    else:
        assert found.snapshot is None
    assert load(directory, server)[0] == found, "the first start rewrites the files"


def test_values(server, directory):
    store, sessions, _ = replayed(load(directory, server)[0])
    assert store.values == {b"x": b"1+", b"y": b"2"}
    assert sessions.open_sessions == 0


def test_founders_disks_and_the_removal(release, server, directory):
    assert read_founders(RealDisk(), directory) == FOUNDERS
    _, disks = load(directory, server)
    assert {server: disks.mine, **disks.others} == dict(enumerate(release.disks, 1))
    assert all(disks.once_had(peer, address(peer)) for peer in (*FOUNDERS, 4) if peer != server)
    assert disks.removed == {4}
    generation = disks.generation if server == RESTARTED else disks.generations.get(RESTARTED, 0)
    assert generation == release.generation


def test_the_mark_makes_a_copy_recover(server, directory):
    assert hard_state_at_start(directory, server).recovering == FORGOTTEN


def test_a_copy_counts_once_its_move_is_confirmed(server, directory):
    (directory / "original-mark").unlink()
    assert hard_state_at_start(directory, server) == VOTE


def test_inspect(release, directory, capsys):
    assert command_line.main(["inspect", str(directory)]) == 0
    assert f"history id {release.history:016x}\n" in capsys.readouterr().out
