"""Divides a sheet into pages for the column beside the picture, and draws one page.

The sheet's pinned blocks, its narrative and its question, have the same rows on every page of every
stage. Only the text under them changes.
"""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from rich.text import Text
from textual.geometry import Offset, Size

from raftviz.picture.cells.canvas import Canvas
from raftviz.presenter.pages.page import (
    DOTS_GAP,
    GROUND,
    MARGIN,
    BoxPage,
    Pages,
    Rows,
    Targets,
    divided,
    draw_dots,
    draw_ground,
    draw_rows,
)
from raftviz.presenter.pages.typeset import Row, dimmed, typeset, wrapped
from raftviz.presenter.sheet import Blocks, Kind, LessonSheet
from raftviz.style.palette import Palette

USUAL_ROWS = 27
"""The rows that hold a long stage. In a taller column, they are centred beside the picture."""
PROGRESS_ROWS = 1
TITLE_ROWS = 2
"""The rows for the title. The second is usually blank, and no title moves the text under it."""
MIN_CHANGING_ROWS = 8
"""The rows that the pinned blocks must leave: those of four choices of two rows each."""
BLANK_ROW = Row()


class _Geometry(NamedTuple):
    top: int
    """The row of the dots and the step's number."""
    width: int
    """The width of the text."""
    rows: int
    """The rows under the title."""


def _geometry(size: Size) -> _Geometry:
    top = max(size.height - USUAL_ROWS, 0) // 2
    rows = size.height - top - PROGRESS_ROWS - TITLE_ROWS
    return _Geometry(top, width=max(size.width - 2 * MARGIN, 1), rows=max(rows, 1))


@lru_cache(maxsize=16)
def paginate(sheet: LessonSheet, size: Size) -> Pages:
    """Divide a sheet into pages, of which there is at least one.

    The order is finished text, unread text that is too long to pin, and then the pages under the
    pinned blocks. The reader starts after the finished text.
    """
    column = _geometry(size)
    pinned = _pinned_that_fit(sheet, column)
    head = _head(sheet, pinned, column.width)
    finished, unread = _blocks_on_own_pages(sheet, pinned)
    finished_pages = _flow(finished, column)
    unread_pages = _flow(unread, column)
    premise_pages, prompt_pages = _pages_under(head, sheet, column)
    if not (premise_pages or prompt_pages) and (head or not unread):
        prompt_pages = [head]  # the pinned blocks alone, or a blank page to start at
    before_prompt = [*finished_pages, *unread_pages, *premise_pages]
    pages = tuple(BoxPage(rows, column.width) for rows in (*before_prompt, *prompt_pages))
    last = len(pages) - 1
    return Pages(pages, first=len(finished_pages), prompt=min(len(before_prompt), last))


def _blocks_on_own_pages(sheet: LessonSheet, pinned: Blocks) -> tuple[Blocks, Blocks]:
    """Return the finished and the unread blocks that precede the pages with the ``pinned`` ones."""
    if not sheet.pinned:
        return sheet.folded, ()
    too_long = _without(sheet.pinned, pinned)
    finished = _without(too_long, (*sheet.premise, *sheet.prompt))
    return finished, _without(too_long, finished)


def _pages_under(
    head: Rows, sheet: LessonSheet, column: _Geometry
) -> tuple[list[Rows], list[Rows]]:
    """Return the premise's pages and the prompt's. A page that holds both is the prompt's."""
    premise = _without((*sheet.outcome, *sheet.premise), sheet.pinned)
    prompt = _without(sheet.prompt, sheet.pinned)
    together = _flow((*premise, *prompt), column, head)
    if len(together) <= 1:
        return [], together
    return _flow(premise, column, head), _flow(prompt, column, head)


def _flow(blocks: Blocks, column: _Geometry, head: Rows = ()) -> list[Rows]:
    """Return the pages that the blocks fill, each of which begins with ``head``."""
    room = column.rows - len(head)
    return [(*head, *rows) for rows in divided(typeset(blocks, column.width), room)]


def _without(blocks: Blocks, excluded: Blocks) -> Blocks:
    return tuple(block for block in blocks if block not in excluded)


def _pinned_that_fit(sheet: LessonSheet, column: _Geometry) -> Blocks:
    """Return the blocks that stay in place. A long narrative gets pages of its own instead."""
    pinned = sheet.pinned
    while pinned and len(_head(sheet, pinned, column.width)) > column.rows - MIN_CHANGING_ROWS:
        pinned = pinned[1:]
    return pinned


def _head(sheet: LessonSheet, pinned: Blocks, width: int) -> Rows:
    """Return the rows of the pinned blocks, with a blank row after each."""
    head: list[Row] = []
    for block in pinned:
        rows = typeset((block,), width)
        if block.kind is Kind.TEXT and sheet.is_narrative_past:
            rows = dimmed(rows)
        head += [*rows, BLANK_ROW]
    return tuple(head)


def draw_page(canvas: Canvas, palette: Palette, sheet: LessonSheet, page: BoxPage) -> Targets:
    """Draw a page under the lesson's progress and the title, and return what can be clicked."""
    column = _geometry(Size(canvas.width, canvas.height))
    draw_ground(canvas, palette)
    _draw_progress(canvas, palette, sheet, column)
    title_row = column.top + PROGRESS_ROWS
    title = _title(sheet.title, column.width)
    draw_rows(canvas, palette, title, Offset(MARGIN, title_row), column.width)
    text_corner = Offset(MARGIN, title_row + TITLE_ROWS)
    return draw_rows(canvas, palette, page.left, text_corner, column.width)


@lru_cache(maxsize=1)
def _title(title: str, width: int) -> Rows:
    return tuple(wrapped(Text.assemble((title, "bold")), width)[:TITLE_ROWS])


def _draw_progress(canvas: Canvas, palette: Palette, sheet: LessonSheet, column: _Geometry) -> None:
    """Draw the step's number on the right, and before it a dot for each step, if they fit."""
    number_x = MARGIN + column.width - len(sheet.position)
    canvas.text(number_x, column.top, sheet.position, palette.style("rv-dim", on=GROUND))
    dots_x = number_x - DOTS_GAP - sheet.steps
    if dots_x >= MARGIN:
        draw_dots(canvas, palette, sheet, Offset(dots_x, column.top))
