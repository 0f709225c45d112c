"""Chooses the rows of the table: their height, their side of a partition, and their servers.

If there are too many servers, those in the same state share a row. Under load, so do those that
are only a few entries apart, because rows would otherwise split and merge with every message. If
there are still too many, the least remarkable rows are hidden and counted.
"""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterator, Sequence
from itertools import chain, pairwise
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import ServerId, Term
from raft.wire.frames import FollowerProgress
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

# The pitches: how many lines one row takes. The first line that its entries leave is for marks.
AIRY = 3
SPACED = 2
DENSE = 1

_INDEX_Y = 0
"""The line of the indexes, unless the rows are ``lowered``."""
MAX_UNGROUPED = 9
"""The most servers that keep a row each at the cost of the lines between the rows."""
_MAX_LAG = 100
"""The entries by which a log under load can trail the longest and still share its row."""

Group = tuple[ServerView, ...]
"""Servers that share a row."""


class Spacing(NamedTuple):
    """One way to spend the table's lines."""

    pitch: int
    footer_lines: int = 0
    """The fewest lines that must remain below the last row."""


class LogRow(NamedTuple):
    """A log, and the servers that have it. ``y`` is the first line of its entries."""

    servers: Group
    y: int

    @property
    def server(self) -> ServerView:
        """The server that stands for the row. The others have at least its entries."""
        if len(self.servers) == 1:
            return self.servers[0]
        return min(self.servers, key=lambda server: (server.log.last_index, server.commit_index))


class Section(NamedTuple):
    """The rows of one side of a partition, and the spare lines below them."""

    rows: tuple[LogRow, ...]
    below: range

    def has(self, server: ServerView) -> bool:
        return any(member.id == server.id for row in self.rows for member in row.servers)


class Rows(NamedTuple):
    """The vertical layout of the table."""

    pitch: int
    sections: tuple[Section, ...]
    boundaries: tuple[int, ...] = ()
    """The lines between the sections."""
    hidden: int = 0
    """The number of servers without a row. The last line states it."""
    index_y: int = _INDEX_Y
    """The line of the indexes."""

    @property
    def shown(self) -> list[LogRow]:
        """The rows from top to bottom."""
        return [row for section in self.sections for row in section.rows]

    def at(self, y: int) -> LogRow | None:
        """Return the row that covers line ``y``. A gap between rows belongs to the row above."""
        return next((row for row in self.shown if row.y <= y < row.y + self.pitch), None)

    def lowered(self, lines: int) -> Rows:
        """Return the same layout, this many lines further down."""
        sections = []
        for section in self.sections:
            rows = tuple(LogRow(row.servers, row.y + lines) for row in section.rows)
            below = range(section.below.start + lines, section.below.stop + lines)
            sections.append(Section(rows, below))
        boundaries = tuple(y + lines for y in self.boundaries)
        return Rows(self.pitch, tuple(sections), boundaries, self.hidden, self.index_y + lines)


def arrange_rows(
    view: ClusterView,
    sides: Sequence[Sequence[ServerId]],
    height: int,
    *,
    spacings: Sequence[Spacing],
    boundaries: Sequence[int],
    prominent: Collection[ServerId],
) -> Rows:
    """Return the rows for ``height`` lines, in one section for each of a partition's ``sides``.

    They have the first of ``spacings`` that fits. The sections are divided at ``boundaries`` if the
    rows fit between them. A ``prominent`` server never shares its row, and is hidden last.
    """
    if not sides:
        return Rows(DENSE, sections=())

    is_large = len(view.servers) > MAX_UNGROUPED
    ungrouped = [spacing for spacing in spacings if not (is_large and spacing.pitch == DENSE)]
    one_server_each = [[(view.servers[server],) for server in side] for side in sides]
    rows = _fitted(one_server_each, height, ungrouped, boundaries)
    if rows is not None:
        return rows

    grouped = [_grouped(view, side, prominent) for side in sides]
    rows = _fitted(grouped, height, spacings, boundaries)
    if rows is not None:
        return rows

    if spacings[-1].pitch != DENSE and not is_large:  # the boundaries go before any server's row
        one_side = list(chain.from_iterable(one_server_each))
        rows = _fitted([one_side], height, spacings, boundaries=())
        if rows is not None:
            return rows
    return _abridged(grouped, height, spacings[-1].pitch, prominent)


def _fitted(
    sides: Sequence[Sequence[Group]],
    height: int,
    spacings: Sequence[Spacing],
    boundaries: Sequence[int],
) -> Rows | None:
    """Return a row for each group with the first of ``spacings`` that fits, if any does."""
    for spacing, lines in _plans(sides, height, spacings, boundaries):
        rows = _laid_out(sides, height, spacing, lines)
        if rows is not None:
            return rows
    return None


def _plans(
    sides: Sequence[Sequence[Group]],
    height: int,
    spacings: Sequence[Spacing],
    boundaries: Sequence[int],
) -> Iterator[tuple[Spacing, Sequence[int]]]:
    """Yield each spacing with the lines between a partition's sides, the best first.

    The given ``boundaries`` line up with those of the panel beside the table. One straight line
    matters more than blank lines between the rows.
    """
    if boundaries and len(boundaries) == len(sides) - 1:
        for spacing in spacings:
            yield spacing, boundaries
    for spacing in spacings:
        yield spacing, _own_boundaries(sides, height, spacing)


def _own_boundaries(sides: Sequence[Sequence[Group]], height: int, spacing: Spacing) -> list[int]:
    """Return the lines between a partition's sides. Given room, each side has one for a remark."""
    side_heights = [len(side) * spacing.pitch for side in sides]
    boundary_count = len(sides) - 1
    top = _INDEX_Y + 1
    spare = height - top - sum(side_heights) - boundary_count - spacing.footer_lines
    remark_lines = 1 if spare >= boundary_count else 0
    boundaries = []
    for side_height in side_heights[:-1]:
        boundary = top + side_height + remark_lines
        boundaries.append(boundary)
        top = boundary + 1
    return boundaries


def _laid_out(
    sides: Sequence[Sequence[Group]], height: int, spacing: Spacing, boundaries: Sequence[int]
) -> Rows | None:
    """Return the rows with a spacing, or None if a side does not fit between its boundaries."""
    pitch = spacing.pitch
    dividers = _INDEX_Y, *boundaries, height
    sections = []
    for side, (upper, lower) in zip(sides, pairwise(dividers), strict=True):
        top = upper + 1
        bottom = top + len(side) * pitch
        if bottom > lower:
            return None
        rows = tuple(LogRow(group, top + number * pitch) for number, group in enumerate(side))
        sections.append(Section(rows, below=range(bottom, lower)))
    if len(sections[-1].below) < spacing.footer_lines:
        return None
    return Rows(pitch, tuple(sections), tuple(boundaries))


def _grouped(
    view: ClusterView, side: Sequence[ServerId], prominent: Collection[ServerId]
) -> list[Group]:
    """Group the servers whose rows would be identical or, under load, nearly so.

    Each of the ``prominent`` servers is a group of its own.
    """
    newest = max(server.log.last_index for server in view.servers.values())
    progress = view.servers[view.leader].progress if view.leader else {}
    groups: dict[Hashable, list[ServerView]] = {}
    for server_id in side:
        server = view.servers[server_id]
        key: Hashable
        if server_id in prominent:
            key = server_id
        elif view.load and server.process.alive and newest - server.log.last_index <= _MAX_LAG:
            key = _head_key(server), server.log.last_term, server.disk.synced is None
        else:
            key = _head_key(server), _log_key(server, progress.get(server_id))
        groups.setdefault(key, []).append(server)
    return [tuple(group) for group in groups.values()]


def _head_key(server: ServerView) -> Hashable:
    """Return a key that is equal for servers with the same process state, role and term."""
    return (
        server.process.alive,
        server.process.exit is None,
        server.process.paused,
        server.role,
        server.term,
    )


def _log_key(server: ServerView, progress: FollowerProgress | None) -> Hashable:
    """Return a key that is equal for servers whose rows show the same entries and numbers.

    ``progress`` is the leader's record of the server. The last entry stands for all earlier ones
    (Log Matching, §5.3).
    """
    last_entry = server.log.entries[-1] if server.log.entries else None
    log = server.log.first_index, server.log.last_index, last_entry, server.log.snapshot
    leader_record = None if progress is None else (progress.match_index, progress.next_index)
    return log, server.synced_index, server.commit_index, leader_record


def _abridged(
    sides: Sequence[Sequence[Group]], height: int, pitch: int, prominent: Collection[ServerId]
) -> Rows:
    """Return the most remarkable rows that fit above a last line that counts the other servers.

    A group is the servers that share a row, and is ranked by the first of them. The ``prominent``
    servers (selected or highlighted) are the last to be left out.
    """
    groups = list(chain.from_iterable(sides))
    ranked = _most_remarkable_first([group[0] for group in groups], prominent)
    server_count = sum(len(group) for group in groups)
    height_above_count = height - 1
    most_rows = min(height_above_count - (_INDEX_Y + 1), len(ranked))
    for row_count in range(most_rows, 0, -1):
        kept = _only_groups_of(sides, set(ranked[:row_count]))
        rows = _fitted(kept, height_above_count, [Spacing(pitch)], boundaries=())
        if rows is not None:
            shown_count = sum(len(row.servers) for row in rows.shown)
            return rows._replace(hidden=server_count - shown_count)
    return Rows(DENSE, sections=(), hidden=server_count)


def _only_groups_of(
    sides: Sequence[Sequence[Group]], servers: Collection[ServerId]
) -> list[list[Group]]:
    """Keep the groups whose first server is in ``servers``, and the sides that have any left."""
    kept = ([group for group in side if group[0].id in servers] for side in sides)
    return [side for side in kept if side]


def _most_remarkable_first(
    servers: Sequence[ServerView], prominent: Collection[ServerId]
) -> list[ServerId]:
    """Rank servers by their claim to a row when not all rows fit.

    The ``prominent`` (selected or highlighted) come first, then leaders and candidates, and then
    the longest log of each last term.
    """
    longest_by_term: dict[Term, ServerId] = {}
    for server in sorted(servers, key=lambda holder: -holder.log.last_index):
        longest_by_term.setdefault(server.log.last_term, server.id)

    def rank(server: ServerView) -> tuple[bool, bool, bool, int]:
        return (  # False sorts before True
            server.id not in prominent,
            server.role is Role.FOLLOWER,
            server.id != longest_by_term[server.log.last_term],
            server.id,
        )

    return [server.id for server in sorted(servers, key=rank)]
