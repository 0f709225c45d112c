"""Data directories that the releases wrote open with all their content.

These commands of a release wrote ``golden/data_directories/RELEASE``, where ``A1`` stands for
``127.0.0.1:28751`` and so on::

    raft secret secret
    export RAFT_CLUSTER=golden RAFT_SECRET_FILE=secret RAFT_SERVERS=1=A1
    raft serve --id 2 --listen A2 --peer 1=A1 --data s2 --election-timeout 60s &
    raft serve --id 3 --listen A3 --join --data s3 --election-timeout 60s &
    raft serve --id 1 --listen A1 --peer 2=A2 --data s1 --election-timeout 2s &
    raft put x 1; together a b c; raft add 3 A3; raft snapshot 1
    raft cas x 1 2; raft append a +; raft incr n 5; raft delete b; together d e; raft remove 3

``together a b c`` is a program that passes ``a=A``, ``b=B`` and ``c=C`` to ``Raft.propose`` in one
``asyncio.gather``, then proposes ``last=c``, and exits without closing its session. Then the
servers were killed. The directories are archives because a segment is megabytes of zeros.
``test_moved_data_directories`` has those of release f3829ddd, ``test_marked_data_directories``
those of later releases, and ``test_members_data_directories`` and ``test_stopped_founder`` those
of a ``Member``.
"""

import tarfile
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from raft.cli import command_line
from raft.core.core import Config, Core
from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.core.messages import EntryKind
from raft.machine import kv
from raft.machine.batch import EntryMachine, decode_batch
from raft.machine.sessions import (
    CloseSession,
    OpenSession,
    Perform,
    Performed,
    Sessions,
    decode_answer,
    decode_request,
    encode_request,
)
from raft.storage import Wal
from raft.storage.disk import RealDisk
from raft.storage.formats.founders import check_founders, read_founders
from raft.storage.new_cluster import begin_cluster, read_remains
from tests.raft.storage.test_new_cluster import without_history

GOLDEN = Path(__file__).parent / "golden" / "data_directories"
ADDRESSES = tuple((server, f"127.0.0.1:2875{server}") for server in (1, 2, 3))
THREE = Configuration((1, 2, 3), addresses=ADDRESSES)
SNAPSHOT_INDEX = {"5d39f32": 11, "9a1ba67": 9, "1a2f8034": 9, "348488fd": 9}
DISKS = {
    "9a1ba67": {1: 0x6BA72C7B58A01F58, 2: 0x98E26ACF0891BAFA, 3: 0xC98FBA278A5E442F},
    "1a2f8034": {1: 0xC0F0A43246602A99, 2: 0x712C12A7650647A0, 3: 0xF86E3C68423D782C},
    "348488fd": {1: 0x6B2976D3F6440481, 2: 0x32083F50CC3F1E11, 3: 0xA0F0DF37A870E418},
}
VALUES = {b"a": b"A+", b"c": b"C", b"d": b"D", b"e": b"E", b"last": b"e", b"n": b"5", b"x": b"2"}


def alone(session, command):
    return [OpenSession(), (session, 1, command), CloseSession(session)]


def together(session, keys, *, batch):
    puts = [(session, n, kv.Put(key, key.upper())) for n, key in enumerate(keys, 1)]
    last = (session, len(keys) + 1, kv.Put(b"last", keys[-1]))
    return [OpenSession(), *([puts] if batch else puts), last]


def whole_log(release):
    """Return the entries from index 1 on, as ``content`` describes them."""
    newer = release != "5d39f32"
    return [
        None,
        *alone(2, kv.Put(b"x", b"1")),
        *together(5, [b"a", b"b", b"c"], batch=newer),
        Configuration((1, 2), learners=(3,), addresses=ADDRESSES),
        THREE,
        *alone(12, kv.Cas(b"x", kv.Value(True, b"1"), b"2")),
        *alone(15, kv.Append(b"a", b"+")),
        *alone(18, kv.Increment(b"n", 5)),
        *alone(21, kv.Delete(b"b")),
        *together(24, [b"d", b"e"], batch=newer),
        Configuration((1, 2), addresses=ADDRESSES[:2], removed=(3,) if newer else ()),
    ]


def content(entry):
    def request(data):
        found = decode_request(data)
        if isinstance(found, Perform):
            return found.session, found.sequence, kv.decode_command(found.command)
        return found

    return {
        EntryKind.NOOP: lambda data: data or None,
        EntryKind.COMMAND: request,
        EntryKind.CONFIGURATION: Configuration.decode,
        EntryKind.BATCH: lambda data: [request(command) for command in decode_batch(data)],
    }[entry.kind](entry.data)


@pytest.fixture(params=sorted(SNAPSHOT_INDEX))
def release(request):
    return request.param


@pytest.fixture(params=[1, 2], ids=["snapshot", "log-only"])
def server(request):
    return request.param


@pytest.fixture
def directory(release, server, tmp_path):
    return unpack(release, server, tmp_path / "data")


def unpack(release, server, directory):
    directory.mkdir()
    with tarfile.open(GOLDEN / release / f"s{server}.tar.xz") as archive:
        for member in archive:
            (directory / member.name).write_bytes(archive.extractfile(member).read())
    return directory


def load(directory, server, cluster="golden"):
    with closing(Wal(directory, cluster, server, segment_bytes=4096)) as wal:
        recovered = wal.load()
        assert (wal.notices, wal.dropped_tail) == ([], 0)
        return recovered, wal.disks


def test_log_snapshot_and_vote(release, server, directory):
    found, _ = load(directory, server)
    first = SNAPSHOT_INDEX[release] if server == 1 else 0
    assert found.hard_state == HardState(1, 1)
    assert [content(entry) for entry in found.entries] == whole_log(release)[first:]
    assert {entry.term for entry in found.entries} == {1}
    if server == 1:
        snapshot = found.snapshot
        assert (snapshot.index, snapshot.term, snapshot.configuration) == (first, 1, THREE)
        assert snapshot.configuration_index == first
    else:
        assert found.snapshot is None
    assert load(directory, server)[0] == found, "the first start rewrites the files"


def replayed(found):
    """Apply a snapshot and a log. Return the store, its sessions and the last index."""
    store = kv.KeyValue()
    sessions = Sessions(store)
    machine, index = EntryMachine(sessions), 0
    if found.snapshot:
        machine.restore(found.snapshot.data)
        index = found.snapshot.index
    for entry in found.entries:
        index += 1
        if entry.kind is EntryKind.COMMAND:
            machine.apply(index, entry.data)
        elif entry.kind is EntryKind.BATCH:
            list(machine.apply_batch(index, entry.data))
    return store, sessions, index


def test_values_and_sessions(server, directory):
    store, sessions, index = replayed(load(directory, server)[0])
    machine = EntryMachine(sessions)
    assert store.values == VALUES
    assert sessions.open_sessions == 2
    for session, sequence in ((5, 4), (24, 3)):
        retry = Perform(session, sequence, sequence, kv.encode_command(kv.Put(b"last", b"again")))
        answer = decode_answer(machine.apply(index + 1, encode_request(retry)))
        assert isinstance(answer, Performed)
        assert kv.decode_answer(answer.answer) == kv.Done()
    assert store.values == VALUES, "a retry is answered from the session, not applied"


def test_founders_and_disks(release, server, directory):
    assert read_founders(RealDisk(), directory) == (1, 2)
    found, disks = load(directory, server)
    core = Core(Config(server, (1, 2)), found.hard_state, found.entries[:1], Random(1), 0.0)
    check_founders(directory, core)
    assert read_founders(RealDisk(), directory) == (1, 2)
    if release == "5d39f32":  # It has no such file, and its disk must not count as a lost one.
        assert (disks.others, disks.complete) == ({}, True)
    else:
        assert {server: disks.mine, **disks.others} == DISKS[release]


def test_inspect_and_new_cluster(release, server, directory, tmp_path, capsys):
    assert command_line.main(["inspect", str(directory)]) == 0
    assert f" to {len(whole_log(release))}, term 1\n" in capsys.readouterr().out
    begin_cluster(read_remains(directory), "rescued", "127.0.0.1:7001", tmp_path / "new")
    old, new = load(directory, server)[0], load(tmp_path / "new", server, "rescued")[0]
    for copy, original in zip(new.entries[:-1], old.entries, strict=True):
        assert entry_without_history(copy) == entry_without_history(original)
    snapshot = new.snapshot
    if snapshot is not None:
        snapshot = replace(snapshot, configuration=without_history(snapshot.configuration))
    assert snapshot == old.snapshot


def entry_without_history(entry):
    if entry.kind is not EntryKind.CONFIGURATION:
        return entry
    return replace(entry, data=without_history(Configuration.decode(entry.data)).encode())
