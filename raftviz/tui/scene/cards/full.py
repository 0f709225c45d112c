"""Cards with a body of four or five rows. The widest show their id in block digits."""

from __future__ import annotations

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards import parts
from raftviz.tui.scene.cards.digits import block_digits
from raftviz.tui.scene.cards.face import Face, Look, Status
from raftviz.tui.scene.cards.parts import Inks, fitting

DIGITS_WIDTH = 21
"""The width of a card with block digits."""
LARGEST_IN_DIGITS = 99


def draw_full(card: Canvas, face: Face, palette: Palette) -> Region:
    """Draw a card that fills the canvas, and return the place of its timer."""
    inks = parts.inks_of(face, palette)
    parts.draw_body(card, Region(0, 0, card.width, card.height), face, inks, palette)
    has_room = card.width >= DIGITS_WIDTH and card.height >= 5
    if has_room and face.id <= LARGEST_IN_DIGITS and not palette.ascii:
        left = _draw_with_digits(card, face, inks)
    else:
        left = _draw_plain(card, face, inks)
    if face.status.look is Look.FRAMED:
        words = [face.status.word]
        if face.status is Status.PRE_CANDIDATE:
            words.insert(0, "PRE-CANDIDATE")
        tab = fitting([f" {word} " for word in words], card.width - 2)
        card.text((card.width - len(tab)) // 2, 0, tab, palette.fill_term(face.term))
    timer = _draw_note(card, face, palette, left)
    if face.is_paused:
        text = "PAUSED".center(timer.width)
        card.text(timer.x, timer.y, text, parts.paused_style(palette))
    return timer


def _draw_with_digits(card: Canvas, face: Face, inks: Inks) -> int:
    """Draw the id, and beside it two lines of text. Return the column of the text."""
    is_short = face.id < 10
    if is_short:
        card.text(2, 3, "S", inks.accent)
    for y, row in enumerate(block_digits(face.id), 1):
        card.text(4 if is_short else 2, y, row, inks.accent)
    left = 9 if is_short else 10
    width = card.width - 1 - left
    term = fitting((f"term {face.term}", f"t{face.term}"), width)
    if face.tally:
        card.text(left, 1, term, inks.term)
        card.spans(left, 2, parts.tally_spans(face, inks, width))
    else:
        card.text(left, 1, face.status.label, inks.role)
        card.text(left, 2, term, inks.term)
    return left


def _draw_plain(card: Canvas, face: Face, inks: Inks) -> int:
    """Draw the id and the term above the role or the tally. Return the column of the text."""
    left, width = 2, card.width - 4
    name = f"S{face.id}"
    term = fitting((f"term {face.term}", f"t{face.term}"), width - len(name))
    if len(name) + len(term) >= width:
        term = f"t{face.term}"
    card.text(left, 1, name, inks.name)
    card.text(max(left + width - len(term), left + len(name) + 1), 1, term, inks.term)
    if face.tally:
        tally = parts.tally_spans(face, inks, card.width - 2)
        card.spans(min(left, card.width - 1 - parts.length(tally)), 2, tally)
    else:
        card.text(left, 2, face.status.label, inks.role)
    return left


def _draw_note(card: Canvas, face: Face, palette: Palette, left: int) -> Region:
    """Draw the first note on the bottom edge, and return the place that is left for the timer."""
    bottom, right = card.height - 1, card.width - 2
    if card.height >= 5:
        note = parts.note_spans(face, palette, card.width - 2)
        card.spans((card.width - parts.length(note)) // 2, bottom, note)
        return Region(left, 3, right - left, 1)
    # The note shares the bottom edge with the timer.
    reserved = len("PAUSED") if face.is_paused else 3 if face.has_timer else 0
    note = parts.note_spans(face, palette, card.width - 2 - reserved)
    if not note:
        return Region(left, bottom, right - left, 1)
    width = card.width - 2 - parts.length(note)
    card.spans(1 + width, bottom, note)
    return Region(1, bottom, width, 1)
