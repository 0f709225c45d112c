"""Draws the cards of a cluster. Each card is redrawn only when its face changes."""

from __future__ import annotations

from functools import lru_cache

from textual.geometry import Region, Size

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards.compact import draw_one_row, draw_two_rows
from raftviz.tui.scene.cards.face import Face
from raftviz.tui.scene.cards.full import draw_full
from raftviz.tui.scene.cards.parts import Timer


def draw_card(canvas: Canvas, region: Region, face: Face, palette: Palette) -> None:
    """Draw a card without its timer. The size decides its look."""
    _paste(canvas, _picture(face, region.size, palette)[0], region)


def draw_timer(canvas: Canvas, region: Region, face: Face, left: float, palette: Palette) -> None:
    """Draw the timer, which has the share ``left`` of its time left, on a server's card."""
    if face.has_timer:
        _, timer = _picture(face, region.size, palette)
        x, y = region.x + timer.region.x, region.y + timer.region.y
        canvas.spans(x, y, timer.spans(left, face.term, palette))


@lru_cache(maxsize=256)
def _picture(face: Face, size: Size, palette: Palette) -> tuple[Canvas, Timer]:
    card = Canvas(size.width, size.height, palette.text)
    draw = draw_full if size.height >= 4 else draw_two_rows if size.height > 1 else draw_one_row
    return card, draw(card, face, palette)


def _paste(canvas: Canvas, card: Canvas, region: Region) -> None:
    """Copy a card to the part of its region that is on the canvas."""
    left, right = max(region.x, 0), min(region.right, canvas.width)
    if left >= right:
        return
    visible = slice(left - region.x, right - region.x)
    for y, (chars, styles) in enumerate(card.rows, region.y):
        if 0 <= y < canvas.height:
            canvas.rows[y][0][left:right] = chars[visible]
            canvas.rows[y][1][left:right] = styles[visible]
