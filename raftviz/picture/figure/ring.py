"""Lays servers out on an ellipse, with straight arrows. A partition divides left from right."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from raft.core.messages import ServerId
from raftviz.picture.figure import cards
from raftviz.picture.figure.diagram import (
    Diagram,
    DiagramNote,
    DiagramServer,
    NoteTone,
    ServerLook,
)
from raftviz.picture.figure.footer import FOOTER_GAP, footer_of
from raftviz.picture.figure.graphic import (
    CENTRE,
    GAP,
    NOTHING,
    WORD_GAP,
    Graphic,
    beside,
    stacked,
    tallest,
    widened,
    widest,
)
from raftviz.picture.figure.metrics import LINE_HEIGHT
from raftviz.picture.figure.order import ServerOrder, borders_of, partition_in, side_number
from raftviz.picture.figure.pen import NORMAL, FigurePoint, Pen

MAX_SERVERS = 7
MIN_CARD_WIDTH, MIN_CARD_HEIGHT = 130, 46
_CLIENT_ARROW = 40
_PARTITION_GAP = 60
"""The least space between the cards on the two sides."""
_LABEL_SHARES = 0.5, 0.6, 0.4, 0.7, 0.3
"""How far along its arrow a label may stand, the best first."""
_BARE_ARROW = 18
"""How much of each end of an arrow a label leaves visible."""
_LANE_OFFSET = 12
"""How far each of two arrows between the same servers lies from the middle."""
_SAMPLES = 24
"""The number of points of an arrow that are tested for what lies in its way."""


class NoRoomError(Exception):
    """Some parts of a ring would overlap."""


@dataclass(frozen=True, slots=True)
class _Placed:
    """A graphic, and where its middle is."""

    graphic: Graphic
    middle: FigurePoint

    def covers(self, point: FigurePoint, width: float = 0, height: float = 0) -> bool:
        """Return whether it overlaps a rectangle around a point."""
        is_beside = abs(point.x - self.middle.x) >= (self.graphic.width + width) / 2
        is_above_or_below = abs(point.y - self.middle.y) >= (self.graphic.height + height) / 2
        return not (is_beside or is_above_or_below)

    def edge_towards(self, target: FigurePoint) -> FigurePoint:
        """Return where an arrow to a point leaves it."""
        across = (self.graphic.width / 2 + WORD_GAP) / max(abs(target.x - self.middle.x), 1)
        down = (self.graphic.height / 2 + WORD_GAP) / max(abs(target.y - self.middle.y), 1)
        return _between(self.middle, target, min(across, down))


def suits_ring(diagrams: Sequence[Diagram], order: ServerOrder) -> bool:
    """Return whether pages need no logs, and one line divides the servers on all that have one."""
    borders = {pair for each in diagrams for pair in borders_of(partition_in(each), order)}
    is_about_logs = any(diagram.is_about_logs for diagram in diagrams)
    return len(order) <= MAX_SERVERS and len(borders) <= 1 and not is_about_logs


class RingLayout:
    """The ring of some pages. ``span`` is the size of the ellipse. Raises NoRoomError."""

    def __init__(
        self, pen: Pen, diagrams: Sequence[Diagram], order: ServerOrder, span: FigurePoint
    ) -> None:
        page_cards = _cards_of(pen, diagrams)
        self._card_width = widest(card for each in page_cards for card in each.values())
        self._seat(diagrams, order, span)
        self._pages = [
            _RingPage(pen, diagram, self._seated(each), self._border)
            for diagram, each in zip(diagrams, page_cards, strict=True)
        ]
        self._footers = [footer_of(pen, diagram) for diagram in diagrams]
        self._measure([part for page in self._pages for part in page.parts])

    def _seat(self, diagrams: Sequence[Diagram], order: ServerOrder, span: FigurePoint) -> None:
        """Find the middle of each card, and the line between the sides."""
        borders = (pair for each in diagrams for pair in borders_of(partition_in(each), order))
        on_the_left = next((order.index(first_right) for _, first_right in borders), 0)
        self._middles = dict(zip(order, _on_ellipse(len(order), on_the_left, span), strict=True))
        self._border = 0.0
        if on_the_left:
            left = max(self._middles[server].x for server in order[:on_the_left])
            right = min(self._middles[server].x for server in order[on_the_left:])
            lack = max(0, self._card_width + _PARTITION_GAP - (right - left))
            for server in order[on_the_left:]:
                x, y = self._middles[server]
                self._middles[server] = FigurePoint(x + lack, y)
            self._border = (left + right + lack) / 2

    def _seated(self, graphics: dict[ServerId, Graphic]) -> dict[ServerId, _Placed]:
        return {server: _Placed(card, self._middles[server]) for server, card in graphics.items()}

    def _measure(self, parts: Sequence[_Placed]) -> None:
        left = min(part.middle.x - part.graphic.width / 2 for part in parts)
        right = max(part.middle.x + part.graphic.width / 2 for part in parts)
        self._top = min(part.middle.y - part.graphic.height / 2 for part in parts)
        self._bottom = max(part.middle.y + part.graphic.height / 2 for part in parts)
        self.width = max(right - left, widest(self._footers))
        self._left = (left + right - self.width) / 2
        footer = tallest(self._footers) + FOOTER_GAP if any(self._footers) else 0
        self.height = self._bottom - self._top + footer

    def pages(self) -> list[str]:
        """Return the elements of each page."""
        pages = []
        for page, footer in zip(self._pages, self._footers, strict=True):
            ring = Graphic(svg=page.svg(self._top, self._bottom)).at(-self._left, -self._top)
            y = self._bottom - self._top + FOOTER_GAP + footer.height / 2
            pages.append(ring + footer.at(self.width / 2, y, CENTRE))
        return pages


class _RingPage:
    """Puts a page's clients and labels where they cover nothing."""

    def __init__(
        self, pen: Pen, diagram: Diagram, servers: dict[ServerId, _Placed], border: float
    ) -> None:
        self._pen = pen
        self._diagram = diagram
        self._servers = servers
        self._border = border
        self.parts: list[_Placed] = []
        self._lines = ""
        for card in servers.values():
            self._put(card.graphic, [card.middle], margin=WORD_GAP)
        self._add_clients()
        self._add_arrows()
        if diagram.sides:
            self._add_side_labels()

    def _put(self, graphic: Graphic, spots: Iterable[FigurePoint], margin: float = 0) -> _Placed:
        """Put a graphic at the first free spot."""
        width, height = graphic.width + margin, graphic.height + margin
        for spot in spots:
            if not any(part.covers(spot, width, height) for part in self.parts):
                self.parts.append(_Placed(graphic, spot))
                return self.parts[-1]
        raise NoRoomError

    def _add_clients(self) -> None:
        """Put each client outside the ring, and so on its server's side of a partition."""
        for server, requests in cards.requests_by_server(self._diagram.requests).items():
            card = self._servers[server]
            box = cards.client_box(self._pen, requests, is_stacked=True)
            distance = (card.graphic.width + box.width) / 2 + _CLIENT_ARROW
            outwards = 1 if card.middle.x > self._border + 1 else -1
            spot = FigurePoint(card.middle.x + outwards * distance, card.middle.y)
            client = self._put(box, [spot], margin=2 * GAP)
            self._lines += self._pen.client_arrow(
                client=client.edge_towards(card.middle),
                server=card.edge_towards(spot),
                arrow=requests[-1].arrow,
            )

    def _add_arrows(self) -> None:
        paths = []
        pairs = {(arrow.hub, arrow.peer) for arrow in self._diagram.arrows}
        for arrow in self._diagram.arrows:
            hub, peer = self._servers[arrow.hub], self._servers[arrow.peer]
            start, end = hub.edge_towards(peer.middle), peer.edge_towards(hub.middle)
            if (arrow.peer, arrow.hub) in pairs:
                start, end = _shifted([start, end], start, end, _LANE_OFFSET)
            points = [_between(start, end, step / _SAMPLES) for step in range(_SAMPLES + 1)]
            is_blocked = any(part.covers(point) for part in self.parts for point in points)
            if is_blocked or math.dist(start, end) < _BARE_ARROW:
                raise NoRoomError
            self._lines += self._pen.arrow(arrow, [start, end])
            paths.append(points)
        for arrow, path in zip(self._diagram.arrows, paths, strict=True):
            others = [point for other in paths if other is not path for point in other]
            if label := self._pen.arrow_label(arrow):
                self._put(label, _label_spots(label, path[0], path[-1], others))

    def _add_side_labels(self) -> None:
        """Put each side's label above it, beside the line."""
        partition = partition_in(self._diagram)
        by_x = sorted(self._servers, key=lambda server: self._servers[server].middle.x)
        left, right = (self._diagram.sides[side_number(by_x[end], partition)] for end in (0, -1))
        y = min(part.middle.y - part.graphic.height / 2 for part in self.parts) - LINE_HEIGHT
        left_label = left.label or DiagramNote("partition", NoteTone.BAD)
        for direction, note in ((-1, left_label), (1, right.label)):
            label = self._pen.note(note) if note else NOTHING
            self._put(label, [FigurePoint(self._border + direction * (label.width / 2 + GAP), y)])

    def svg(self, top: float, bottom: float) -> str:
        ends = FigurePoint(self._border, top), FigurePoint(self._border, bottom)
        border = self._pen.partition(*ends) if self._diagram.sides else ""
        parts = (part.graphic.at(*part.middle, CENTRE) for part in self.parts)
        return border + self._lines + "".join(parts)


def _label_spots(
    label: Graphic, start: FigurePoint, end: FigurePoint, other_arrows: Sequence[FigurePoint]
) -> Iterator[FigurePoint]:
    """Yield the spots on an arrow and then beside it, where a label hides no other arrow or tip."""
    on_arrow = [_between(start, end, share) for share in _LABEL_SHARES]
    length = math.dist(start, end)
    across, down = (end.y - start.y) / length, (start.x - end.x) / length
    distance = (abs(across) * label.width + abs(down) * label.height) / 2 + NORMAL
    off_arrow = [
        FigurePoint(x + side * across, y + side * down)
        for x, y in on_arrow
        for side in (distance, -distance)
    ]
    for spot in on_arrow + off_arrow:
        placed = _Placed(label, spot)
        margin = 2 * _BARE_ARROW if spot in on_arrow else 0
        hides_tip = any(placed.covers(tip, margin, margin) for tip in (start, end))
        if not hides_tip and not any(map(placed.covers, other_arrows)):
            yield spot


def _shifted(
    points: Iterable[FigurePoint], start: FigurePoint, end: FigurePoint, distance: float
) -> list[FigurePoint]:
    """Move points to the left of the direction from ``start`` to ``end``."""
    share = distance / math.dist(start, end)
    across, down = share * (end.y - start.y), share * (start.x - end.x)
    return [FigurePoint(x + across, y + down) for x, y in points]


def _between(start: FigurePoint, end: FigurePoint, share: float) -> FigurePoint:
    return FigurePoint(start.x + share * (end.x - start.x), start.y + share * (end.y - start.y))


def _on_ellipse(count: int, on_the_left: int, span: FigurePoint) -> list[FigurePoint]:
    """Return points that run clockwise from the top, or with the first few on the left."""
    step = math.tau / count
    if count == 2:
        on_the_left = 1
    first = -math.pi / 2 - step * (on_the_left - 1) / 2 if on_the_left else 0
    angles = [first + step * position for position in range(count)]
    xs = _stretched([math.sin(angle) for angle in angles], span.x)
    ys = _stretched([-math.cos(angle) for angle in angles], span.y)
    return list(map(FigurePoint, xs, ys))


def _stretched(values: Sequence[float], span: float) -> list[float]:
    """Scale values so that they reach from ``-span / 2`` to ``span / 2``, unless they are equal."""
    low, high = min(values), max(values)
    if math.isclose(low, high, abs_tol=1e-6):
        return [0.0] * len(values)
    return [span * ((value - low) / (high - low) - 0.5) for value in values]


def _cards_of(pen: Pen, diagrams: Sequence[Diagram]) -> list[dict[ServerId, Graphic]]:
    """Return each page's cards. All have one size, so that the names keep their places."""
    servers = [server for diagram in diagrams for server in diagram.servers.values()]
    text_width = widest(_card_content(pen, server, 0) for server in servers)
    text_height = tallest(_card_content(pen, server, text_width) for server in servers)
    has_timers = any(server.timer is not None for server in servers)
    padding = cards.CARD_PADDING + (cards.TIMER_ROOM if has_timers else 0)
    width = max(MIN_CARD_WIDTH, text_width + 2 * cards.CARD_PADDING)
    height = max(MIN_CARD_HEIGHT, text_height + padding)

    def card_of(server: DiagramServer) -> Graphic:
        return cards.card(pen, server, _card_content(pen, server, text_width), width, height)

    return [
        {server: card_of(shown) for server, shown in diagram.servers.items()}
        for diagram in diagrams
    ]


def _card_content(pen: Pen, server: DiagramServer, width: float) -> Graphic:
    """Return a card's lines. The term follows the role if ``width`` allows that.

    On a leader's dark card, all lines have one colour.
    """
    ink = cards.ink_of(pen, server)
    title = beside([cards.name_of(pen, server), cards.role_of(pen, server)], cards.CARD_PADDING)
    values = [pen.text(f"{name}: {value}", ink) for name, value in server.values.items() if value]
    facts = beside([cards.facts_of(pen, server), *values], GAP)
    notes = [
        pen.note(note, ink if server.look is ServerLook.LEADER else "") for note in server.notes
    ]
    if title.width + cards.CARD_PADDING + facts.width > width:
        return stacked([title, facts, *notes])
    return stacked([beside([widened(title, width - facts.width), facts], gap=0), *notes])
