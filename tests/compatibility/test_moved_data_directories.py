"""Data directories with a history id, a replaced disk and moved servers open whole.

Release f3829ddd wrote ``golden/data_directories/f3829ddd``, by the procedures of
``docs/operations.md``. Three servers of the cluster ``golden`` started at the ports 28751 to 28753:

1. ``raft put x 1``
2. Server 3 restarted on an empty directory, and server 2 moved to port 28754.
3. ``raft snapshot 1; raft put y 2; raft append x +``
4. All servers were killed, and moved at once to the ports 28755 to 28757.
5. ``raft put z 3``, and all servers were killed.
"""

import pytest

from raft.cli import command_line
from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.machine import kv
from raft.storage.disk import RealDisk
from raft.storage.formats.founders import read_founders
from raft.storage.formats.founding import Founding, founding_of, is_confirmed, removed_servers
from raft.storage.formats.relocations import latest_relocation
from tests.compatibility.test_data_directories import alone, content, load, replayed, unpack

FOUNDING = Founding(history=0x472C14A85ADBCEDA, index=2, founders=3)
RELOCATION = 0x7F485200007A556B
RELOCATION_INDEX = 16
SNAPSHOT_INDEX = 8
DISKS = {1: 0x9B0A2A2340EDFB69, 2: 0x228BBC754E2D8FDF, 3: 0xC924385B816BC025}
FIRST_DISKS = DISKS | {3: 0xEFAE44490F0E25E9}
REPLACED = 3
KNOWN_ADDRESSES = {1: 5, 2: 4, 3: 5}


def members(*ports, is_confirmed=True, relocation=0):
    addresses = tuple((server, f"127.0.0.1:{port}") for server, port in enumerate(ports, 1))
    return (1, 2, 3), addresses, (), FOUNDING, is_confirmed, relocation


def described(found):
    """Describe a configuration as ``members`` does, and return other content as it is."""
    if not isinstance(found, Configuration):
        return found
    history = founding_of(found), is_confirmed(found), latest_relocation(found)
    return found.voters, found.addresses, removed_servers(found), *history


LOG = [
    None,
    members(28751, 28752, 28753, is_confirmed=False),
    members(28751, 28752, 28753),
    *alone(4, kv.Put(b"x", b"1")),
    None,
    members(28751, 28754, 28753),
    *alone(9, kv.Put(b"y", b"2")),
    *alone(12, kv.Append(b"x", b"+")),
    None,
    members(28755, 28756, 28757, relocation=RELOCATION),
    *alone(17, kv.Put(b"z", b"3")),
]
TERMS = [1] * 14 + [2] * 5


@pytest.fixture(params=[1, 2, 3], ids=["snapshot", "moved-twice", "replaced-disk"])
def server(request):
    return request.param


@pytest.fixture
def directory(server, tmp_path):
    return unpack("f3829ddd", server, tmp_path / "data")


def test_log_snapshot_and_vote(server, directory):
    found, _ = load(directory, server)
    first = SNAPSHOT_INDEX if server == 1 else 0
    assert found.hard_state == HardState(term=2, voted_for=3)
    assert [described(content(entry)) for entry in found.entries] == LOG[first:]
    assert [entry.term for entry in found.entries] == TERMS[first:]
    if server == 1:
        assert (found.snapshot.index, found.snapshot.term) == (first, 1)
        assert described(found.snapshot.configuration) == LOG[first - 1]
    else:
        assert found.snapshot is None
    assert load(directory, server)[0] == found, "the first start rewrites the files"


def test_values(server, directory):
    store, sessions, _ = replayed(load(directory, server)[0])
    assert store.values == {b"x": b"1+", b"y": b"2", b"z": b"3"}
    assert sessions.open_sessions == 0


def test_founders_and_disks(server, directory):
    assert read_founders(RealDisk(), directory) == (() if server == REPLACED else (1, 2, 3))
    _, disks = load(directory, server)
    peers = [peer for peer in DISKS if peer != server]
    assert disks.mine == DISKS[server]
    assert disks.others == {peer: FIRST_DISKS[peer] for peer in peers}
    assert disks.complete == (server == REPLACED)
    assert disks.generation == RELOCATION_INDEX
    assert [disks.generations[peer] for peer in peers] == [RELOCATION_INDEX] * 2
    assert disks.relocation == RELOCATION
    assert len(disks.addresses) == KNOWN_ADDRESSES[server]


def test_inspect(directory, capsys):
    assert command_line.main(["inspect", str(directory)]) == 0
    assert f"history id {FOUNDING.history:x}\n" in capsys.readouterr().out
