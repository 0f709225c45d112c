"""Lays out a sequence diagram. Its lanes are evenly spaced, and its rows equally high."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise
from math import copysign

from raftviz.picture.figure.cards import CARD_PADDING, card, facts_of, name_of, role_of
from raftviz.picture.figure.diagram import DiagramNote, DiagramServer, NoteTone, ServerLook
from raftviz.picture.figure.graphic import CENTRE, GAP, RIGHT, Graphic, beside, stacked, widest
from raftviz.picture.figure.metrics import LINE_HEIGHT, MAX_WIDTH
from raftviz.picture.figure.pen import NORMAL, THIN, DrawnSign, FigurePoint, Pen, arrowhead
from raftviz.picture.figure.sequence import Lane, OperationBar, SequenceDiagram, SequenceExchange

MIN_ROW, MAX_ROW = 29, 34
MAX_LANE = 580
"""The distance between two lanes that holds the longest label."""
LIFELINE, BAR, DOT = 10, 14, 12
"""The widths of a server's lifeline, of a client's operation, and of the dot at a sender."""
_SHORTFALL = 22
"""How far before its receiver a message ends that has not arrived."""
_HEAD_PADDING, _LABEL_PADDING = 4, 2


class LanesLayout:
    """Fills a slide's width, and ``height`` if the rows need it."""

    def __init__(self, pen: Pen, diagram: SequenceDiagram, height: float) -> None:
        self._pen = pen
        self._diagram = diagram
        self._place_lanes(is_stacked=False)
        if self.width > MAX_WIDTH:
            self._place_lanes(is_stacked=True)
        self._top = max(head.height for head in self._heads.values())
        footer = MIN_ROW if diagram.footnote else 0
        spacious = (height - self._top - GAP - footer) / len(diagram.rows)
        self._row_height = min(max(spacious, MIN_ROW), MAX_ROW)
        self._bottom = self._top + len(diagram.rows) * self._row_height + GAP
        self.height = self._bottom + footer

    def _place_lanes(self, *, is_stacked: bool) -> None:
        diagram = self._diagram
        self._heads = {lane: self._head(head, is_stacked) for lane, head in diagram.heads.items()}
        reaches = []
        for lane, head in self._heads.items():
            labels = (row.labels.get(lane) for row in diagram.rows)
            cards = (self._card(label) for label in labels if isinstance(label, DiagramServer))
            reaches.append(widest([head, *cards]) / 2)
        left = reaches[0]
        roomy = min((MAX_WIDTH - left - reaches[-1]) // (len(reaches) - 1), MAX_LANE)
        self._spacing = max(roomy, *(sum(pair) + _HEAD_PADDING for pair in pairwise(reaches)))
        self._x = {lane: left + place * self._spacing for place, lane in enumerate(self._heads)}
        self.width = max(self._x.values()) + reaches[-1]

    def _head(self, server: DiagramServer, is_stacked: bool) -> Graphic:
        pen = self._pen
        parts = beside([name_of(pen, server), role_of(pen, server)]), facts_of(pen, server)
        content = stacked(parts, CENTRE) if is_stacked else beside(parts, CARD_PADDING)
        return self._framed(server, content, _HEAD_PADDING)

    def _card(self, server: DiagramServer) -> Graphic:
        content = beside([role_of(self._pen, server), facts_of(self._pen, server)], CARD_PADDING)
        return self._framed(server, content, _LABEL_PADDING)

    def _framed(self, server: DiagramServer, content: Graphic, padding: float) -> Graphic:
        width = content.width + 2 * CARD_PADDING
        return card(self._pen, server, content, width, content.height + 2 * padding)

    def _y(self, row: int) -> float:
        """Return where a row's arrow runs, below its label, or else where its labels stand."""
        bottom = self._top + (row + 1) * self._row_height
        return bottom if self._diagram.rows[row].exchange else bottom - LINE_HEIGHT / 2

    def elements(self) -> str:
        pen, diagram = self._pen, self._diagram
        svg = "".join(map(self._lifeline, self._heads)) + "".join(map(self._bar, diagram.bars))
        for lane, head in self._heads.items():
            svg += head.at(self._x[lane], self._top - head.height / 2, CENTRE)
        for number, row in enumerate(diagram.rows):
            y = self._y(number)
            svg += "".join(self._label(lane, label, y) for lane, label in row.labels.items())
            svg += self._names(row.exchange, y) if row.exchange else ""
        for number, row in enumerate(diagram.rows):  # no label covers an arrow
            svg += self._arrows(row.exchange, self._y(number)) if row.exchange else ""
        footnote = pen.dim(diagram.footnote)
        return svg + footnote.at(self.width / 2, self.height - LINE_HEIGHT / 2, CENTRE)

    def _lifeline(self, lane: Lane) -> str:
        rows = enumerate(self._diagram.rows)
        changes = [(self._y(at), row.states[lane]) for at, row in rows if lane in row.states]
        head = self._diagram.heads[lane]
        spans = pairwise([(self._top, head), *changes, (self._bottom, head)])
        return "".join(self._phase(lane, state, top, end) for (top, state), (end, _) in spans)

    def _phase(self, lane: Lane, state: DiagramServer, top: float, bottom: float) -> str:
        """Draw a part of a lifeline like its card: filled, tinted, outlined or dashed."""
        pen = self._pen
        ends = FigurePoint(self._x[lane], top), FigurePoint(self._x[lane], bottom)
        if state.look in (ServerLook.DOWN, ServerLook.PLAIN):
            return pen.line(ends, pen.colours.dim, THIN, is_dashed=state.look is ServerLook.DOWN)
        term = pen.colours.of_term(state.colour)
        is_strong = state.look in (ServerLook.LEADER, ServerLook.CANDIDATE)
        svg = pen.line(ends, term.full if is_strong else term.committed, LIFELINE)
        if state.look in (ServerLook.CANDIDATE, ServerLook.OUTSIDER):
            svg += pen.line(ends, pen.colours.paper, LIFELINE - 2 * NORMAL)
        return svg

    def _bar(self, bar: OperationBar) -> str:
        colours = self._pen.colours
        top = self._top if bar.first is None else self._y(bar.first) - BAR / 2
        bottom = self._bottom if bar.last is None else self._y(bar.last) + BAR / 2
        box = self._pen.box(
            BAR, bottom - top, colours.shade, colours.dim, is_dashed=bar.last is None
        )
        return box.at(self._x[bar.lane], (top + bottom) / 2, CENTRE)

    def _label(self, lane: Lane, label: DiagramServer | DiagramNote, y: float) -> str:
        """Put a card on a lifeline, or a note beside it."""
        x = self._x[lane]
        if isinstance(label, DiagramServer):
            return self._card(label).at(x, y, CENTRE)
        note = self._pen.on_paper(self._pen.note(label))
        if x + LIFELINE + note.width > self.width:
            return note.at(max(x - LIFELINE, note.width), y, RIGHT)
        return note.at(x + LIFELINE, y)

    def _colour(self, exchange: SequenceExchange) -> str:
        colours = self._pen.colours
        return colours.ink if exchange.colour is None else colours.of_term(exchange.colour).full

    def _names(self, exchange: SequenceExchange, y: float) -> str:
        """Label an exchange on each side of its hub, the end that its messages share."""
        senders = {self._x[message.src] for message in exchange.messages}
        receivers = {self._x[message.dst] for message in exchange.messages}
        (hub,), others = (senders, receivers) if len(senders) == 1 else (receivers, senders)
        ends = {max(*others, hub), min(*others, hub)} - {hub}
        longer, *shorter = sorted((end - hub for end in ends), key=abs, reverse=True)
        label = exchange.label
        if label.tone is NoteTone.NO:  # a cross means only a lost message
            label = replace(label, tone=NoteTone.BAD)
        colour = self._colour(exchange) if label.tone is NoteTone.PLAIN else ""
        full = self._pen.note(label, colour)
        short = self._pen.note(replace(label, text=label.short or label.text), colour)
        svg = ""
        for side in longer, *shorter:
            name = full if full.width + 2 * GAP <= abs(side) else short
            if side == longer or name.width + 2 * GAP <= abs(side):
                svg += self._name(name, hub, side, y - (LINE_HEIGHT + DOT) / 2)
        return svg

    def _name(self, name: Graphic, hub: float, side: float, y: float) -> str:
        """Put a label between the hub and the next lane. A long one interrupts that lane."""
        if name.width + LIFELINE <= self._spacing:
            return name.at(hub + copysign(self._spacing / 2, side), y, CENTRE)
        name = self._pen.on_paper(name)
        middle = hub + copysign(name.width / 2 + LIFELINE, side)
        return name.at(min(max(middle, name.width / 2), self.width - name.width / 2), y, CENTRE)

    def _arrows(self, exchange: SequenceExchange, y: float) -> str:
        """Draw a dot at each sender, and a head at each receiver. A lost message has a cross."""
        pen, colour = self._pen, self._colour(exchange)
        points: list[FigurePoint] = []
        ends = ""
        for src, dst, is_lost in exchange.messages:
            start = FigurePoint(self._x[src], y)
            gap = _SHORTFALL if is_lost or exchange.is_in_flight else BAR / 2 + NORMAL
            end = FigurePoint(self._x[dst] - copysign(gap, self._x[dst] - start.x), y)
            points += start, end
            cross = pen.sign(DrawnSign.CROSS, pen.colours.bad).at(*end, CENTRE)
            ends += cross if is_lost else arrowhead(start, end, colour)
            ends += pen.box(DOT, DOT, colour, pen.colours.paper, radius=DOT).at(*start, CENTRE)
        return pen.line([min(points), max(points)], colour, is_dashed=exchange.is_in_flight) + ends
