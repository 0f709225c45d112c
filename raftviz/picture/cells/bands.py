"""The geometry of a partition that does not suit the ring: each side gets a horizontal band.

A band holds a ring or a grid of cards, a client and a label. One row, the boundary, separates it
from the next band. Either all bands hold rings and have wires, or all hold grids.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import product
from typing import NamedTuple

from textual.geometry import Region, Size

from raftviz.picture.cells.grids import grid_height, grid_seats
from raftviz.picture.cells.rings import (
    MAX_WIRED_SERVERS,
    SHAPES,
    CardRing,
    client_corner,
    ring_area,
)
from raftviz.picture.cells.sizes import CARDS, CLIENT_SIZE, ONE_ROW_CARD, TWO_ROW_CARD, WIRED_CARDS

LABEL_WIDTH = 32
"""The most columns for a side's label, such as "majority 3 of 5"."""
MIDDLE_GAP = 4
"""The columns that a label and a client in one row each leave free at the middle, for wires."""
PASSAGE_WIDTH = 2
"""The columns that a label leaves for wires beside a card which covers that middle."""
WAITING_WRITE_WIDTH = len("put x=1 waiting…")
"""The columns of a client's row for which its wire shrinks to ``MIN_WIRE_LENGTH``."""
MIN_WIRE_LENGTH = 2
CLIENT_BOX_ROWS = CLIENT_SIZE.height + 1
"""The rows that a client's box adds to a band: the box, and one for its wire."""

BAND_SHAPES = SHAPES | {2: ((2,),), 4: ((2, 2), (1, 2, 1))}
"""The shapes of a ring in a band, best first. Bands are short, so even numbers get flat shapes."""


class Band(NamedTuple):
    """The plan for one side of a partition."""

    server_count: int
    card: Size
    ring: CardRing | None
    """None if the cards form a grid."""
    height: int
    """The rows that the band takes, without a boundary."""
    has_client_box: bool = False
    """Whether ``height`` includes rows of its own for a client's box."""


class PlacedBand(NamedTuple):
    """The regions of one side of a partition."""

    seats: list[Region]
    client: Region
    label: Region
    bottom: int
    """The row just below the band, which is the boundary if another band follows."""


# --- Choosing the cards ----------------------------------------------------------------------


def band_plans(server_counts: Sequence[int], width: int) -> Iterator[Sequence[Band]]:
    """Yield the ways to seat sides with these numbers of servers in ``width`` columns, best first.

    Rings come before grids, and large cards before small ones. An isolated server's card shrinks
    before the others do. The caller checks the height.
    """
    if sum(server_counts) <= MAX_WIRED_SERVERS:
        for card in WIRED_CARDS:
            for isolated_card in _isolated_cards(card):
                choices = [
                    _ring_bands(count, card if count > 1 else isolated_card, width)
                    for count in server_counts
                ]
                yield from product(*choices)
    for card in CARDS:
        yield [_grid_band(count, card, width) for count in server_counts]


def _isolated_cards(card: Size) -> Sequence[Size]:
    """Return the cards that an isolated server may get if others get ``card``, largest first."""
    if card == TWO_ROW_CARD:
        return TWO_ROW_CARD, ONE_ROW_CARD
    return WIRED_CARDS[WIRED_CARDS.index(card) :]


def _ring_bands(server_count: int, card: Size, width: int) -> list[Band]:
    """Return a band for each ring of ``server_count`` cards that fits ``width``, best first.

    A band is the horizontal strip of the panel that holds one side of a partition.
    """
    label_rows = 1 if server_count > 1 else 0  # an isolated server has its label beside it
    rings = (CardRing(card, shape) for shape in BAND_SHAPES.get(server_count, ()))
    return [
        Band(server_count, card, ring, height=ring.min_height + label_rows)
        for ring in rings
        if ring.min_width <= width
    ]


def _grid_band(server_count: int, card: Size, width: int) -> Band:
    """Plan the strip of the panel for a partition's side: a grid of cards, and a label's row."""
    return Band(server_count, card, ring=None, height=grid_height(card, server_count, width) + 1)


# --- Sharing the spare rows ------------------------------------------------------------------


def with_spare_rows(bands: Sequence[Band], spare: int) -> list[Band]:
    """Return the bands, made ``spare`` rows taller in all.

    A band is the horizontal strip of the panel that holds one side of a partition. The rows go
    first to a client's box for each ring that has no corner for one, from the top. The rest widen
    the gaps, in proportion to a ring's rows of cards or a grid's height.
    """
    boxed = []
    for band in bands:
        if band.ring and not band.ring.has_corners and spare >= CLIENT_BOX_ROWS:
            band = band._replace(height=band.height + CLIENT_BOX_ROWS, has_client_box=True)
            spare -= CLIENT_BOX_ROWS
        boxed.append(band)
    weights = [len(band.ring.shape) if band.ring else band.height for band in boxed]
    grown = []
    for number, band in enumerate(boxed):
        extra = spare * weights[number] // sum(weights[number:])
        grown.append(band._replace(height=band.height + extra))
        spare -= extra
    return grown


# --- Placing ---------------------------------------------------------------------------------


def stack_bands(bands: Sequence[Band], panel_width: int) -> list[PlacedBand]:
    """Place the bands from the top of the panel down, with a row for a boundary between them.

    Each band holds one side of a partition, and a boundary is the line between two sides.
    """
    placed: list[PlacedBand] = []
    top = 0
    for band in bands:
        bottom = top + band.height
        if band.ring:
            area = ring_area(panel_width, top, bottom)
        else:
            area = Region(0, top, panel_width, band.height)
        placed.append(_place_band(band, area, is_first=not placed))
        top = bottom + 1
    return placed


def _place_band(band: Band, area: Region, *, is_first: bool) -> PlacedBand:
    """Place a band's cards, client and label in ``area``.

    A band holds one side of a partition, and a boundary is the line between two sides. The label is
    next to a boundary: in the bottom row of the first band, and in the top row of the others. The
    client shares that row, unless it has a box of its own or a ring's corner.
    """
    label_row, rest = _split_rows(area, 1, from_top=not is_first)
    ring = band.ring
    if ring and band.server_count == 1:
        return place_isolated(ring, area, label_row.y)
    label, client = label_and_client(label_row)
    if ring is None:
        seats = grid_seats(band.card, band.server_count, rest)
        return PlacedBand(seats, client, label, area.bottom)
    if band.has_client_box:
        box_rows, rest = _split_rows(rest, CLIENT_BOX_ROWS, from_top=is_first)
        box_top = box_rows.y if is_first else box_rows.bottom - CLIENT_SIZE.height
        client = Region(area.x, box_top, *CLIENT_SIZE)
    seats = ring.seats(rest)
    if ring.has_corners and band.card.height >= CLIENT_SIZE.height:
        client = client_corner(seats[0], rest)
    elif not band.has_client_box:
        label = _leaving_passage(label, client, seats)
    return PlacedBand(seats, client, label, area.bottom)


def _leaving_passage(label: Region, client: Region, seats: Sequence[Region]) -> Region:
    """Shorten a label if a card closes the gap through which wires pass it and the client."""
    for seat in seats:
        touches_row = seat.bottom == label.y or seat.y == label.bottom
        if touches_row and seat.x <= label.right and seat.right >= client.x:
            return label._replace(width=seat.x - PASSAGE_WIDTH - label.x)
    return label


def place_isolated(ring: CardRing, area: Region, label_y: int) -> PlacedBand:
    """Place a server that a partition isolates: its card centred, label left and client right."""
    (seat,) = ring.seats(area)
    label = Region(area.x, label_y, min(seat.x - area.x - 1, LABEL_WIDTH), 1)
    corner = client_corner(seat, area)
    width = corner.width
    if corner.height == 1:
        width = max(width, min(area.right - seat.right - MIN_WIRE_LENGTH, WAITING_WRITE_WIDTH))
    client = corner._replace(x=area.right - width, width=width)
    return PlacedBand([seat], client, label, area.bottom)


def label_and_client(row: Region) -> tuple[Region, Region]:
    """Return the regions of a label at the left end of a row, and of a client at the right end."""
    room = row.width // 2 - MIDDLE_GAP
    label = Region(row.x, row.y, min(room, LABEL_WIDTH), 1)
    client_width = min(room, CLIENT_SIZE.width)
    return label, Region(row.right - client_width, row.y, client_width, 1)


def _split_rows(area: Region, rows: int, *, from_top: bool) -> tuple[Region, Region]:
    """Return the top or the bottom ``rows`` of an area, and the rest of it."""
    taken = area._replace(height=rows)
    rest = area._replace(height=area.height - rows)
    if from_top:
        return taken, rest._replace(y=taken.bottom)
    return taken._replace(y=rest.bottom), rest
