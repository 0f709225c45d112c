"""Makes a new cluster from the data of one server, when a majority is lost for good.

The old cluster cannot commit anything any more, not even a change of its members. The new cluster
has another name, so that no server of the old one can connect to it. Its only voter has all entries
of that one server, committed or not, and one more::

    old directory    1  2  …  119  120
    new directory    1  2  …  119  120  121: the only voter is this server

Entries after 120 that other servers acknowledged are lost. The old directory is not changed.

The numbers of the old members must not be used again. The log and the snapshot still have the old
configurations, and a new server follows them until it has the last entry. With the number of an old
voter it could be elected without that entry.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.storage.base import StorageDamaged, StorageError
from raft.storage.disk import UNFINISHED, RealDisk
from raft.storage.founders import read_founders
from raft.storage.reading import Damage, read_directory
from raft.storage.wal import Wal

_TOGETHER = 1000
"""Entries that are written at once."""


@dataclass(frozen=True, slots=True)
class Remains:
    """The data that one server of a cluster has stored."""

    cluster: str
    server: ServerId
    snapshot: Snapshot | None
    entries: tuple[Entry, ...]
    """The entries after the snapshot."""
    others: tuple[ServerId, ...]
    """All other members that the cluster is known to have had."""
    damage: Damage | None
    """The first damage; everything after it is lost."""

    @property
    def last_index(self) -> Index:
        """The index of the last entry."""
        return Index((self.snapshot.index if self.snapshot else 0) + len(self.entries))

    @property
    def last_term(self) -> Term:
        """The term of the last entry, 0 if there is none."""
        if self.entries:
            return self.entries[-1].term
        return self.snapshot.term if self.snapshot else Term(0)


def read_remains(directory: Path) -> Remains:
    """Return the data of a server that does not run, without changing it.

    Raises StorageError if the server runs, or if nothing can be read.
    """
    disk = RealDisk()
    with _readable(directory):
        lock = disk.lock(directory)
        try:
            reading = read_directory(disk, directory)
            members = set(read_founders(disk, directory) or ())
        finally:
            disk.close(lock)
    if reading.is_new or reading.owner is None:
        raise StorageError(f"{directory}: no server has its log here")
    if reading.damage is not None and not reading.entries and reading.snapshot is None:
        raise StorageDamaged(f"{reading.damage}; nothing else can be read")
    known = [reading.snapshot.configuration] if reading.snapshot else []
    changes = (entry for entry in reading.entries if entry.kind is EntryKind.CONFIGURATION)
    known += [Configuration.decode(change.data) for change in changes]
    for configuration in known:
        members.update(configuration.members, configuration.removed)
    cluster, server = reading.owner
    others = tuple(sorted(members - {server}))
    entries = tuple(reading.entries)
    return Remains(cluster, server, reading.snapshot, entries, others, reading.damage)


def begin_cluster(remains: Remains, cluster: str, address: str, directory: Path) -> None:
    """Store a new cluster in a new directory. Its only member is that server, at ``address``.

    Raises StorageError if the new cluster has the old name, if the directory exists, or if the disk
    fails; then there is no new directory.
    """
    if cluster == remains.cluster:
        raise StorageError(f"the new cluster needs another name than {cluster!r}, the old one's")
    disk, parent = RealDisk(), directory.absolute().parent
    with _readable(directory):
        if os.path.lexists(directory):
            raise StorageError(f"{directory}: exists already; name a new directory")
        if not parent.exists():
            disk.make_directory(parent)
        unfinished = _unfinished_directory(parent)
        try:
            with contextlib.closing(Wal(unfinished, cluster, remains.server)) as wal:
                wal.load()
                _fill(wal, remains, address)
            unfinished.rename(directory)
            disk.sync_directory(parent)
        except BaseException:
            shutil.rmtree(unfinished, ignore_errors=True)
            raise


def _unfinished_directory(parent: Path) -> Path:
    """Create a directory under a name that nothing has, so that it is safe to remove."""
    try:
        return Path(tempfile.mkdtemp(UNFINISHED, "new-cluster-", parent))
    except OSError as error:
        error.filename = str(parent)  # the random name means nothing to the user
        raise


def _fill(wal: Wal, remains: Remains, address: str) -> None:
    me, snapshot = remains.server, remains.snapshot
    terms = {entry.term for entry in remains.entries} | ({snapshot.term} if snapshot else set())
    # Terms start again from 1: those of the old cluster may be too high to be accepted.
    anew = {old: Term(new) for new, old in enumerate(sorted(terms), 1)}
    last = Term(len(terms) + 1)
    alone = Configuration((me,), addresses=((me, address),), removed=remains.others)
    entries = [Entry(anew[entry.term], entry.kind, entry.data) for entry in remains.entries]
    entries.append(Entry(last, EntryKind.CONFIGURATION, alone.encode()))
    first = remains.last_index - len(remains.entries) + 1
    if snapshot is not None:
        snapshot = replace(snapshot, term=anew[snapshot.term])
    wal.save(HardState(last), Index(0), (), snapshot)
    for at in range(0, len(entries), _TOGETHER):
        wal.save(None, Index(first + at), entries[at : at + _TOGETHER])


@contextlib.contextmanager
def _readable(directory: Path) -> Iterator[None]:
    """Turn an error of the file system into a StorageError that names the directory."""
    try:
        yield
    except BlockingIOError:
        raise StorageError(f"{directory}: a server uses it; stop that one first") from None
    except OSError as error:
        raise StorageError(f"{error.filename or directory}: {error.strerror}") from error
