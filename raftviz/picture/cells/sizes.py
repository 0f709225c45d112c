"""The sizes of the parts of the cluster picture, in terminal cells."""

from __future__ import annotations

from textual.geometry import Size

WIDE_CARD = Size(21, 5)
NARROW_CARD = Size(15, 5)
SHORT_CARD = Size(13, 4)
TWO_ROW_CARD = Size(13, 2)
ONE_ROW_CARD = Size(9, 1)
TINY_CARD = Size(5, 1)

CARDS = (WIDE_CARD, NARROW_CARD, SHORT_CARD, TWO_ROW_CARD, ONE_ROW_CARD, TINY_CARD)
"""The sizes of a card (the box that shows one server), largest first."""
WIRED_CARDS = (WIDE_CARD, NARROW_CARD, SHORT_CARD, TWO_ROW_CARD)
"""The cards that are large enough to have wires between them, largest first."""

CLIENT_SIZE = Size(22, 3)
"""A client's box with one line of text. A shorter region shows the client without a box."""
COUNTS_WIDTH = 16
"""The fewest columns for the counts of messages and faults."""
MARGIN = 1
"""The columns that stay free at the left edge of the panel, and at the right edge."""
