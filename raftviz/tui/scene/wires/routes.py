"""The wires of a seating: one for each pair of servers on a side, used in both directions.

Wires depend only on the seats, so none moves when the traffic changes. The wires of one server
avoid each other most, because a leader or candidate uses them all at once. All messages to another
side of a partition share a wire that ends on the boundary.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache, reduce
from itertools import combinations, pairwise

from textual.geometry import NULL_REGION, Region

from raft.core.messages import ServerId
from raftviz.tui.scene.seats import Seating
from raftviz.tui.scene.wires.router import Cell, Footprint, Path, Ports, Router

Pair = tuple[ServerId, ServerId]
LEFT, RIGHT, UP, DOWN = (-1, 0), (1, 0), (0, -1), (0, 1)
HEADS = {LEFT: "◄", RIGHT: "►", UP: "▲", DOWN: "▼"}
BENDS = {(RIGHT, DOWN): "╮", (UP, LEFT): "╮", (RIGHT, UP): "╯", (DOWN, LEFT): "╯"} | {
    (LEFT, DOWN): "╭", (UP, RIGHT): "╭", (LEFT, UP): "╰", (DOWN, RIGHT): "╰"
}  # fmt: skip
"""The character of a bend, by the directions in which a wire enters and leaves it."""
FEW_PAIRS = 10
"""The most pairs for which there is time to route them more than once: those of five servers."""
TITLE_WIDTH = 16
"""The columns at the left of a boundary that are kept free for the word "partition"."""


@dataclass(frozen=True, eq=False)
class Route:
    """One direction of a wire: its cells from the sender, and the character in each."""

    cells: tuple[Cell, ...]
    line: str
    head: str
    """The arrow head, which replaces the last character."""

    @classmethod
    def along(cls, path: Path) -> Route:
        """Return the route that follows a path from its start."""
        cells, steps = [path.corners[0]], [(path.start.dx, path.start.dy)]
        for (x1, y1), (x2, y2) in pairwise(path.corners):
            dx, dy = (x2 > x1) - (x2 < x1), (y2 > y1) - (y2 < y1)
            for n in range(1, abs(x2 - x1) + abs(y2 - y1) + 1):
                cells.append((x1 + n * dx, y1 + n * dy))
                steps.append((dx, dy))
        steps.append((-path.end.dx, -path.end.dy))
        line = (BENDS.get(turn, "─" if turn[0][0] else "│") for turn in pairwise(steps))
        return cls(tuple(cells), "".join(line), HEADS[steps[-1]])

    def arrow(self, step: int) -> str:
        """Return the direction in which the wire enters the cell ``step``, or the card after it."""
        if step >= len(self.cells):
            return self.head
        (x1, y1), (x2, y2) = self.cells[step - 1 : step + 1]
        return HEADS[x2 - x1, y2 - y1]

    @cached_property
    def upright(self) -> frozenset[Cell]:
        """The cells in which the wire runs vertically."""
        return frozenset(c for c, char in zip(self.cells, self.line, strict=True) if char == "│")


class Wiring:
    """The routes of one seating. No route depends on the order in which routes are requested."""

    def __init__(self, seating: Seating) -> None:
        self.seating = seating
        self.obstacles = [
            *seating.regions,
            *(Region(0, y, seating.size.width, 1) for y in seating.boundaries),
        ]
        self._side = {server: n for n, group in enumerate(seating.groups) for server in group}
        self._router = Router(seating.size, self.obstacles)
        cards = self._cards = seating.cards if seating.has_wires else {}
        self._footprints: dict[Pair, Footprint] = {}
        self._routes: dict[Pair, Route] = {}
        self._extra: dict[tuple[ServerId, object], tuple[Route, Route] | None] = {}
        self._reserved = Footprint()
        # The client's wire to the top card has few options, so the others keep clear of it.
        is_ring = cards and not seating.boundaries
        if is_ring and (path := self._join((), cards[seating.groups[0][0]], seating.clients[0])):
            self._reserved = self._router.footprint(path.corners)
        pairs = [pair for pair in combinations(cards, 2) if not self.is_across(*pair)]
        for pair, path in self._solve(sorted(pairs, key=self._distance)).items():
            self._routes[pair], self._routes[pair[::-1]] = _both_ways(path)
        self._reserved = Footprint()

    def _solve(self, pairs: list[Pair]) -> dict[Pair, Path]:
        """Route each pair around the routes so far.

        The wires of the first server come first, which keeps them symmetric in a ring. If there are
        few pairs, the others are then routed again, around all the rest.
        """
        paths = self._shoulders()
        self._footprints = {pair: self._router.footprint(p.corners) for pair, p in paths.items()}
        pairs = [pair for pair in pairs if pair not in paths]
        first = [pair for pair in pairs if pair[0] == self.seating.groups[0][0]]
        rest = [pair for pair in pairs if pair not in first]
        for pair in first[::-1] + rest * (3 if len(pairs) <= FEW_PAIRS else 1):
            self._footprints.pop(pair, None)
            if path := self._join(pair, self._cards[pair[0]], self._cards[pair[1]]):
                paths[pair], self._footprints[pair] = path, self._router.footprint(path.corners)
        return paths

    def _shoulders(self) -> dict[Pair, Path]:
        """Return mirrored paths from the sides of a ring's top card to its two neighbours.

        They leave the card's bottom edge to its other wires. The left one has to pass the client,
        so it decides the shape of both.
        """
        if self.seating.boundaries or len(self._cards) < 4:
            return {}
        ring = self.seating.groups[0]
        top, right, left = (self._cards[ring[n]] for n in (0, 1, -1))
        if not top.y < right.y == left.y:
            return {}
        starts = tuple(port for port in self._router.ports(top, left) if port.dx < 0)
        path = self._find((ring[0], ring[-1]), starts, self._router.ports(left, top))
        if path is None:
            return {}
        axis = left.x + right.right - 1
        corners = ((top.right, path.start.y), *((axis - x, y) for x, y in path.corners[1:]))
        start = self._router.port(*corners[0], *RIGHT)
        end = self._router.port(*corners[-1], -path.end.dx, path.end.dy)
        mirrored = Path(path.cost, start, end, corners)
        if not all(self._router.is_free(*cell) for cell in Route.along(mirrored).cells):
            return {}
        return {(ring[0], ring[-1]): path, (ring[0], ring[1]): mirrored}

    def is_across(self, src: ServerId, dst: ServerId) -> bool:
        """Return whether a boundary is drawn between two servers."""
        return bool(self.seating.boundaries) and self._side.get(src) != self._side.get(dst)

    def route(self, src: ServerId, dst: ServerId) -> Route | None:
        """Return the route of a message, or None if there is no wire for it."""
        if src not in self._cards or dst not in self._cards:
            return None
        if not self.is_across(src, dst):
            return self._routes.get((src, dst))
        is_down = self._side[dst] > self._side[src]
        row = self.seating.boundaries[self._side[src] - (not is_down)]
        if (src, row) not in self._extra:
            starts = self._router.ports(self._cards[src], NULL_REGION)
            path = self._find((src,), starts, self._boundary_ports(row, -1 if is_down else 1))
            self._extra[src, row] = _both_ways(path) if path else None
        return found[0] if (found := self._extra[src, row]) else None

    def client_route(self, client: Region, server: ServerId, *, is_reply: bool) -> Route | None:
        """Return the route between a client's box and a server on its side."""
        if server not in self._cards or not client:
            return None
        if (server, client) not in self._extra:
            path = self._join((server,), self._cards[server], client)
            self._extra[server, client] = _both_ways(path) if path else None
        return found[not is_reply] if (found := self._extra[server, client]) else None

    def routes_of(self, server: ServerId) -> list[Route]:
        """Return the routes from a server to the others on its side."""
        return [route for (src, _), route in self._routes.items() if src == server]

    def _join(self, servers: Sequence[ServerId], one: Region, two: Region) -> Path | None:
        return self._find(servers, self._router.ports(one, two), self._router.ports(two, one))

    def _boundary_ports(self, row: int, dy: int) -> Ports:
        columns = range(TITLE_WIDTH + 1, self.seating.size.width - 1)
        counts = self.seating.counts
        return tuple(
            self._router.port(x, row, 0, dy)
            for x in columns
            if self._router.is_free(x, row + dy) and not counts.contains(x, row)
        )

    def _find(self, servers: Sequence[ServerId], starts: Ports, ends: Ports) -> Path | None:
        """Return a path for these servers' wire. One between two needs room for chips."""
        own = (used for pair, used in self._footprints.items() if {*pair} & {*servers})
        related = reduce(Footprint.union, own, self._reserved)
        others = reduce(Footprint.union, self._footprints.values(), Footprint())
        return self._router.best(starts, ends, related, others, has_chips=len(servers) == 2)

    def _distance(self, pair: Pair) -> float:
        (x1, y1), (x2, y2) = (self.seating.cards[server].center for server in pair)
        return abs(x2 - x1) + 2 * abs(y2 - y1)


def _both_ways(path: Path) -> tuple[Route, Route]:
    return Route.along(path), Route.along(Path(path.cost, path.end, path.start, path.corners[::-1]))


@lru_cache(maxsize=16)
def wiring(seating: Seating) -> Wiring:
    """Return the routes of a seating."""
    return Wiring(seating)
