"""Replays a log's batches to compute its state, without decoding any entries.

Many stored entries are obsolete, because a snapshot or a later leader's entries replaced them.
``apply`` therefore only records where each batch's entries are, and the caller decodes those that
remain at the end.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from raft.core.log import HardState
from raft.core.messages import Index
from raft.storage.formats.log_file import Batch, DamagedError, SnapshotMark


@dataclass(slots=True)
class Piece:
    """The location of the consecutive log entries ``first`` to ``last`` within a segment file.

    They are all stored in ``batch`` (the record of one save), which starts with entry ``first``.
    """

    first: int
    last: int
    batch: Batch
    data: bytes
    segment: int


class Replay:
    """The state of a log, rebuilt by applying its stored records (batches) in the order written."""

    def __init__(self, last_index: int = 0) -> None:
        """Start a replay after entry ``last_index``. The entries up to that index are unknown."""
        self.hard_state: HardState | None = None
        self.snapshot: SnapshotMark | None = None
        self.last_index = last_index
        self.unknown = last_index
        """The last log index whose entry cannot be read because its segment file no longer exists.

        Unless the snapshot covers this index, the log is damaged.
        """
        self.lowest = last_index + 1
        """The lowest log index that any batch of the current segment wrote or truncated."""
        self._segment = 0
        self._data = b""
        self._pieces: list[Piece] = []

    @property
    def first_index(self) -> Index:
        """The index of the first entry after the snapshot."""
        return Index(self.snapshot.index + 1 if self.snapshot else 1)

    def begin_segment(self, sequence: int, data: bytes) -> None:
        """Start on segment number ``sequence``, with content ``data``; its batches come next."""
        self._segment, self._data = sequence, data
        self.lowest = self.last_index + 1

    def apply(self, batch: Batch) -> None:
        """Apply the next batch. Raises DamagedError if it is inconsistent with earlier ones."""
        if batch.hard_state is not None:
            self.hard_state = batch.hard_state
        if batch.snapshot is not None:
            self._apply_snapshot(batch, batch.snapshot)
        if batch.first_index:
            self._apply_entries(batch, batch.first_index)

    def _apply_snapshot(self, batch: Batch, snapshot: SnapshotMark) -> None:
        if self.snapshot is not None and snapshot.index < self.snapshot.index:
            raise DamagedError(
                batch.position,
                f"a snapshot up to {snapshot.index} follows one up to {self.snapshot.index}",
            )
        self.snapshot = snapshot
        if snapshot.index > self.last_index:
            self._pieces.clear()
            self.last_index = snapshot.index

    def _apply_entries(self, batch: Batch, first: int) -> None:
        before = first - 1
        if not (self.snapshot.index if self.snapshot else 0) <= before <= self.last_index:
            what = f"entry {first} cannot follow entry {self.last_index}"
            raise DamagedError(batch.position, what)
        pieces = self._pieces
        while pieces and pieces[-1].first > before:
            pieces.pop()
        if pieces and pieces[-1].last > before:
            pieces[-1].last = before
        if before < self.unknown:
            self.unknown = before
        if first < self.lowest:
            self.lowest = first
        self.last_index = before + batch.entry_count
        if batch.entry_count:
            pieces.append(Piece(first, self.last_index, batch, self._data, self._segment))

    # --- The result ------------------------------------------------------------------------------

    def pieces(self) -> Iterator[tuple[int, Piece]]:
        """Yield (first live index, run of entries) for each run that extends past the snapshot."""
        first_index = self.first_index
        for piece in self._pieces:
            if piece.last >= first_index:
                yield max(piece.first, first_index), piece

    def forget(self) -> None:
        """Drop all entries and the snapshot, because something before them cannot be read."""
        self.snapshot = None
        self._pieces.clear()
        self.last_index = self.unknown = 0
