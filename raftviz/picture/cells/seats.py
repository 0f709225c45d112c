"""Where the cards, clients and labels of the cluster picture are placed.

A card is the box that shows one server, and its seat is the region that it takes. Seats depend only
on the sides of the network and the size of the panel, never on roles. Up to nine servers sit in a
ring (``rings``), with the largest cards that leave room for wires. A partition's line runs
between two rows of that ring, and only the cards on the wrong side of it trade seats. If no such
line divides the seats as the partition divides the servers, each side gets a horizontal band
(``bands``). In a panel too narrow for wires, counts of the messages replace them.
With more servers or still less room, the cards form a grid (``grids``).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import chain, product
from operator import attrgetter
from typing import NamedTuple

from textual.geometry import NULL_REGION, Region, Size

from raft.core.messages import ServerId
from raftviz.model.groups import Group, Groups
from raftviz.picture.cells.bands import (
    Band,
    band_plans,
    label_and_client,
    place_isolated,
    stack_bands,
    with_spare_rows,
)
from raftviz.picture.cells.grids import grid_height, grid_seats
from raftviz.picture.cells.rings import (
    CLIENT_ROW_GAP,
    PARTITION_GAP,
    PENTAGON,
    SHAPES,
    CardRing,
    client_corner,
    counts_corner,
    ring_area,
)
from raftviz.picture.cells.sizes import (
    CARDS,
    CLIENT_SIZE,
    COUNTS_WIDTH,
    MARGIN,
    NARROW_CARD,
    SHORT_CARD,
    TINY_CARD,
    WIDE_CARD,
    WIRED_CARDS,
)

FLAT_RING_OF_FIVE = CardRing(NARROW_CARD, (2, 3))
"""Never used: where it fits, so does a pentagon of short cards, which a partition can divide."""
SPARE_FOR_TOP_MARGIN = 4
"""The minimum number of spare rows for an empty row at the top of a ring's panel."""
SPARE_FOR_LEGEND = 4
"""The minimum number of spare rows for a legend below a ring."""
LEGEND_ROWS = 3
"""The rows of the legend below a ring: an empty one, and up to two of text."""
MIN_SHARED_WIDTH = 2 * CLIENT_SIZE.width
"""The narrowest panel in which a client can share a row with a label or the counts."""
CELL_ASPECT = 2
"""A cell is about twice as tall as it is wide."""
STRIP_HEIGHTS = (4, 2, 1)
"""The heights of the strip below a grid that holds the client and the counts, best first."""


@dataclass(frozen=True, eq=False, kw_only=True)
class Seating:
    """The places of everything that does not move. No two regions overlap.

    Seatings are cached, and compared by identity.
    """

    groups: Groups
    size: Size
    cards: Mapping[ServerId, Region] = field(default_factory=dict)
    """A server is missing only if the panel cannot hold even the smallest cards."""
    clients: tuple[Region, ...] = ()
    """One per side: a box of three or more rows, a single row, or an empty region."""
    labels: tuple[Region, ...] = ()
    """One per side: a single row, or an empty region if there is no boundary."""
    boundaries: tuple[int, ...] = ()
    """The rows between the sides. Empty if there are too many sides for a band each."""
    legend: Region | None = None
    counts: Region = NULL_REGION
    """The place for the counts of messages and faults that are not drawn on a wire."""
    has_wires: bool = False
    has_bands: bool = False
    """Whether the cards are seated by the sides of a partition, even if no boundary is drawn."""

    @property
    def regions(self) -> list[Region]:
        """All regions that are not empty. Wires and chips keep out of them."""
        fixed = (*self.cards.values(), *self.clients, *self.labels, self.legend, self.counts)
        return [region for region in fixed if region]


@lru_cache(maxsize=32)
def seating(groups: Groups, width: int, height: int) -> Seating:
    """Place the servers of each side of the network in a panel of ``width`` × ``height`` cells."""
    size = Size(width, height)
    if not any(groups) or width < TINY_CARD.width or height < 1:
        empty = (NULL_REGION,) * len(groups)
        return Seating(groups=groups, size=size, clients=empty, labels=empty)
    if len(groups) > 1:
        return _divided_ring(groups, size) or _bands(groups, size) or _one_grid(groups, size)
    (group,) = groups
    wired_ring = next(_wired_rings(group, size), None)
    return wired_ring or _ring_without_wires(group, size) or _one_grid(groups, size)


@lru_cache(maxsize=8)
def without_boundaries(seats: Seating) -> Seating:
    """Return the same seats once their partition is healed, so that wires connect the sides."""
    return replace(seats, boundaries=(), labels=(NULL_REGION,) * len(seats.groups))


def _whole_row(size: Size, y: int) -> Region:
    """Return a row of the panel, without the margins."""
    return Region(MARGIN, y, size.width - 2 * MARGIN, 1)


# --- Rings -----------------------------------------------------------------------------------


def _wired_rings(group: Group, size: Size) -> Iterator[Seating]:
    """Yield the seatings of a connected cluster in rings that have room for wires, best first."""
    for card, shape in product(WIRED_CARDS, SHAPES.get(len(group), ())):
        ring = CardRing(card, shape)
        if ring != FLAT_RING_OF_FIVE and _has_room_for_wires(ring, size):
            yield _seat_ring(group, ring, size)


def _has_room_for_wires(ring: CardRing, size: Size) -> bool:
    """Return whether a panel holds a ring with its wires, its client and the message counts."""
    if size.width < _with_client_seat(ring).min_width:
        return False
    if ring.shape == PENTAGON and ring.card in (WIDE_CARD, NARROW_CARD):
        # The top and bottom rows of these cards are half empty, so the wires need no gaps.
        # Only big digits are worth more than a free row for a partition's line.
        boundary_rows = 0 if ring.card == WIDE_CARD else 1
        return size.height >= len(PENTAGON) * ring.card.height + boundary_rows
    return _spare_rows(ring, size) >= 0


def _with_client_seat(ring: CardRing) -> CardRing:
    """Return the ring with an extra seat in its top row, unless the client can have a corner.

    The top corners are free only if the top row has a single card.
    """
    if ring.has_corners:
        return ring
    top_row, *other_rows = ring.shape
    return CardRing(ring.card, (top_row + 1, *other_rows))


def _spare_rows(ring: CardRing, size: Size) -> int:
    """Return the rows of a panel that a ring and its counts leave; negative if they do not fit.

    The counts of messages take a row of their own, unless a top corner of the ring is free.
    """
    counts_rows = 0 if ring.has_corners else 1
    return size.height - ring.min_height - counts_rows


def _seat_ring(group: Group, ring: CardRing, size: Size) -> Seating:
    """Seat a connected cluster in a ring that fits, with the client in the top left corner.

    The counts are in the top right corner or, if a card is there, in a row below the ring.
    """
    spare = _spare_rows(ring, size)
    top = 1 if spare >= SPARE_FOR_TOP_MARGIN else 0
    bottom = size.height
    legend = None
    if spare >= SPARE_FOR_LEGEND:
        bottom -= LEGEND_ROWS
        legend = _whole_row(size, bottom + 1)._replace(height=LEGEND_ROWS - 1)
    if ring.has_corners:
        area = ring_area(size.width, top, bottom)
        seats = ring.seats(area)
        client = client_corner(seats[0], area)
        counts = counts_corner(seats[0], area)
    else:
        counts = _whole_row(size, bottom - 1)
        client, *seats = _with_client_seat(ring).seats(ring_area(size.width, top, counts.y))
        if client.height < CLIENT_SIZE.height:
            client = client._replace(height=1)
    return Seating(
        groups=(group,),
        size=size,
        cards=dict(zip(group, seats, strict=True)),
        clients=(client,),
        labels=(NULL_REGION,),
        legend=legend,
        counts=counts,
        has_wires=True,
    )


def _ring_without_wires(group: Group, size: Size) -> Seating | None:
    """Seat the roundest ring in a panel too narrow for wires, or return None if it does not fit.

    The client and the counts each get a row below the ring.
    """
    if len(group) not in SHAPES:
        return None
    shape = SHAPES[len(group)][0]
    client = _whole_row(size, size.height - 2)
    counts = _whole_row(size, size.height - 1)
    area = Region(MARGIN, 0, size.width - 2 * MARGIN, client.y)
    for card in (NARROW_CARD, SHORT_CARD):
        width = 2 * card.width + 2  # two cards, two columns apart
        height = len(shape) * (card.height + 1) - 1  # the rows of cards, one row apart
        if width <= area.width and height <= area.height:
            return Seating(
                groups=(group,),
                size=size,
                cards=dict(zip(group, CardRing(card, shape).seats(area), strict=True)),
                clients=(client,),
                labels=(NULL_REGION,),
                counts=counts,
            )
    return None


# --- Partitions of a ring --------------------------------------------------------------------


def _divided_ring(groups: Groups, size: Size) -> Seating | None:
    """Seat two sides in the connected cluster's ring, or return None if no line divides it so."""
    if len(groups) != 2:
        return None
    upper, lower = groups
    rings = _wired_rings(tuple(sorted(upper + lower)), size)
    ring = next(filter(_has_free_row, rings), None)
    if ring is None:
        return None
    divided = _with_boundary(ring, seats_above=len(upper))
    if divided is None:
        return None
    cards = _traded_seats(divided.cards, groups, boundary=divided.boundaries[0])
    return replace(divided, groups=groups, cards=cards, legend=None, has_bands=True)


def _with_boundary(ring: Seating, *, seats_above: int) -> Seating | None:
    """Add a boundary below a ring's first seats, or return None if there is no room for one."""
    seats = sorted(ring.cards.values(), key=attrgetter("y", "x"))
    last_above = seats[seats_above - 1]
    first_below = seats[seats_above]
    seats_below = len(seats) - seats_above
    gap = range(last_above.bottom, first_below.y)
    has_row_for_upper_label = len(gap) > PARTITION_GAP
    has_free_top_corners = seats[0].y < seats[1].y
    has_tall_cards = first_below.height >= SHORT_CARD.height
    can_label_beside_cards = has_free_top_corners and has_tall_cards

    if not (has_row_for_upper_label or can_label_beside_cards):
        return None  # the labels would leave no room for wires
    if len(gap) >= PARTITION_GAP:
        return _with_boundary_in(ring, gap)
    if seats_above == 1:
        return _with_shrunken_top_card(ring, boundary=first_below.y - PARTITION_GAP)
    if len(gap) > 0 and seats_below == 2:
        return _with_tight_boundary(ring, boundary=gap.start)
    return None


def _has_free_row(ring: Seating) -> bool:
    """Return whether a ring's cards leave any row of the panel free."""
    taken = {y for card in ring.cards.values() for y in card.line_range}
    return len(taken) < ring.size.height


def _with_boundary_in(ring: Seating, gap: range) -> Seating:
    """Add a boundary in the free rows ``gap``, with both labels and the lower side's client.

    The upper label is above the boundary or, without a row for it, on the boundary. A single card
    needs that place for its wire, and has its label beside it. The client has a box in the legend's
    place or between the bottom cards, or else shares the row of the lower label.
    """
    width, height = ring.size
    boundary = gap[(len(gap) - 1) // 2]
    lower_label, client = label_and_client(ring_area(width, boundary + 1, boundary + 2))
    cards_above = [card for card in ring.cards.values() if card.y < boundary]
    counts = ring.counts
    if boundary - 1 in gap:
        upper_label = lower_label._replace(y=boundary - 1)
    elif len(cards_above) == 1:
        upper_label, counts = _label_above_counts(ring.counts)
    else:
        upper_label = _label_on_boundary(width, boundary)
    if ring.legend:
        client = Region((width - CLIENT_SIZE.width) // 2, height - LEGEND_ROWS, *CLIENT_SIZE)
    elif box := _box_between_bottom_cards(ring):
        client = box
    return replace(
        ring,
        clients=(*ring.clients, client),
        labels=(upper_label, lower_label),
        boundaries=(boundary,),
        counts=counts,
    )


def _box_between_bottom_cards(ring: Seating) -> Region | None:
    """Return a client's box between a ring's last two cards, if their wire can pass above it."""
    *_, left, right = sorted(ring.cards.values(), key=attrgetter("y", "x"))
    gap = (right.x - left.right - CLIENT_SIZE.width) // 2
    if left.y != right.y or left.height <= SHORT_CARD.height or gap < CLIENT_ROW_GAP:
        return None
    return Region(left.right + gap, left.bottom - CLIENT_SIZE.height, *CLIENT_SIZE)


def _with_tight_boundary(ring: Seating, boundary: int) -> Seating:
    """Add a boundary that has cards directly above and below it, both labels and a second client.

    The upper label is in the top right corner, above the counts. The lower label is on the
    boundary, and the lower side's client is between the two bottom cards.
    """
    *_, left, right = sorted(ring.cards.values(), key=attrgetter("y", "x"))
    room = right.x - left.right - MARGIN
    client_width = min(room, CLIENT_SIZE.width)
    client_x = left.right + MARGIN + (room - client_width) // 2
    client = _box_between_bottom_cards(ring) or Region(client_x, left.bottom - 1, client_width, 1)
    upper_label, counts = _label_above_counts(ring.counts)
    return replace(
        ring,
        clients=(*ring.clients, client),
        labels=(upper_label, _label_on_boundary(ring.size.width, boundary)),
        boundaries=(boundary,),
        counts=counts,
    )


def _with_shrunken_top_card(ring: Seating, *, boundary: int) -> Seating:
    """Add a boundary for which the top card makes room, with both labels and a second client."""
    width = ring.size.width
    card = next(card for card in WIRED_CARDS if card.height <= boundary)
    above = place_isolated(CardRing(card, (1,)), ring_area(width, 0, boundary), boundary - 1)
    label, client = label_and_client(ring_area(width, boundary + 1, boundary + 2))
    top_server = min(ring.cards)
    return replace(
        ring,
        cards={**ring.cards, top_server: above.seats[0]},
        clients=(above.client, _box_between_bottom_cards(ring) or client),
        labels=(above.label, label),
        boundaries=(boundary,),
        counts=_counts_on_boundary(width, boundary),
    )


def _counts_on_boundary(panel_width: int, boundary: int) -> Region:
    """Return the region of the counts in the right third of a boundary."""
    width = max(panel_width // 3, COUNTS_WIDTH)
    return Region(panel_width - MARGIN - width, boundary, width, 1)


def _label_above_counts(corner: Region) -> tuple[Region, Region]:
    """Return a row for a label and one for the counts, in a ring's top right corner."""
    label = Region(corner.x - MARGIN, corner.y, corner.width + 2 * MARGIN, 1)
    counts = Region(corner.x, label.bottom, corner.width, 1)
    return label, counts


def _label_on_boundary(panel_width: int, boundary: int) -> Region:
    """Return the region of a label at the right end of a boundary."""
    row = ring_area(panel_width, boundary, boundary + 1)
    label, _ = label_and_client(row)
    return label._replace(x=row.right - label.width)


def _traded_seats(
    cards: Mapping[ServerId, Region], groups: Groups, *, boundary: int
) -> dict[ServerId, Region]:
    """Return the seats after the cards on the wrong side of a boundary have traded in pairs."""
    upper, lower = groups
    from_left = sorted(cards, key=lambda server: cards[server].x)
    rising = [server for server in from_left if server in upper and cards[server].y > boundary]
    sinking = [server for server in from_left if server in lower and cards[server].y < boundary]
    traded = dict(cards)
    for server, partner in zip(rising, sinking, strict=True):
        traded[server] = cards[partner]
        traded[partner] = cards[server]
    return traded


# --- Partitions in bands ---------------------------------------------------------------------


def _bands(groups: Groups, size: Size) -> Seating | None:
    """Give each side of a partition a horizontal band, by the best plan that fits, if any does."""
    if size.width < MIN_SHARED_WIDTH:
        return None
    for bands in band_plans([len(group) for group in groups], size.width):
        if _rows_needed(bands) <= size.height:
            return _seat_bands(groups, bands, size)
    return None


def _has_wires(bands: Sequence[Band]) -> bool:
    """Return whether the bands hold rings, which have wires, rather than grids."""
    return all(band.ring for band in bands)


def _rows_needed(bands: Sequence[Band]) -> int:
    """Return the rows of the bands, the boundaries between them, and the counts.

    A band holds one side of a partition. The counts report the messages that no wire shows.
    """
    boundaries = len(bands) - 1
    counts_rows = 0 if _has_wires(bands) else 1  # with wires, the counts are on a boundary
    return sum(band.height for band in bands) + boundaries + counts_rows


def _seat_bands(groups: Groups, bands: Sequence[Band], size: Size) -> Seating:
    """Seat each side in its band, and stretch the bands to fill the panel.

    A band is the horizontal strip for one side of a partition, and a boundary is the line between
    two bands. The counts report the messages that no wire shows.
    """
    has_wires = _has_wires(bands)
    spare = size.height - _rows_needed(bands)
    legend = None
    if spare and not has_wires and not _shows_term(bands[0].card):
        legend = _whole_row(size, size.height - 1)
        spare -= 1
    placed = stack_bands(with_spare_rows(bands, spare), size.width)
    boundaries = tuple(band.bottom for band in placed[:-1])
    if has_wires:
        counts = _counts_on_boundary(size.width, boundaries[0])
    else:
        counts = _whole_row(size, placed[-1].bottom)
    everyone = tuple(sorted(chain.from_iterable(groups)))
    connected = seating((everyone,), *size)
    cards: dict[ServerId, Region] = {}
    for group, band in zip(groups, placed, strict=True):
        seats = band.seats
        if has_wires:  # a grid keeps its reading order
            seats = _nearest_order(seats, origins=[connected.cards[server] for server in group])
        cards.update(zip(group, seats, strict=True))
    return Seating(
        groups=groups,
        size=size,
        cards=cards,
        clients=tuple(band.client for band in placed),
        labels=tuple(band.label for band in placed),
        boundaries=boundaries,
        legend=legend,
        counts=counts,
        has_wires=has_wires,
        has_bands=True,
    )


def _nearest_order(seats: list[Region], origins: Sequence[Region]) -> list[Region]:
    """Turn or mirror a ring's seats, so that the cards from ``origins`` move as little as possible.

    Neighbours in the ring stay neighbours.
    """
    turned = [seats[first:] + seats[:first] for first in range(len(seats))]
    mirrored = [order[::-1] for order in turned]
    return min(turned + mirrored, key=lambda order: sum(map(_squared_distance, origins, order)))


def _squared_distance(origin: Region, seat: Region) -> float:
    """Return the square of a card's way, in columns. Two short ways cost less than a long one."""
    origin_x, origin_y = origin.center
    seat_x, seat_y = seat.center
    return (seat_x - origin_x) ** 2 + (CELL_ASPECT * (seat_y - origin_y)) ** 2


def _shows_term(card: Size) -> bool:
    """Return whether a card has room for its server's term. If not, the legend names the terms."""
    return card.height > 1


# --- Grids -----------------------------------------------------------------------------------


class _GridPlan(NamedTuple):
    """The parts of a panel that has all servers in one grid, from the top."""

    card: Size
    strip_height: int
    """The rows below the grid that hold the client and the counts."""
    legend_height: int
    """1 if there is a legend in the bottom row, otherwise 0."""


def _plan_grid(groups: Groups, size: Size) -> _GridPlan:
    """Return the plan with the largest cards, and then the tallest strip, that fits the panel.

    The strip is the rows below the cards that hold the client and the counts of messages. If none
    fits, return the smallest plan, which may leave some servers out.
    """
    server_count = sum(len(group) for group in groups)
    for card, strip_height in product(CARDS, STRIP_HEIGHTS):
        needs_legend = len(groups) > 1 or not _shows_term(card)  # to name the sides or the terms
        legend_height = 1 if needs_legend else 0
        height = grid_height(card, server_count, size.width) + strip_height + legend_height
        if card.width <= size.width and height <= size.height:
            return _GridPlan(card, strip_height, legend_height)
    return _GridPlan(TINY_CARD, strip_height=1, legend_height=0)


def _one_grid(groups: Groups, size: Size) -> Seating:
    """Seat all servers in one grid, above a strip with one client and the counts."""
    plan = _plan_grid(groups, size)
    area = Region(0, 0, size.width, size.height - plan.strip_height - plan.legend_height)
    servers = [server for group in groups for server in group]
    seats = grid_seats(plan.card, len(servers), area)
    client = NULL_REGION
    if size.width >= MIN_SHARED_WIDTH:
        height = plan.strip_height if plan.strip_height >= CLIENT_SIZE.height else 1
        client = Region(MARGIN, area.bottom, CLIENT_SIZE.width, height)
    counts_left = MARGIN + client.width + 1
    counts_width = size.width - MARGIN - counts_left
    return Seating(
        groups=groups,
        size=size,
        cards=dict(zip(servers, seats, strict=False)),
        clients=(client,) + (NULL_REGION,) * (len(groups) - 1),
        labels=(NULL_REGION,) * len(groups),
        legend=_whole_row(size, size.height - 1) if plan.legend_height else None,
        counts=Region(counts_left, area.bottom, counts_width, plan.strip_height),
    )
