"""The geometry of cards in a grid, for clusters that have no room for a ring."""

from __future__ import annotations

import math

from textual.geometry import Region, Size

from raftviz.picture.cells.sizes import SHORT_CARD, TWO_ROW_CARD

MAX_COLUMN_GAP = 3
MAX_ROW_GAP = 2
"""The largest gaps between the cards of a grid. A larger area gets margins."""


def grid_height(card: Size, count: int, width: int) -> int:
    """Return the fewest rows of cells that ``count`` cards need in ``width`` columns."""
    rows = math.ceil(count / max(_cards_per_row(card, width), 1))
    would_merge = card in (SHORT_CARD, TWO_ROW_CARD)  # nothing marks where these cards end
    gap = 1 if would_merge else 0
    return rows * card.height + (rows - 1) * gap


def grid_seats(card: Size, count: int, area: Region) -> list[Region]:
    """Return the regions of up to ``count`` cards in reading order, centred in ``area``.

    The cards are spread evenly over the fewest rows. Those that do not fit are left out.
    """
    most_per_row = _cards_per_row(card, area.width)
    rows = min(math.ceil(count / most_per_row), area.height // card.height)
    if rows < 1:
        return []
    columns = min(math.ceil(count / rows), most_per_row)
    lefts = _spread(columns, card.width, area.column_range, MAX_COLUMN_GAP)
    tops = _spread(rows, card.height, area.line_range, MAX_ROW_GAP)
    return [Region(x, y, *card) for y in tops for x in lefts][:count]


def _cards_per_row(card: Size, width: int) -> int:
    """Return how many cards fit in ``width`` columns, with one column between them."""
    return (width + 1) // (card.width + 1)


def _spread(count: int, length: int, room: range, max_gap: int) -> list[int]:
    """Return the starts of ``count`` items of one ``length``, spaced and centred in ``room``."""
    free = len(room) - count * length
    gap = min(free // max(count - 1, 1), max_gap)
    margin = (free - (count - 1) * gap) // 2
    return [room.start + margin + number * (length + gap) for number in range(count)]
