"""Finds a right-angled path between two regions of a grid.

A path leaves and enters through ports, which are cells next to a region. The router lists the paths
with at most two bends between all pairs of ports, and takes the cheapest. Only if there is none
does it search the grid.

Costs are measured in columns of length: a path accepts a detour of ``BEND_COST`` columns to save a
bend. They are weights, tuned for a clear picture.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import pairwise, product
from operator import attrgetter
from typing import NamedTuple

from textual.geometry import Region, Size

from raftviz.picture.cells.wires.geometry import (
    DOWN,
    LEFT,
    RIGHT,
    ROW_HEIGHT,
    UP,
    Cell,
    Corners,
    Direction,
    distance,
    neighbour,
    steps_between,
)

CellSet = int
"""A set of cells with one bit per cell, in reading order from the lowest bit.

``<< 1`` moves all cells one column right. A path is compared with all others in a few operations.
"""

CHIP_WIDTH = 13
"""The width of a typical chip (a message's label). A path should have room for one."""
LANE_SPACING = 4
"""The columns between the alternatives that are tried for a path's vertical middle run."""

# --- The cost of a port on the top or bottom edge of a region ---------------------------------

INNER_PORT_COST = 2.0
"""The two ports a little left and right of the middle are best: two wires can leave together."""
INNER_PORT_OFFSET = 3
"""The columns from the middle to each of those ports, on a region of the usual width."""
OUTWARD_COST = 1.2
"""Added for each column by which a port near a corner lies further out than those."""
ALIGNED_PORT_COST = 4.0
"""A port straight above or below one of the other region's."""
MIDDLE_PORT_COST = 8.0
"""The port in the middle, which leaves little room for a chip on either side."""

# --- The cost of a path's shape ---------------------------------------------------------------

BEND_COST = 12
SHORT_RUN = 4
"""A straight run shorter than this looks like a kink."""
SHORT_RUN_COST = 24
"""The cost of such a run without any length. It falls as the run gets longer."""
ASYMMETRY_COST = 0.02
"""For each step by which the first and the last of three runs differ. It only breaks ties."""

# --- The cost of meeting other paths ----------------------------------------------------------

OVERLAP_COST = 8
"""For running along another path at all. Each shared cell adds its length."""
CROSSING_COST = 2
RELATED_WEIGHT = 6
"""Multiplies the cost of meeting paths that are often in use at the same time."""
OTHERS_WEIGHT = 0.3
"""Multiplies the cost of meeting any path."""
SPARED_COST = 200
"""For each cell that a path should leave visible, such as another wire's tip."""

# --- The cost of a path's surroundings, for each cell -----------------------------------------

NEAR_WIRE_COLUMNS = 5
NEAR_WIRE_COST = 1.5
"""A vertical run within ``NEAR_WIRE_COLUMNS`` of a related one: their chips would collide."""
NEAR_OBSTACLE_COLUMNS = 4
NEAR_OBSTACLE_COST = 1.5
"""A vertical run within ``NEAR_OBSTACLE_COLUMNS`` of an obstacle: its chip cannot be centred."""
BESIDE_OBSTACLE_COST = 10
"""A vertical run that touches an obstacle, and so looks like its border."""
CRAMPED_COST = 0.3
"""A cell at which no chip fits."""
NO_ROOM_COST = 100
"""Added once if a chip fits nowhere on the path."""


class Port(NamedTuple):
    """A cell where a path may end."""

    x: int
    y: int
    direction: Direction
    """The direction away from the port's region."""
    is_horizontal: bool
    """Whether that direction is left or right."""
    reach: range
    """The columns, or the rows if vertical, that a straight run covers up to the next obstacle."""
    cost: float

    @property
    def cell(self) -> Cell:
        return self.x, self.y


Ports = tuple[Port, ...]


class Footprint(NamedTuple):
    """The cells that paths cross horizontally, and those that they cross vertically."""

    across: CellSet = 0
    down: CellSet = 0

    def union(self, other: Footprint) -> Footprint:
        return Footprint(self.across | other.across, self.down | other.down)


class Path(NamedTuple):
    """A path between two ports. The shorter, straighter and clearer, the lower its cost."""

    cost: float
    start: Port
    end: Port
    corners: Corners

    def backwards(self) -> Path:
        """Return the same path from its end to its start."""
        return Path(self.cost, start=self.end, end=self.start, corners=self.corners[::-1])


class Router:
    """The free cells of a grid, and the search for paths through them."""

    def __init__(self, size: Size, obstacles: Iterable[Region]) -> None:
        self._height = size.height
        self._bits_per_row = size.width + CHIP_WIDTH  # the padding keeps shifts within their row
        self._left_column = self._cells_in(Region(0, 0, 1, size.height))
        self._blocked = 0
        for region in obstacles:
            self._blocked |= self._cells_in(region)
        self._free = self._cells_in(size.region) & ~self._blocked
        self._beside_obstacle = _widen(self._blocked, 1)
        self._near_obstacle = _widen(self._blocked, NEAR_OBSTACLE_COLUMNS)
        self._room_for_chips = _long_runs(self._free & ~self._beside_obstacle, CHIP_WIDTH)

    # --- Cells -------------------------------------------------------------------------------

    def is_free(self, x: int, y: int) -> bool:
        """Return whether a cell is on the grid and outside all obstacles."""
        return x >= 0 and y >= 0 and bool((self._free >> self._bit(x, y)) & 1)

    def footprint(self, corners: Corners) -> Footprint:
        """Return the cells of a path. A bend is crossed both horizontally and vertically.

        The result has two bit sets, with one bit per cell: for horizontal and for vertical runs.
        """
        across = down = 0
        for (x1, y1), (x2, y2) in pairwise(corners):
            first = self._bit(min(x1, x2), min(y1, y2))
            if y1 == y2:
                columns = abs(x2 - x1) + 1
                across |= ((1 << columns) - 1) << first
            else:
                unused_rows = self._height - (abs(y2 - y1) + 1)
                down |= (self._left_column >> (unused_rows * self._bits_per_row)) << first
        return Footprint(across, down)

    def cell_set(self, cells: Iterable[Cell]) -> CellSet:
        """Return cells as an integer with one bit per cell of the grid."""
        return sum(1 << self._bit(x, y) for x, y in set(cells))

    def _bit(self, x: int, y: int) -> int:
        """Return the position of a cell's bit in a ``CellSet``."""
        return y * self._bits_per_row + x

    def _cells_in(self, region: Region) -> CellSet:
        """Return a region's cells as an integer with one bit per cell of the grid."""
        row = (1 << region.width) - 1
        return sum(row << self._bit(region.x, y) for y in region.line_range)

    # --- Ports -------------------------------------------------------------------------------

    def port(self, x: int, y: int, direction: Direction, cost: float = 0.0) -> Port:
        """Return the port (a place for a path to end) at a cell, which need not be free.

        Its reach is how far a straight run from it gets in ``direction`` before an obstacle.
        """
        dx, dy = direction
        steps = 0
        while self.is_free(x + (steps + 1) * dx, y + (steps + 1) * dy):
            steps += 1
        is_horizontal = direction in (LEFT, RIGHT)
        origin = x if is_horizontal else y
        lowest = origin - steps if direction in (LEFT, UP) else origin
        return Port(x, y, direction, is_horizontal, range(lowest, lowest + steps + 1), cost)

    def ports(self, region: Region, towards: Region) -> Ports:
        """Return the free ports around ``region``, for a path to the region ``towards``.

        A port is a cell next to the region at which a path may end. Better places cost less.
        """
        ports = []
        for y, cost in _side_port_costs(region).items():
            for x, direction in ((region.x - 1, LEFT), (region.right, RIGHT)):
                if self.is_free(x, y):
                    ports.append(self.port(x, y, direction, cost))
        for x, cost in _edge_port_costs(region, towards).items():
            for y, direction in ((region.y - 1, UP), (region.bottom, DOWN)):
                if self.is_free(x, y):
                    ports.append(self.port(x, y, direction, cost))
        return tuple(ports)

    # --- Paths -------------------------------------------------------------------------------

    def best(
        self,
        starts: Ports,
        ends: Ports,
        related: Footprint,
        others: Footprint,
        *,
        has_chips: bool,
        spared: CellSet = 0,
    ) -> Path | None:
        """Return the cheapest path from any start to any end, or None if they are not connected.

        ``related`` paths are often in use at the same time as this one, and ``others`` rarely. A
        path that ``has_chips`` prefers cells with room for a message's label. Any path makes a
        detour to keep off the ``spared`` cells.
        """
        near_related = _widen(related.down, NEAR_WIRE_COLUMNS)
        roomy = self._room_for_chips if has_chips else self._free
        best = None
        lowest = math.inf
        for path in _candidates(starts, ends):
            if path.cost >= lowest:
                break  # the surroundings only add to a cost, so no later path can win
            used = self.footprint(path.corners)
            cost = path.cost + _conflict(used, related) * RELATED_WEIGHT
            cost += ((used.across | used.down) & spared).bit_count() * SPARED_COST
            if cost >= lowest or self._is_blocked(used, path.end):
                continue
            cost += self._cost_of_surroundings(used, others, near_related, roomy)
            if cost < lowest:
                best = path._replace(cost=cost)
                lowest = cost
        return best or self._search(starts, ends)

    def _is_blocked(self, used: Footprint, end: Port) -> bool:
        """Return whether a path with the cells ``used`` crosses an obstacle.

        Its ``end`` is exempt, because a wire may end on a partition's line, which is an obstacle.
        """
        blocked = (used.across | used.down) & self._blocked
        return bool(blocked & ~(1 << self._bit(end.x, end.y)))

    def _cost_of_surroundings(
        self, used: Footprint, others: Footprint, near_related: CellSet, roomy: CellSet
    ) -> float:
        """Return what a path with the cells ``used`` pays for the things around it.

        It should avoid the paths ``others``. Its vertical runs should keep away from obstacles and
        out of ``near_related``, the cells near wires that carry labels at the same time. It should
        stay within ``roomy``, the cells where a message's label fits.
        """
        cells = used.across | used.down
        return (
            _conflict(used, others) * OTHERS_WEIGHT
            + (used.down & near_related).bit_count() * NEAR_WIRE_COST
            + (used.down & self._beside_obstacle).bit_count() * BESIDE_OBSTACLE_COST
            + (used.down & self._near_obstacle).bit_count() * NEAR_OBSTACLE_COST
            + (cells & ~roomy).bit_count() * CRAMPED_COST
            + (0 if cells & roomy else NO_ROOM_COST)
        )

    def _search(self, starts: Ports, ends: Ports) -> Path | None:
        """Return a path with the fewest bends, by a breadth-first search over straight runs."""
        goals = {end.cell: end for end in ends}
        seen = {start.cell for start in starts}
        queue: deque[tuple[Port, Corners]] = deque((start, (start.cell,)) for start in starts)
        while queue:
            start, corners = queue.popleft()
            for direction in (RIGHT, LEFT, DOWN, UP):
                cell = neighbour(corners[-1], direction)
                while cell not in goals and self.is_free(*cell):
                    if cell not in seen:
                        seen.add(cell)
                        queue.append((start, (*corners, cell)))
                    cell = neighbour(cell, direction)
                if cell in goals:
                    return Path(0.0, start, goals[cell], (*corners, cell))
        return None


# --- Sets of cells -----------------------------------------------------------------------------


def _widen(cells: CellSet, columns: int) -> CellSet:
    """Return the cells that are at most ``columns`` to the left or right of the given ones."""
    for _ in range(columns):
        cells |= (cells << 1) | (cells >> 1)
    return cells


def _long_runs(cells: CellSet, length: int) -> CellSet:
    """Return those cells that are part of a horizontal run of at least ``length`` cells."""
    for _ in range(length - 1):
        cells &= cells >> 1  # shorten each run, so that the short ones vanish
    for _ in range(length - 1):
        cells |= cells << 1  # restore the runs that are left
    return cells


# --- Costs -------------------------------------------------------------------------------------


def _side_port_costs(region: Region) -> dict[int, float]:
    """Return the rows of the ports left and right of a region, with their distance from its middle.

    A port is a cell at which a wire may end. The router prefers cheap ones. The rows of its top and
    bottom border have no ports, unless it has no other rows.
    """
    rows = region.line_range[1:-1] or region.line_range
    middle = region.y + (region.height - 1) / 2
    return {row: abs(row - middle) for row in rows}


def _edge_port_costs(region: Region, towards: Region) -> dict[int, float]:
    """Return the columns of the ports above and below a region, with their costs.

    A port is a cell at which a wire may end. The router prefers cheap ones. There is a port in the
    middle, an inner pair around it, and an outer pair near the corners. If the region shares
    columns with ``towards``, another port lies in the middle of those.
    """
    middle = region.x + region.width // 2
    inner = min(INNER_PORT_OFFSET, region.width // 3)  # closer together on a narrow region
    inner = max(inner, region.width // 5)  # further apart on a wide one
    outer = max(region.width // 2 - 1, 0)
    costs = {middle: MIDDLE_PORT_COST}
    for column in (middle - outer, middle + outer):
        costs[column] = INNER_PORT_COST + (outer - inner) * OUTWARD_COST
    for column in (middle - inner, middle + inner):
        costs[column] = INNER_PORT_COST
    shared_left = max(region.x, towards.x) + 1
    shared_right = min(region.right, towards.right) - 1
    if shared_left < shared_right:
        costs[(shared_left + shared_right) // 2] = ALIGNED_PORT_COST
    return costs


def _conflict(footprint: Footprint, other: Footprint) -> float:
    """Return the cost of the cells in which two sets of paths overlap or cross."""
    shared_across = (footprint.across & other.across).bit_count()
    shared_down = (footprint.down & other.down).bit_count()
    crossings = ((footprint.across & other.down) | (footprint.down & other.across)).bit_count()
    cost = crossings * CROSSING_COST
    if shared_across or shared_down:
        cost += OVERLAP_COST + shared_across + shared_down * ROW_HEIGHT
    return cost


def _cost_of_shape(start: Port, end: Port, corners: Corners) -> float:
    """Return the cost of a path on an empty grid: of its ports, its bends and its length."""
    bends = len(corners) - 2
    cost = start.cost + end.cost + BEND_COST * bends
    for run_start, run_end in pairwise(corners):
        length = distance(run_start, run_end)
        kink = SHORT_RUN_COST / (1 + length) if length < SHORT_RUN else 0
        cost += length + kink
    if bends == 2:  # of equally long paths, prefer the one that bends half-way
        first, first_bend, last_bend, last = corners
        asymmetry = abs(steps_between(first, first_bend) - steps_between(last_bend, last))
        cost += asymmetry * ASYMMETRY_COST
    return cost


# --- Paths with up to two bends ----------------------------------------------------------------


@lru_cache(maxsize=16)
def _candidates(starts: Ports, ends: Ports) -> list[Path]:
    """Return the paths with up to two bends, with their costs on an empty grid, cheapest first."""
    paths = [
        Path(_cost_of_shape(start, end, corners), start, end, corners)
        for start, end in product(starts, ends)
        for corners in _simple_paths(start, end)
    ]
    return sorted(paths, key=attrgetter("cost"))


def _simple_paths(start: Port, end: Port) -> Iterator[Corners]:
    """Return the corners of the paths with up to two bends between two ports."""
    if start.is_horizontal == end.is_horizontal:
        return _between_parallel_ports(start, end)
    return _between_perpendicular_ports(start, end)


def _between_perpendicular_ports(start: Port, end: Port) -> Iterator[Corners]:
    """Yield the path with one bend, if straight runs from the two ports meet.

    A port is an end of the path. Its ``reach`` is the columns or rows free straight ahead of it.
    """
    horizontal, vertical = (start, end) if start.is_horizontal else (end, start)
    if vertical.x in horizontal.reach and horizontal.y in vertical.reach:
        yield start.cell, (vertical.x, horizontal.y), end.cell


def _between_parallel_ports(start: Port, end: Port) -> Iterator[Corners]:
    """Yield the straight path if the ports are in line, or else a few paths with two bends.

    The middle run of such a path lies in a lane (a column or a row) that both ports reach. That run
    may cross an obstacle.
    """
    low = max(start.reach.start, end.reach.start)
    high = min(start.reach.stop, end.reach.stop) - 1
    if low > high:
        return
    first = start.cell
    last = end.cell
    is_in_line = start.y == end.y if start.is_horizontal else start.x == end.x
    if is_in_line:
        yield first, last
    elif start.is_horizontal:
        for x in _lanes(low, high, LANE_SPACING):
            yield first, (x, start.y), (x, end.y), last
    else:
        for y in _lanes(low, high, spacing=1):
            yield first, (start.x, y), (end.x, y), last


def _lanes(low: int, high: int, spacing: int) -> list[int]:
    """Return up to five numbers from ``low`` to ``high``: three in the middle, one at each end.

    They are the columns or rows in which the middle run of a path with two bends is tried.
    """
    middle = (low + high) // 2
    inset = spacing // 2
    lanes = {low + inset, middle - spacing, middle, middle + spacing, high - inset}
    # The set's order is arbitrary. It decides between paths of equal cost, and is kept only so
    # that wires do not move.
    return [lane for lane in lanes if low <= lane <= high]
