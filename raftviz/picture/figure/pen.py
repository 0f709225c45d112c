"""Draws a figure's texts, boxes and lines. No other module writes their SVG."""

from __future__ import annotations

import math
from collections.abc import Sequence
from enum import Enum
from html import escape
from typing import NamedTuple

from raft.printable import printable
from raftviz.picture.figure.colours import DiagramColours
from raftviz.picture.figure.diagram import (
    SUBSCRIPT,
    ArrowHeads,
    ClientArrow,
    DiagramArrow,
    DiagramNote,
    NoteTone,
)
from raftviz.picture.figure.graphic import (
    NOTHING,
    WORD_GAP,
    Graphic,
    beside,
    layered,
    stacked,
)
from raftviz.picture.figure.metrics import FONT_SIZE, LINE_HEIGHT, MAX_WIDTH, text_width, wrapped

THIN, NORMAL, THICK = 1.5, 2.0, 3.0
"""The widths of lines."""
NO_COLOUR = "none"
_RADIUS = 5
_DASHES = ' stroke-dasharray="6 4"'
_BASELINE = 0.35 * FONT_SIZE
"""How far the baseline lies below the middle of a line."""
_SUBSCRIPT_SCALE, _SUBSCRIPT_DROP = 0.8, 3
MAX_LABEL_WIDTH = 190
"""The width beyond which a label takes another line."""
_ARROWHEAD = "M2 0 l-12 -6 v12 z"


class FigurePoint(NamedTuple):
    """A point or a size in a figure. ``y`` grows downwards."""

    x: float
    y: float


class DrawnSign(Enum):
    """The path of a sign. The font lacks these, and one missing glyph changes a text's font."""

    TICK = "M1 0 l4 5 l8 -11"
    CROSS = "M2 -5 l10 10 m0 -10 l-10 10"
    POINTER = "M7 -3 l5 6 h-10 z"


_SIGN_WIDTH = 14
_SIGNS = {NoteTone.YES: DrawnSign.TICK, NoteTone.NO: DrawnSign.CROSS}


class Pen:
    """Makes graphics in one set of colours."""

    def __init__(self, colours: DiagramColours) -> None:
        self.colours = colours

    def text(self, text: str, colour: str = "", *, is_bold: bool = False) -> Graphic:
        """Return one line of text, by default in ink."""
        if not text:
            return NOTHING
        content, width = "", 0.0
        for position, run in enumerate(SUBSCRIPT.split(printable(text))):
            is_subscript = position % 2 == 1
            content += _subscript(run) if is_subscript else escape(run)
            width += text_width(run, is_bold=is_bold) * (_SUBSCRIPT_SCALE if is_subscript else 1)
        weight = ' font-weight="bold"' if is_bold else ""
        fill = colour or self.colours.ink
        svg = f'<text y="{_BASELINE:g}" fill="{fill}"{weight}>{content}</text>'
        return Graphic(width, LINE_HEIGHT, svg)

    def dim(self, text: str) -> Graphic:
        return self.text(text, self.colours.dim)

    def note(self, note: DiagramNote, colour: str = "", width: float = MAX_WIDTH) -> Graphic:
        """Return a note after its sign, by default in the colour of its tone."""
        colour = colour or self.colour_of(note.tone)
        sign = self.sign(_SIGNS[note.tone], colour) if note.tone in _SIGNS else NOTHING
        lines = wrapped(note.text, width - sign.width - WORD_GAP)
        return beside([sign, stacked(self.text(line, colour) for line in lines)])

    def colour_of(self, tone: NoteTone) -> str:
        match tone:
            case NoteTone.PLAIN:
                return self.colours.ink
            case NoteTone.DIM:
                return self.colours.dim
            case NoteTone.GOOD | NoteTone.YES:
                return self.colours.good
            case NoteTone.BAD | NoteTone.NO:
                return self.colours.bad
            case NoteTone.WARNING:
                return self.colours.warning

    def sign(self, sign: DrawnSign, colour: str) -> Graphic:
        fill = colour if sign is DrawnSign.POINTER else NO_COLOUR
        svg = (
            f'<path d="{sign.value}" fill="{fill}" stroke="{colour}" stroke-width="{THICK}" '
            'stroke-linecap="round" stroke-linejoin="round"/>'
        )
        return Graphic(_SIGN_WIDTH, LINE_HEIGHT, svg)

    def box(
        self,
        width: float,
        height: float,
        fill: str,
        outline: str = "",
        *,
        thickness: float = THIN,
        is_dashed: bool = False,
        radius: float = _RADIUS,
    ) -> Graphic:
        """Return a rounded rectangle. Its outline lies within its size."""
        inset = thickness / 2 if outline else 0
        stroke = f' stroke="{outline}" stroke-width="{thickness}"' if outline else ""
        svg = (
            f'<rect x="{inset}" y="{inset - height / 2:.1f}" width="{width - 2 * inset:.1f}" '
            f'height="{height - 2 * inset:.1f}" rx="{radius}" fill="{fill}"'
            f"{stroke}{_DASHES if is_dashed else ''}/>"
        )
        return Graphic(width, height, svg)

    def on_paper(self, graphic: Graphic) -> Graphic:
        """Return a label that interrupts the line on which it stands."""
        if not graphic:
            return NOTHING
        ground = self.box(graphic.width + 2 * WORD_GAP, graphic.height, self.colours.paper)
        return layered(ground, graphic)

    def line(
        self,
        points: Sequence[FigurePoint],
        colour: str,
        thickness: float = NORMAL,
        *,
        is_dashed: bool = False,
    ) -> str:
        corners = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
        return (
            f'<polyline points="{corners}" fill="none" stroke="{colour}" '
            f'stroke-width="{thickness}" stroke-linejoin="round"{_DASHES if is_dashed else ""}/>'
        )

    def partition(self, start: FigurePoint, end: FigurePoint) -> str:
        return self.line([start, end], self.colours.bad, is_dashed=True)

    def arrow(self, arrow: DiagramArrow, points: Sequence[FigurePoint]) -> str:
        """Return an arrow without its label. ``points`` lead from the hub to the peer."""
        colour = self._colour_of_arrow(arrow)
        svg = self.line(points, colour, is_dashed=arrow.is_faulty_link)
        if arrow.heads is ArrowHeads.TO_PEER:
            svg += arrowhead(points[-2], points[-1], colour)
        elif arrow.heads is ArrowHeads.TO_HUB:
            svg += arrowhead(points[1], points[0], colour)
        return svg

    def arrow_label(self, arrow: DiagramArrow) -> Graphic:
        is_plain = arrow.label.tone is NoteTone.PLAIN
        colour = self._colour_of_arrow(arrow) if is_plain else ""
        return self.on_paper(self.note(arrow.label, colour, MAX_LABEL_WIDTH))

    def _colour_of_arrow(self, arrow: DiagramArrow) -> str:
        if arrow.is_faulty_link:
            return self.colour_of(arrow.label.tone)
        return self.colours.of_term(arrow.colour).full

    def client_arrow(self, client: FigurePoint, server: FigurePoint, arrow: ClientArrow) -> str:
        is_reply = arrow in (ClientArrow.REPLY, ClientArrow.LOST_REPLY)
        is_lost = arrow in (ClientArrow.LOST_REQUEST, ClientArrow.LOST_REPLY)
        start, end = (server, client) if is_reply else (client, server)
        colour = self.colours.bad if is_lost else self.colours.ink
        return self.line([start, end], colour, is_dashed=is_lost) + arrowhead(start, end, colour)

    def ruled(self, graphic: Graphic, drop: float, colour: str) -> Graphic:
        """Return a text with a line that lies ``drop`` below its middle."""
        line = self.line([FigurePoint(0, drop), FigurePoint(graphic.width, drop)], colour, THIN)
        return Graphic(graphic.width, graphic.height, graphic.svg + line)


def _subscript(text: str) -> str:
    size = FONT_SIZE * _SUBSCRIPT_SCALE
    return f'<tspan baseline-shift="-{_SUBSCRIPT_DROP}" font-size="{size:g}">{text}</tspan>'


def arrowhead(start: FigurePoint, tip: FigurePoint, colour: str) -> str:
    angle = math.degrees(math.atan2(tip.y - start.y, tip.x - start.x))
    transform = f"translate({tip.x:.1f} {tip.y:.1f}) rotate({angle:.1f})"
    return f'<path d="{_ARROWHEAD}" fill="{colour}" transform="{transform}"/>'
