"""A server's card and a client's box, which look alike in a ring and in a row."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.picture.figure.diagram import DiagramRequest, DiagramServer, ServerLook
from raftviz.picture.figure.graphic import Graphic, beside, layered, stacked
from raftviz.picture.figure.metrics import LINE_HEIGHT
from raftviz.picture.figure.pen import NO_COLOUR, NORMAL, THICK, Pen

CARD_PADDING = 10
TIMER_ROOM = 6
"""The height that a timer adds to a card."""
_TIMER_HEIGHT = 4
_CARD_RADIUS, _CLIENT_RADIUS = 7, 13
_CLIENT_PADDING = 3
"""The space above and below a client's text."""


class _CardColours(NamedTuple):
    fill: str
    outline: str
    text: str


def _card_colours(pen: Pen, server: DiagramServer) -> _CardColours:
    colours = pen.colours
    term = colours.of_term(server.colour)
    match server.look:
        case ServerLook.LEADER:
            return _CardColours(term.full, "", colours.paper)
        case ServerLook.FOLLOWER:
            return _CardColours(term.tint, "", colours.ink)
        case ServerLook.CANDIDATE:
            return _CardColours(colours.paper, term.full, colours.ink)
        case ServerLook.OUTSIDER:
            return _CardColours(colours.paper, term.track, colours.ink)
        case ServerLook.DOWN:
            return _CardColours(colours.paper, colours.dim, colours.dim)
        case ServerLook.PLAIN:
            return _CardColours(colours.paper, "", colours.ink)


def ink_of(pen: Pen, server: DiagramServer) -> str:
    """Return the colour of the text on a server's card."""
    return _card_colours(pen, server).text


def name_of(pen: Pen, server: DiagramServer) -> Graphic:
    ink = ink_of(pen, server)
    name = pen.text(server.name, ink, is_bold=True)
    return pen.ruled(name, LINE_HEIGHT / 2, ink) if server.is_subject else name


def role_of(pen: Pen, server: DiagramServer) -> Graphic:
    colour = pen.colours.bad if server.look is ServerLook.DOWN else ink_of(pen, server)
    return pen.text(server.role, colour, is_bold=server.look is ServerLook.LEADER)


def facts_of(pen: Pen, server: DiagramServer) -> Graphic:
    """Return a server's term and configuration."""
    facts = filter(None, (server.term, server.configuration))
    return pen.text(", ".join(facts), ink_of(pen, server))


def card(pen: Pen, server: DiagramServer, content: Graphic, width: float, height: float) -> Graphic:
    """Return a server's card, with ``content`` above its timer."""
    colours = _card_colours(pen, server)
    svg = pen.box(
        width,
        height,
        colours.fill,
        colours.outline,
        thickness=THICK if server.look is ServerLook.CANDIDATE else NORMAL,
        is_dashed=server.look is ServerLook.DOWN,
        radius=_CARD_RADIUS,
    ).svg
    if server.timer is None:
        return Graphic(width, height, svg + content.at(CARD_PADDING, 0))
    timer = _timer(pen, server.colour, server.timer, width - 2 * CARD_PADDING)
    svg += timer.at(CARD_PADDING, height / 2 - TIMER_ROOM)
    return Graphic(width, height, svg + content.at(CARD_PADDING, -TIMER_ROOM / 2))


def _timer(pen: Pen, colour: int, share: float, width: float) -> Graphic:
    term = pen.colours.of_term(colour)
    track = pen.box(width, _TIMER_HEIGHT, term.track, radius=_TIMER_HEIGHT / 2)
    left = pen.box(width * share, _TIMER_HEIGHT, term.bar, radius=_TIMER_HEIGHT / 2)
    return Graphic(width, _TIMER_HEIGHT, track.svg + (left.svg if left else ""))


def request_text(request: DiagramRequest) -> str:
    return f"{request.client}: {request.text}" if request.client else request.text


def client_box(pen: Pen, requests: Sequence[DiagramRequest], *, is_stacked: bool) -> Graphic:
    """Return the requests to one server. A single one may have its result below it."""
    lines = []
    for request in requests:
        parts = pen.text(request_text(request), is_bold=True), pen.note(request.result)
        is_on_two_lines = is_stacked and len(requests) == 1
        lines.append(stacked(parts) if is_on_two_lines else beside(parts, CARD_PADDING))
    content = stacked(lines)
    width, height = content.width + 2 * CARD_PADDING, content.height + 2 * _CLIENT_PADDING
    frame = pen.box(width, height, NO_COLOUR, pen.colours.ink, radius=_CLIENT_RADIUS)
    return layered(frame, content)


def requests_by_server(requests: Sequence[DiagramRequest]) -> dict[ServerId, list[DiagramRequest]]:
    grouped: dict[ServerId, list[DiagramRequest]] = {}
    for request in requests:
        grouped.setdefault(request.server, []).append(request)
    return grouped
