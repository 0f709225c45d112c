"""Draws boxes: of cards and clients, and of panels that put more in their border than CSS can."""

from __future__ import annotations

from collections.abc import Sequence

from rich.style import Style
from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.style.widths import Pieces, width_of_pieces

ROUNDED = ("╭─╮", "│ │", "╰─╯")
"""The top, middle and bottom rows of a box, each as its left, inner and right character."""
HEAVY = ("┏━┓", "┃ ┃", "┗━┛")
"""The rows of a box with thick lines."""
DASHED = ("╭╌╮", "╎ ╎", "╰╌╯")
"""The rows of a box with broken lines."""
FILLED = ("▗▄▖", "▐ ▌", "▝▀▘")
"""The rows of a box whose edges extend its inside by half a cell."""
CORNER = 2
"""The cells of the border between an edge of a box and a padded title or note."""


def draw_box(
    canvas: Canvas, region: Region, rows: Sequence[str], edge: Style, inside: Style
) -> None:
    """Draw a box, such as ``ROUNDED``, and clear its inside."""
    top, middle, bottom = rows
    for y in region.line_range:
        if y == region.y:
            row = top
        elif y == region.bottom - 1:
            row = bottom
        else:
            row = middle
        left, inner, right = tuple(row)
        between = (inner * (region.width - 2), inside if inner == " " else edge)
        canvas.spans(region.x, y, ((left, edge), between, (right, edge)))


def draw_titled_box(canvas: Canvas, box: Region, line: Style, title: Pieces, note: Pieces) -> None:
    """Draw a border with ``title`` at the top left and, if it fits, ``note`` at the top right."""
    draw_box(canvas, box, ROUNDED, line, canvas.ground)
    blank = (" ", line)
    title_end = canvas.spans(box.x + CORNER, box.y, [blank, *title, blank])
    padded_note = [blank, *note, blank]
    note_start = box.right - CORNER - width_of_pieces(padded_note)
    if note and note_start >= title_end:
        canvas.spans(note_start, box.y, padded_note)
