"""The wires of a seating: one for each pair of servers on a side, used in both directions.

Wires between servers depend only on the seats, so none moves when the traffic changes. All of a
server's messages to another side of a partition share a wire that ends on the boundary.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property, lru_cache
from itertools import combinations, pairwise
from typing import NamedTuple

from textual.geometry import Region

from raft.core.messages import ServerId
from raftviz.picture.cells.seats import Seating
from raftviz.picture.cells.wires.geometry import (
    DOWN,
    LEFT,
    OPPOSITE,
    RIGHT,
    UP,
    Cell,
    Direction,
    cells_along,
    direction_to,
)
from raftviz.picture.cells.wires.paths import Pair, PathFinder
from raftviz.picture.cells.wires.router import Path

HEADS = {LEFT: "◄", RIGHT: "►", UP: "▲", DOWN: "▼"}
HORIZONTAL = "─"
VERTICAL = "│"
BENDS = {
    (RIGHT, DOWN): "╮",
    (UP, LEFT): "╮",
    (RIGHT, UP): "╯",
    (DOWN, LEFT): "╯",
    (LEFT, DOWN): "╭",
    (UP, RIGHT): "╭",
    (LEFT, UP): "╰",
    (DOWN, RIGHT): "╰",
}
"""The character of a bend, by the directions in which a wire enters and leaves it."""


@dataclass(frozen=True, eq=False)
class Route:
    """One direction of a wire. A *step* is an index into its cells. Compared by identity."""

    cells: tuple[Cell, ...]
    """The wire's cells, from the sender to the receiver."""
    line: str
    """The character in each of those cells."""
    head: str
    """The arrowhead, which replaces the last character."""

    @classmethod
    def along(cls, path: Path) -> Route:
        """Return the route that follows a path from its start."""
        cells = cells_along(path.corners)
        into_receiver = OPPOSITE[path.end.direction]
        moves = [direction_to(cell, following) for cell, following in pairwise(cells)]
        directions = [path.start.direction, *moves, into_receiver]
        line = "".join(_character(entering, leaving) for entering, leaving in pairwise(directions))
        return cls(tuple(cells), line, HEADS[into_receiver])

    @property
    def last_step(self) -> int:
        """The index of the cell next to the receiver."""
        return len(self.cells) - 1

    def arrow(self, step: int) -> str:
        """Return the arrow with which the wire enters the cell ``step``, or the card after it."""
        if step >= len(self.cells):
            return self.head
        return HEADS[direction_to(self.cells[step - 1], self.cells[step])]

    def is_vertical_at(self, step: int) -> bool:
        """Return whether the wire runs straight up or down in the cell ``step``."""
        return self.line[step] == VERTICAL

    @cached_property
    def vertical_cells(self) -> frozenset[Cell]:
        """The cells in which the wire runs straight up or down."""
        return frozenset(cell for step, cell in enumerate(self.cells) if self.is_vertical_at(step))


def _character(entering: Direction, leaving: Direction) -> str:
    """Return the character of a cell that a wire enters and leaves in these directions."""
    straight = HORIZONTAL if entering in (LEFT, RIGHT) else VERTICAL
    return BENDS.get((entering, leaving), straight)


class ClientRoutes(NamedTuple):
    """The routes between one client and some servers, by server."""

    requests: Mapping[ServerId, Route]
    replies: Mapping[ServerId, Route]

    def of(self, server: ServerId, *, is_reply: bool) -> Route | None:
        """Return the route to a server, or back if ``is_reply``; None if there is none."""
        return (self.replies if is_reply else self.requests).get(server)


class _ClientKey(NamedTuple):
    """All that a client's routes depend on, besides the seating."""

    region: Region
    servers: tuple[ServerId, ...]
    watched: frozenset[Pair]


class Wiring:
    """The routes of one seating. No route depends on the order in which routes are requested.

    The routes between cards are found at once, and those to a boundary or a client on demand.
    """

    def __init__(self, seating: Seating) -> None:
        self.seating = seating
        boundaries = [Region(0, y, seating.size.width, 1) for y in seating.boundaries]
        self.obstacles = seating.regions + boundaries
        """The regions that wires and chips keep out of."""
        self._side_of = {
            server: side for side, group in enumerate(seating.groups) for server in group
        }
        self._wired = seating.cards if seating.has_wires else {}
        self._finder = PathFinder(seating, self.obstacles)
        self._between_cards: dict[Pair, Route] = {}
        self._to_boundaries: dict[tuple[ServerId, int], Route | None] = {}
        self._to_clients: dict[_ClientKey, ClientRoutes] = {}
        pairs = [pair for pair in combinations(self._wired, 2) if not self.is_across(*pair)]
        for (src, dst), path in self._finder.connect(pairs).items():
            self._between_cards[src, dst] = Route.along(path)
            self._between_cards[dst, src] = Route.along(path.backwards())

    def is_across(self, src: ServerId, dst: ServerId) -> bool:
        """Return whether a partition's line is drawn between two servers."""
        return bool(self.seating.boundaries) and self._side_of.get(src) != self._side_of.get(dst)

    def route(self, src: ServerId, dst: ServerId) -> Route | None:
        """Return the route of a message, or None if there is no wire for it."""
        if src not in self._wired or dst not in self._wired:
            return None
        if self.is_across(src, dst):
            return self._boundary_route(src, dst)
        return self._between_cards.get((src, dst))

    def _boundary_route(self, src: ServerId, dst: ServerId) -> Route | None:
        """Return the route from ``src`` to the first boundary on the way to ``dst``, or None.

        A boundary is the line between two sides of a partition, which are numbered from the top.
        All of a server's messages that cross it share one route.
        """
        side = self._side_of[src]
        is_downwards = self._side_of[dst] > side
        row = self.seating.boundaries[side if is_downwards else side - 1]
        if (src, row) not in self._to_boundaries:
            path = self._finder.to_boundary(src, row, side=UP if is_downwards else DOWN)
            self._to_boundaries[src, row] = Route.along(path) if path else None
        return self._to_boundaries[src, row]

    def client_routes(
        self, client: Region, servers: Iterable[ServerId], watched: Iterable[Pair] = ()
    ) -> ClientRoutes:
        """Return the routes between a client's box and those of the servers that are on its side.

        Each keeps clear of the routes before it. They also spare the tips of the ``watched``
        links, which are pairs of a sender and a receiver.
        """
        wired = tuple(server for server in servers if client and server in self._wired)
        key = _ClientKey(client, wired, frozenset(watched))
        if key not in self._to_clients:
            watched_routes = filter(None, (self.route(*link) for link in key.watched))
            tips = (route.cells[-1] for route in watched_routes)
            paths = self._finder.to_client(client, wired, tips)
            self._to_clients[key] = ClientRoutes(
                requests={server: Route.along(path.backwards()) for server, path in paths.items()},
                replies={server: Route.along(path) for server, path in paths.items()},
            )
        return self._to_clients[key]

    def routes_of(self, server: ServerId) -> list[Route]:
        """Return the routes from a server to the others on its side."""
        return [route for (src, _), route in self._between_cards.items() if src == server]

    def routes_besides(self, route: Route) -> list[Route]:
        """Return one direction of each wire between two cards, except the wire of ``route``."""
        own = (route.cells, route.cells[::-1])
        routes = (other for (src, dst), other in self._between_cards.items() if src < dst)
        return [other for other in routes if other.cells not in own]


@lru_cache(maxsize=16)
def wiring(seating: Seating) -> Wiring:
    """Return the routes of a seating."""
    return Wiring(seating)
