"""The pages of a sheet, and what the box and the column share to fill and draw them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from textual.geometry import Offset, Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.presenter.pages.typeset import Row, draw_runs, trimmed
from raftviz.presenter.sheet import LessonSheet
from raftviz.style.palette import Palette

GROUND = "rv-box"
"""The theme's background colour for the box."""
MARGIN = 2
"""The cells between the text and each side of the box."""
DOTS_GAP = 1
"""The cells on each side of the dots that stand for the steps."""

Rows = tuple[Row, ...]
Targets = dict[Region, str]
"""The clickable regions, each with the letter of its choice."""


class BoxPage(NamedTuple):
    """The rows of one page. ``left_width`` is the full text width if ``right`` is empty."""

    left: Rows
    left_width: int
    right: Rows = ()


class Pages(NamedTuple):
    """All pages of a sheet."""

    pages: tuple[BoxPage, ...]
    first: int = 0
    """The index of the page to open at. The pages before it hold the folded blocks."""
    prompt: int = 0
    """The index of the page on which the prompt starts."""


def squeezed(rows: Rows, room: int) -> Rows | None:
    """Return the rows, without optional blank ones if necessary, or None if they do not fit."""
    if len(rows) > room:
        rows = tuple(row for row in rows if not row.optional)
    return rows if len(rows) <= room else None


def divided(rows: Rows, room: int) -> Iterator[Rows]:
    """Yield the rows of each page, for pages of ``room`` rows."""
    while rows:
        last_rows = squeezed(rows, room)
        if last_rows is not None:
            yield trimmed(last_rows)
            return
        end = _page_break(rows, room)
        yield trimmed(rows[:end])
        rows = trimmed(rows[end:])


def _page_break(rows: Rows, room: int) -> int:
    """Return how many rows go on a page.

    Whole paragraphs are best if they fill at least half of it, and then whole sentences.
    """
    ends = range(room, 0, -1)
    paragraph_ends = [end for end in ends if not rows[end].runs]
    if paragraph_ends and 2 * paragraph_ends[0] >= room:
        return paragraph_ends[0]
    sentence_ends = [end for end in ends if rows[end - 1].ends_sentence]
    return max((*paragraph_ends, *sentence_ends), default=room)


def draw_ground(canvas: Canvas, palette: Palette) -> None:
    """Fill the canvas with the text's background."""
    for y in range(canvas.height):
        canvas.paint(y, 0, canvas.width, palette.style("foreground", on=GROUND))


def draw_rows(canvas: Canvas, palette: Palette, rows: Rows, at: Offset, width: int) -> Targets:
    """Draw rows from a top left corner, and return the rows that belong to choices."""
    targets = {}
    for y, row in enumerate(rows, at.y):
        draw_runs(canvas, at.x, y, row.runs, palette, GROUND)
        if row.letter:
            targets[Region(at.x, y, width, 1)] = row.letter
    return targets


def draw_dots(canvas: Canvas, palette: Palette, sheet: LessonSheet, at: Offset) -> None:
    """Draw a dot for each step. It is filled if the step is done or is the current one."""
    for x, step in enumerate(range(1, sheet.steps + 1), at.x):
        is_current = step == sheet.step
        dot = "●" if is_current or step in sheet.done else "○"
        canvas.text(x, at.y, dot, palette.style("primary" if is_current else "rv-dim", on=GROUND))
