"""Draws links as dotted lines. A blocked link is drawn as two stumps and a mark."""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from functools import lru_cache

from rich.style import Style

from raft.core.messages import ServerId
from raftviz.model.view import ClusterView
from raftviz.tui.draw.canvas import Canvas, Dots, dots_at
from raftviz.tui.draw.geometry import Point, RingLayout
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.groups import Groups, ring_order

ARROWS = "→↘↓↙←↖↑↗"
SPACING = 2
CUT, RESET, STALLED, HELD, SHAPED = "✕↯‖≡~"
"""The symbols drawn on a faulty link.

In order, they mean that messages are lost, the connection is reset, messages wait until the link
heals, messages wait for ``release``, and the link's delay or loss differs from that of most links.
"""
BLOCKED = {CUT, RESET, STALLED, HELD}
STUMP = 0.16
"""The fraction of a blocked link that is drawn at each end."""
MOST_SERVERS = 12
"""The largest cluster for which healthy links are drawn.

With more servers the lines would merge into a grey disc, so only faulty links are drawn.
"""


def draw_links(
    canvas: Canvas, view: ClusterView, ring: RingLayout, palette: Palette, groups: Groups
) -> None:
    """Draw the links within each group on the cached static layer.

    A link between groups gets no line, and a mark only if it is blocked by something but a cut.
    """
    home = {server: group for group in groups for server in group}
    for one, two in itertools.combinations(enumerate(ring_order(view, groups)), 2):
        if home[one[1]] is home[two[1]]:
            _draw_link(canvas, view, ring, palette, one, two)
            continue
        (i, a), (j, b) = one, two
        marks = {mark_of(view, a, b), mark_of(view, b, a)} - {CUT}
        canvas.text(*middle(ring, i, j).cell, "".join(sorted(marks)), palette.bad_bold)


def link_at(
    order: Sequence[ServerId], ring: RingLayout, column: int, row: int
) -> tuple[ServerId, ServerId] | None:
    """Return the link whose middle is at a cell or beside it, None when there is none."""
    for (i, one), (j, two) in itertools.combinations(enumerate(order), 2):
        x, y = middle(ring, i, j).cell
        if abs(x - column) <= 1 and y == row:
            return one, two
    return None


def middle(ring: RingLayout, one: int, two: int) -> Point:
    """Return where a link's mark goes: its middle, unless the ring's diameters meet there."""
    start, end = ring.path(one, two)
    count = len(ring.centres)
    opposite = count % 2 == 0 and abs(one - two) * 2 == count
    return start.towards(end, 0.36 if opposite else 0.5)


def _draw_link(
    canvas: Canvas,
    view: ClusterView,
    ring: RingLayout,
    palette: Palette,
    one: tuple[int, ServerId],
    two: tuple[int, ServerId],
) -> None:
    (i, a), (j, b) = one, two
    there, back = mark_of(view, a, b), mark_of(view, b, a)
    start, end = ring.path(i, j)
    x, y = middle(ring, i, j).cell
    if not {there, back} & BLOCKED:
        if there or back or len(view.servers) <= MOST_SERVERS:
            draw_line(canvas, start, end, palette.link, SPACING)
        if there and back:
            canvas.text(x, y, SHAPED, palette.warn)
        elif there or back:
            shaped = (start, end) if there else (end, start)
            canvas.text(x - 1, y, f"{SHAPED}{arrow(*shaped)}", palette.warn)
        return
    draw_line(canvas, start, start.towards(end, STUMP), palette.bad, SPACING)
    draw_line(canvas, end, end.towards(start, STUMP), palette.bad, SPACING)
    if there in BLOCKED and back in BLOCKED:
        both = there if there == back else there + back
        canvas.text(x, y, both, palette.bad_bold)
        return
    blocked = (start, end) if there in BLOCKED else (end, start)
    draw_line(canvas, *blocked, palette.link, 6)
    mark = there if there in BLOCKED else back
    canvas.text(x - 1, y, f"{mark}{arrow(*blocked)}", palette.bad_bold)


def mark_of(view: ClusterView, src: ServerId, dst: ServerId) -> str:
    """Return the mark for one direction of a link, or an empty string if it has no fault."""
    rules = view.links.get((src, dst))
    if rules is None:
        return ""
    if rules.reset:
        return RESET
    if rules.cut or rules.loss >= 1:
        return CUT
    if rules.stalled:
        return STALLED
    if rules.held:
        return HELD
    return "" if rules == view.usual_link else SHAPED


def arrow(start: Point, end: Point) -> str:
    """Return the arrow that points from one place to another."""
    turn = math.atan2(end.y - start.y, end.x - start.x) / (2 * math.pi)
    return ARROWS[round(turn * 8) % 8]


def draw_line(canvas: Canvas, start: Point, end: Point, style: Style, every: int = 1) -> None:
    """Draw a line of dots that are ``every`` dots apart."""
    canvas.dots(_line(start, end, every), style)


@lru_cache(maxsize=1024)
def _line(start: Point, end: Point, every: int) -> Dots:
    width, height = end.x - start.x, end.y - start.y
    count = max(int(math.hypot(width, height) / every), 1)
    shares = [step / count for step in range(count + 1)]
    floor, x, y = math.floor, start.x, start.y
    return dots_at([(floor(x + width * share), floor(y + height * share)) for share in shares])
