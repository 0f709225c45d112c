"""Cards of one or two rows, for large clusters and small panels."""

from __future__ import annotations

from dataclasses import replace

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas, Pieces, width_of_pieces
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards import parts
from raftviz.tui.scene.cards.face import Body, Face
from raftviz.tui.scene.cards.parts import CardStyles, Timer


def flat_styles(face: Face, palette: Palette) -> CardStyles:
    """Return the styles of a card without a frame. A stronger tint stands in for a heavy frame."""
    styles = parts.card_styles(face, palette)
    if face.status.body is Body.FRAMED:
        fill = palette.colours(face.term).committed
        ink = palette.style("foreground", on=fill, bold=True)
        styles = CardStyles(fill, ink, ink, ink, ink, styles.edge)
    return replace(styles, name=palette.fill_ask) if face.is_subject else styles


def draw_two_rows(card: Canvas, face: Face, palette: Palette) -> Timer:
    """Draw the id and term above the role or tally, and return the timer."""
    styles = _cleared(card, face, palette)
    name = [(f"S{face.id}", styles.name), *_fault_mark(face, palette)]
    room = card.width - 2 - width_of_pieces(name)
    term = parts.fitting((f" {form}" for form in face.terms), room)
    card.spans(1, 0, name)
    card.text(card.width - 1 - len(term), 0, term, styles.term)
    if face.tally:
        tally = parts.tally_spans(face, styles, card.width - 5)
        signs = f" {face.status.sign} ", face.status.sign
        line = parts.fitting_spans(
            [[(sign, styles.role), *tally] for sign in signs], card.width - 1
        )
    else:
        line = [(f" {parts.role_text(face, card.width - 1)}", styles.role)]
    end = card.spans(0, 1, line)
    timer = Region(max(end, card.width - 2), 1, 1, 1)
    if face.is_paused:
        card.text(timer.x, 1, "■", palette.warn_bold)
    return Timer(timer, parts.GAUGE, styles.fill)


def draw_one_row(card: Canvas, face: Face, palette: Palette) -> Timer:
    """Draw as much as fits before a timer of one cell, and return the timer."""
    styles = _cleared(card, face, palette)
    last = card.width - 1
    sign, fault = (face.status.sign or " ", styles.role), _fault_mark(face, palette)
    if fault and not face.status.sign:
        sign, fault = fault[0], []
    names = (f"S{face.id}", styles.name), (str(face.id), styles.name)
    term = f" {face.terms[1]}", styles.term
    details: list[Pieces] = [[term], [(face.doubt, styles.term)]]
    if face.tally:
        tally = f" {parts.fractions(face.tally)}", styles.role
        votes = "●" + "+".join(str(half.have) for half in face.tally), styles.role
        details = [[term, tally], [term, votes], [tally], [votes], []]
    forms = [[sign, name, *fault, *detail] for detail in details for name in names]
    room = last if face.has_timer or face.is_paused else card.width
    card.spans(0, 0, parts.fitting_spans([*forms, [sign, names[1]]], room))
    if face.is_paused:
        card.text(last, 0, "■", palette.warn_bold)
    return Timer(Region(last, 0, 1, 1), parts.GAUGE, styles.fill)


def _cleared(card: Canvas, face: Face, palette: Palette) -> CardStyles:
    styles = flat_styles(face, palette)
    for y in range(card.height):
        card.text(0, y, " " * card.width, styles.role)
    return styles


def _fault_mark(face: Face, palette: Palette) -> Pieces:
    return [("!", palette.fill_bad)] if face.faults else []
