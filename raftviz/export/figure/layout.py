"""Measures figures of logs. The figures of a deck share one layout, so that nothing jumps."""

from __future__ import annotations

import math
import unicodedata
from collections.abc import Sequence
from itertools import accumulate, pairwise, zip_longest

from raft.printable import printable
from raftviz.export.figure.content import FigureEntry, FigureLayout, FigureRow, LogsFigure, Sides

MARGIN = 10
GAP = 10
BOX = 40
PADDING = 4
INSET = 3
"""The space between an entry's box and the edges of its column, in which the shade shows."""
ELLIPSIS_WIDTH = 26
MARK_RADIUS = 9
MARK_WIDTH = 24
"""The width of the mark before a reply, including the gap after it."""
LARGE, MEDIUM, SMALL = 22, 17, 15
HEADING = "log index"
LEGEND = "known to be committed"
OUTLINE_LEGEND = "not known to be committed"
SAMPLE_WIDTH = 26
"""The width of a mark's sample in the legend, including the gap after it."""
EMPTY = "empty"

LINE_HEIGHT = 24


def layout_of(figures: Sequence[LogsFigure]) -> FigureLayout:
    """Return the smallest layout that has room for each of the figures."""
    rows = [row for figure in figures for row in figure.rows]
    labels_right = MARGIN + max([text_width(HEADING, MEDIUM), *map(_label_width, rows)])
    left = labels_right + GAP
    if any(row.has_earlier for row in rows):
        left += ELLIPSIS_WIDTH
    columns = zip_longest(*map(_column_widths, figures), fillvalue=0)
    edges = tuple(accumulate((max(widths) for widths in columns), initial=left))

    right = max(edges[-1], left + text_width(EMPTY, MEDIUM))
    if any(row.has_later for row in rows):
        right += ELLIPSIS_WIDTH
    replies_left = right + 2 * GAP
    reply_widths = [text_width(row.reply.text, MEDIUM) for row in rows if row.reply is not None]
    if reply_widths:
        right = replies_left + MARK_WIDTH + max(reply_widths)

    servers = _row_order(figures)
    bottom = row_top(len(servers)) - GAP
    note_lines = max((len(figure.notes) for figure in figures), default=0)
    bottom += note_lines * LINE_HEIGHT
    for note in (note for figure in figures for note in figure.notes):
        right = max(right, MARGIN + legend_width(note))
    has_commit_legend = any(figure.has_commits for figure in figures)
    if has_commit_legend:
        right = max(right, MARGIN + legend_width(LEGEND) + legend_width(OUTLINE_LEGEND))
        bottom += LINE_HEIGHT
    if legends := [partition_legend(figure, servers) for figure in figures if figure.sides]:
        right = max(right, MARGIN + max(map(legend_width, legends)))
        bottom += LINE_HEIGHT
    return FigureLayout(
        servers=servers,
        labels_right=labels_right,
        edges=edges,
        replies_left=replies_left,
        width=right + MARGIN,
        height=bottom + MARGIN,
        has_commit_legend=has_commit_legend,
        note_lines=note_lines,
    )


def _row_order(figures: Sequence[LogsFigure]) -> tuple[int, ...]:
    """Return one order of the servers for all figures, which keeps their sides together."""
    by_number = tuple(sorted({row.server for figure in figures for row in figure.rows}))
    if any(figure.has_fixed_order for figure in figures):
        return by_number
    partitions = list(dict.fromkeys(figure.sides for figure in figures if figure.sides))
    by_sides = [_sorted_by_sides(by_number, [first, *partitions]) for first in partitions]

    def lines_needed(order: Sequence[int]) -> int:
        return sum(len(boundaries(sides, order)) for sides in partitions)

    return min([by_number, *by_sides], key=lines_needed)


def _sorted_by_sides(servers: Sequence[int], partitions: Sequence[Sides]) -> tuple[int, ...]:
    """Sort servers by their side of the first partition, then of the second, and so on."""

    def sides_of(server: int) -> list[int]:
        return [_side_number(server, sides) for sides in partitions]

    return tuple(sorted(servers, key=sides_of))


def _side_number(server: int, sides: Sides) -> int:
    """Return the position of a server's side. A server that joins the cluster later comes last."""
    return next((number for number, side in enumerate(sides) if server in side), len(sides))


def boundaries(sides: Sides, order: Sequence[int]) -> list[int]:
    """Return the position of each row that is on another side than the row above it."""
    present = [server for server in order if any(server in side for side in sides)]
    return [
        order.index(lower)
        for upper, lower in pairwise(present)
        if _side_number(upper, sides) != _side_number(lower, sides)
    ]


def partition_legend(figure: LogsFigure, order: Sequence[int]) -> str:
    """Return what the dashed lines mean. If they run between a side's rows, it lists the sides."""
    if len(boundaries(figure.sides, order)) < len(figure.sides):
        return "partition"
    labels = {row.server: row.label for row in figure.rows}
    sides = (", ".join(labels[server] for server in side) for side in figure.sides)
    return f"partition: {' | '.join(sides)}"


def legend_width(text: str) -> int:
    """Return the width of a mark's sample and its explanation."""
    return SAMPLE_WIDTH + text_width(text, SMALL)


def row_top(position: int) -> int:
    """Return the upper edge of a row's boxes. The first row has position 0."""
    return MARGIN + LINE_HEIGHT + position * (BOX + GAP)


def _label_width(row: FigureRow) -> int:
    return max(text_width(row.label, LARGE), text_width(row.remark, SMALL))


def _column_widths(figure: LogsFigure) -> list[int]:
    """Return the width of each column. The last that a bar covers makes room for its name."""
    widths = [_column_width(figure, index) for index in figure.indexes]
    bars = [row.snapshot for row in figure.rows if row.snapshot is not None]
    for bar in sorted(bars, key=lambda bar: len(bar.indexes)):
        covered = len(bar.indexes)
        needed = text_width(bar.name, SMALL) + 2 * (PADDING + INSET)
        widths[covered - 1] += max(needed - sum(widths[:covered]), 0)
    return widths


def _column_width(figure: LogsFigure, index: int) -> int:
    entries = {row.entries[index] for row in figure.rows if index in row.entries}
    widths = [
        text_width(str(figure.indexes[-1]), MEDIUM),
        *(text_width(str(entry.term), LARGE) for entry in entries),
        *(text_width(entry.command, SMALL) for entry in entries),
        *(text_width(skipped_title(entry), SMALL) for entry in entries if entry.is_skipped),
    ]
    return max(BOX, max(widths) + 2 * PADDING) + 2 * INSET


def skipped_title(entry: FigureEntry) -> str:
    """Return what stands in place of the term of an entry that the state machine skipped."""
    return f"{entry.term}, skipped"


def text_width(text: str, size: int) -> int:
    """Estimate a text's width generously, because the viewer chooses the font."""
    return math.ceil(size * sum(map(_character_width, printable(text))))


def _character_width(character: str) -> float:
    if unicodedata.combining(character):
        return 0.0
    if not character.isascii() or character in "MWmw@%":
        return 1.1
    if character in " ,.:;()fijlrt":
        return 0.45
    return 0.68 if character.islower() or character.isdigit() else 0.85
