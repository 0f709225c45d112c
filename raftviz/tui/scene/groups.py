"""Draws a network partition as an outline around each group of connected servers.

One outline per group is easier to read than a cross on every cut link.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from functools import lru_cache

from raft.core.messages import ServerId
from raftviz.model.view import ClusterView
from raftviz.tui.draw.canvas import Canvas, dots_at, width_of
from raftviz.tui.draw.geometry import DOTS_X, DOTS_Y, Point, RingLayout
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.frame import Frame

Groups = tuple[tuple[ServerId, ...], ...]

MARGIN, THICK = 5.0, 1.6
"""The gap between a server and its group's outline, and the outline's thickness, in dots."""


def groups_of(view: ClusterView) -> Groups:
    """Return the connected components. A link that works in either direction connects."""
    groups: list[set[ServerId]] = [{server} for server in view.servers]
    for (src, dst), link in view.links.items():
        if not link.blocked:
            one, other = (next(group for group in groups if end in group) for end in (src, dst))
            if one is not other:
                one |= other
                groups.remove(other)
    return tuple(tuple(server for server in view.servers if server in group) for group in groups)


def ring_order(view: ClusterView, groups: Groups) -> tuple[ServerId, ...]:
    """Return the servers in ring order. They are reordered only to keep each group adjacent."""
    order = tuple(view.servers)
    home = {server: group for group in groups for server in group}
    pairs = zip(order, order[1:] + order[:1], strict=True)
    if sum(home[one] is not home[two] for one, two in pairs) <= len(groups):
        return order
    return tuple(server for group in groups for server in group)


def draw_groups(
    canvas: Canvas, ring: RingLayout, order: Sequence[ServerId], groups: Groups, palette: Palette
) -> None:
    """Draw the groups' outlines on the cached static layer."""
    slots = tuple(tuple(map(order.index, group)) for group in groups)
    canvas.dots(dots_at(outlines(ring, slots, canvas.width, canvas.height)), palette.bad)


def draw_sizes(canvas: Canvas, frame: Frame, groups: Groups) -> None:
    """Label each group with its number of running voters, and whether that is a majority."""
    known = frame.view.configuration
    voters = known.voters or frame.order
    if known.outgoing:
        return  # a joint configuration needs two majorities
    for group in groups:
        running = (server for server in group if frame.view.servers[server].is_running)
        count = sum(server in voters for server in running)
        wins = 2 * count > len(voters)
        brief = f" {count} of {len(voters)} "
        middle = _middle([frame.ring.centres[frame.slot(server)] for server in group])
        for text in (f"{brief[:-1]}: {'a' if wins else 'no'} majority ", brief):
            if (cell := _room(canvas, frame.ring, middle, width_of(text))) is not None:
                canvas.text(*cell, text, frame.palette.strong if wins else frame.palette.dim)
                break


def _room(
    canvas: Canvas, ring: RingLayout, middle: tuple[int, int], width: int
) -> tuple[int, int] | None:
    """Return a free position for a text near ``middle`` that covers no server, or None."""
    x, middle_row = middle[0] - width // 2, middle[1]
    for y in (middle_row + step for step in (0, 1, -1, 2, -2, 3, -3)):
        if canvas.is_free(x, y, width) and not any(ring.covers(x + n, y) for n in range(width)):
            return x, y
    return None


def _middle(centres: Sequence[Point]) -> tuple[int, int]:
    """Return the cell in the middle of a group."""
    x, y = (sum(axis) / len(centres) for axis in zip(*((c.x, c.y) for c in centres), strict=True))
    return Point(x, y).cell


@lru_cache(maxsize=16)
def outlines(
    ring: RingLayout, slots: tuple[tuple[int, ...], ...], width: int, height: int
) -> tuple[tuple[int, int], ...]:
    """Return the dots of the groups' outlines on a canvas of ``width`` × ``height`` cells.

    ``slots`` holds, for each group of connected servers, their indexes on the ring.
    """
    shapes = [_Shape([ring.centres[slot] for slot in group], ring.columns) for group in slots]
    size = 1 << (max(width * DOTS_X, height * DOTS_Y) - 1).bit_length()
    return tuple(_border(shapes, 0, 0, size))


class _Shape:
    """The polygon through the centres of a group's servers, in clockwise order."""

    def __init__(self, centres: list[Point], radius: float) -> None:
        self._radius = radius
        self._centres = [(centre.x, centre.y) for centre in centres]
        pairs = zip(centres, centres[1:] + centres[:1], strict=True)
        self._sides = [
            (a.x, a.y, b.x - a.x, b.y - a.y, math.dist((a.x, a.y), (b.x, b.y)) ** 2 or 1.0)
            for a, b in pairs
        ]

    def distances(self, x: float, y: float) -> tuple[float, float]:
        """Return a point's distance to the group, and its signed distance to the outline."""
        nearest, inside = math.inf, len(self._sides) > 2
        for from_x, from_y, dx, dy, square in self._sides:
            to_x, to_y = x - from_x, y - from_y
            inside = inside and dx * to_y >= dy * to_x
            share = (to_x * dx + to_y * dy) / square
            share = 0.0 if share < 0 else 1.0 if share > 1 else share
            nearest = min(nearest, math.hypot(to_x - dx * share, to_y - dy * share))
        nearest = 0.0 if inside else nearest
        server = min(math.dist(centre, (x, y)) for centre in self._centres) - self._radius
        return min(nearest, server), nearest - self._radius - MARGIN


def _border(shapes: list[_Shape], x: int, y: int, size: int) -> Iterator[tuple[int, int]]:
    """Yield the outline dots in a square, subdividing only where an outline can pass."""
    half = size / 2
    blur = half * math.sqrt(2) if size > 1 else 0.0
    found = [shape.distances(x + half, y + half) for shape in shapes]
    within = [one for one in found if one[1] <= 0]
    if not within and min(line for _, line in found) > blur:
        return
    if within:
        mine = need, line = min(within)
        others = (max(one[1] - blur, one[0] - need - 2 * blur) for one in found if one is not mine)
        if line < -THICK - blur and min(others) > THICK:
            return
    if size == 1:
        yield x, y
        return
    size //= 2
    for corner_x, corner_y in ((x, y), (x + size, y), (x, y + size), (x + size, y + size)):
        yield from _border(shapes, corner_x, corner_y, size)
