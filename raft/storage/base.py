"""The interface of a store for a server's persistent state (Figure 2)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol, runtime_checkable

from raft.core.log import HardState, InvariantViolation, Snapshot
from raft.core.messages import Entry, Index
from raft.core.value import value


@value
class Recovered:
    """The persistent state that ``LogStore.load`` returns: hard state, snapshot and log entries.

    ``entries`` starts at the index after the snapshot's, or at index 1 if there is no snapshot.
    """

    hard_state: HardState
    entries: tuple[Entry, ...]
    snapshot: Snapshot | None = None


class StorageError(Exception):
    """Raised if a store cannot be used. The message names the file, the offset and the problem."""


class StorageDamaged(StorageError):  # noqa: N818 (the base class carries the suffix)
    """Raised if a store is corrupt, not counting a last record that a crash left incomplete."""


class StorageFull(StorageError):  # noqa: N818
    """Raised if the disk is full. Nothing was written, and the store is unchanged."""


class LogStore(Protocol):
    """Persists one server's term, vote, log and latest snapshot.

    An application may supply its own implementation. The server owns the store: it calls ``load``
    once, ``save`` many times, and finally ``close``, never concurrently. ``save`` runs in a
    separate thread so that a slow disk does not block the server. An exception from any method
    stops the server and closes the store; the next start loads it again.

    A store must preserve every field of the hard state; an entry's ``term``, ``kind`` and ``data``,
    even if the data is empty; a snapshot's ``index``, ``term``, ``data``, ``configuration`` (see
    ``Configuration.encode`` and ``decode``) and ``configuration_index``; and terms and indexes up
    to 2**63 - 1.

    ``raft.testing.conformance`` checks an implementation against this contract. A server
    detects the loss of its store only if the stores also implement ``KeepsDiskIds``.
    """

    def load(self) -> Recovered:
        """Return the stored state. A new store holds ``HardState()`` and no entries.

        Raises StorageError if any state may have been lost: a server that forgets a vote or an
        entry could make the cluster lose acknowledged entries.
        """

    def save(
        self,
        hard_state: HardState | None,
        first_index: Index,
        entries: Sequence[Entry],
        snapshot: Snapshot | None = None,
    ) -> None:
        """Write the changes durably: once this returns, they survive a power cut.

        * ``hard_state`` replaces the stored one, unless it is None.
        * ``snapshot``, which is newer than the stored one, replaces it and all entries up to its
          index.
        * ``entries``, even if empty, replaces all stored entries from ``first_index`` on. It never
          leaves a gap. If ``first_index`` is 0, ``entries`` is empty and the log is unchanged.

        A crash during the call must leave all of the changes, none, or only the hard state. Earlier
        saves are never lost. Raises StorageFull, after which the caller may retry, or StorageError
        for any other failure, after which the store must not be used.
        """

    def close(self) -> None:
        """Release files and locks. A second call does nothing."""


@runtime_checkable
class KeepsDiskIds(Protocol):
    """An optional interface of a ``LogStore``, with which a server detects that it lost its store.

    Keep the bytes beside the log, so that both are lost together. The server calls these methods
    after ``load``, and never while another method of the store runs. Once it has started, it calls
    ``save_disk_ids`` in the same thread as ``save``.
    """

    def load_disk_ids(self) -> bytes:
        """Return the bytes that were last saved, or empty bytes if there are none."""

    def save_disk_ids(self, data: bytes) -> None:
        """Replace the bytes, atomically and durably. This happens about once for each disk."""


def check_save(
    covered: int, last: int, first_index: Index, entries: Sequence[Entry], snapshot: Snapshot | None
) -> None:
    """Raise InvariantViolation if a save leaves a gap, or its snapshot is not the newest.

    The stored snapshot ends at index ``covered``, and the stored log at index ``last``.
    """
    if snapshot is not None:
        if snapshot.index <= covered:
            raise InvariantViolation(
                f"a snapshot up to {snapshot.index} cannot replace the one up to {covered}"
            )
        covered, last = snapshot.index, max(last, snapshot.index)
    if (first_index or entries) and not covered <= first_index - 1 <= last:
        raise InvariantViolation(f"entry {first_index} cannot follow entry {last}")
