"""Chooses the log indexes that are shown, and the one width of their columns.

The newest indexes stay in view, and so do the *anchors*: the subject and the first conflict. An
ellipsis stands for the indexes between them that are left out.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from itertools import product
from typing import NamedTuple

from raft.core.messages import Entry
from raftviz.model.server_view import ServerView

GAP = 1
"""The blanks between two columns."""
_NEWEST = 4
"""The newest indexes that matter more than the last one at which conflicting logs agree."""
_NARROWEST_WITH_GAP = len("[t1]") + GAP
"""The least step from one column to the next that has a gap. With less, the cells touch."""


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


class Steps(NamedTuple):
    """The limits on the distance from one column to the next, which includes their gap."""

    least: int
    most: int


class Logs:
    """Some servers' logs at one moment, and the indexes that matter in them."""

    def __init__(
        self,
        servers: Sequence[ServerView],
        subject: Iterable[int] = (),
        first_index: int = 1,
        *,
        recalls: bool = False,
    ) -> None:
        """``subject`` has the highlighted indexes. None before ``first_index`` is shown.

        If it ``recalls``, the compacted entries that the viewer has seen keep their columns.
        """
        self.servers = servers
        self._recalls = recalls
        self._entries: dict[int, frozenset[Entry]] = {}
        self.newest = max((server.log.last_index for server in servers), default=0)
        """The last index of the longest log."""
        logs = [server.log for server in servers if server.log.last_index]
        first_indexes = (log.known_from if recalls else log.first_index for log in logs)
        self.oldest = max(min(first_indexes, default=1) - 1, first_index)
        """The first index worth a column. If every log is compacted, it shows their snapshots."""
        self.has_recalled = recalls and any(log.compacted.entries for log in logs)
        """Whether some commands belong to entries that are now part of a snapshot."""
        self.everything = range(self.oldest, self.newest + 1)
        """All indexes that are worth a column."""
        self.conflict = _first_conflict(servers)
        """The first index at which two logs hold different entries, or None."""
        self.subject = frozenset(index for index in subject if index in self.everything)
        """The highlighted indexes that are worth a column."""

    def entries_at(self, index: int) -> frozenset[Entry]:
        """Return the different entries that the logs hold at ``index``."""
        if index not in self._entries:
            logs = (server.log for server in self.servers)
            held = (log.known_entry(index) if self._recalls else log.entry(index) for log in logs)
            self._entries[index] = frozenset(entry for entry in held if entry is not None)
        return self._entries[index]

    def most_important(self, count: int) -> list[int]:
        """Return up to ``count`` indexes, in order: the anchors, and then the newest."""
        first_of_subject = min(self.subject, default=None)
        last_of_subject = max(self.subject, default=None)
        anchors = first_of_subject, self.newest, self.conflict, last_of_subject
        newest_first = self.everything[::-1][:count]
        last_agreed = None if self.conflict is None else self.conflict - 1
        candidates = *anchors, *newest_first[:_NEWEST], last_agreed, *newest_first[_NEWEST:]
        by_importance = (index for index in candidates if index and index in self.everything)
        return sorted(list(dict.fromkeys(by_importance))[:count])

    def ending_at(self, last: int, count: int) -> range:
        """Return up to ``count`` indexes that end at ``last``, or else begin with the oldest."""
        first = max(last - count + 1, self.oldest)
        return range(first, min(first + count, self.newest + 1))


def capacity(room: int, step: int) -> int:
    """Return how many columns fit in ``room`` characters. The last needs no gap after it."""
    return max(room + _gap_for(step), 0) // step


def place(indexes: Sequence[int], x: int, room: int, steps: Steps) -> list[Column]:
    """Return columns from ``x`` on, as wide as ``room`` and ``steps`` allow. They must fit."""
    possible = range(steps.least, steps.most + 1)
    step = max((step for step in possible if capacity(room, step) >= len(indexes)), default=0)
    width = step - _gap_for(step)
    return [Column(index, x + number * step, width) for number, index in enumerate(indexes)]


def _gap_for(step: int) -> int:
    return GAP if step >= _NARROWEST_WITH_GAP else 0


# --- Conflicts -----------------------------------------------------------------------------------


def _first_conflict(servers: Sequence[ServerView]) -> int | None:
    """Return the first index at which any two logs hold different entries, or None."""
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
    return min((index for index in conflicts if index is not None), default=None)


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
