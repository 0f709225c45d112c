"""Parts of a figure that know their size, and the ways to put them together."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

LEFT, CENTRE, RIGHT = 0.0, 0.5, 1.0
"""The anchors: how much of a graphic's width lies to the left of the point where it is put."""
GAP = 14
"""The space between parts that do not belong together."""
WORD_GAP = 6


@dataclass(frozen=True, slots=True)
class Graphic:
    """SVG elements, whose origin is the middle of their left edge."""

    width: float = 0
    height: float = 0
    svg: str = ""

    def __bool__(self) -> bool:
        return self.width > 0

    def at(self, x: float, y: float, anchor: float = LEFT) -> str:
        """Return the elements, moved to a point."""
        left = x - anchor * self.width
        if not self.svg or (left, y) == (0, 0):
            return self.svg
        return f'<g transform="translate({left:.1f} {y:.1f})">{self.svg}</g>'


NOTHING = Graphic()


def widest(graphics: Iterable[Graphic]) -> float:
    return max((graphic.width for graphic in graphics), default=0)


def tallest(graphics: Iterable[Graphic]) -> float:
    return max((graphic.height for graphic in graphics), default=0)


def beside(graphics: Iterable[Graphic], gap: float = WORD_GAP) -> Graphic:
    """Put graphics in a row."""
    parts = list(filter(None, graphics))
    if not parts:
        return NOTHING
    svg, x = "", 0.0
    for part in parts:
        svg += part.at(x, 0)
        x += part.width + gap
    return Graphic(x - gap, tallest(parts), svg)


def stacked(graphics: Iterable[Graphic], anchor: float = LEFT, gap: float = 0) -> Graphic:
    """Put graphics below each other."""
    parts = list(filter(None, graphics))
    if not parts:
        return NOTHING
    width = widest(parts)
    height = sum(part.height + gap for part in parts) - gap
    svg, top = "", -height / 2
    for part in parts:
        svg += part.at(anchor * width, top + part.height / 2, anchor)
        top += part.height + gap
    return Graphic(width, height, svg)


def layered(*graphics: Graphic) -> Graphic:
    """Centre graphics on each other, with the last in front."""
    width = widest(graphics)
    svg = "".join(graphic.at(width / 2, 0, CENTRE) for graphic in graphics)
    return Graphic(width, tallest(graphics), svg)


def widened(graphic: Graphic, width: float, anchor: float = LEFT) -> Graphic:
    """Give a graphic a width, so that it lines up with others."""
    return Graphic(width, graphic.height, graphic.at(anchor * width, 0, anchor))
