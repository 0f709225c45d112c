"""Draws boxes: of cards and clients, and of panels that put more in their border than CSS can."""

from __future__ import annotations

from collections.abc import Sequence

from rich.style import Style
from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas, Pieces, width_of_pieces

ROUNDED, HEAVY = ("╭─╮", "│ │", "╰─╯"), ("┏━┓", "┃ ┃", "┗━┛")
"""The top, middle and bottom rows of a box, each as its left, inner and right character."""


def draw_box(
    canvas: Canvas, region: Region, rows: Sequence[str], edge: Style, inside: Style
) -> None:
    """Draw a box, such as ``ROUNDED``, and clear its inside."""
    x, top, width, height = region
    for y in range(height):
        left, inner, right = tuple(rows[0 if y == 0 else 2 if y == height - 1 else 1])
        between = inner * (width - 2), inside if inner == " " else edge
        canvas.spans(x, top + y, ((left, edge), between, (right, edge)))


def draw_titled_box(canvas: Canvas, box: Region, line: Style, title: Pieces, note: Pieces) -> None:
    """Draw a border with ``title`` at the top left and, if it fits, ``note`` at the top right."""
    draw_box(canvas, box, ROUNDED, line, canvas.ground)
    end = canvas.spans(box.x + 2, box.y, [(" ", line), *title, (" ", line)])
    start = box.right - 4 - width_of_pieces(note)
    if note and start >= end:
        canvas.spans(start, box.y, [(" ", line), *note, (" ", line)])
