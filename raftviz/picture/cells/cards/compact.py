"""Cards of one or two rows, for large clusters and small panels."""

from __future__ import annotations

from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards import parts
from raftviz.picture.cells.cards.notes import note_forms
from raftviz.picture.cells.cards.parts import PAUSE_MARK, CardStyles, Timer, name_within
from raftviz.picture.content.faces import Face
from raftviz.style.palette import Palette
from raftviz.style.widths import Pieces, fit_or_clip, fit_or_overflow

_PADDING = 1
"""The blank cells at each end of a card of two rows."""
_SHORT_LABEL = len("(a)")
"""The cells of a label on the narrowest card."""
_GAUGE_WIDTH = 1
"""The cells of a compact card's timer. A paused server has the pause mark there instead."""


def draw_two_rows(card: Canvas, face: Face, palette: Palette) -> Timer:
    """Draw the id and term above the tally, a note or the role. Return the timer to draw."""
    styles = parts.flat_styles(face, palette)
    _clear(card, styles)
    right = card.width - _PADDING
    name_end = card.text(_PADDING, 0, name_within(face, right - _PADDING), styles.name)
    value_x = name_end + len(" ")
    shows_note = _shows_note(face, right - value_x)
    if face.value:
        card.spans(value_x, 0, parts.value_and_term(face, styles, palette, right - value_x))
    else:
        if face.count and shows_note:
            name_end = card.text(value_x, 0, _votes_received(face), styles.role)
        term = fit_or_clip((f" {form}" for form in face.terms), right - name_end)
        card.text(right - len(term), 0, term, styles.term)

    lower_term = parts.term_after_role(face, right - value_x)
    width = card.width - len(lower_term)
    second_row = _role_or_tally(face, styles, width)
    if shows_note:
        second_row = _sign_and_note(face, styles, palette, width)
    role_end = card.spans(0, 1, [*second_row, (lower_term, styles.term)])
    gauge = Region(max(role_end, right - _GAUGE_WIDTH), 1, _GAUGE_WIDTH, height=1)
    if face.is_paused:
        card.text(gauge.x, gauge.y, PAUSE_MARK, palette.warn_bold)
    return Timer(gauge, parts.GAUGE, on=styles.fill)


def _shows_note(face: Face, room: int) -> bool:
    """Return whether a note takes the second row.

    Joint votes then move to the first, and must fit the ``room`` after the name, with the term.
    """
    if not face.tally:
        return bool(face.faults or face.configuration)
    is_joint = bool(face.configuration) and len(face.tally) > 1
    return is_joint and len(f"{_votes_received(face)} {face.terms.short}") <= room


def _sign_and_note(face: Face, styles: CardStyles, palette: Palette, card_width: int) -> Pieces:
    """Return the second row of a card with a note, such as ``★ clock ×2`` or ``★ C_new``."""
    sign = f" {face.status.sign} " if face.status.sign else " "
    room = card_width - len(sign)
    if face.has_timer or face.is_paused:
        room -= _GAUGE_WIDTH
    return [(sign, styles.role), *parts.note_spans(face, palette, room)]


def _role_or_tally(face: Face, styles: CardStyles, card_width: int) -> Pieces:
    """Return the second row of a card: the sign and the count, if any, or else the role."""
    if face.won_with and not face.acks:
        forms = [f" {face.status.sign} {form}" for form in note_forms(face.won_with)]
        return [(fit_or_clip(forms, card_width), styles.role)]
    if not face.count:
        return [(f" {parts.role_text(face, card_width - _PADDING)}", styles.role)]
    sign = face.status.sign
    if face.acks and not face.is_paused:  # the count may take the cell of the timer
        acks = parts.tally_spans(face, styles, card_width - len(" ★ "))
        return [(f" {sign} ", styles.role), *acks]
    tally = parts.tally_spans(face, styles, card_width - len(" ◇ ") - _GAUGE_WIDTH - _PADDING)
    padded = [(f" {sign} ", styles.role), *tally]
    tight = [(sign, styles.role), *tally]
    return fit_or_overflow([padded, tight], card_width - _GAUGE_WIDTH)


def draw_one_row(card: Canvas, face: Face, palette: Palette) -> Timer:
    """Draw as much as fits before a timer of one cell, and return the timer."""
    styles = parts.flat_styles(face, palette)
    _clear(card, styles)
    gauge = Region(card.width - _GAUGE_WIDTH, 0, _GAUGE_WIDTH, height=1)
    room = gauge.x if face.has_timer or face.is_paused else card.width
    card.spans(0, 0, fit_or_overflow(_one_row_forms(face, styles, palette), room))
    if face.is_paused:
        card.text(gauge.x, gauge.y, PAUSE_MARK, palette.warn_bold)
    return Timer(gauge, parts.GAUGE, on=styles.fill)


def _one_row_forms(face: Face, styles: CardStyles, palette: Palette) -> list[Pieces]:
    """Return the forms of a card of one row, best first, from ``◇S3! t2 1/3`` down to ``◇3``.

    The ``S`` before the id is dropped sooner than any detail after it.
    """
    sign = face.status.sign or " ", styles.role
    fault = parts.fault_mark(face, palette)
    if fault and not face.status.sign:  # the mark takes the unused cell of the sign
        sign = fault[0]
        fault = []
    name = face.name, styles.name
    short_name = name_within(face, _SHORT_LABEL) if face.alias else str(face.id)
    number = short_name, styles.name
    forms: list[Pieces] = []
    for details in _one_row_details(face, styles):
        forms.append([sign, name, *fault, *details])
        forms.append([sign, number, *fault, *details])
    forms.append([sign, number])
    return forms


def _one_row_details(face: Face, styles: CardStyles) -> list[Pieces]:
    """Return what may follow the id on a card of one row, best first. Votes outrank the term.

    Without votes, the shortest form is ``face.doubt``: a ``?`` if the role and term are a guess.
    """
    term = f" {face.terms.short}", styles.term
    if not face.count:
        return [[term], [(face.doubt, styles.term)]]
    votes_of_needed = f" {parts.fraction_of(face.count)}", styles.role
    votes = f"●{parts.deciding_half(face.count).have}", styles.role
    return [[term, votes_of_needed], [term, votes], [votes_of_needed], [votes], []]


def _votes_received(face: Face) -> str:
    """Return ``●2``, or ``old●1`` for the half that decides a joint election."""
    votes = parts.deciding_half(face.count)
    return f"{votes.name}●{votes.have}"


def _clear(card: Canvas, styles: CardStyles) -> None:
    """Fill a card with its background colour."""
    for y in range(card.height):
        card.text(0, y, " " * card.width, styles.role)
