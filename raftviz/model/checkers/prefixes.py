"""Numbers log prefixes, so that two logs of any length can be compared in one step.

Equal prefixes have the same number on every server. Prefixes that no log contains are discarded, so
the start of a prefix may be unknown. Two prefixes that end at the same index and term then count as
equal (Log Matching, §5.3) unless their known entries differ::

    S1   …  x=1 ── y=2 ── z=3          prefixes 7 8 9
    S2                 └─ q=7 ── z=3   prefixes 7 8 10 11: the same last entry, not the same log
"""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass, field

from raft.core.messages import Entry, Index, ServerId, Term
from raft.printable import printable
from raftviz.model.key_value import command_text
from raftviz.model.text.messages import SHORT

Prefix = int
"""An integer that identifies a log prefix (a log up to some index)."""
EMPTY: Prefix = 0
FORGOTTEN: Prefix = -1


@dataclass(slots=True)
class PrefixNode:
    """The record of one log prefix: its last entry, and a link to the prefix before that entry."""

    index: Index
    """The log index of the prefix's last entry."""
    term: Term
    server: ServerId
    """The first server whose log was seen to contain this prefix."""
    before: Prefix = FORGOTTEN
    """The number of the prefix that is one entry shorter, or ``FORGOTTEN`` if that is unknown."""
    entry: Entry | None = None
    """The prefix's last entry, or None if the prefix is known only from a snapshot."""


class Prefixes:
    """Assigns a number to each distinct log prefix."""

    def __init__(self) -> None:
        self._known = {EMPTY: PrefixNode(Index(0), Term(0), server=ServerId(0))}
        self._first: dict[tuple[Index, Term], Prefix] = {}
        """Maps an (index, term) pair to the first log prefix seen that ends with such an entry."""
        self._others: dict[tuple[Prefix, Entry], Prefix] = {}
        """The prefixes that violate Log Matching, by (preceding prefix, last entry).

        Each ends at the same index and term as a different prefix that was seen earlier.
        """
        self._newest = 0

    def __len__(self) -> int:
        return len(self._known)

    def __getitem__(self, prefix: Prefix) -> PrefixNode:
        """Return the node of a prefix. Raises KeyError if ``keep`` discarded it."""
        return self._known[prefix]

    def extended(self, prefix: Prefix, entry: Entry, server: ServerId) -> Prefix:
        """Return the number of ``prefix`` followed by ``entry``, which ``server`` appended.

        Equal log prefixes get the same number. One that ends at the index and term of a different
        prefix violates Log Matching, and gets a number of its own.
        """
        index = Index(self[prefix].index + 1)
        first = self._first.get((index, entry.term))
        if first is None:
            return self._add(PrefixNode(index, entry.term, server, prefix, entry))
        known = self._known[first]
        if known.entry in (None, entry) and known.before not in self._known:
            # The start of that prefix was unknown, so this log supplies it.
            known.before = prefix
            known.entry = entry
        if (known.before, known.entry) == (prefix, entry):
            return first
        if (prefix, entry) not in self._others:
            rival = PrefixNode(index, entry.term, server, prefix, entry)
            self._others[prefix, entry] = self._add(rival)
        return self._others[prefix, entry]

    def of_snapshot(self, index: Index, term: Term, server: ServerId) -> Prefix:
        """Return the prefix that a snapshot with this last index and term replaces."""
        if index == 0:
            return EMPTY
        first = self._first.get((index, term))
        return self._add(PrefixNode(index, term, server)) if first is None else first

    def _add(self, known: PrefixNode) -> Prefix:
        """Give a new prefix the next number, and return that."""
        self._newest += 1
        self._known[self._newest] = known
        self._first.setdefault((known.index, known.term), self._newest)
        return self._newest

    def first_like(self, prefix: Prefix) -> Prefix:
        """Return the first prefix seen with the same last index and term: normally ``prefix``.

        Any other result means that two different logs share an index and term, which violates Log
        Matching.
        """
        known = self._known[prefix]
        return self._first[known.index, known.term]

    def starts_with(self, prefix: Prefix, beginning: Prefix) -> bool:
        """Return whether ``prefix`` starts with ``beginning``; True if that is no longer known."""
        length = self[beginning].index
        while prefix in self._known and self[prefix].index > length:
            prefix = self._known[prefix].before
        return prefix == beginning or prefix not in self._known

    def same_entry(self, prefix: Prefix, other: Prefix) -> bool:
        """Return whether two prefixes end with the same entry; True if either entry is unknown."""
        entry = self._known[prefix].entry
        other_entry = self._known[other].entry
        return prefix == other or entry is None or other_entry is None or entry == other_entry

    def entry(self, prefix: Prefix) -> str:
        """Return the last entry of a prefix as ``4 (t3) x=9``."""
        known = self._known[prefix]
        if known.index == 0:
            return "nothing"
        command = printable(command_text(known.entry), SHORT) if known.entry else ""
        return f"{known.index} (t{known.term}) {command}".rstrip()

    def keep(self, kept: Container[Prefix]) -> None:
        """Discard all prefixes except ``kept``."""
        self._known = {n: known for n, known in self._known.items() if n == EMPTY or n in kept}
        self._first = {end_at: n for end_at, n in self._first.items() if n in self._known}
        self._others = {end: n for end, n in self._others.items() if n in self._known}


@dataclass(slots=True)
class KnownLog:
    """The checker's copy of a server's log, stored as the number of the prefix at each index."""

    start: Index = Index(0)
    """The index just before the log's first entry; 0 unless the log was compacted."""
    prefixes: list[Prefix] = field(default_factory=lambda: [EMPTY])

    @property
    def last(self) -> Index:
        return Index(self.start + len(self.prefixes) - 1)

    @property
    def tip(self) -> Prefix:
        """The number of the prefix that ends at the log's last entry."""
        return self.prefixes[-1]

    def up_to(self, index: int) -> Prefix:
        """Return the prefix that ends at ``index``, or the whole log if that is shorter.

        Return ``EMPTY`` if ``index`` is before ``start``.
        """
        if index < self.start:
            return EMPTY
        return self.prefixes[min(index, self.last) - self.start]

    def has(self, index: int) -> bool:
        """Return whether the log has an entry at ``index``."""
        return self.start < index <= self.last

    def compact(self, start: int) -> None:
        """Discard the entries up to and including ``start``.

        ``prefixes[0]`` stands for the log up to ``self.start``, so one element always remains.
        """
        count = min(max(start - self.start, 0), len(self.prefixes) - 1)
        del self.prefixes[:count]
        self.start = Index(self.start + count)
