"""Chooses the log indexes that are shown, and the width of each.

The newest indexes stay in view, and so do the *anchors*: the subject and the first conflict. To fit
them, older cells shrink to their term, then cells lose their padding, and then all of them shrink.
If that is not enough, a mark stands for the columns that are left out. Columns are even: all whole
ones have one width, and all shrunk ones another.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import pairwise, product
from typing import NamedTuple

from raft.core.messages import Entry
from raftviz.model.server_view import ServerView
from raftviz.tui.scene.logs.labels import entry_text, text_width

SNAPSHOT = "snapshot"
ELISION = 1
"""The width of the mark that stands for columns that are left out."""


class Density(NamedTuple):
    """How tightly cells are set."""

    padding: int
    """The cells on each side of the text, including its bracket or outline."""
    gap: int
    """The blank cells between two columns."""
    limit: int
    """The width beyond which a value is shortened."""
    brief: bool = False
    """Whether no-ops, configurations and the long terms of shrunk cells are abbreviated."""

    def title(self, term: int, is_shrunk: bool) -> str:
        """Return the text that stands for a term in a cell."""
        return str(term) if is_shrunk and self.brief and term > 9 else f"t{term}"


SPACIOUS = Density(2, 1, 40)
NORMAL = Density(1, 1, 32)
TIGHT = Density(1, 0, 32)
BRIEF = Density(1, 0, 32, brief=True)
_WHOLE = (NORMAL, TIGHT, BRIEF)
_SHORTENED = tuple(Density(1, 0, limit, brief=True) for limit in range(24, 2, -1))
_READABLE = Density(1, 0, 12, brief=True)
"""The tightest density that is preferred to shrinking the newest cells."""
_NARROWEST = len("[t1]")
_LONG_CONFLICT = 4
"""From this many entries after a conflict, or in the subject, all indexes are shown if they fit."""
_CELLS_PER_INDEX = 6
"""A wide panel shows an index for this many cells, before it shows further commands."""


class Column(NamedTuple):
    """The cells of one log index."""

    log_index: int
    x: int
    width: int
    is_shrunk: bool
    """Whether the cells show only their term."""

    @property
    def right(self) -> int:
        """The first cell after the column."""
        return self.x + self.width

    @property
    def middle(self) -> int:
        """The cell in the middle of the column."""
        return self.x + (self.width - 1) // 2


class Choice(NamedTuple):
    """The indexes to show, those of them that are shrunk to their term, and their density."""

    indexes: Collection[int]
    density: Density
    shrunk: frozenset[int] = frozenset()


class Logs:
    """The logs of some servers at one moment, measured as columns."""

    def __init__(self, servers: Sequence[ServerView], subject: Iterable[int] = ()) -> None:
        self._servers = servers
        self._entries: dict[int, frozenset[Entry]] = {}
        self._widths: dict[tuple[int, Density, bool], int] = {}
        self.newest = max((server.last_index for server in servers), default=0)
        firsts = (server.first_index for server in servers if server.last_index)
        self.oldest = max(min(firsts, default=1) - 1, 1)
        """The first index worth a column. If every log is compacted, it shows their snapshots."""
        self.conflict = _first_conflict(servers)
        pointed = sorted(index for index in subject if self.oldest <= index <= self.newest)
        self._subject = frozenset(pointed)
        anchors = (*pointed[:1], self.conflict, self.newest, *pointed[1:][-1:])
        self.anchors = [index for index in dict.fromkeys(anchors) if index]
        """The indexes that stay in view, the most important first."""
        self.anchored = range(min(self.anchors, default=1), self.newest + 1)
        """The indexes from the first anchor to the newest entry."""
        self.everything = range(self.oldest, self.newest + 1)
        """All indexes that are worth a column."""

    def entries_at(self, index: int) -> frozenset[Entry]:
        """Return the different entries that the logs hold at ``index``."""
        if index not in self._entries:
            held = (server.entry(index) for server in self._servers)
            self._entries[index] = frozenset(entry for entry in held if entry is not None)
        return self._entries[index]

    def _width(self, index: int, density: Density, is_shrunk: bool) -> int:
        """Return the width that a column needs, without the gap after it."""
        if (key := (index, density, is_shrunk)) not in self._widths:
            limit, brief = density.limit, density.brief
            widths = [
                len(density.title(entry.term, is_shrunk))
                + (0 if is_shrunk else 1 + text_width(entry_text(entry, brief), limit))
                for entry in self.entries_at(index)
            ]
            text = max(widths, default=1 if is_shrunk else min(len(SNAPSHOT), limit))
            self._widths[key] = max(text + 2 * density.padding, len(str(index)) + 1, _NARROWEST)
        return self._widths[key]

    def _even(self, choice: Choice) -> dict[bool, int]:
        """Return the one width of the shrunk columns (True), and that of the whole ones."""
        widths = {False: 0, True: 0}
        for index in choice.indexes:
            is_shrunk = index in choice.shrunk
            width = self._width(index, choice.density, is_shrunk)
            widths[is_shrunk] = max(widths[is_shrunk], width)
        return widths

    def place(self, choice: Choice, x: int = 0) -> list[Column]:
        """Return the chosen columns, from cell ``x`` on."""
        widths = self._even(choice)
        columns: list[Column] = []
        for index in sorted(choice.indexes):
            if columns and columns[-1].log_index != index - 1:
                x += ELISION + choice.density.gap
            is_shrunk = index in choice.shrunk
            columns.append(Column(index, x, widths[is_shrunk], is_shrunk))
            x += widths[is_shrunk] + choice.density.gap
        return columns

    def fits(self, choice: Choice, room: int) -> bool:
        """Return whether the chosen columns fit in ``room`` cells."""
        if len(choice.indexes) * _NARROWEST > room:
            return False
        indexes, gap, widths = choice.indexes, choice.density.gap, self._even(choice)
        marks = sum(index + 1 not in indexes for index in indexes) - 1
        cells = sum(widths[index in choice.shrunk] + gap for index in indexes) - gap
        return not indexes or cells + marks * (ELISION + gap) <= room

    # --- Choosing ----------------------------------------------------------------------------

    def following(self, room: int, least: int, *, is_tall: bool) -> Choice:
        """Return the columns of the ``least`` newest indexes and the anchors, and more that fit."""
        wholes = (Choice(self.everything, one) for one in (SPACIOUS, NORMAL)[not is_tall :])
        for choice in (*wholes, *self.overviews(room)):
            if self.fits(choice, room):
                return choice
        newest = self.everything[-least:]
        span = range(min(newest.start, self.anchored.start), newest.stop)
        if len(span) * _NARROWEST <= room:
            kept = [{*self.anchors, *newest[-2:]}]
            if self._subject:
                kept += set(self.anchors), set(self.anchors[:1])
            for keep, density in product(kept, (*_WHOLE, _READABLE)):
                choice = self._shrunk(span, density, keep)
                if self.fits(choice, room):
                    choice = self._extended(choice, room, most=room // _CELLS_PER_INDEX)
                    return self._extended(self._unshrunk(choice, room), room)
        return self._terms_only(room, span, newest)

    def ending_at(self, last: int, room: int) -> Choice:
        """Return the columns of a view that the user has scrolled back to index ``last``."""
        for density in (*_WHOLE, *_SHORTENED):
            if self.fits(choice := Choice((last,), density), room):
                return self._extended(choice, room, shrinks=False)
        return Choice((), NORMAL)

    def overviews(self, room: int) -> Iterator[Choice]:
        """Yield all indexes of a long conflict or subject, shrunk, with gaps and without.

        Terms alone show how logs diverge, as in the paper's Figure 7.
        """
        conflicting = self.newest - (self.conflict or self.newest)
        is_long = max(conflicting, len(self._subject) - 1) >= _LONG_CONFLICT
        if is_long and len(self.everything) * _NARROWEST <= room:
            yield from (self._shrunk(self.everything, density) for density in (NORMAL, BRIEF))

    def _terms_only(self, room: int, span: range, newest: range) -> Choice:
        """Return shrunk columns: all of ``span``, or else as many of its ends as fit.

        The subject matters more than the newest indexes, and they more than the first conflict.
        """
        wanted = [index for index in self.anchors if index in self._subject]
        wanted += [*reversed(newest), *self.anchors]
        parts = (set(wanted[:kept]) for kept in range(len(wanted), 0, -1))
        for indexes in (span, *parts):
            if len(indexes) * _NARROWEST > room:
                continue
            choices = [self._shrunk(indexes, density) for density in _WHOLE]
            if len(choices[0].shrunk) < len(indexes):
                choices += (choices[0]._replace(density=density) for density in _SHORTENED)
            for choice in choices:
                if self.fits(choice, room):
                    return self._extended(choice, room)
        return Choice((), NORMAL)

    def _shrunk(
        self, indexes: Collection[int], density: Density, keep: Collection[int] = ()
    ) -> Choice:
        """Shrink all columns but those in ``keep``, and those whose entries need their values."""
        shrunk = (index for index in indexes if index not in keep and self._may_shrink(index))
        return Choice(indexes, density, frozenset(shrunk))

    def _may_shrink(self, index: int) -> bool:
        """Return whether terms tell the entries at ``index`` apart, as Log Matching promises."""
        entries = self.entries_at(index)
        return len({entry.term for entry in entries}) == len(entries)

    def _unshrunk(self, choice: Choice, room: int) -> Choice:
        """Give the shrunk columns their values back, the newest first, while they fit."""
        for index in sorted(choice.shrunk, reverse=True):
            if not self.fits(wider := choice._replace(shrunk=choice.shrunk - {index}), room):
                break
            choice = wider
        return choice

    def _extended(
        self, choice: Choice, room: int, *, most: int | None = None, shrinks: bool = True
    ) -> Choice:
        """Add older columns that fit, up to ``most`` in all or to one that every log compacted."""
        while choice.indexes and len(choice.indexes) < (room if most is None else most):
            index = min(choice.indexes) - 1
            if index < self.oldest or not self.entries_at(index + 1):
                break
            shrunk = {index} if shrinks and self._may_shrink(index) else set()
            longer = Choice({index, *choice.indexes}, choice.density, choice.shrunk | shrunk)
            if not self.fits(longer, room):
                break
            choice = longer
        return choice


def elisions(columns: Sequence[Column]) -> Iterator[tuple[int, int]]:
    """Yield, for each run of columns that is left out, its first index and the cell of its mark."""
    for left, right in pairwise(columns):
        if right.log_index != left.log_index + 1:
            yield left.log_index + 1, (left.right + right.x) // 2


def _first_conflict(servers: Sequence[ServerView]) -> int | None:
    """Return the first index at which two logs hold different entries, or None."""
    logs = {(one.first_index, one.last_index, one.log[-1]): one for one in servers if one.log}
    # Of two logs that end in the same term, the shorter is a prefix of the longer. So a log need
    # not be compared if one of its term reaches further in both directions.
    references: list[ServerView] = []
    for server in sorted(logs.values(), key=lambda one: (-one.last_index, one.first_index)):
        if not any(
            other.last_term == server.last_term and other.first_index <= server.first_index
            for other in references
        ):
            references.append(server)
    found = (_conflict(one, other) for one in logs.values() for other in references)
    return min((index for index in found if index is not None), default=None)


def _conflict(one: ServerView, other: ServerView) -> int | None:
    """Bisect: logs that agree at an index agree at all earlier ones (Log Matching, §5.3)."""

    def differs(index: int) -> bool:
        return one.entry(index) != other.entry(index)

    first, last = max(one.first_index, other.first_index), min(one.last_index, other.last_index)
    if first > last or not differs(last):
        return None
    return first + bisect_left(range(first, last), True, key=differs)
