"""An in-memory store for tests, simulations and examples."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from raft.core.log import HardState, Snapshot
from raft.core.messages import Entry, Index
from raft.storage.base import Recovered, check_save


class MemoryStore:
    """An in-memory ``LogStore``. Load it again after ``close`` to simulate a restart."""

    def __init__(
        self,
        hard_state: HardState | None = None,
        entries: Iterable[Entry] = (),
        snapshot: Snapshot | None = None,
    ) -> None:
        self._hard_state = hard_state or HardState()
        self._snapshot = snapshot
        self._entries = list(entries)

    def load(self) -> Recovered:
        """Return the stored state."""
        return Recovered(self._hard_state, tuple(self._entries), self._snapshot)

    def save(
        self,
        hard_state: HardState | None,
        first_index: Index,
        entries: Sequence[Entry],
        snapshot: Snapshot | None = None,
    ) -> None:
        """Store the changes; see ``LogStore.save``.

        Raises InvariantViolation, and changes nothing, if entries would leave a gap or a
        snapshot is not newer than the stored one.
        """
        covered = self._snapshot.index if self._snapshot else 0
        check_save(covered, covered + len(self._entries), first_index, entries, snapshot)
        if snapshot is not None:
            del self._entries[: snapshot.index - covered]
            self._snapshot, covered = snapshot, snapshot.index
        if first_index:
            self._entries[first_index - 1 - covered :] = entries
        self._hard_state = hard_state or self._hard_state

    def close(self) -> None:
        """Do nothing: there are no files or locks."""
