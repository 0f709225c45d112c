"""Log prefixes, each with a number of its own, the same for every server that has it.

Equal numbers stand for equal logs, whatever their length. What no log has any more is forgotten, so
the beginning of a prefix may not be known; then two prefixes are equal unless something says
otherwise (an entry's index and term name all that leads up to it, §5.3)::

    S1   …  x=1 ── y=2 ── z=3          prefixes 7 8 9
    S2                 └─ q=7 ── z=3   prefixes 7 8 10 11: the same last entry, not the same log
"""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass, field

from raft.core.messages import Entry, Index, ServerId, Term
from raft.printable import printable
from raftviz.model.key_value import command_text

SHORT = 24

Prefix = int
"""The number of a log prefix; 0 is the empty log's."""
FORGOTTEN: Prefix = -1


@dataclass(slots=True)
class Known:
    """What is known of a prefix."""

    index: Index
    """Of its last entry."""
    term: Term
    server: ServerId
    """Who had it first."""
    before: Prefix = FORGOTTEN
    """The prefix without its last entry."""
    entry: Entry | None = None
    """Its last entry; None if only a snapshot told of it."""


class Prefixes:
    """Numbers the prefixes of all logs."""

    def __init__(self) -> None:
        nobody = ServerId(0)
        self._known = {0: Known(Index(0), Term(0), nobody)}
        self._first: dict[tuple[Index, Term], Prefix] = {}
        """The first prefix that was seen to end with an entry of this index and term."""
        self._others: dict[tuple[Prefix, Entry], Prefix] = {}
        """Those that end as another one does, and are not equal: no log should have them."""
        self._newest = 0

    def __len__(self) -> int:
        return len(self._known)

    def __getitem__(self, prefix: Prefix) -> Known:
        """Return what is known of a prefix that is not forgotten."""
        return self._known[prefix]

    def longer(self, prefix: Prefix, entry: Entry, server: ServerId) -> Prefix:
        """Return the number of ``prefix``, a server's log, with ``entry`` behind it."""
        index = Index(self[prefix].index + 1)
        first = self._first.get((index, entry.term))
        if first is None:
            return self._add(Known(index, entry.term, server, prefix, entry))
        known = self._known[first]
        if known.entry in (None, entry) and known.before not in self._known:
            known.before, known.entry = prefix, entry
        if (known.before, known.entry) == (prefix, entry):
            return first
        if (prefix, entry) not in self._others:
            self._others[prefix, entry] = self._add(Known(index, entry.term, server, prefix, entry))
        return self._others[prefix, entry]

    def behind(self, index: Index, term: Term, server: ServerId) -> Prefix:
        """Return the log that a snapshot stands for, by its last entry (0: by none)."""
        if index == 0:
            return 0
        first = self._first.get((index, term))
        return self._add(Known(index, term, server)) if first is None else first

    def _add(self, known: Known) -> Prefix:
        self._newest += 1
        self._known[self._newest] = known
        self._first.setdefault((known.index, known.term), self._newest)
        return self._newest

    def first_like(self, prefix: Prefix) -> Prefix:
        """Return the first prefix with the same last index and term: itself, if all logs match."""
        known = self._known[prefix]
        return self._first[known.index, known.term]

    def begins_with(self, prefix: Prefix, beginning: Prefix) -> bool:
        """Tell whether the shorter log is the beginning of the longer one, as far as is known."""
        length = self[beginning].index
        while prefix in self._known and self[prefix].index > length:
            prefix = self._known[prefix].before
        return prefix == beginning or prefix not in self._known

    def same_entry(self, one: Prefix, other: Prefix) -> bool:
        """Tell whether two prefixes end with the same entry, as far as is known."""
        last, others = self._known[one].entry, self._known[other].entry
        return one == other or last is None or others is None or last == others

    def entry(self, prefix: Prefix) -> str:
        """Return the last entry of a prefix as ``4/3 x=9``."""
        known = self._known[prefix]
        if known.index == 0:
            return "nothing"
        command = printable(command_text(known.entry), SHORT) if known.entry else ""
        return f"{known.index}/{known.term} {command}".rstrip()

    def keep(self, kept: Container[Prefix]) -> None:
        """Forget all prefixes but these."""
        self._known = {n: known for n, known in self._known.items() if n == 0 or n in kept}
        self._first = {place: n for place, n in self._first.items() if n in self._known}
        self._others = {end: n for end, n in self._others.items() if n in self._known}


@dataclass(slots=True)
class KnownLog:
    """A server's log: the prefix that ends at each index, from ``start`` on."""

    start: Index = Index(0)
    """The index before its first entry."""
    prefixes: list[Prefix] = field(default_factory=lambda: [0])

    @property
    def last(self) -> Index:
        """The index of its last entry."""
        return Index(self.start + len(self.prefixes) - 1)

    @property
    def tip(self) -> Prefix:
        """All of it."""
        return self.prefixes[-1]

    def up_to(self, index: int) -> Prefix:
        """Return the log up to ``index``, or to its end; nothing if it begins behind that."""
        return self.prefixes[min(index, self.last) - self.start] if index >= self.start else 0

    def has(self, index: int) -> bool:
        """Tell whether it has an entry at ``index``."""
        return self.start < index <= self.last

    def compact(self, start: int) -> None:
        """Forget the entries up to ``start``."""
        count = min(max(start - self.start, 0), len(self.prefixes) - 1)
        del self.prefixes[:count]
        self.start = Index(self.start + count)
