"""Divides a sheet into pages for the box below the picture, and draws one page.

A wide box has the premise on the left and the prompt on the right. If they do not fit together,
the premise comes first, on pages of its own, and its last paragraphs stay beside the prompt.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from textual.geometry import Offset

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
    squeezed,
)
from raftviz.presenter.pages.typeset import Row, typeset
from raftviz.presenter.sheet import Blocks, LessonSheet
from raftviz.style.palette import Palette

TWO_COLUMNS = 76
"""The minimum width of a box with two columns."""
MIN_COLUMN = 30
"""The minimum width of the left column."""
MAX_LINE = 100
"""The maximum width of a line of text. A longer one is hard to read."""
GUTTER = 3
"""The cells between two columns: a vertical line, with a space on each side."""
COLUMN_SHIFTS = (0, -3, 3, -4, -6, 6, 10)
"""The offsets of the divider from an even split, in cells, in order of preference."""
SHIFT_SCALE = 72
"""The width of both columns for which the shifts are stated. They scale with the actual width."""
MIN_ROWS = 7
"""The fewest rows that a box asks for."""
MAX_ROWS = 24
"""The most rows that a box asks for."""
ROOMY_HEIGHT = 13
"""The minimum height at which the lesson's title and some blank rows are added."""


class Box(NamedTuple):
    """The geometry of a box: a title row, and the text."""

    width: int
    height: int

    @property
    def text_width(self) -> int:
        return max(self.width - 2 * MARGIN, 1)

    @property
    def line_width(self) -> int:
        """The width of the lines in a single column."""
        return min(self.text_width, MAX_LINE)

    @property
    def is_roomy(self) -> bool:
        """Whether the box has the lesson's title in its top row, and blank rows around the text."""
        return self.height >= ROOMY_HEIGHT

    @property
    def title_row(self) -> int:
        """The row of the step's title, and the first row of the right column."""
        return 1 if self.is_roomy else 0

    @property
    def first_row(self) -> int:
        """The first row of the text in the left column."""
        blank_rows = 1 if self.is_roomy else 0
        return self.title_row + 1 + blank_rows

    @property
    def rows(self) -> int:
        """The number of text rows under the title."""
        blank_rows = 1 if self.is_roomy else 0
        return max(self.height - self.first_row - blank_rows, 1)

    @property
    def right_rows(self) -> int:
        """The number of rows of the right column, which also runs beside the title."""
        margin = self.title_row  # the rows above the title, mirrored at the bottom
        return self.height - 2 * margin


def rows_needed(sheet: LessonSheet, width: int) -> int:
    """Return the lowest height at which a sheet needs no paging.

    Pages of finished text, before the one that the reader starts at, do not count.
    """
    for height in range(MIN_ROWS, MAX_ROWS):
        found = paginate(sheet, Box(width, height))
        if found.first == len(found.pages) - 1:
            return height
    return MAX_ROWS


@lru_cache(maxsize=16)
def paginate(sheet: LessonSheet, box: Box) -> Pages:
    """Divide a sheet into pages, of which there is at least one.

    The order is finished text (``folded``), text to read (``premise``), and the question or task
    (``prompt``). They share a page where they fit. The reader starts after the folded pages.
    """
    before_prompt = (*sheet.folded, *sheet.premise)
    if only_page := _together(before_prompt, sheet.prompt, box):
        return Pages((only_page,))
    folded = tuple(_flow(sheet.folded, box))
    if sheet.premise and (last_page := _together(sheet.premise, sheet.prompt, box)):
        return Pages((*folded, last_page), first=len(folded), prompt=len(folded))
    premise = tuple(_flow(sheet.premise, box))
    prompt = _prompt_pages(sheet.premise or sheet.folded, sheet.prompt, box)
    pages = (*folded, *premise, *prompt)
    last = len(pages) - 1
    return Pages(pages, first=min(len(folded), last), prompt=min(len(folded) + len(premise), last))


def _prompt_pages(premise: Blocks, prompt: Blocks, box: Box) -> tuple[BoxPage, ...]:
    """Return the pages of a question or task (``prompt``) whose text has pages of its own.

    If there is room, the end of that text (``premise``) is repeated with it.
    """
    if prompt and (page := _with_reminder(premise, prompt, box)):
        return (page,)
    return tuple(_flow(prompt, box))


def _together(premise: Blocks, prompt: Blocks, box: Box) -> BoxPage | None:
    """Return one page with all the blocks, or None if they do not fit.

    The text (``premise``) stands left of the question or task (``prompt``) if possible, else above.
    """
    if premise and prompt:
        for left_width, right in _splits(prompt, box):
            left = squeezed(typeset(premise, left_width), box.rows)
            if left is not None:
                return BoxPage(left, left_width, right)
    rows = squeezed(typeset((*premise, *prompt), box.line_width), box.rows)
    return None if rows is None else BoxPage(rows, box.text_width)


def _with_reminder(premise: Blocks, prompt: Blocks, box: Box) -> BoxPage | None:
    """Return a page with the question or task (``prompt``) and the end of the text before it.

    Return None if no whole paragraph of that text (``premise``) fits beside or above it.
    """
    for left_width, right in _splits(prompt, box):
        if left := _last_paragraphs(typeset(premise, left_width), box.rows):
            return BoxPage(left, left_width, right)
    width = box.line_width
    below = (Row(optional=True), *typeset(prompt, width))
    room = box.rows - sum(not row.optional for row in below)
    above = _last_paragraphs(typeset(premise, width), room)
    if not above:
        return None
    rows = squeezed((*above, *below), box.rows)
    return None if rows is None else BoxPage(rows, box.text_width)


def _splits(prompt: Blocks, box: Box) -> Iterator[tuple[int, Rows]]:
    """Yield each width of the left column beside which the question or task fits, with its rows."""
    if box.width < TWO_COLUMNS:
        return
    both = box.text_width - GUTTER
    for shift in COLUMN_SHIFTS:
        left = both // 2 + int(shift * both / SHIFT_SCALE)  # towards the even split
        rows = squeezed(typeset(prompt, both - left), box.right_rows)
        if rows is not None and left >= MIN_COLUMN:
            yield left, rows


def _last_paragraphs(rows: Rows, room: int) -> Rows:
    """Return as many whole paragraphs from the end of the rows as fit into ``room`` rows."""
    starts = (0, *(index + 1 for index, row in enumerate(rows) if not row.runs))
    return next((rows[start:] for start in starts if len(rows) - start <= room), ())


def _flow(blocks: Blocks, box: Box) -> Iterator[BoxPage]:
    """Yield the blocks as pages of one column."""
    for rows in divided(typeset(blocks, box.line_width), box.rows):
        yield BoxPage(rows, box.text_width)


# --- Drawing ---------------------------------------------------------------------------------


class _Spacing(NamedTuple):
    """The blank rows that a box without room for the lesson's title adds to a short page."""

    above_title: int
    below_title: int


def _spacing(page: BoxPage, box: Box) -> _Spacing:
    """Use a page's first spare row below the title, and its second above it."""
    spare = 0 if box.is_roomy else box.rows - len(page.left)
    can_move_down = spare >= 2 and len(page.right) < box.height
    return _Spacing(above_title=1 if can_move_down else 0, below_title=1 if spare >= 1 else 0)


def draw_page(canvas: Canvas, palette: Palette, sheet: LessonSheet, page: BoxPage) -> Targets:
    """Draw a page with its title, and return what can be clicked."""
    box = Box(canvas.width, canvas.height)
    draw_ground(canvas, palette)
    if box.is_roomy:
        dim = palette.style("rv-dim", on=GROUND)
        canvas.text(MARGIN, 0, sheet.lesson, dim, width=box.text_width)
    spacing = _spacing(page, box)
    title_row = box.title_row + spacing.above_title
    _draw_title(canvas, palette, sheet, page.left_width, title_row)
    top = box.first_row + spacing.above_title + spacing.below_title
    targets = draw_rows(canvas, palette, page.left, Offset(MARGIN, top), page.left_width)
    if page.right:
        targets |= _draw_right_column(canvas, palette, box, page, title_row)
    return targets


def _draw_right_column(
    canvas: Canvas, palette: Palette, box: Box, page: BoxPage, top: int
) -> Targets:
    """Draw the divider, and the page's right column from row ``top``. Return its choices' rows."""
    gutter_start = MARGIN + page.left_width
    for y in range(box.title_row, box.height):
        canvas.text(gutter_start + GUTTER // 2, y, "│", palette.style("rv-line", on=GROUND))
    x = gutter_start + GUTTER
    return draw_rows(canvas, palette, page.right, Offset(x, top), box.width - x)


def _draw_title(canvas: Canvas, palette: Palette, sheet: LessonSheet, width: int, y: int) -> None:
    """Draw the step's title and its number, and between them its dots if there is room."""
    count = sheet.position
    count_x = MARGIN + width - len(count)
    canvas.text(count_x, y, count, palette.style("rv-dim", on=GROUND))
    strong = palette.style("foreground", on=GROUND, bold=True)
    title_end = canvas.text(MARGIN, y, sheet.title, strong, width=width - len(count) - 1)
    if sheet.is_playing is not None:
        title_end = _draw_playback(canvas, palette, Offset(title_end, y), sheet.is_playing)
    for outcome in sheet.outcome:
        success = palette.style("success", on=GROUND)
        room = count_x - DOTS_GAP - title_end
        title_end = canvas.text(title_end, y, f"  ✓ {outcome.text}", success, width=room)
    dots_x = count_x - DOTS_GAP - sheet.steps
    if title_end + DOTS_GAP <= dots_x:
        draw_dots(canvas, palette, sheet, Offset(dots_x, y))


def _draw_playback(canvas: Canvas, palette: Palette, at: Offset, is_playing: bool) -> int:
    """Say whether a tour's scene is playing or has ended. Return the column after that text."""
    text, ink = ("  ► playing", "warning") if is_playing else ("  ■ ended  ", "rv-dim")
    return canvas.text(at.x, at.y, text, palette.style(ink, on=GROUND))
