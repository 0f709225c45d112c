"""A survivor's data becomes a new cluster, which the old one cannot join."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from raft.core.core import Config, Core
from raft.core.events import Role
from raft.core.log import HardState, Snapshot
from raft.core.membership import AddLearner, Configuration
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.core.ready import Declined
from raft.storage import Recovered, StorageDamaged, StorageError, Wal
from raft.storage.formats.founders import check_founders
from raft.storage.formats.founding import removed_servers
from raft.storage.new_cluster import begin_cluster, read_remains
from tests.support.systems import deny_new_entries

ONE, TWO, THREE = map(ServerId, (1, 2, 3))
CONFIG = Config(ONE, (ONE, TWO, THREE))
HERE = "127.0.0.1:7001"


def entries(*terms: int) -> list[Entry]:
    return [
        Entry(Term(term), EntryKind.COMMAND, b"%d" % number) for number, term in enumerate(terms)
    ]


def files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def load(directory: Path, cluster: str = "new") -> Recovered:
    with closing(Wal(directory, cluster, ONE)) as wal:
        return wal.load()


def without_history(configuration: Configuration) -> Configuration:
    return replace(configuration, removed=removed_servers(configuration))


@pytest.fixture
def old(tmp_path: Path) -> Path:
    """The directory of server 1 of three, whose term is absurd and whose log ends in term 2."""
    directory = tmp_path / "old"
    with closing(Wal(directory, "old", ONE)) as wal:
        wal.load()
        wal.save(HardState(Term(2**62), TWO), Index(1), entries(1, 1, 2))
    check_founders(directory, Core(CONFIG, HardState(), [], Random(1), 0.0))
    return directory


def test_the_server_has_all_it_had_and_is_elected_alone(old: Path, tmp_path: Path) -> None:
    before = files(old)
    begin_cluster(read_remains(old), "new", HERE, tmp_path / "new")
    assert files(old) == before, "the old directory is kept as it is"
    assert [path.name for path in tmp_path.iterdir() if path != old] == ["new"]
    found = load(tmp_path / "new")
    assert found.entries[:3] == tuple(entries(1, 1, 2))
    assert found.hard_state == HardState(Term(3)), "terms go on where the log ends"
    core = Core(Config(ONE, (ONE,)), found.hard_state, found.entries, Random(1), 0.0)
    core.tick(core.deadline)
    ready = core.ready(0.0)
    assert ready is not None
    core.persisted(ready.number, 0.0)
    assert core.role is Role.LEADER
    assert without_history(core.configuration) == Configuration(
        (ONE,), addresses=((ONE, HERE),), removed=(TWO, THREE)
    )
    while ready is not None:
        core.persisted(ready.number, 0.0)
        ready = core.ready(0.0)
    assert core.commit_index == core.log.last_index == 5
    refused = core.propose_change([AddLearner(TWO)], 0.0)
    assert isinstance(refused, Declined)
    assert "S2 was removed" in refused.detail
    assert isinstance(core.propose_change([AddLearner(ServerId(4))], 0.0), int)


def test_a_snapshot_and_the_members_that_it_names_go_along(old: Path, tmp_path: Path) -> None:
    members = Configuration((ONE, ServerId(5)), removed=(ServerId(4),))
    snapshot = Snapshot(Index(2), Term(1), members, b"state")
    with closing(Wal(old, "old", ONE)) as wal:
        wal.load()
        wal.save(None, Index(0), [], snapshot)
    begin_cluster(read_remains(old), "new", HERE, tmp_path / "new")
    found = load(tmp_path / "new")
    assert without_history(found.snapshot.configuration) == members
    assert replace(found.snapshot, configuration=members) == snapshot
    assert [entry.term for entry in found.entries] == [2, 3]
    assert removed_servers(Configuration.decode(found.entries[-1].data)) == (2, 3, 4, 5)


def test_implausibly_high_terms_are_renumbered(old: Path, tmp_path: Path) -> None:
    """An older version may have stored them, and elected leaders in them."""
    with closing(Wal(old, "old", ONE)) as wal:
        wal.load()
        wal.save(None, Index(4), entries(2**64 - 9, 2**64 - 9, 2**64 - 2))
    begin_cluster(read_remains(old), "new", HERE, tmp_path / "new")
    found = load(tmp_path / "new")
    assert [entry.term for entry in found.entries] == [1, 1, 2, 3, 3, 4, 5]
    assert found.hard_state == HardState(Term(5))


def test_no_server_of_the_old_cluster_can_use_the_new_directory(old: Path, tmp_path: Path) -> None:
    with pytest.raises(StorageError, match="needs a different name from the old one, 'old'"):
        begin_cluster(read_remains(old), "old", HERE, tmp_path / "new")
    begin_cluster(read_remains(old), "new", HERE, tmp_path / "new")
    with pytest.raises(StorageError, match="belongs to server 1 of cluster 'new'"):
        load(tmp_path / "new", "old")


def test_nothing_is_overwritten(old: Path, tmp_path: Path) -> None:
    (tmp_path / "new").mkdir()
    with pytest.raises(StorageError, match="new: exists already"):
        begin_cluster(read_remains(old), "new", HERE, tmp_path / "new")
    with pytest.raises(StorageError, match="old: exists already"):
        begin_cluster(read_remains(old), "new", HERE, old)
    (tmp_path / "file").write_text("")
    with pytest.raises(StorageError, match="Not a directory"):
        begin_cluster(read_remains(old), "new", HERE, tmp_path / "file" / "new")


def test_the_old_directory_may_have_a_temporary_name(old: Path, tmp_path: Path) -> None:
    before, aside = files(old), old.rename(tmp_path / "old.tmp")
    begin_cluster(read_remains(aside), "new", HERE, old)
    assert files(aside) == before
    assert len(load(old).entries) == 4


def test_a_failure_removes_only_the_unfinished_directory(old, tmp_path, monkeypatch) -> None:
    def fail(*arguments):
        raise StorageError("no room")

    (tmp_path / "new.tmp").mkdir()
    (tmp_path / "new.tmp" / "notes").write_bytes(b"mine")
    monkeypatch.setattr(Wal, "save", fail)
    with pytest.raises(StorageError, match="no room"):
        begin_cluster(read_remains(old), "new", HERE, tmp_path / "new")
    assert sorted(path.name for path in tmp_path.iterdir()) == ["new.tmp", "old"]
    assert files(tmp_path / "new.tmp") == {"notes": b"mine"}


def test_a_denied_folder_fails_at_once(old, tmp_path, monkeypatch) -> None:
    remains = read_remains(old)
    deny_new_entries(monkeypatch, tmp_path)
    with pytest.raises(StorageError, match="denied"):
        begin_cluster(remains, "new", HERE, tmp_path / "new")


def test_missing_parents_are_created_and_a_dangling_link_is_kept(old: Path, tmp_path: Path) -> None:
    begin_cluster(read_remains(old), "new", HERE, tmp_path / "a" / "b" / "new")
    assert len(load(tmp_path / "a" / "b" / "new").entries) == 4
    (tmp_path / "link").symlink_to("nowhere")
    with pytest.raises(StorageError, match="link: exists already"):
        begin_cluster(read_remains(old), "new", HERE, tmp_path / "link")


def test_the_server_must_not_run(old: Path) -> None:
    with closing(Wal(old, "old", ONE)), pytest.raises(StorageError, match="stop that one first"):
        read_remains(old)


def test_a_directory_without_a_log_is_refused(tmp_path: Path) -> None:
    with pytest.raises(StorageError, match="no server has its log here"):
        read_remains(tmp_path)
    with pytest.raises(StorageError, match="none: No such file"):
        read_remains(tmp_path / "none")


def test_a_new_cluster_keeps_the_entries_before_the_damage(old: Path, tmp_path: Path) -> None:
    with closing(Wal(old, "old", ONE)) as wal:
        wal.load()
        for index, data in enumerate((b"fine", b"spoilt", b"behind it"), 4):
            wal.save(None, Index(index), [Entry(Term(2), EntryKind.COMMAND, data)])
    log = max(old.glob("log-*"))
    log.write_bytes(log.read_bytes().replace(b"spoilt", b"------"))
    remains = read_remains(old)
    assert (remains.damage is not None, remains.last_index) == (True, 4)
    begin_cluster(remains, "new", HERE, tmp_path / "new")
    assert [entry.data for entry in load(tmp_path / "new").entries[3:-1]] == [b"fine"]


def test_an_unreadable_log_creates_no_cluster(old: Path) -> None:
    for log in old.glob("log-*"):
        log.write_bytes(b"")
    with pytest.raises(StorageDamaged, match="nothing else can be read"):
        read_remains(old)
