"""A viewer's knowledge of a server's log and snapshot."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import NamedTuple

from raft.core import events as core
from raft.core.messages import Entry, EntryKind, Index, Term
from raft.wire.frames import ServerState
from raftviz.model.key_value import ENTRY_CACHE_SIZE, KnownMachine, shared
from raftviz.model.storage.prefix import CompactedPrefix, Replay


class LogChange(NamedTuple):
    """The indexes that a server applied or deleted at the simulated time ``at``, in ``term``."""

    at: float
    term: Term
    indexes: range


@dataclass(slots=True)
class LogView:
    """A server's log. ``compacted`` ends just before ``first_index``, where ``entries`` begin."""

    entries: list[Entry] = field(default_factory=list)
    """The entries that have not been compacted. The first has the index ``first_index``."""
    first_index: Index = Index(1)
    compacted: CompactedPrefix = field(default_factory=CompactedPrefix)
    """The entries before ``entries``, which the snapshot replaced."""
    snapshot: tuple[Index, Term] | None = None
    """The last index and term that the snapshot includes."""
    is_guessed: bool = False
    """Whether the program only guesses its log, snapshot, ``commit_index`` and ``last_applied``."""
    truncated: LogChange | None = field(default=None, compare=False, repr=False)
    """The conflicting entries that the server deleted last."""
    _replay: Replay | None = field(default=None, compare=False, repr=False)
    """The cache of ``replayed_snapshot``."""

    @property
    def last_index(self) -> Index:
        """The index of the last log entry, or else the snapshot's last index, or else 0."""
        return Index(self.first_index - 1 + len(self.entries))

    @property
    def last_term(self) -> Term:
        """The term of the last log entry; 0 if unknown."""
        known = self.entries or self.compacted.entries
        return known[-1].term if known else self.compacted.term_before

    @property
    def last_included_index(self) -> Index:
        """The snapshot's last index, or 0. The log may still have the entries just before it."""
        return self.snapshot[0] if self.snapshot else Index(self.first_index - 1)

    @property
    def recency(self) -> tuple[Term, Index]:
        """The log's last term and index. The greater pair is the more up-to-date log (§5.4.1)."""
        return self.last_term, self.last_index

    def entry(self, index: int) -> Entry | None:
        """Return the entry at ``index``, or None if the log has none there."""
        return self.entries[index - self.first_index] if self.has(index) else None

    def has(self, index: int) -> bool:
        """Return whether the log has an entry at ``index``."""
        return self.first_index <= index <= self.last_index

    def known_entry(self, index: int) -> Entry | None:
        """Return the entry at ``index``, even a compacted one, or None if it is unknown."""
        if index >= self.first_index:
            return self.entry(index)
        back = self.first_index - index
        return self.compacted.entries[-back] if 1 <= back <= len(self.compacted.entries) else None

    def has_configuration_in(self, indexes: range) -> bool:
        """Return whether a known entry with one of these indexes is a configuration."""
        known = range(max(indexes.start, self.known_from), min(indexes.stop, self.last_index + 1))
        entries = filter(None, map(self.known_entry, known))
        return any(entry.kind is EntryKind.CONFIGURATION for entry in entries)

    @property
    def known_from(self) -> Index:
        """The index of the oldest entry that the view remembers, including compacted entries."""
        return Index(self.first_index - len(self.compacted.entries))

    @property
    def known(self) -> list[Entry]:
        """The remembered compacted entries, followed by the log."""
        return [*self.compacted.entries, *self.entries]

    def prefix_through(self, index: Index, term: Term) -> CompactedPrefix | None:
        """Return the log prefix that ends at ``index``, or None unless that entry has ``term``.

        By Log Matching (§5.3), every server with that entry has the same prefix.
        """
        base, prefix = self.known_from - 1, self.compacted
        last = self.known_entry(index)
        if (prefix.term_before if index == base else last and last.term) != term:
            return None
        machine = prefix.machine and KnownMachine(prefix.machine.snapshot())
        return CompactedPrefix(self.known[: index - base], prefix.term_before, machine)

    def replayed_snapshot(self) -> Replay | None:
        """Return the effect of the entries that the snapshot replaces; None if some are unknown.

        The result is valid until the next snapshot, for which only the newer entries are applied.
        """
        if self.snapshot is None or self.compacted.machine is None:
            return None
        last_included, _ = self.snapshot
        base = self.known_from - 1
        if not base <= last_included <= self.last_index:
            return None
        replay = self._replay
        if replay is None or not base <= replay.index <= last_included:
            machine = KnownMachine(self.compacted.machine.snapshot())
            replay = self._replay = Replay(base, machine)
        for index in range(replay.index + 1, last_included + 1):
            entry = self.known_entry(index)
            assert entry is not None
            replay.apply_next(entry)
        return replay

    def append(self, what: core.EntriesAppended) -> None:
        start = what.first_index - self.first_index
        if 0 <= start <= len(self.entries):  # else a ServerState will follow
            self.entries[start:] = map(shared, what.entries)

    def start_after(self, before: Index, term: Term, prefix: CompactedPrefix | None) -> None:
        """Start an empty log after the entry with index ``before`` and ``term``."""
        self.compacted = prefix or CompactedPrefix([], term, None if before else KnownMachine())
        self.first_index, self.entries = Index(before + 1), []
        self.compacted.add(self.first_index, ())
        self.snapshot = (before, term) if before else None
        self._replay = None

    def load(self, state: ServerState) -> None:
        """Replace the log by a reported one, keeping the known entries that precede it."""
        before, term = Index(state.first_index - 1), state.snapshot_term
        self.start_after(before, term, self.prefix_through(before, term) if before else None)
        self.entries = [
            *state.entries[:-ENTRY_CACHE_SIZE],
            *map(shared, state.entries[-ENTRY_CACHE_SIZE:]),
        ]

    def truncate(self, from_index: Index, at: float, term: Term) -> None:
        """Delete the entries from ``from_index`` on, at the simulated time ``at``, in ``term``."""
        self.truncated = LogChange(at, term, range(from_index, self.last_index + 1))
        del self.entries[max(from_index - self.first_index, 0) :]

    def compact(self, what: core.LogCompacted) -> None:
        """Record a snapshot, and move the entries that the server discarded to ``compacted``."""
        self.snapshot = (what.index, what.term)
        count = min(max(what.first_index - self.first_index, 0), len(self.entries))
        self.compacted.add(self.first_index, self.entries[:count])
        del self.entries[:count]
        self.first_index = Index(self.first_index + count)
