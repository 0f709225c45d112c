"""The geometry of cards in a ring, with room for wires between them.

A ring is a few rows of cards. Five servers in the shape ``(1, 2, 2)`` sit like this::

    client      S1      counts
    S5                      S2
         S4            S3
"""

from __future__ import annotations

from typing import NamedTuple

from textual.geometry import Region, Size

from raftviz.picture.cells.sizes import (
    CLIENT_SIZE,
    COUNTS_WIDTH,
    MARGIN,
    NARROW_CARD,
    SHORT_CARD,
    TWO_ROW_CARD,
)

Shape = tuple[int, ...]
"""The number of cards in each row of a ring, from the top."""

SHAPES: dict[int, tuple[Shape, ...]] = {
    1: ((1,),),
    2: ((1, 1), (2,)),
    3: ((1, 2), (3,)),
    4: ((1, 2, 1), (2, 2)),
    5: ((1, 2, 2), (2, 3)),
    6: ((1, 2, 2, 1), (1, 2, 3), (3, 3)),
    7: ((1, 2, 2, 2), (2, 2, 3), (3, 4)),
    8: ((1, 2, 2, 2, 1), (1, 2, 2, 3), (3, 2, 3), (4, 4)),
    9: ((1, 2, 2, 2, 2), (2, 2, 2, 3), (3, 2, 4)),
}
"""The shapes of a ring for each number of servers, roundest first."""
MAX_WIRED_SERVERS = max(SHAPES)
"""The most servers that get a ring, and so wires."""
PENTAGON = (1, 2, 2)
"""The shape of the usual ring of five servers."""
PARTITION_GAP = 2
"""The rows for a partition's line, and for the label and the client of the side below it."""

CHIP_GAP = 18
"""The fewest columns between two cards that share a row: room for a message's label."""
WIRE_GAP = 6
"""The fewest columns between three or more small cards in a row: room for wires only."""
MAX_WIDTH = 124
"""The columns of the widest ring. A wider panel gets margins."""
MAX_ROW_GAP = 9
"""The most rows of cells between two rows of cards. A taller panel gets margins."""
BASE_INSET_DIVISOR = 5
"""Each of the two bottom cards moves inwards by up to a fifth of the row's free columns."""

CORNER_GAP = 2
"""The columns between a ring's top card and the counts beside it."""
CLIENT_ROW_GAP = 3
"""The columns between a ring's top card and a client without a box: room for a short wire."""
CLIENT_BOX_GAP = 12
"""The columns that a client's box leaves to the wires beside the top card, if it can."""
MIN_CLIENT_WIDTH = 14
LARGE_CLIENT = Size(24, 5)
"""The largest box of a client, which lists three requests. A narrower box is one row shorter."""


class CardRing(NamedTuple):
    """Cards of the size ``card``, in rows whose lengths ``shape`` gives."""

    card: Size
    shape: Shape

    @property
    def has_corners(self) -> bool:
        """Whether the top row has a single card, which leaves the two top corners free."""
        return self.shape[0] == 1

    @property
    def min_width(self) -> int:
        """The columns of the narrowest panel that holds the ring, its wires and its corners.

        The top corners, if free, hold the client and the counts of messages.
        """
        longest_row = max(self.shape)
        width = longest_row * self.card.width + (longest_row - 1) * self._min_gap()
        if self.has_corners:  # the top card is centred, so both corners are as wide as the counts
            width = max(width, self.card.width + 2 * COUNTS_WIDTH)
        return width + 2 * MARGIN

    def _min_gap(self) -> int:
        """Return the fewest columns between two neighbouring cards of the longest row."""
        if max(self.shape) == 2:
            return CHIP_GAP  # a pair has room for a message's label between its cards
        if self.card.width < NARROW_CARD.width:
            return WIRE_GAP  # a longer row of small cards has room for wires only
        return 2 * WIRE_GAP  # a longer row of larger cards has twice that room

    @property
    def min_height(self) -> int:
        """The fewest rows of cells that hold the ring's cards and wires."""
        return len(self.shape) * self.card.height + self._rows_for_wires()

    def _rows_for_wires(self) -> int:
        """Return the fewest rows of cells that wires need in addition to those of the cards.

        ``shape`` is the number of cards in each row of the ring.
        """
        rows = len(self.shape)
        longest_row = max(self.shape)
        if rows == 1:
            return 2 if longest_row > 2 else 0  # wires pass above and below a middle card
        if self.card == SHORT_CARD and longest_row == 2 and rows <= 3:
            return 1  # the rows are staggered, so most wires run beside the cards
        if self.card == TWO_ROW_CARD and rows > 2:
            return rows - 1  # one row in each gap between two rows of cards
        return 2 * (rows - 1)  # two rows in each gap

    def seats(self, area: Region) -> list[Region]:
        """Return the regions of the cards in ``area``, clockwise from the left of the top row."""
        rows = [
            [Region(x, y, *self.card) for x in self._lefts(number, area)]
            for number, y in enumerate(self._tops(area))
        ]
        if len(rows) == 1:
            return rows[0]
        top, *middle, bottom = rows
        right_side = [right for _, right in middle]
        left_side = [left for left, _ in middle]
        return [*top, *right_side, *reversed(bottom), *reversed(left_side)]

    def _tops(self, area: Region) -> list[int]:
        """Return the top edge of each row of cards, evenly spaced and centred in ``area``.

        A pentagon's first free rows go above its bottom cards, where a partition's line may run.
        """
        rows = len(self.shape)
        free = area.height - rows * self.card.height
        between_rows = min(free, (rows - 1) * MAX_ROW_GAP)
        top = area.y + (free - between_rows) // 2
        tops = [
            top + row * self.card.height + between_rows * row // max(rows - 1, 1)
            for row in range(rows)
        ]
        wires_pass_top_card = self.card in (NARROW_CARD, SHORT_CARD)
        if self.shape == PENTAGON and wires_pass_top_card and free <= PARTITION_GAP:
            tops[1] = top + self.card.height
        return tops

    def _lefts(self, row: int, area: Region) -> list[int]:
        """Return the left edge of each card in a row, spread over the width of ``area``.

        A single card is centred. Below two other rows, a bottom pair moves inwards to round off
        the ring, as long as a message's label still fits between the two.
        """
        count = self.shape[row]
        free = area.width - count * self.card.width
        if count == 1:
            return [area.x + free // 2]
        inset = 0
        is_bottom_pair = row == len(self.shape) - 1 and count == 2
        if is_bottom_pair and row >= 2:
            most = (free - CHIP_GAP + 1) // 2
            inset = max(min(free // BASE_INSET_DIVISOR, most), 0)
        step = (area.width - 2 * inset - self.card.width) / (count - 1)
        return [area.x + inset + round(step * number) for number in range(count)]


def ring_area(panel_width: int, top: int, bottom: int) -> Region:
    """Return the centred area for a ring, from the row ``top`` to just above ``bottom``."""
    width = min(panel_width - 2 * MARGIN, MAX_WIDTH)
    return Region((panel_width - width) // 2, top, width, bottom - top)


def client_corner(top_card: Region, area: Region) -> Region:
    """Return the client's region in ``area``, left of a ring's top card and at most as tall."""
    room = top_card.x - area.x
    if top_card.height < CLIENT_SIZE.height:
        return Region(area.x, top_card.y, room - CLIENT_ROW_GAP, 1)
    width = min(max(room - CLIENT_BOX_GAP, MIN_CLIENT_WIDTH), LARGE_CLIENT.width)
    height = LARGE_CLIENT.height if width > CLIENT_SIZE.width else LARGE_CLIENT.height - 1
    return Region(area.x, top_card.y, width, min(height, top_card.height))


def counts_corner(top_card: Region, area: Region) -> Region:
    """Return the region for the counts of messages in ``area``, right of a ring's top card."""
    left = top_card.right + CORNER_GAP
    height = 2 if top_card.height > SHORT_CARD.height else 1
    return Region(left, top_card.y, area.right - left, height)
