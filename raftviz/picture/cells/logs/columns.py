"""Chooses the log indexes that are shown, and places their columns.

The newest indexes stay in view, and so do the *anchors*: the subject, the first conflict, the
conflict between the most entries, and the ends of the conflicting logs, whose terms decide an
election. An ellipsis stands for the indexes left out between them.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain, product
from typing import NamedTuple

from raft.core.messages import Entry, EntryKind
from raftviz.model.server_view import ServerView
from raftviz.picture.content.configurations import EntryLabels

GAP = 1
"""The blanks between two columns."""
_NEWEST = 4
"""The newest indexes that matter more than the last one at which conflicting logs agree."""


class Column(NamedTuple):
    """The place of the cells of one log index."""

    log_index: int
    x: int
    width: int

    @property
    def right(self) -> int:
        """The first x after the column."""
        return self.x + self.width

    @property
    def middle(self) -> int:
        """The x of the middle of the column."""
        return self.x + (self.width - 1) // 2


class ColumnWidths(NamedTuple):
    """How wide the column of each log index is, and how far it is from the next."""

    width_at: Callable[[int], int]
    gap: int = GAP

    def total(self, indexes: Iterable[int], room: int) -> int | None:
        """Return the width of all these columns, or None if that exceeds ``room``."""
        total = -self.gap
        for index in indexes:
            total += self.gap + self.width_at(index)
            if total > room:
                return None
        return max(total, 0)

    def fit(self, indexes: Iterable[int], room: int) -> bool:
        return self.total(indexes, room) is not None

    def with_width(self, index: int, width: int) -> ColumnWidths:
        """Return these widths, but with another for one index."""
        return self._replace(width_at=lambda at: width if at == index else self.width_at(at))

    def place(self, by_importance: Iterable[int], x: int, room: int) -> list[Column]:
        """Return columns from ``x`` on, for as many of the indexes as fit in ``room``."""
        widths: dict[int, int] = {}
        free = room
        for index in by_importance:
            if index in widths:
                continue
            width = min(self.width_at(index), room)
            if width > free or width < len("[1]"):
                break
            widths[index] = width
            free -= width + self.gap
        columns = []
        for index, width in sorted(widths.items()):
            columns.append(Column(index, x, width))
            x += width + self.gap
        return columns


class Logs:
    """Some servers' logs at one moment, and the indexes that matter in them."""

    def __init__(
        self,
        servers: Sequence[ServerView],
        labels: EntryLabels,
        subject: Iterable[int] = (),
        first_index: int = 1,
        *,
        recalls: bool = False,
    ) -> None:
        """``subject`` has the highlighted indexes. None before ``first_index`` is shown.

        If it ``recalls``, the compacted entries that the viewer has seen keep their columns.
        """
        self.servers = servers
        self.labels = labels
        self.recalls = recalls
        self._entries: dict[int, frozenset[Entry]] = {}
        self.newest = max((server.log.last_index for server in servers), default=0)
        """The last index of the longest log."""
        logs = [server.log for server in servers if server.log.last_index]
        first_indexes = (log.known_from if recalls else log.first_index for log in logs)
        self.oldest = max(min(first_indexes, default=1) - 1, first_index)
        """The first index worth a column. If every log is compacted, it shows their snapshots."""
        self.everything = range(self.oldest, self.newest + 1)
        """All indexes that are worth a column."""
        is_compacted = bool(logs) and all(log.first_index > self.oldest for log in logs)
        self.folded = self.oldest if is_compacted and not self.entries_at(self.oldest) else None
        """The index whose column stands for all earlier ones too, because no log has them."""
        self._conflicts = _conflicts(servers)
        self.conflict = min(self._conflicts, default=None)
        """The first index at which two logs hold different entries, or None."""
        self.subject = frozenset(index for index in subject if index in self.everything)
        """The highlighted indexes that are worth a column."""

    def entries_at(self, index: int) -> frozenset[Entry]:
        """Return the different entries that the logs hold at ``index``."""
        if index not in self._entries:
            logs = (server.log for server in self.servers)
            held = (log.known_entry(index) if self.recalls else log.entry(index) for log in logs)
            self._entries[index] = frozenset(entry for entry in held if entry is not None)
        return self._entries[index]

    def is_unlabelled(self, index: int) -> bool:
        """Return whether ``index`` holds only entries whose labels are left out."""
        entries = self.entries_at(index)
        is_configuration = any(entry.kind is EntryKind.CONFIGURATION for entry in entries)
        return is_configuration and not any(self.labels.of(index, entry) for entry in entries)

    def least_compacted(self, index: int) -> ServerView | None:
        """Return the server with the shortest snapshot that has replaced ``index``, if any has."""
        compacted = (server for server in self.servers if server.log.first_index > index)
        return min(compacted, key=lambda server: server.log.first_index, default=None)

    def anchors(self) -> list[int]:
        """Return the indexes without which the picture misleads, the most important first."""
        first_of_subject = min(self.subject, default=None)
        last_of_subject = max(self.subject, default=None)
        most_disputed = max(self._conflicts, key=self._count_entries, default=None)
        candidates = chain(
            (first_of_subject, self.newest, self.conflict, most_disputed, last_of_subject),
            self._ends_after_conflict(),
            sorted(self.subject, reverse=True),
        )
        return [index for index in dict.fromkeys(candidates) if index and index in self.everything]

    def _ends_after_conflict(self) -> list[int]:
        """Return where the longest log of each last term ends, unless all logs agree that far."""
        if self.conflict is None:
            return []
        ends = (server.log.last_index for server in _covering_logs(self.servers))
        return [end for end in ends if end >= self.conflict]

    def by_importance(self) -> Iterator[int]:
        """Return the anchors, and then all indexes from the newest back. Some occur twice."""
        newest_first = self.everything[::-1]
        last_agreed = None if self.conflict is None else self.conflict - 1
        candidates = chain(self.anchors(), newest_first[:_NEWEST], [last_agreed], newest_first)
        return (index for index in candidates if index and index in self.everything)

    def _count_entries(self, index: int) -> int:
        return len(self.entries_at(index))

    def back_from(self, last: int) -> Iterator[int]:
        """Return the indexes from ``last`` back to the oldest, and then those after ``last``."""
        last = max(last, self.oldest)
        older = range(min(last, self.newest), self.oldest - 1, -1)
        return chain(older, range(last + 1, self.newest + 1))


# --- Conflicts -----------------------------------------------------------------------------------


def _conflicts(servers: Sequence[ServerView]) -> list[int]:
    """Return, in order, each index at which two logs first hold different entries."""
    # Logs with the same extent and the same last entry are equal (Log Matching, §5.3).
    distinct = {
        (server.log.first_index, server.log.last_index, server.log.entries[-1]): server
        for server in servers
        if server.log.entries
    }
    # A conflict with a log is also a conflict with any log that contains it.
    uncontained = _covering_logs(distinct.values())
    pairs = product(distinct.values(), uncontained)
    conflicts = (_conflict_between(server, other) for server, other in pairs)
    return sorted({index for index in conflicts if index is not None})


def _covering_logs(servers: Iterable[ServerView]) -> list[ServerView]:
    """Return the servers whose logs are not contained in another's.

    Of two logs that end in the same term, the shorter is a prefix of the longer. So the longer
    contains the shorter, unless it has compacted more entries.
    """
    covering: list[ServerView] = []
    longest_first = sorted(
        servers, key=lambda holder: (-holder.log.last_index, holder.log.first_index)
    )
    for server in longest_first:
        is_contained = any(
            longer.log.last_term == server.log.last_term
            and longer.log.first_index <= server.log.first_index
            for longer in covering
        )
        if not is_contained:
            covering.append(server)
    return covering


def _conflict_between(server: ServerView, other: ServerView) -> int | None:
    """Return the first index at which two logs hold different entries, or None.

    Logs that agree at an index agree at all earlier ones (Log Matching, §5.3), so this bisects.
    """

    def differs(index: int) -> bool:
        return server.log.entry(index) != other.log.entry(index)

    first = max(server.log.first_index, other.log.first_index)
    last = min(server.log.last_index, other.log.last_index)
    if first > last or not differs(last):
        return None
    return first + bisect_left(range(first, last), True, key=differs)
