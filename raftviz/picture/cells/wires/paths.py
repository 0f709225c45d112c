"""Chooses the paths of a seating's wires so that they avoid each other.

The wires of one server avoid each other most, because a leader or candidate uses them all at once.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from textual.geometry import NULL_REGION, Region

from raft.core.messages import ServerId
from raftviz.picture.cells.boundary import TITLE_WIDTH
from raftviz.picture.cells.seats import Seating
from raftviz.picture.cells.wires.geometry import (
    LEFT,
    OPPOSITE,
    RIGHT,
    Cell,
    Direction,
    cells_along,
    distance,
    neighbour,
)
from raftviz.picture.cells.wires.router import CellSet, Footprint, Path, Ports, Router

Pair = tuple[ServerId, ServerId]

FEW_PAIRS = 10
"""The most pairs for which there is time to route them more than once: those of five servers."""
PASSES = 3
"""How often each pair is routed if there are at most ``FEW_PAIRS``."""
MIN_SERVERS_FOR_MIRRORING = 4
"""The fewest servers in a ring whose top card has wires other than those to its neighbours."""


class PathFinder:
    """Finds the paths of one seating.

    ``connect`` lays the paths between the cards. Paths to a client or a boundary avoid those, but
    none that another call has returned, so the order of the calls does not matter.
    """

    def __init__(self, seating: Seating, obstacles: Iterable[Region]) -> None:
        self._seating = seating
        self._cards = seating.cards
        self._router = Router(seating.size, obstacles)
        self._laid: dict[Pair, Footprint] = {}
        """The cells of the paths between cards that have been found so far."""

    def connect(self, pairs: Sequence[Pair]) -> dict[Pair, Path]:
        """Lay a path for each pair of servers, around the paths so far. Call this once.

        A pair whose cards cannot be connected is left out.
        """
        if not pairs:
            return {}
        paths = self._paths_to_top_neighbours()
        self._laid = {pair: self._router.footprint(path.corners) for pair, path in paths.items()}
        for pair in self._routing_order([pair for pair in pairs if pair not in paths]):
            self._laid.pop(pair, None)  # a pair that is routed again need not avoid itself
            server, peer = pair
            if path := self._join(pair, self._cards[server], self._cards[peer], has_chips=True):
                paths[pair] = path
                self._laid[pair] = self._router.footprint(path.corners)
        return paths

    def to_client(
        self, client: Region, servers: Sequence[ServerId], tips: Iterable[Cell]
    ) -> dict[ServerId, Path]:
        """Return the paths from servers' cards to a client's region, where there are any.

        They keep off the ``tips`` of other wires. A path that would meet an earlier one makes a
        detour.
        """
        spared = self._router.cell_set(tips)
        paths: dict[ServerId, Path] = {}
        taken: set[Cell] = set()
        for server in servers:
            path = self._to_client(server, client, spared, others=())
            if path is None:
                continue
            if not taken.isdisjoint(cells_along(path.corners)):
                path = self._to_client(server, client, spared, paths.values()) or path
            paths[server] = path
            taken.update(cells_along(path.corners))
        return paths

    def _to_client(
        self, server: ServerId, client: Region, spared: CellSet, others: Collection[Path]
    ) -> Path | None:
        """Return a path to a client that avoids the ``others``, and ends in a cell of its own."""
        card = self._cards[server]
        taken_ends = {other.end.cell for other in others}
        starts = self._router.ports(card, client)
        ends = tuple(end for end in self._router.ports(client, card) if end.cell not in taken_ends)
        related, laid = self._surroundings((server,))
        for other in others:
            related = related.union(self._router.footprint(other.corners))
        return self._router.best(starts, ends, related, laid, has_chips=False, spared=spared)

    def to_boundary(self, server: ServerId, row: int, *, side: Direction) -> Path | None:
        """Return a path from a server's card to the boundary in ``row``, or None if there is none.

        A boundary is the line between two sides of a partition. The path may end anywhere on it
        except at its title, a label and the counts of messages. ``side`` is the direction from the
        boundary to the card: up or down.
        """
        starts = self._router.ports(self._cards[server], towards=NULL_REGION)
        labels = [label.grow((0, 1, 0, 1)) for label in self._seating.labels]  # with their blanks
        texts = (self._seating.counts, *labels)
        ends = tuple(
            self._router.port(x, row, side)
            for x in range(TITLE_WIDTH + 1, self._seating.size.width - 1)
            if self._router.is_free(*neighbour((x, row), side))
            and not any(text.contains(x, row) for text in texts)
        )
        return self._find((server,), starts, ends, has_chips=False)

    def _routing_order(self, pairs: Sequence[Pair]) -> list[Pair]:
        """Return the pairs in the order in which they are routed, some of them several times.

        The first server's wires lead, longest first, which keeps them symmetric in a ring.
        The others follow, shortest first. If there are few pairs, those others are then routed
        again, around all the rest.
        """
        first_server = self._seating.groups[0][0]
        shortest_first = sorted(pairs, key=self._distance)
        of_first = [pair for pair in shortest_first if first_server in pair]
        others = [pair for pair in shortest_first if first_server not in pair]
        passes = PASSES if len(pairs) <= FEW_PAIRS else 1
        return of_first[::-1] + others * passes

    def _distance(self, pair: Pair) -> float:
        """Return the distance between the centres of two servers' cards."""
        server, peer = pair
        return distance(self._cards[server].center, self._cards[peer].center)

    def _paths_to_top_neighbours(self) -> dict[Pair, Path]:
        """Return mirrored paths from the sides of a ring's top card to its two neighbours.

        They leave the card's bottom edge to its other wires. The left one has to pass the client,
        so it decides the shape of both. The result is empty if there are no such paths.
        """
        if self._seating.has_bands or len(self._cards) < MIN_SERVERS_FOR_MIRRORING:
            return {}
        (ring,) = self._seating.groups
        top_server, right_server, *_, left_server = ring
        top = self._cards[top_server]
        right = self._cards[right_server]
        left = self._cards[left_server]
        if not top.y < right.y == left.y:
            return {}
        starts = tuple(port for port in self._router.ports(top, left) if port.direction == LEFT)
        ends = self._router.ports(left, top)
        left_path = self._find((top_server, left_server), starts, ends, has_chips=True)
        if left_path is None:
            return {}
        right_path = self._mirrored(left_path, top=top, left=left, right=right)
        if not all(self._router.is_free(*cell) for cell in cells_along(right_path.corners)):
            return {}
        return {(top_server, left_server): left_path, (top_server, right_server): right_path}

    def _mirrored(self, path: Path, *, top: Region, left: Region, right: Region) -> Path:
        """Return the mirror image of a path from the left side of the card ``top`` to ``left``.

        It runs from the right side of ``top`` to ``right``, and may cross an obstacle.
        """
        outer_columns_sum = left.x + right.right - 1  # as for any column and its mirror image
        first = (top.right, path.start.y)  # the top card may be half a column off centre
        rest = [(outer_columns_sum - x, y) for x, y in path.corners[1:]]
        end_direction = path.end.direction
        if path.end.is_horizontal:
            end_direction = OPPOSITE[end_direction]
        return Path(
            cost=path.cost,
            start=self._router.port(*first, RIGHT),
            end=self._router.port(*rest[-1], end_direction),
            corners=(first, *rest),
        )

    def _join(
        self, servers: Sequence[ServerId], card: Region, other_card: Region, *, has_chips: bool
    ) -> Path | None:
        """Return the best path between two regions for a wire of ``servers``, or None."""
        starts = self._router.ports(card, other_card)
        ends = self._router.ports(other_card, card)
        return self._find(servers, starts, ends, has_chips=has_chips)

    def _find(
        self, servers: Sequence[ServerId], starts: Ports, ends: Ports, *, has_chips: bool
    ) -> Path | None:
        """Return the best path for a wire of ``servers``, from any start to any end cell, or None.

        A wire that ``has_chips`` needs room for messages' labels.
        """
        related, laid = self._surroundings(servers)
        return self._router.best(starts, ends, related, laid, has_chips=has_chips)

    def _surroundings(self, servers: Sequence[ServerId]) -> tuple[Footprint, Footprint]:
        """Return the cells of these servers' paths, and those of all paths laid so far.

        A new path avoids the former most, because they are often in use at the same time.
        """
        related = Footprint()
        laid = Footprint()
        for (server, peer), footprint in self._laid.items():
            laid = laid.union(footprint)
            if server in servers or peer in servers:
                related = related.union(footprint)
        return related, laid
