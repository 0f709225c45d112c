"""Draws messages: a coloured badge (the "face"), a trail, and a cross where one was dropped."""

from __future__ import annotations

from dataclasses import replace

from rich.style import Style

from raft.core.messages import Message
from raft.core.value import value
from raftviz.model.view import Flight
from raftviz.tui.draw.canvas import Canvas, clip, width_of
from raftviz.tui.draw.geometry import LANE, Point
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.frame import Frame
from raftviz.tui.scene.links import STALLED, draw_line, middle
from raftviz.tui.state.messages import Ended, Look, LookKind, progress

TRAIL = 0.22
"""The length of the trail behind a moving message, as a fraction of the message's path."""
FADES = 32
"""The number of steps in which a trail fades. Few distinct lines keep the line cache effective."""
MAX_LABELS = 14
SMALL = 5
WIDE_FACE, NARROW_FACE, TINY = 18, 8, 3
"""The maximum width of a message's badge, in cells.

Which applies depends on how servers are drawn: as circles of more than ``SMALL`` rows, as smaller
circles, or as two-line cards.
"""
PUSH, PUSHES = 0.06, (0, 1, 2, 3, 4, 5, -1, -2, -3)
"""The shifts that are tried, in order, to keep a message's badge from overlapping another.

Each is a multiple of ``PUSH``, a fraction of the path. A positive shift leads away from the nearer
end of the path.
"""
_QUIET = (LookKind.BEAT, LookKind.BEAT_ANSWER)
_NO = (LookKind.REFUSE, LookKind.MISMATCH)

Cell = tuple[int, int]
"""The position of a terminal cell: (column, row)."""
Line = tuple[Point, Point, Style, int]
"""The arguments of ``draw_line``: start, end, style and spacing."""


@value
class Sprite:
    """A message as drawn in one frame, ``share`` of the way from ``start`` to ``end``."""

    flight: Flight
    look: Look
    face: str
    start: Point
    end: Point
    share: float
    lead: float = 0.0
    """The fraction of the path by which the badge is shifted to avoid an overlap."""

    @property
    def point(self) -> Point:
        """The point that the message has reached."""
        return self.start.towards(self.end, self.share)

    @property
    def face_share(self) -> float:
        """The fraction of the path at which the message's badge is drawn."""
        return self.share + self.lead

    @property
    def cells(self) -> list[Cell]:
        """The cells that the message's badge covers."""
        x, y, width = self.box
        return [(x + cell, y) for cell in range(width)]

    @property
    def box(self) -> tuple[int, int, int]:
        """The (column, row, width) of the message's badge.

        The badge's anchor moves from its trailing edge to its leading edge along the path, so that
        the badge never covers the server at either end.
        """
        x, y = self.start.towards(self.end, self.face_share).cell
        width = width_of(self.face)
        length = abs(self.end.x - self.start.x) + abs(self.end.y - self.start.y) or 1.0
        lean = (self.face_share - 0.5) * (self.end.x - self.start.x) / length
        return x - round((width - 1) * (0.5 + lean)), y, width


def sprites(frame: Frame) -> list[Sprite]:
    """Return the messages in flight in drawing order: heartbeats first, below the others."""
    found = [
        _sprite(frame, flight, look, progress(flight, frame.virtual) if frame.animated else 0.5)
        for number, flight in frame.view.flights.items()
        if (look := frame.traffic.looks.get(number)) and _known(frame, flight.message)
    ]
    quiet = [sprite for sprite in found if sprite.look.kind in _QUIET]
    return quiet + _separate(frame, [sprite for sprite in found if sprite.look.kind not in _QUIET])


def ended_sprites(frame: Frame) -> list[tuple[Ended, Sprite]]:
    """Return the delivered or dropped messages that are still visible, at their final positions.

    Delivered heartbeats all look the same, so only the last one per direction is kept.
    """
    seen: dict[object, Ended] = {}
    for ended in frame.traffic.ended:
        message, look = ended.flight.message, ended.look
        is_heartbeat = ended.dropped is None and look.kind in _QUIET
        key = (message.src, message.dst) if is_heartbeat else id(ended)
        seen.pop(key, None)
        seen[key] = ended
    return [
        (ended, _sprite(frame, ended.flight, ended.look, ended.share))
        for ended in seen.values()
        if _known(frame, ended.flight.message)
    ]


def _separate(frame: Frame, found: list[Sprite]) -> list[Sprite]:
    """Shift messages' badges along their paths so that none overlaps another badge or a server.

    A badge for which there is no free position is reduced to its one-cell glyph.
    """
    taken: set[Cell] = set()
    placed = []
    for sprite in found:
        away = PUSH if sprite.share < 0.5 else -PUSH
        tries = (replace(sprite, lead=away * n) for n in PUSHES)
        within = (one for one in tries if 0 <= one.face_share <= 1)
        free = (one for one in within if not any(_taken(frame, taken, cell) for cell in one.cells))
        chosen = next(free, replace(sprite, face=sprite.look.kind.value))
        taken.update(chosen.cells)
        placed.append(chosen)
    return placed


def _taken(frame: Frame, taken: set[Cell], cell: Cell) -> bool:
    return cell in taken or frame.ring.covers(*cell)


def message_at(frame: Frame, column: int, row: int) -> Flight | None:
    """Return the message whose badge is drawn at a cell, or None."""
    for sprite in reversed(sprites(frame)):
        x, y, width = sprite.box
        if y == row and x <= column < x + width:
            return sprite.flight
    return None


def draw_trails(
    canvas: Canvas, frame: Frame, moving: list[Sprite], over: list[tuple[Ended, Sprite]]
) -> None:
    """Draw the messages' trails. A delivered message's trail fades from its start."""
    if not frame.animated:
        return
    for ended, sprite in over:
        if ended.dropped is None:
            draw_line(canvas, *_afterglow(frame, ended, sprite))
    for sprite in moving:
        tail = sprite.start.towards(sprite.end, max(sprite.share - TRAIL, 0.0))
        draw_line(canvas, tail, sprite.point, _trail_style(sprite.look, frame.palette), 2)


def draw_faces(
    canvas: Canvas, frame: Frame, moving: list[Sprite], over: list[tuple[Ended, Sprite]]
) -> None:
    """Draw the messages' badges, and their labels if time runs slowly enough to read them.

    ``moving`` are the messages in flight, and ``over`` those just delivered or dropped.
    """
    taken = {cell for sprite in moving for cell in sprite.cells}
    for ended, sprite in over:
        if ended.dropped is not None:
            _draw_drop(canvas, frame, ended, sprite)
        elif sprite.look.kind not in _QUIET and taken.isdisjoint(cells := sprite.cells):
            taken.update(cells)
            _draw_face(canvas, frame, sprite)
    for sprite in moving:
        _draw_face(canvas, frame, sprite)
    if frame.followable and frame.ring.is_round and len(moving) <= MAX_LABELS:
        for sprite in moving:
            _draw_label(canvas, frame, sprite)


def _sprite(frame: Frame, flight: Flight, look: Look, share: float) -> Sprite:
    message = flight.message
    start, end = frame.ring.path(frame.slot(message.src), frame.slot(message.dst), LANE)
    face = _face(look, frame)
    return Sprite(flight, look, f"{STALLED}{face}" if flight.held else face, start, end, share)


def _known(frame: Frame, message: Message) -> bool:
    return message.src in frame.view.servers and message.dst in frame.view.servers


def _face(look: Look, frame: Frame) -> str:
    """Return the text of a message's badge: one glyph for a heartbeat, otherwise padded text."""
    if look.kind in _QUIET:
        return look.face
    width = WIDE_FACE if frame.ring.rows > SMALL else NARROW_FACE if frame.ring.is_round else TINY
    if width == TINY and width_of(look.face) > width:
        return look.kind.value  # a word cut this short would be unreadable
    return f" {clip(look.face, width)} "


def _face_style(look: Look, palette: Palette) -> Style:
    match look.kind:
        case LookKind.BEAT:
            return palette.term(look.term, bold=True)
        case LookKind.BEAT_ANSWER:
            return palette.dim
        case LookKind.ASK:
            return palette.fill_ask
        case LookKind.GRANT | LookKind.STORED:
            return palette.fill_good
        case LookKind.REFUSE | LookKind.MISMATCH:
            return palette.fill_bad
    return palette.fill_term(look.term)


def _trail_style(look: Look, palette: Palette) -> Style:
    match look.kind:
        case LookKind.GRANT | LookKind.STORED:
            return palette.good
        case LookKind.REFUSE | LookKind.MISMATCH:
            return palette.bad
        case LookKind.ASK:
            return palette.text
        case LookKind.BEAT_ANSWER:
            return palette.faint
    return palette.term(look.term)


def _afterglow(frame: Frame, ended: Ended, sprite: Sprite) -> Line:
    """Return a delivered message's trail. Heartbeat trails do not fade, so they light the link."""
    quiet = sprite.look.kind in _QUIET
    faded = 0.0 if quiet else min(max(ended.age(frame.now), 0.0), 1.0)
    start = sprite.start.towards(sprite.end, round(faded * FADES) / FADES)
    return start, sprite.end, _trail_style(sprite.look, frame.palette), 3 if quiet else 2


def _draw_drop(canvas: Canvas, frame: Frame, ended: Ended, sprite: Sprite) -> None:
    """Draw a dropped message as a burst: at the cut if its link is blocked, else where it was."""
    message = sprite.flight.message
    place = sprite.point
    link = frame.view.links.get((message.src, message.dst))
    if link is not None and link.blocked:
        place = middle(frame.ring, *sorted((frame.slot(message.src), frame.slot(message.dst))))
    x, y = place.cell
    age = ended.age(frame.now)
    if age < 0.4:
        canvas.text(x - 1, y, "╲✕╱", frame.palette.bad_bold)
    else:
        canvas.text(x, y, "✕" if age < 0.7 else "·", frame.palette.bad)


def _draw_face(canvas: Canvas, frame: Frame, sprite: Sprite) -> None:
    x, y, _ = sprite.box
    style = _face_style(sprite.look, frame.palette)
    canvas.text(x, y, sprite.face, frame.palette.fill_frozen if sprite.flight.held else style)


def _draw_label(canvas: Canvas, frame: Frame, sprite: Sprite) -> None:
    """Draw a message's label on whichever side of its badge is free."""
    if not sprite.look.label:
        return
    x, y, face = sprite.box
    text = f" {sprite.look.label}"
    width = width_of(text)
    style = frame.palette.bad if sprite.look.kind in _NO else frame.palette.dim
    for left in (x + face, x - width):
        on_server = any(frame.ring.at(left + cell, y) is not None for cell in range(width))
        if not on_server and canvas.is_free(left, y, width):
            canvas.text(left, y, text, style)
            return
