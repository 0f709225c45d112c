"""Cards with a body of four or five rows. The widest show their id in block digits."""

from __future__ import annotations

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas, width_of_pieces
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards import parts
from raftviz.tui.scene.cards.face import Body, Face
from raftviz.tui.scene.cards.parts import CardStyles, Timer, fitting

DIGITS_WIDTH = 21
"""The width of a card with block digits."""
LARGEST_IN_DIGITS = 99
SHORTEST_TIMER = 4
_FILLED = (Body.SOLID, Body.TINTED)
_DIGIT_ROWS = (
    "▄▀▄ ▄█  ▄▀▄ ▀▀▄ █ █ █▀▀ ▄▀▀ ▀▀█ ▄▀▄ ▄▀▄ ",
    "█ █  █   ▄▀  ▀▄ █▄█ ▀▀▄ █▀▄  ▄▀ ▄▀▄ ▀▄█ ",
    "▀▄▀ ▄█▄ █▄▄ ▄▄▀   █ ▄▄▀ ▀▄▀  █  ▀▄▀ ▄▄▀ ",
)
"""Block digits for the back row, three cells wide and high. Square, 5 and 2 would be S and Z."""
_PITCH = 4


def draw_full(card: Canvas, face: Face, palette: Palette) -> Timer:
    """Draw a card that fills the canvas, and return its timer."""
    styles = parts.card_styles(face, palette)
    parts.draw_body(card, Region(0, 0, card.width, card.height), face, styles, palette)
    has_room = card.width >= DIGITS_WIDTH and card.height >= 5
    if has_room and face.id <= LARGEST_IN_DIGITS and not palette.ascii:
        left = _draw_with_digits(card, face, styles)
    else:
        left = _draw_plain(card, face, styles)
    note = _draw_edges(card, face, palette, left)
    if card.height >= 5:
        timer = Timer(Region(left, 3, card.width - 2 - left, 1), parts.LOW_BAR, styles.fill)
    else:  # the timer is the bottom edge
        right = note.x if note.y else card.width - 1
        timer = Timer(Region(1, 3, right - 1, 1), parts.HIGH_BAR, "background")
        if face.has_timer and face.status.body is Body.TINTED and not face.is_subject:
            card.text(0, 3, " " * card.width, palette.text)  # corners would stick out
    if face.is_paused:
        x, y, width, _ = timer.region
        text = fitting(("■ PAUSED", "PAUSED"), width).center(width)
        card.text(x, y, text, palette.warn_bold)
    return timer


def _draw_with_digits(card: Canvas, face: Face, styles: CardStyles) -> int:
    """Draw the id, and beside it two lines of text. Return the column of the text."""
    is_short = face.id < 10
    if is_short:
        card.text(2, 3, "S", styles.accent)
    for y, row in enumerate(block_digits(face.id), 1):
        card.text(4 if is_short else 2, y, row, styles.accent)
    left = 9 if is_short else 10
    width = card.width - 1 - left
    term = fitting(face.terms, width)
    if face.tally:
        card.text(left, 1, term, styles.term)
        _draw_tally(card, face, styles, left, width)
    else:
        card.text(left, 1, parts.role_text(face, width), styles.role)
        card.text(left, 2, term, styles.term)
    return left


def _draw_plain(card: Canvas, face: Face, styles: CardStyles) -> int:
    """Draw the id and the term above the role or the tally. Return the column of the text."""
    left, width = 2, card.width - 4
    name = f"S{face.id}"
    term = fitting(face.terms, width - len(name))
    if len(name) + len(term) >= width:
        term = face.terms[1]
    card.text(left, 1, name, styles.name)
    card.text(max(left + width - len(term), left + len(name) + 1), 1, term, styles.term)
    if face.tally:
        _draw_tally(card, face, styles, left, card.width - 2)
    else:
        card.text(left, 2, parts.role_text(face, card.width - 1 - left), styles.role)
    return left


def _draw_tally(card: Canvas, face: Face, styles: CardStyles, left: int, width: int) -> None:
    """Draw the tally from column ``left``, or further left if it would cover the frame."""
    tally = parts.tally_spans(face, styles, width)
    card.spans(min(left, card.width - 1 - width_of_pieces(tally)), 2, tally)


def _draw_edges(card: Canvas, face: Face, palette: Palette, left: int) -> Region:
    """Draw a candidate's tab, and the first note on a free edge. Return the note's place.

    Both keep to the right of block digits, which they would seem to be part of.
    """
    right, row, room = card.width - 1, 0, card.width - 2
    if face.status.body is Body.FRAMED:
        tab = f" {face.word} "
        x = right - len(tab) if left > 2 else (card.width - len(tab)) // 2
        card.text(x, 0, tab, palette.fill_term(face.term))
        row = card.height - 1
        if card.height < 5:
            room -= len("PAUSED") if face.is_paused else SHORTEST_TIMER
    note = parts.note_spans(face, palette, room)
    place = Region(right - width_of_pieces(note), row, width_of_pieces(note), 1)
    if note and not row and face.status.body in _FILLED and not face.is_subject:
        # Text fills its whole row, so the rest of the edge rises to meet it.
        styles = parts.card_styles(face, palette)
        card.spans(
            0, 0, (("▐", styles.edge), (" " * (card.width - 2), styles.name), ("▌", styles.edge))
        )
    card.spans(place.x, row, note)
    return place


def block_digits(number: int) -> list[str]:
    """Return the three rows of a number, with one blank column between its digits."""
    starts = [int(digit) * _PITCH for digit in str(number)]
    return ["".join(row[start : start + _PITCH] for start in starts)[:-1] for row in _DIGIT_ROWS]
