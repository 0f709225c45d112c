"""Puts the servers in one order for all pages, which keeps the sides of partitions together."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from raft.core.messages import ServerId
from raftviz.picture.figure.diagram import Diagram

MAX_PARTITIONS = 8
"""The most partitions that decide the order, whose cost is quadratic in their number."""

Partition = tuple[tuple[ServerId, ...], ...]
ServerOrder = tuple[ServerId, ...]


def partition_in(diagram: Diagram) -> Partition:
    return tuple(side.servers for side in diagram.sides)


def server_order(diagrams: Sequence[Diagram]) -> ServerOrder:
    """Return the order that needs the fewest lines between sides."""
    by_id = tuple(sorted({server for diagram in diagrams for server in diagram.servers}))
    if any(diagram.has_fixed_order for diagram in diagrams):
        return by_id
    partitions = list(dict.fromkeys(filter(None, map(partition_in, diagrams))))[:MAX_PARTITIONS]
    by_sides = [_sorted_by_sides(by_id, [first, *partitions]) for first in partitions]

    def lines_needed(order: ServerOrder) -> int:
        return sum(len(borders_of(partition, order)) for partition in partitions)

    return min([by_id, *by_sides], key=lines_needed)


def _sorted_by_sides(servers: ServerOrder, partitions: Sequence[Partition]) -> ServerOrder:
    """Sort servers by their side of the first partition, then of the second, and so on."""

    def sides_of(server: ServerId) -> list[int]:
        return [side_number(server, tuple(sorted(each, key=min))) for each in partitions]

    return tuple(sorted(servers, key=sides_of))


def side_number(server: ServerId, partition: Partition) -> int:
    """Return the position of a server's side. A server that joins the cluster later comes last."""
    numbers = (number for number, side in enumerate(partition) if server in side)
    return next(numbers, len(partition))


def borders_of(partition: Partition, order: ServerOrder) -> list[tuple[ServerId, ServerId]]:
    """Return each pair of neighbours that are on different sides."""
    present = [server for server in order if any(server in side for side in partition)]
    return [
        (upper, lower)
        for upper, lower in pairwise(present)
        if side_number(upper, partition) != side_number(lower, partition)
    ]


def is_scattered(partition: Partition, order: ServerOrder) -> bool:
    """Return whether some side's servers do not stand together."""
    return len(borders_of(partition, order)) >= len(partition) > 0
