"""What a server needs of its store beyond ``LogStore``, and the same for an application's store."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from functools import partial
from typing import Protocol

from raft.core.core import Core
from raft.core.log import HardState, Snapshot
from raft.core.messages import Entry, Index
from raft.storage.base import KeepsDiskIds, LogStore, Recovered
from raft.storage.formats.founders import check_logged_founders
from raft.storage.formats.known_disks import KnownDisks, decode, new_disk_id

CanRecover = Callable[[Recovered, KnownDisks], bool]
"""Returns whether other servers could restore what a copy with this content lacks."""


class Chores(Protocol):
    """Runs a store's methods between its saves."""

    def between_saves(self, chore: Callable[[], None]) -> None:
        """Call ``chore`` in the thread that saves."""

    def after_chores(self, then: Callable[[], None]) -> None:
        """Call ``then`` on the event loop, once all chores so far have succeeded."""


class ServedStore(LogStore, ABC):
    """A ``LogStore`` as a server uses it. A store overrides the duties that apply to it."""

    unsynced_batches = 0
    """The number of saves that were written without a successful fsync."""

    @property
    def copy_warning(self) -> str:
        """What the operator must know while the store is a copy that has not recovered, or ""."""
        return ""

    def distrust_copies(self, can_recover: CanRecover) -> None:
        """Make ``load`` report a copy as a lost disk, or refuse it unless it ``can_recover``."""

    @abstractmethod
    def check_founders(self, core: Core) -> None:
        """Raise StorageError if the settings name other first members than the stored data."""

    @abstractmethod
    def known_disks(self, recovered: Recovered, chores: Chores) -> KnownDisks:
        """Return the disk ids of the loaded store."""

    def exposure_record(self) -> str:
        """Return the file by which release 0.20 has marked commands without a snapshot, or ""."""
        return ""

    def set_aside(self, state: bytes) -> None:
        """Keep a machine's state, which the leader's snapshot is about to replace."""

    def claim_lock(self) -> None:
        """Keep the store's lock from the processes that this one forks from now on."""

    def maintain(self) -> None:
        """Do the work that is due about once a second. Raises StorageError."""

    def finish(self) -> None:
        """Record that the server has stopped, after its last save. Raises StorageError."""


def served(store: LogStore) -> ServedStore:
    """Return any store as a ``ServedStore``."""
    return store if isinstance(store, ServedStore) else _PlainStore(store)


class _PlainStore(ServedStore):
    """A store that has only the methods of ``LogStore``, and perhaps those of ``KeepsDiskIds``."""

    def __init__(self, store: LogStore) -> None:
        self._store = store

    def load(self) -> Recovered:
        return self._store.load()

    def save(
        self,
        hard_state: HardState | None,
        first_index: Index,
        entries: Sequence[Entry],
        snapshot: Snapshot | None = None,
    ) -> None:
        self._store.save(hard_state, first_index, entries, snapshot)

    def close(self) -> None:
        self._store.close()

    def check_founders(self, core: Core) -> None:
        check_logged_founders(core, "the log store")

    def known_disks(self, recovered: Recovered, chores: Chores) -> KnownDisks:
        store = self._store
        if not isinstance(store, KeepsDiskIds):
            return KnownDisks()
        disks = decode(store.load_disk_ids())
        if not disks.mine:
            disks.mine = new_disk_id()
            disks.complete = recovered.hard_state != HardState()  # it was in use, and lost nothing
            store.save_disk_ids(disks.encode())

        def persist(record: bytes, first: bool) -> None:
            chores.between_saves(partial(store.save_disk_ids, disks.encode()))

        disks.persist = persist
        disks.when_stored = chores.after_chores
        return disks
