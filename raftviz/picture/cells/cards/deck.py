"""Draws the cards of a cluster. Each card is redrawn only when its face changes."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from textual.geometry import Region, Size

from raftviz.model.text.durations import duration_text
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.compact import draw_one_row, draw_two_rows
from raftviz.picture.cells.cards.full import MIN_FULL_HEIGHT, draw_full
from raftviz.picture.cells.cards.parts import Timer, card_styles, flat_styles
from raftviz.picture.cells.sizes import TWO_ROW_CARD
from raftviz.picture.content.faces import CardStatus, Face
from raftviz.style.palette import Palette
from raftviz.style.widths import fit_or_clip


class _Picture(NamedTuple):
    """A finished card without its timer, and the timer's place on it."""

    card: Canvas
    timer: Timer


def draw_card(canvas: Canvas, region: Region, face: Face, palette: Palette) -> None:
    """Draw a card without its timer. The size decides its look."""
    _paste(canvas, _picture(face, region.size, palette).card, region)


def draw_timer(canvas: Canvas, region: Region, face: Face, left: float, palette: Palette) -> None:
    """Draw the election timer on the card at ``region``. ``left`` is the share of time left."""
    if face.has_timer:
        timer = _picture(face, region.size, palette).timer
        x = region.x + timer.region.x
        y = region.y + timer.region.y
        canvas.spans(x, y, timer.spans(left, face.term, palette))


def draw_lease(canvas: Canvas, region: Region, face: Face, left: float, palette: Palette) -> None:
    """Write on a leader's card for how many more seconds of its clock its lease lasts.

    The text takes the place of a follower's timer or, on a card of two rows, of the role.
    """
    if not left or face.status is not CardStatus.LEADER or face.is_paused:
        return
    duration = duration_text(left)
    forms = (f"lease {duration}", f"lease {duration.replace(' ', '')}")
    if region.height >= MIN_FULL_HEIGHT:
        timer = _picture(face, region.size, palette).timer.region.translate(region.offset)
        width = region.right - 1 - timer.x  # up to the card's edge
        style = card_styles(face, palette).term
        canvas.text(timer.x, timer.y, fit_or_clip(forms, width).ljust(width), style)
    elif region.height >= TWO_ROW_CARD.height and not face.faults:
        text = fit_or_clip([f"{face.status.sign} {form}" for form in forms], region.width)
        style = flat_styles(face, palette).role
        canvas.text(region.x, region.y + 1, text.ljust(region.width), style)


@lru_cache(maxsize=256)
def _picture(face: Face, size: Size, palette: Palette) -> _Picture:
    """Draw a card on a canvas of its own, in the look that suits its height."""
    card = Canvas(size.width, size.height, palette.text)
    if size.height >= MIN_FULL_HEIGHT:
        timer = draw_full(card, face, palette)
    elif size.height >= 2:
        timer = draw_two_rows(card, face, palette)
    else:
        timer = draw_one_row(card, face, palette)
    return _Picture(card, timer)


def _paste(canvas: Canvas, card: Canvas, region: Region) -> None:
    """Copy a card to the part of its region that is on the canvas."""
    left = max(region.x, 0)
    right = min(region.right, canvas.width)
    if left >= right:
        return
    visible = slice(left - region.x, right - region.x)
    for y, (card_chars, cell_styles) in enumerate(card.rows, start=region.y):
        if 0 <= y < canvas.height:
            chars, styles = canvas.rows[y]
            chars[left:right] = card_chars[visible]
            styles[left:right] = cell_styles[visible]
