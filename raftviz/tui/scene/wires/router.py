"""Finds a right-angled path between two regions of a grid.

A path leaves and enters through ports, which are cells next to a region. The router lists the paths
with at most two bends between all pairs of ports, and takes the cheapest. Only if there is none
does it search the grid. A set of cells is an integer with one bit per cell, so that a path is
compared with all earlier ones in a few operations.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import pairwise, product
from operator import itemgetter
from typing import NamedTuple

from textual.geometry import Region, Size

Cell = tuple[int, int]
Corners = tuple[Cell, ...]
"""A path, as its first cell, its bends and its last cell."""

CHIP_WIDTH = 13
"""The width of a typical chip. A path should have room for one."""
BEND, CRAMPED_BEND, NO_ROOM = 12, 24, 100
"""Costs, in columns of length: of a bend, of one close to a port, and of no room for a chip."""


class Port(NamedTuple):
    """A cell where a path ends, the direction away from its region, and the last free cell."""

    x: int
    y: int
    dx: int
    dy: int
    reach: int
    """The last free column in that direction, or the last free row if the port is vertical."""
    cost: float


Ports = tuple[Port, ...]


class Footprint(NamedTuple):
    """The cells that paths cross horizontally, and those that they cross vertically."""

    across: int = 0
    down: int = 0

    def union(self, other: Footprint) -> Footprint:
        return Footprint(self.across | other.across, self.down | other.down)


class Path(NamedTuple):
    """A path between two ports. The shorter, straighter and clearer, the lower its cost."""

    cost: float
    start: Port
    end: Port
    corners: Corners


class Router:
    """The free cells of a grid, and the search for paths through them."""

    def __init__(self, size: Size, obstacles: Iterable[Region]) -> None:
        self._size = size
        self._stride = size.width + CHIP_WIDTH  # the padding keeps shifts within their row
        self._column = sum(1 << y * self._stride for y in range(size.height))
        self._blocked = 0
        for region in obstacles:
            self._blocked |= self._area(region)
        self._beside = _widen(self._blocked, 1)
        self._free = self._area(size.region) & ~self._blocked
        self._close = _widen(self._blocked, 4)
        starts = self._free & ~self._beside
        for _ in range(CHIP_WIDTH - 1):
            starts &= starts >> 1
        self._roomy = starts
        for _ in range(CHIP_WIDTH - 1):
            self._roomy |= self._roomy << 1

    def is_free(self, x: int, y: int) -> bool:
        return x >= 0 and y >= 0 and bool(self._free >> y * self._stride + x & 1)

    def port(self, x: int, y: int, dx: int, dy: int, cost: float = 0.0) -> Port:
        """Return the port at a cell, which need not be free."""
        far_x, far_y = x, y
        while self.is_free(far_x + dx, far_y + dy):
            far_x, far_y = far_x + dx, far_y + dy
        return Port(x, y, dx, dy, far_x if dx else far_y, cost)

    def ports(self, region: Region, towards: Region) -> Ports:
        """Return the free ports around a region. Those near its corners cost more.

        If the region is above or below ``towards``, one of its ports lines up with one of those.
        """
        x, y, width, height = region
        rows = range(y + 1, y + height - 1) if height > 2 else range(y, y + height)
        middle_x, middle_y = x + width // 2, y + (height - 1) / 2
        inner, outer = max(width // 5, min(3, width // 3)), max(width // 2 - 1, 0)
        offsets = {0: 8.0} | dict.fromkeys((-outer, outer), 2 + (outer - inner) * 1.2)
        offsets |= dict.fromkeys((-inner, inner), 2.0)
        left, right = max(x, towards.x) + 1, min(region.right, towards.right) - 1
        if left < right:
            offsets[(left + right) // 2 - middle_x] = 4.0
        sides = [
            (column, row, dx, 0, abs(row - middle_y))
            for row in rows
            for column, dx in ((x - 1, -1), (x + width, 1))
        ]
        ends = [
            (middle_x + offset, row, 0, dy, cost)
            for offset, cost in offsets.items()
            for row, dy in ((y - 1, -1), (y + height, 1))
        ]
        return tuple(self.port(*one) for one in (*sides, *ends) if self.is_free(*one[:2]))

    def footprint(self, corners: Corners) -> Footprint:
        """Return the cells of a path."""
        across = down = 0
        for (x1, y1), (x2, y2) in pairwise(corners):
            first = min(y1, y2) * self._stride + min(x1, x2)
            if y1 == y2:
                across |= (2 << abs(x2 - x1)) - 1 << first
            else:
                down |= (
                    self._column >> (self._size.height - 1 - abs(y2 - y1)) * self._stride << first
                )
        return Footprint(across, down)

    def best(
        self, starts: Ports, ends: Ports, related: Footprint, others: Footprint, *, has_chips: bool
    ) -> Path | None:
        """Return the cheapest path, or None if the ports are not connected.

        ``related`` paths are often in use at the same time as this one, and ``others`` rarely.
        """
        near, roomy = _widen(related.down, 5), self._roomy if has_chips else self._free
        best, lowest = None, float("inf")
        for cost, start, end, corners in _options(starts, ends):
            if cost >= lowest:
                break
            used = self.footprint(corners)
            total = cost + _conflict(used, related) * 6
            cells = used.across | used.down
            if total >= lowest or cells & self._blocked & ~(1 << end.y * self._stride + end.x):
                continue
            total += (
                _conflict(used, others) * 0.3
                + (used.down & near).bit_count() * 1.5
                + (used.down & self._beside).bit_count() * 10
                + (used.down & self._close).bit_count() * 1.5
                + (cells & ~roomy).bit_count() * 0.3
                + (0 if cells & roomy else NO_ROOM)
            )
            if total < lowest:
                best, lowest = Path(total, start, end, corners), total
        return best or self._search(starts, ends)

    def _search(self, starts: Ports, ends: Ports) -> Path | None:
        """Return a path with the fewest bends, by a breadth-first search over straight runs."""
        goals = {(end.x, end.y): end for end in ends}
        seen = {(start.x, start.y) for start in starts}
        paths: deque[tuple[Port, Corners]] = deque((one, ((one.x, one.y),)) for one in starts)
        while paths:
            start, corners = paths.popleft()
            for dx, dy in ((1, 0), (-1, 0), (0, 1), (0, -1)):
                x, y = corners[-1]
                while self.is_free(x := x + dx, y := y + dy) or (x, y) in goals:
                    if (x, y) in goals:
                        return Path(0.0, start, goals[x, y], (*corners, (x, y)))
                    if (x, y) not in seen:
                        seen.add((x, y))
                        paths.append((start, (*corners, (x, y))))
        return None

    def _area(self, region: Region) -> int:
        row = (1 << region.width) - 1 << region.x
        return sum(row << y * self._stride for y in region.line_range)


@lru_cache(maxsize=16)
def _options(starts: Ports, ends: Ports) -> list[tuple[float, Port, Port, Corners]]:
    """Return possible paths with their costs on an empty grid, cheapest first."""
    found = [
        (_cost(start, end, corners), start, end, corners)
        for start, end in product(starts, ends)
        for corners in _simple_paths(start, end)
    ]
    return sorted(found, key=itemgetter(0))


def _widen(cells: int, columns: int) -> int:
    """Return the cells that are at most ``columns`` to the left or right of the given ones."""
    for _ in range(columns):
        cells |= cells << 1 | cells >> 1
    return cells


def _conflict(one: Footprint, other: Footprint) -> float:
    """Return a measure of the cells that two sets of paths share, and of their crossings."""
    shared = (one.across & other.across).bit_count() + 2 * (one.down & other.down).bit_count()
    crossed = (one.across & other.down | one.down & other.across).bit_count()
    return (8 + shared if shared else 0) + 2 * crossed


def _cost(start: Port, end: Port, corners: Corners) -> float:
    cost = start.cost + end.cost + BEND * (len(corners) - 2)
    for (x1, y1), (x2, y2) in pairwise(corners):
        length = abs(x2 - x1) + 2 * abs(y2 - y1)
        cost += length + (CRAMPED_BEND / (1 + length) if length < 4 else 0)
    if len(corners) == 4:  # of equally long paths, prefer the one that bends half-way
        first, last = (abs(a[0] - b[0]) + abs(a[1] - b[1]) for a, b in (corners[:2], corners[2:]))
        cost += abs(first - last) * 0.02
    return cost


def _span(port: Port) -> tuple[int, int]:
    origin = port.x if port.dx else port.y
    return (origin, port.reach) if origin < port.reach else (port.reach, origin)


def _simple_paths(start: Port, end: Port) -> Iterator[Corners]:
    """Yield paths with up to two bends. The middle one of three runs may cross an obstacle."""
    first, last = (start.x, start.y), (end.x, end.y)
    (low, high), (end_low, end_high) = _span(start), _span(end)
    axis = 0 if start.dx else 1
    if bool(start.dx) != bool(end.dx):
        if low <= last[axis] <= high and end_low <= first[1 - axis] <= end_high:
            yield first, (end.x, start.y) if start.dx else (start.x, end.y), last
        return
    low, high = max(low, end_low), min(high, end_high)
    if low > high:
        return
    if first[1 - axis] == last[1 - axis]:
        yield first, last
        return
    middle, step = (low + high) // 2, 4 if start.dx else 1
    for lane in {low + step // 2, middle - step, middle, middle + step, high - step // 2}:
        if low <= lane <= high and start.dx:
            yield first, (lane, start.y), (lane, end.y), last
        elif low <= lane <= high:
            yield first, (start.x, lane), (end.x, lane), last
