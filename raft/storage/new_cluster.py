"""Creates a new cluster from one server's data after the permanent loss of a majority.

The old cluster can no longer commit anything, not even a membership change. The new cluster has a
different name and history id, so no other server can connect to it. Its only voter has all of the
surviving server's entries, committed or not, plus a new configuration::

    old directory    1  2  …  119  120
    new directory    1  2  …  119  120  121: the only voter is this server

Entries after 120 that other servers acknowledged are lost. The old directory is not changed.

The IDs of the old members must not be reused. The log and the snapshot still contain the old
configurations, and a new server follows them until it receives the last entry. With an old voter's
ID, it could be elected without that entry.
"""

from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.storage.base import StorageDamaged, StorageError
from raft.storage.disk import UNFINISHED, RealDisk
from raft.storage.formats.founders import read_founders
from raft.storage.formats.founding import CONFIRMATION, Founding, new_history, removed_servers
from raft.storage.reading import Damage, Reading, read_directory
from raft.storage.wal import Wal
from raft.system import files

_ENTRIES_PER_SAVE = 1000
"""The number of log entries that each write copies into the new cluster's data directory."""


@dataclass(frozen=True, slots=True)
class Remains:
    """The data read from a server that survived the loss of its cluster, to start a new cluster."""

    cluster: str
    server: ServerId
    snapshot: Snapshot | None
    entries: tuple[Entry, ...]
    """The surviving server's readable log entries after its snapshot, committed or not."""
    others: tuple[ServerId, ...]
    """The IDs of all other servers known to have been members of the old cluster."""
    damage: Damage | None
    """The first corruption found in the server's files, or None. All data after it is lost."""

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
    """Read a stopped server's data without changing it.

    Raises StorageError if the server is running or nothing is readable.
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
    for configuration in _configurations(reading):
        members.update(configuration.members, removed_servers(configuration))
    cluster, server = reading.owner
    others = tuple(sorted(members - {server}))
    entries = tuple(reading.entries)
    return Remains(cluster, server, reading.snapshot, entries, others, reading.damage)


def _configurations(reading: Reading) -> Iterator[Configuration]:
    """Yield the configurations in the snapshot and in the log."""
    if reading.snapshot is not None:
        yield reading.snapshot.configuration
    for entry in reading.entries:
        if entry.kind is EntryKind.CONFIGURATION:
            yield Configuration.decode(entry.data)


def begin_cluster(remains: Remains, cluster: str, address: str, directory: Path) -> None:
    """Create ``directory`` for a new cluster whose only member is the survivor, at ``address``.

    Raises StorageError, and leaves no new directory, if the new cluster has the old name, the
    directory exists, or the disk fails.
    """
    if cluster == remains.cluster:
        raise StorageError(f"the new cluster needs a different name from the old one, {cluster!r}")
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
    """Create a uniquely named temporary directory, which is therefore safe to remove."""
    directory = parent / files.unused_name("new-cluster-", UNFINISHED)
    try:
        directory.mkdir(mode=0o700)
    except OSError as error:
        error.filename = str(parent)  # the random name means nothing to the user
        raise
    return directory


def _fill(wal: Wal, remains: Remains, address: str) -> None:
    """Save the survivor's snapshot and entries, then a configuration with it as the only voter."""
    new_terms = _renumbered_terms(remains)
    current_term = Term(len(new_terms) + 1)
    founding = Founding(new_history(), _first_configuration_index(remains), founders=0)
    snapshot = remains.snapshot
    if snapshot is not None:
        configuration = _refounded(snapshot.configuration, founding)
        snapshot = replace(snapshot, term=new_terms[snapshot.term], configuration=configuration)
    wal.save(HardState(current_term), Index(0), (), snapshot)

    me = remains.server
    alone = Configuration(voters=(me,), addresses=((me, address),), removed=remains.others)
    entries = [Entry(new_terms[entry.term], entry.kind, entry.data) for entry in remains.entries]
    entries.append(Entry(current_term, EntryKind.CONFIGURATION, alone.encode()))
    for position, entry in enumerate(entries):
        if entry.kind is EntryKind.CONFIGURATION:
            configuration = _refounded(Configuration.decode(entry.data), founding)
            entries[position] = replace(entry, data=configuration.encode())
    first_index = snapshot.index + 1 if snapshot else 1
    for at in range(0, len(entries), _ENTRIES_PER_SAVE):
        wal.save(None, Index(first_index + at), entries[at : at + _ENTRIES_PER_SAVE])


def _refounded(configuration: Configuration, founding: Founding) -> Configuration:
    """Replace the history id in a configuration, so that no newcomer ever adopts the old one."""
    reserved = (*removed_servers(configuration), *founding.reserved_ids(), CONFIRMATION)
    return replace(configuration, removed=tuple(sorted(reserved)))


def _first_configuration_index(remains: Remains) -> Index:
    """Return the index from which the new cluster's log has a configuration."""
    if remains.snapshot is not None:
        return remains.snapshot.index
    for index, entry in enumerate(remains.entries, start=1):
        if entry.kind is EntryKind.CONFIGURATION:
            return Index(index)
    return Index(remains.last_index + 1)


def _renumbered_terms(remains: Remains) -> dict[Term, Term]:
    """Map the old cluster's terms to 1, 2 and so on, since they may be too high to be accepted."""
    terms = {entry.term for entry in remains.entries}
    if remains.snapshot is not None:
        terms.add(remains.snapshot.term)
    return {old: Term(new) for new, old in enumerate(sorted(terms), 1)}


@contextlib.contextmanager
def _readable(directory: Path) -> Iterator[None]:
    """Turn an error of the file system into a StorageError that names the directory."""
    try:
        yield
    except BlockingIOError:
        raise StorageError(f"{directory}: a server uses it; stop that one first") from None
    except OSError as error:
        raise StorageError(f"{error.filename or directory}: {error.strerror}") from error
