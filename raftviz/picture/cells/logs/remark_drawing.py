"""Places the remark on an entry's copies, such as ``on 3 of 5: committed``, near its column."""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from rich.style import Style
from textual.geometry import clamp

from raftviz.picture.cells.boundary import DASH
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.columns import Column
from raftviz.picture.cells.logs.majority_lines import MOST_LINES, section_for
from raftviz.picture.cells.logs.rows import Rows, Section
from raftviz.picture.cells.logs.table import (
    LogTable,
)
from raftviz.picture.content.majorities import Majorities
from raftviz.picture.content.remarks import CommitStatus, Remark, remark_on
from raftviz.style.palette import Palette
from raftviz.style.widths import first_that_fits
from raftviz.viewer.screen import ScreenState

USUAL_FOOTER_LINES = 3
"""The lines that the states and the legend usually take."""


def draw_remarks(
    canvas: Canvas, state: ScreenState, table: LogTable, majorities: Majorities | None
) -> None:
    """Say below each side how many servers store one of its entries.

    A partition or a highlighted entry always calls for such a remark. Otherwise the logs have one
    only if they are the main picture, show their commands, and the entry is on a minority or is
    left uncommitted from an older term. A remark that several sides share stands below the last.
    The ``majorities`` in the footer replace the remark on their server's side, and come first.
    """
    view = state.view
    is_called_for = bool(table.rows.boundaries or state.lesson.subject.entries)
    has_only_terms = bool(state.lesson.example) or not table.shows_commands
    if not is_called_for and (not table.is_main or has_only_terms):
        return
    sections: dict[Remark, Section] = {}
    for section in table.rows.sections:
        servers = [server for row in section.rows for server in row.servers]
        if majorities is not None and _gives_way(section, majorities, table.rows, canvas.width):
            continue
        remark = remark_on(state.shown, servers, state.lesson.subject)
        if remark is not None and (is_called_for or _is_telling(remark, view.term)):
            sections[remark] = section
    for remark, section in sections.items():
        _draw_remark(canvas, state.palette, table, section, remark)


def _gives_way(section: Section, majorities: Majorities, rows: Rows, width: int) -> bool:
    """Return whether a side's remark would repeat the ``majorities``, or take their lines."""
    is_shared = section is section_for(majorities, rows, width)
    return section.has(majorities.server) or (is_shared and len(section.below) <= MOST_LINES)


def _is_telling(remark: Remark, current_term: int) -> bool:
    """Return whether a remark on an entry's copies is worth showing unasked.

    It is, unless the entry is committed, or is from the current term and on a majority, and so is
    merely waiting for replies in flight.
    """
    match remark.status:
        case CommitStatus.COMMITTED:
            return False
        case CommitStatus.PENDING | CommitStatus.REPLACEABLE:
            return remark.term < current_term
        case CommitStatus.ON_MINORITY:
            return True
        case _:
            assert_never(remark.status)


def _draw_remark(
    canvas: Canvas, palette: Palette, table: LogTable, section: Section, remark: Remark
) -> None:
    """Draw a remark such as ``on 3 of 5: committed`` beside a pointer to its column."""
    column = table.column(remark.log_index)
    y = _line_for_remark(canvas, table, section, remark)
    if column is None:
        return
    style = _remark_style(remark, palette)
    entries = (row.server.log.entry(remark.log_index) for row in section.rows)
    has_rivals = any(entry is not None and entry.term != remark.term for entry in entries)
    which = f"t{remark.term} " if has_rivals else ""  # the entry above the pointer may be another
    wordings = [which + wording for wording in remark.wordings]
    above = section.rows[0].y - 1
    is_bare_boundary = above in table.rows.boundaries and _has_only_dashes(canvas, above)
    if y is not None:
        _draw_below_rows(canvas, column, y, wordings, style)
    elif is_bare_boundary and not table.is_main:  # the main picture labels the sides there
        _draw_with_pointer(canvas, column, above, "▼", wordings, style)
    elif column == table.columns[-1]:
        _draw_after_entries(canvas, table, section.rows[-1].y, wordings, style)


def _draw_below_rows(
    canvas: Canvas, column: Column, y: int, wordings: Sequence[str], style: Style
) -> None:
    """Draw a remark beside its pointer or, if it would lose its status there, below its column."""
    *with_status, shortest = wordings
    if _draw_with_pointer(canvas, column, y, "▲", with_status, style):
        return
    text = first_that_fits(with_status, canvas.width)
    if not text:
        _draw_with_pointer(canvas, column, y, "▲", [shortest], style)
        return
    centred = column.middle - len(text) // 2
    canvas.text(clamp(centred, 0, canvas.width - len(text)), y, text, style)
    if canvas.is_free(0, y - 1, canvas.width):
        canvas.text(column.middle, y - 1, "▲", style)


def _draw_with_pointer(
    canvas: Canvas,
    column: Column,
    y: int,
    pointer: str,
    wordings: Sequence[str],
    style: Style,
) -> bool:
    """Draw the first wording that fits beside a pointer in ``column``. Return whether one did."""
    for wording in wordings:
        for before, after in ("", f" {wording}"), (f"{wording} ", ""):
            # The pointer may be anywhere in its column.
            leftmost = max(column.x, len(before))
            rightmost = min(column.right, canvas.width - len(after)) - len(pointer)
            if leftmost <= rightmost:
                pointer_x = clamp(column.middle, leftmost, rightmost)
                canvas.text(pointer_x - len(before), y, before + pointer + after, style)
                return True
    return False


def _has_only_dashes(canvas: Canvas, y: int) -> bool:
    return not canvas.read(y, 0, canvas.width).strip(DASH)


def _draw_after_entries(
    canvas: Canvas, table: LogTable, y: int, wordings: Sequence[str], style: Style
) -> None:
    """Draw a remark on the last column to the right of that column, if there is room."""
    x = table.columns[-1].right + len(" ")
    text = first_that_fits((f"◄ {wording}" for wording in wordings), table.right - x)
    if canvas.is_free(x, y, len(text)):
        canvas.text(x, y, text, style)


def _line_for_remark(
    canvas: Canvas, table: LogTable, section: Section, remark: Remark
) -> int | None:
    """Return the line after a section's rows; if lines are scarce, its last one or its boundary.

    The filling already says that an entry is committed, so that leaves an only line to the states.
    """
    next_line = section.below.start
    has_next_line = bool(section.below) or next_line in table.rows.boundaries
    is_scarce = len(section.below) < _lines_needed_below(table, section)
    is_worth_last_line = has_next_line or remark.status is not CommitStatus.COMMITTED
    if is_scarce and is_worth_last_line and canvas.is_free(0, next_line - 1, canvas.width):
        return next_line - 1
    return next_line if has_next_line else None


def _lines_needed_below(table: LogTable, section: Section) -> int:
    """Return the fewest lines below a section with which its line for marks stays blank.

    A short footer would take that line, and so stand between a remark and its column.
    """
    if table.is_main:
        return 1
    return USUAL_FOOTER_LINES if section is table.rows.sections[-1] else 2


def _remark_style(remark: Remark, palette: Palette) -> Style:
    """Return the style of a remark. An entry whose fate is still open has its term's colour."""
    match remark.status:
        case CommitStatus.COMMITTED:
            colour = "success" if remark.is_on_majority else "warning"
        case CommitStatus.PENDING | CommitStatus.REPLACEABLE:
            colour = palette.colours(remark.term).full
        case CommitStatus.ON_MINORITY:
            colour = "error"
        case _:
            assert_never(remark.status)
    return palette.style(colour, bold=True)
