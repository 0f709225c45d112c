"""Cards with a body of four or five rows. The widest show their id in block digits.

::

    ┏━━━━━━━━ CANDIDATE ┓    the top edge, with a candidate's tab or another server's note
    ┃   ▀▀▄  term 1     ┃    _UPPER_ROW
    ┃    ▀▄  1 vote ●○○ ┃    _LOWER_ROW
    ┃ S ▄▄▀  ▄▄▄▄▄▄▄▄▄▄ ┃    _TIMER_ROW; on a card of four rows, this is the bottom edge
    ┗━━━━━━━━━━━━━━━━━━━┛    the bottom edge, with a candidate's note
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from rich.style import Style
from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards import parts
from raftviz.picture.cells.cards.parts import INSET, PAUSE_MARK, CardStyles, Timer, name_within
from raftviz.picture.cells.sizes import SHORT_CARD, WIDE_CARD
from raftviz.picture.content.faces import Body, Face
from raftviz.style.palette import Palette
from raftviz.style.widths import Pieces, fit_or_clip, width_of_pieces

MIN_FULL_HEIGHT = SHORT_CARD.height
"""The rows of two lines of text between two edges."""
_ROOMY_HEIGHT = WIDE_CARD.height
"""The minimum height for block digits, and for a timer in a row of its own."""
_DIGITS_CARD_WIDTH = WIDE_CARD.width
"""The minimum width of a card with block digits."""
_LARGEST_IN_DIGITS = 99
_SHORTEST_TIMER = 4
"""The cells that a note on the bottom edge must leave to the timer."""
_EDGE = 1
"""The width of a card's left edge, and of its right one."""
_NOT_BOLD = Style(bold=False)

_UPPER_ROW = 1
_LOWER_ROW = 2
_TIMER_ROW = 3

_DIGIT_ROWS = (
    "▄▀▄ ▄█  ▄▀▄ ▀▀▄ █ █ █▀▀ ▄▀▀ ▀▀█ ▄▀▄ ▄▀▄ ",
    "█ █  █   ▄▀  ▀▄ █▄█ ▀▀▄ █▀▄  ▄▀ ▄▀▄ ▀▄█ ",
    "▀▄▀ ▄█▄ █▄▄ ▄▄▀   █ ▄▄▀ ▀▄▀  █  ▀▄▀ ▄▄▀ ",
)
"""The digits 0 to 9, to be read from afar. They are round, or 5 and 2 would look like S and Z."""
_DIGIT_WIDTH = 3
_DIGIT_PITCH = _DIGIT_WIDTH + len(" ")


def draw_full(card: Canvas, face: Face, palette: Palette) -> Timer:
    """Draw a card that fills the canvas, and return its timer, which the caller draws."""
    styles = parts.card_styles(face, palette)
    parts.draw_body(card, Region(0, 0, card.width, card.height), face, styles, palette)
    has_digits = _has_block_digits(card, face, palette)
    tab_term = ""
    if has_digits:
        text_x = _draw_id_in_digits(card, face, styles, palette)
        _draw_beside_digits(card, face, styles, palette, text_x)
    else:
        text_x = INSET
        tab_term = _draw_plain(card, face, styles, palette)

    if face.status.body is Body.FRAMED:
        _draw_tab(card, face, palette, tab_term, has_digits=has_digits)
        free_edge_end = _draw_bottom_note(card, face, palette)
    else:
        _draw_top_note(card, face, styles, palette)
        free_edge_end = card.width - _EDGE

    if card.height >= _ROOMY_HEIGHT:
        region = Region(text_x, _TIMER_ROW, card.width - INSET - text_x, height=1)
        timer = Timer(region, parts.LOW_BAR, on=styles.fill)
    else:
        timer = _replace_edge_with_timer(card, face, palette, right=free_edge_end)
    if face.is_paused:
        _draw_paused(card, timer.region, palette)
    elif face.acks:
        acks = parts.tally_spans(face, styles, card.width - _EDGE - text_x)
        card.spans(text_x, _TIMER_ROW, acks)
    elif card.height >= _ROOMY_HEIGHT and not face.has_timer:
        _draw_pid(card, face, styles, text_x)
    return timer


# --- The inside ----------------------------------------------------------------------------------


def _has_block_digits(card: Canvas, face: Face, palette: Palette) -> bool:
    """Return whether a card has room for its id in block digits, and the terminal can draw them."""
    has_room = card.width >= _DIGITS_CARD_WIDTH and card.height >= _ROOMY_HEIGHT
    return has_room and face.id <= _LARGEST_IN_DIGITS and not palette.ascii and not face.alias


@lru_cache(maxsize=128)
def block_digits(number: int) -> Sequence[str]:
    """Return the three rows of a number, with one blank column between its digits."""
    starts = [int(digit) * _DIGIT_PITCH for digit in str(number)]
    return [" ".join(row[start : start + _DIGIT_WIDTH] for start in starts) for row in _DIGIT_ROWS]


def _draw_id_in_digits(card: Canvas, face: Face, styles: CardStyles, palette: Palette) -> int:
    """Draw the id in block digits, and return the x at which the text beside it begins.

    A single digit leaves room for a small ``S`` before it, and for a wider gap after it.
    """
    if face.id < 10:
        x = card.text(INSET, _TIMER_ROW, "S", styles.accent) + len(" ")
        gap = 2
    else:
        x = INSET
        gap = 1
    rows = block_digits(face.id)
    for y, row in enumerate(rows, start=_UPPER_ROW):
        card.text(x, y, row, styles.accent)
    return x + len(rows[0]) + gap


def _draw_beside_digits(
    card: Canvas, face: Face, styles: CardStyles, palette: Palette, x: int
) -> None:
    """Draw from ``x`` on the role above the term or, for a candidate, the term above the tally.

    A value precedes the term.
    """
    width = card.width - _EDGE - x
    term: Pieces = [(fit_or_clip(face.terms, width), styles.term)]
    if face.value:
        term = parts.value_and_term(face, styles, palette, width)
    role = parts.role_and_term(face, styles, parts.term_after_role(face, width), width)
    if face.tally:
        card.spans(x, _UPPER_ROW, term)
        _draw_lower_row(card, x, role)
    else:
        card.spans(x, _UPPER_ROW, role)
        card.spans(x, _LOWER_ROW, term)


def _draw_plain(card: Canvas, face: Face, styles: CardStyles, palette: Palette) -> str:
    """Draw the id, any value and the term, above the role or, for a candidate, the tally.

    Return the term if it is left to a candidate's tab, so that the tally keeps its words.
    """
    name = name_within(face, card.width - INSET - _EDGE - len(f" {face.terms.short}"))
    name_end = card.text(INSET, _UPPER_ROW, name, styles.name)
    right = card.width - INSET
    room = right - name_end
    if face.value:
        value = parts.value_and_term(face, styles, palette, room - len(" "))
        card.spans(name_end + len(" "), _UPPER_ROW, value)
    else:
        term = fit_or_clip(face.terms, room)
        if len(term) >= room:  # it would touch the id
            term = face.terms.short
        card.text(max(right - len(term), name_end + len(" ")), _UPPER_ROW, term, styles.term)
    role_term = parts.term_after_role(face, room - len(" "))
    has_tab = face.status.body is Body.FRAMED
    is_in_tab = has_tab and len(face.word + role_term) <= card.width - 2 * _EDGE
    lower_term = "" if is_in_tab else role_term
    leftmost = _EDGE if face.tally or lower_term else INSET
    role = parts.role_and_term(face, styles, lower_term, card.width - _EDGE - leftmost)
    _draw_lower_row(card, INSET, role)
    return role_term if is_in_tab else ""


def _draw_lower_row(card: Canvas, x: int, pieces: Pieces) -> None:
    """Draw the lower row of text at ``x``, or further left to spare the edge."""
    rightmost = card.width - _EDGE - width_of_pieces(pieces)
    card.spans(min(x, rightmost), _LOWER_ROW, pieces)


def _draw_paused(card: Canvas, timer: Region, palette: Palette) -> None:
    """Write "PAUSED" in the place of the timer."""
    text = fit_or_clip((f"{PAUSE_MARK} PAUSED", "PAUSED"), timer.width)
    card.text(timer.x, timer.y, text.center(timer.width), palette.warn_bold)


def _draw_pid(card: Canvas, face: Face, styles: CardStyles, x: int) -> None:
    """Write the pid from ``x`` on in the row of an absent timer, unless it would be clipped."""
    text = f"pid {face.pid}"
    if face.pid and x + len(text) <= card.width - _EDGE:
        card.text(x, _TIMER_ROW, text, styles.term + _NOT_BOLD)


# --- The edges -----------------------------------------------------------------------------------


def _draw_tab(card: Canvas, face: Face, palette: Palette, term: str, *, has_digits: bool) -> None:
    """Draw a candidate's role and any ``term`` as a tab in the middle of the top edge.

    On a card with block digits it goes to the right, or it would seem to be part of them.
    """
    tab = f" {face.word} "
    if term:
        tab = f"{face.word}{term}".center(card.width - 2 * _EDGE)
    spare = card.width - len(tab)
    x = spare - _EDGE if has_digits else spare // 2
    card.text(x, 0, tab, palette.fill_term(face.term))


def _draw_top_note(card: Canvas, face: Face, styles: CardStyles, palette: Palette) -> None:
    """Draw the server's main fault or activity on the right of the top edge."""
    inner_width = card.width - 2 * _EDGE
    note = parts.note_spans(face, palette, inner_width)
    if not note:
        return
    is_filled = face.status.body in (Body.SOLID, Body.TINTED) and not face.is_subject
    keeps_edge = palette.ascii and bool(face.configuration)  # or all cards would lose their tops
    if is_filled and not keeps_edge:
        # This edge is half a row high, but text fills a whole row. So the edge rises to meet it.
        raised_edge = ("▐", styles.edge), (" " * inner_width, styles.name), ("▌", styles.edge)
        card.spans(0, 0, raised_edge)
    card.spans(card.width - _EDGE - width_of_pieces(note), 0, note)


def _draw_bottom_note(card: Canvas, face: Face, palette: Palette) -> int:
    """Draw the server's main fault or activity on the right of the bottom edge.

    Return the x where that note begins or, without one, the x of the corner.
    """
    room = card.width - 2 * _EDGE
    if card.height < _ROOMY_HEIGHT:  # the note shares the edge with the timer
        room -= len("PAUSED") if face.is_paused else _SHORTEST_TIMER
    note = parts.note_spans(face, palette, room)
    x = card.width - _EDGE - width_of_pieces(note)
    card.spans(x, card.height - 1, note)
    return x


def _replace_edge_with_timer(card: Canvas, face: Face, palette: Palette, right: int) -> Timer:
    """Return a timer that covers the bottom edge of a card of four rows, up to the x ``right``.

    A follower's edge is erased, because its corners would stick out beside the timer.
    """
    if face.has_timer and face.status.body is Body.TINTED and not face.is_subject:
        card.text(0, _TIMER_ROW, " " * card.width, palette.text)
    region = Region(_EDGE, _TIMER_ROW, right - _EDGE, height=1)
    return Timer(region, parts.HIGH_BAR, on="background")
