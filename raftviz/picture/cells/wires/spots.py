"""Measures where a chip (a message's label) of a given width fits on its route.

The results depend only on the seating, not on other chips, so they are cached.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.picture.cells.wires.geometry import ROW_HEIGHT
from raftviz.picture.cells.wires.routes import Route, Wiring

Wall = range
"""Columns in one row that a chip must keep out of."""

PASSING_CLEARANCE = 10
"""How far from a vertical wire a chip must stand to pass another chip that is on it, in columns."""


class Spot(NamedTuple):
    """A place for a chip in the row ``y``.

    Its left edge is best at ``x``, and may slide from ``leftmost`` to ``rightmost`` inclusive.
    """

    step: int
    """The index of the route's cell at which the chip stands."""
    x: int
    y: int
    leftmost: int
    rightmost: int

    @classmethod
    def fixed(cls, step: int, x: int, y: int) -> Spot:
        """Return a spot in which a chip cannot slide."""
        return cls(step, x, y, leftmost=x, rightmost=x)


class RouteSpots(NamedTuple):
    """The places on one route for chips of one width."""

    spots: tuple[Spot, ...]
    """In order from the sender. A spot on a vertical run is repeated, because a row is tall."""
    clear_share: float
    """The fraction of the route's length at which the chip fits without covering another wire."""


class _Room(NamedTuple):
    """The free columns around one cell of a route, by three ever stricter measures."""

    between_walls: range
    between_wires: range
    """Up to the nearest vertical wires that are likely to be in use at the same time."""
    own_half: range
    """Half-way to those wires. Chips that each keep to their half can travel side by side."""


class _WiresInRow(NamedTuple):
    """The columns that wires occupy in one row, by the direction in which they run there."""

    vertical: set[int]
    horizontal: set[int]

    def run_along(self, x: int, width: int) -> bool:
        """Return whether a chip at ``x`` would cover part of a horizontal wire."""
        return not self.horizontal.isdisjoint(range(x, x + width))

    def crossings(self, x: int, width: int) -> int:
        """Return the number of vertical wires that a chip at ``x`` would cover."""
        return len(self.vertical.intersection(range(x, x + width)))


@lru_cache(maxsize=2048)
def spots_on(wiring: Wiring, route: Route, hub: ServerId, width: int) -> RouteSpots:
    """Return the spots for a chip (a message's label) of ``width`` columns along a route.

    They lean away from the other wires of the server ``hub``. Spots on a vertical run are repeated,
    because a row is taller than a column is wide. If the chip fits nowhere on the route, the spots
    are beside the route's ends.
    """
    spots: list[Spot] = []
    clear_length = 0
    for step, room in enumerate(_rooms(wiring, route, hub)):
        if len(room.between_walls) < width:
            continue
        length = ROW_HEIGHT if route.is_vertical_at(step) else 1
        if len(room.between_wires) >= width:
            clear_length += length
        spot = _spot_in(room, route, step, width)
        if not spots or (spots[-1].x, spots[-1].y) != (spot.x, spot.y):
            spots += [spot] * length
    total_length = len(route.cells) + (ROW_HEIGHT - 1) * len(route.vertical_cells)
    return RouteSpots(
        spots=tuple(spots or _beside_ends(wiring, route, width)),
        clear_share=clear_length / total_length,
    )


def own_spots(
    wiring: Wiring, route: Route, spots: Iterable[Spot], width: int
) -> dict[int, list[Spot]]:
    """Return the spots in which a chip lies along no other wire, keyed by how many it crosses."""
    other_wires = _wires_by_row(wiring.routes_besides(route))
    by_crossings: dict[int, list[Spot]] = {}
    for spot in spots:
        wires = other_wires[spot.y]
        own_column, _ = route.cells[spot.step]
        clearest = _slide_clear_of(wires, spot, width, own_column)
        if clearest is not None:
            crossings = wires.crossings(clearest.x, width)
            by_crossings.setdefault(crossings, []).append(clearest)
    return by_crossings


def _wires_by_row(routes: Iterable[Route]) -> defaultdict[int, _WiresInRow]:
    """Return the columns that the routes occupy in each row."""
    rows: defaultdict[int, _WiresInRow] = defaultdict(lambda: _WiresInRow(set(), set()))
    for route in routes:
        for step, (x, y) in enumerate(route.cells):
            if route.is_vertical_at(step):
                rows[y].vertical.add(x)
            else:
                rows[y].horizontal.add(x)
    return rows


def _slide_clear_of(wires: _WiresInRow, spot: Spot, width: int, own_column: int) -> Spot | None:
    """Return the spot, fixed where a chip crosses the fewest wires and is best centred on its own.

    Its own wire, in ``own_column``, must meet its text rather than its padding. Return None if that
    is impossible, or if the chip lies along another wire wherever it slides.
    """
    padding = 1 if width > 1 else 0
    reachable = range(spot.leftmost, spot.rightmost + 1)
    on_own_wire = (x for x in reachable if x + padding <= own_column < x + width - padding)
    allowed = [x for x in on_own_wire if not wires.run_along(x, width)]
    if not allowed:
        return None
    centred = own_column - width // 2
    nearest_first = sorted(allowed, key=lambda x: abs(x - centred))
    best = min(nearest_first, key=lambda x: wires.crossings(x, width))
    return Spot.fixed(spot.step, best, spot.y)


def passing_spots(wiring: Wiring, route: Route, spot: Spot, width: int) -> Iterator[Spot]:
    """Yield the spots beside the wire in which a chip can pass another that has taken ``spot``.

    They are right and left of a vertical wire, and otherwise above and below the wire.
    """
    column, row = route.cells[spot.step]
    if route.is_vertical_at(spot.step):
        gaps = (1, PASSING_CLEARANCE)
        places = [(column + gap, row) for gap in gaps]
        places += [(column - gap - width + 1, row) for gap in gaps]
    else:
        places = [(spot.x, row - 1), (spot.x, row + 1)]
    walls = _walls(wiring)
    for x, y in places:
        if 0 <= y < len(walls) and _is_clear(walls[y], x, width):
            yield Spot.fixed(spot.step, x, y)


def _spot_in(room: _Room, route: Route, step: int, width: int) -> Spot:
    """Return the spot of a message's label on the route's cell ``step``, which has ``room`` for it.

    The label is centred on the cell, as far as the narrowest range that holds it allows: up to
    half-way to the neighbouring wires, up to those wires, or up to the obstacles (walls).
    """
    x, y = route.cells[step]
    strictest_first = (room.own_half, room.between_wires, room.between_walls)
    columns = next(columns for columns in strictest_first if len(columns) >= width)
    centred = x - width // 2
    return Spot(
        step=step,
        x=min(max(centred, columns.start), columns.stop - width),
        y=y,
        leftmost=max(room.between_walls.start, x - width + 1),
        rightmost=min(room.between_walls.stop - width, x),
    )


@lru_cache(maxsize=256)
def _rooms(wiring: Wiring, route: Route, hub: ServerId) -> list[_Room]:
    """Return the columns that are free for a message's label around each cell of a route.

    Each cell gets three ranges: up to the obstacles, up to the other wires of the server ``hub``,
    and half-way to those wires, so that labels can travel side by side. Wires narrow only the room
    of vertical runs.
    """
    other_wires = {cell for other in wiring.routes_of(hub) for cell in other.vertical_cells}
    other_wires -= set(route.cells)
    rooms = []
    for step, (x, y) in enumerate(route.cells):
        free = _gap_around(x, _walls_for(wiring, route, y))
        if route.is_vertical_at(step):
            wires = [column for column, row in other_wires if row == y]
            half_way = [(column + x) // 2 for column in wires]
            rooms.append(_Room(free, _narrowed(free, x, wires), _narrowed(free, x, half_way)))
        else:
            rooms.append(_Room(free, free, free))
    return rooms


def _beside_ends(wiring: Wiring, route: Route, width: int) -> Iterator[Spot]:
    """Yield a spot next to each end of a route: on its right, or else on its left, if one fits.

    A spot is a place for a message's label of ``width`` columns; walls are what it may not cover.
    """
    for step in (0, route.last_step):
        x, y = route.cells[step]
        walls = _walls_for(wiring, route, y)
        if _is_clear(walls, x + 1, width):
            yield Spot.fixed(step, x + 1, y)
        elif _is_clear(walls, x - width, width):
            yield Spot.fixed(step, x - width, y)


# --- Walls -------------------------------------------------------------------------------------


@lru_cache(maxsize=16)
def _walls(wiring: Wiring) -> list[list[Wall]]:
    """Return the walls in each row of the panel: the obstacles, and what lies beyond its edges.

    A wall is a range of columns that a message's label may not cover.
    """
    width, height = wiring.seating.size
    rows = [[range(-width, 0), range(width, 2 * width)] for _ in range(height)]
    for region in wiring.obstacles:
        for y in region.line_range:
            rows[y].append(region.column_range)
    return rows


def _walls_for(wiring: Wiring, route: Route, row: int) -> list[Wall]:
    """Return the ranges of columns in a row that a message's label on a route may not cover.

    Those are the panel's obstacles and edges, and the route's two ends, which must stay visible.
    """
    ends = (route.cells[0], route.cells[-1])
    return _walls(wiring)[row] + [range(x, x + 1) for x, y in ends if y == row]


def _is_clear(walls: Sequence[Wall], x: int, width: int) -> bool:
    """Return whether no wall covers any of the ``width`` columns from ``x``."""
    return all(wall.stop <= x or wall.start >= x + width for wall in walls)


def _gap_around(x: int, walls: Sequence[Wall]) -> range:
    """Return the columns between the walls on either side of ``x``; none if ``x`` is in a wall."""
    start = max(wall.stop for wall in walls if wall.start <= x)
    stop = min(wall.start for wall in walls if wall.stop > x)
    return range(start, stop)


def _narrowed(gap: range, x: int, columns: Iterable[int]) -> range:
    """Return the part of a gap around ``x`` that has none of ``columns``; none if ``x`` is one."""
    start = gap.start
    stop = gap.stop
    for column in columns:
        if column <= x:
            start = max(start, column + 1)
        if column >= x:
            stop = min(stop, column)
    return range(start, stop)
