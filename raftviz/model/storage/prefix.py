"""The part of a log that a snapshot has replaced, as far as a viewer remembers it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from raft.core.messages import Entry, EntryKind, Index, Term
from raftviz.model.key_value import KnownMachine

KEPT_ENTRIES = 1000
"""The number of compacted entries that a view keeps for each server.

With them, a condition can compare two logs of which only one has been compacted.
"""


@dataclass(slots=True)
class Replay:
    """The effect of a log's entries up to ``index``."""

    index: int
    machine: KnownMachine
    configuration: Entry | None = None
    """The last configuration among the entries that were replayed."""

    def apply_next(self, entry: Entry) -> None:
        self.index += 1
        self.machine.apply(self.index, entry)
        if entry.kind is EntryKind.CONFIGURATION:
            self.configuration = entry


@dataclass(slots=True)
class CompactedPrefix:
    """The compacted part of a log: its last ``entries``, and the state that precedes them."""

    entries: list[Entry] = field(default_factory=list)
    term_before: Term = Term(0)
    """The term of the entry before ``entries``; 0 if there is none."""
    machine: KnownMachine | None = field(default_factory=KnownMachine)
    """The state machine before ``entries``; None if unknown."""

    def add(self, first_index: int, entries: Sequence[Entry]) -> None:
        """Add ``entries`` at ``first_index``; ``machine`` applies all but ``KEPT_ENTRIES``."""
        known_from = first_index - len(self.entries)
        self.entries += entries
        old = self.entries[: max(len(self.entries) - KEPT_ENTRIES, 0)]
        if not old:
            return
        if self.machine is not None:
            for index, entry in enumerate(old, known_from):
                self.machine.apply(index, entry)
        self.term_before = old[-1].term
        del self.entries[: len(old)]


PrefixLookup = Callable[[Index, Term], CompactedPrefix | None]
"""Finds the log prefix that ends at an index and term; returns None if no server has it."""
