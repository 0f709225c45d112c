"""Groups of servers that nothing connects: each has an outline, and between two is a wall.

A partition is one thing to look at, not a cross on each of the links that it cuts.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from functools import lru_cache

from raft.core.messages import ServerId
from raftviz.model.view import ClusterView
from raftviz.tui.draw.canvas import Canvas, dots_at, width_of
from raftviz.tui.draw.geometry import DOTS_X, DOTS_Y, Point, Seating
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.frame import Frame

Groups = tuple[tuple[ServerId, ...], ...]

MARGIN, THICK = 5.0, 1.6
"""Dots between a server and the outline of its group, and across that line."""


def groups_of(view: ClusterView) -> Groups:
    """Return who can reach whom, even if only one way or through others: one group, or several."""
    groups: list[set[ServerId]] = [{server} for server in view.servers]
    for (src, dst), link in view.links.items():
        if not link.blocked:
            one, other = (next(group for group in groups if end in group) for end in (src, dst))
            if one is not other:
                one |= other
                groups.remove(other)
    return tuple(tuple(server for server in view.servers if server in group) for group in groups)


def ring_order(view: ClusterView, groups: Groups) -> tuple[ServerId, ...]:
    """Return the servers as they stand on the ring: in their order, if no group is torn apart."""
    order = tuple(view.servers)
    home = {server: group for group in groups for server in group}
    pairs = zip(order, order[1:] + order[:1], strict=True)
    if sum(home[one] is not home[two] for one, two in pairs) <= len(groups):
        return order
    return tuple(server for group in groups for server in group)


def draw_groups(
    canvas: Canvas, ring: Seating, order: Sequence[ServerId], groups: Groups, palette: Palette
) -> None:
    """Draw the outlines, on the layer that stays until a link changes."""
    places = tuple(tuple(map(order.index, group)) for group in groups)
    canvas.dots(dots_at(outlines(ring, places, canvas.width, canvas.height)), palette.bad)


def draw_sizes(canvas: Canvas, frame: Frame, groups: Groups) -> None:
    """Say within each group how many of all voters run there: what it can do depends on that."""
    known = frame.view.configuration
    voters = known.voters or frame.order
    if known.outgoing:
        return  # two majorities are needed then
    for group in groups:
        running = (server for server in group if frame.view.servers[server].is_running)
        count = sum(server in voters for server in running)
        wins = 2 * count > len(voters)
        brief = f" {count} of {len(voters)} "
        middle = _middle([frame.ring.centres[frame.place(server)] for server in group])
        for text in (f"{brief[:-1]}: {'a' if wins else 'no'} majority ", brief):
            if (place := _room(canvas, frame.ring, middle, width_of(text))) is not None:
                canvas.text(*place, text, frame.palette.strong if wins else frame.palette.dim)
                break


def _room(
    canvas: Canvas, ring: Seating, middle: tuple[int, int], width: int
) -> tuple[int, int] | None:
    """Return where a text can stand near a place without hiding a part of a server."""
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
    ring: Seating, places: tuple[tuple[int, ...], ...], width: int, height: int
) -> tuple[tuple[int, int], ...]:
    """Return the dots of the lines around groups, on a canvas of so many cells."""
    shapes = [_Shape([ring.centres[place] for place in group], ring.columns) for group in places]
    size = 1 << (max(width * DOTS_X, height * DOTS_Y) - 1).bit_length()
    return tuple(_border(shapes, 0, 0, size))


class _Shape:
    """The servers of a group, and the lines around them, clockwise."""

    def __init__(self, centres: list[Point], radius: float) -> None:
        self._radius = radius
        self._centres = [(centre.x, centre.y) for centre in centres]
        pairs = zip(centres, centres[1:] + centres[:1], strict=True)
        self._sides = [
            (a.x, a.y, b.x - a.x, b.y - a.y, math.dist((a.x, a.y), (b.x, b.y)) ** 2 or 1.0)
            for a, b in pairs
        ]

    def distances(self, x: float, y: float) -> tuple[float, float]:
        """Return how far it is to what the group needs, and to the line around it."""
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
    """Yield the dots on a border in a square; where there can be none nobody looks closer."""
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
