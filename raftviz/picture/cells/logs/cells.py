"""Draws one entry of the table: filled if it is known to be committed, otherwise in brackets."""

from __future__ import annotations

from typing import NamedTuple

from rich.style import Style

from raftviz.picture.cells.canvas import Canvas
from raftviz.style.palette import Palette
from raftviz.style.widths import width_of

NO_ENTRY = "·"
"""What stands in the slot of an entry that a server lacks."""
UNSYNCED_MARK = "~"
"""The character at both ends of an entry that is not on its server's disk."""
UNDERLINE = Style(underline=True)


class CellSlot(NamedTuple):
    """The place of a cell."""

    x: int
    y: int
    width: int
    touches: bool = False
    """Whether no blank separates the cell from its neighbours, so that a fill must leave one."""
    background: str = "background"
    """The colour around the cell."""
    is_stacked: bool = False
    """Whether the cell has a second line, for its command."""


class Cell(NamedTuple):
    """What a cell shows."""

    term: int
    """The term whose colour the cell has."""
    title: str
    """The text in bold, usually the term, such as ``t2``."""
    command: str
    """The text after or below the title, such as ``x=1``. It may be empty."""
    is_filled: bool
    """Whether the cell has a coloured background, which means that the entry is committed."""
    is_faded: bool = False
    """Whether the cell is dimmed, which means that its server is down."""
    is_subject: bool = False
    """Whether the text is underlined, because a lesson or the caption is about the entry."""
    is_synced: bool = True
    is_titled_by_term: bool = False
    """Whether the title names the term, so that big digits can replace it."""
    brackets: str = "[]"
    """The two ends of an unfilled cell. Each is a blank if a neighbour shares the brackets."""


class CellColours(NamedTuple):
    """The colours inside a cell."""

    background: str
    title: str
    command: str


def draw_cell(canvas: Canvas, palette: Palette, slot: CellSlot, cell: Cell) -> None:
    """Draw one log entry, with its text centred in the whole width of its slot."""
    colours = colours_of(cell, slot, palette)
    title_style = palette.style(colours.title, on=colours.background, bold=True)
    command_style = palette.style(colours.command, on=colours.background)
    canvas.text(slot.x, slot.y, " " * slot.width, command_style)
    if not cell.is_synced:
        _draw_ends(canvas, slot, 2 * UNSYNCED_MARK, palette.warn_bold)
    elif not cell.is_filled:
        _draw_ends(canvas, slot, cell.brackets, title_style)
    elif slot.touches:
        _draw_ends(canvas, slot, "▐▌", palette.style(colours.background, on=slot.background))

    if cell.is_subject:
        title_style += UNDERLINE
        command_style += UNDERLINE
    command = f" {cell.command}" if cell.command and not slot.is_stacked else ""
    indent = (slot.width - width_of(cell.title + command)) // 2
    x = canvas.text(slot.x + indent, slot.y, cell.title, title_style)
    if command:
        canvas.text(x, slot.y, command, command_style)
    if slot.is_stacked:
        _draw_command_below(canvas, palette, slot, cell)


def _draw_command_below(canvas: Canvas, palette: Palette, slot: CellSlot, cell: Cell) -> None:
    """Draw a cell's second line. Its fainter fill, or its colour, ties it to the term above."""
    term_colours = palette.colours(cell.term)
    background = term_colours.faded if cell.is_filled else slot.background
    colour = "foreground" if cell.is_filled else term_colours.full
    spare = slot.width - width_of(cell.command)
    text = " " * (spare // 2) + cell.command + " " * (spare - spare // 2)
    style = palette.style("rv-dim" if cell.is_faded else colour, on=background)
    canvas.text(slot.x, slot.y + 1, text, style)


def colours_of(cell: Cell, slot: CellSlot, palette: Palette) -> CellColours:
    """Return a cell's colours. The term's colour goes to the fill or, without one, to the title."""
    term_colours = palette.colours(cell.term)
    if cell.is_faded:
        background = term_colours.faded if cell.is_filled else slot.background
        return CellColours(background, title="rv-dim", command="rv-dim")
    if cell.is_filled:
        return CellColours(term_colours.committed, title="foreground", command="foreground")
    return CellColours(slot.background, title=term_colours.full, command="foreground")


def _draw_ends(canvas: Canvas, slot: CellSlot, ends: str, style: Style) -> None:
    """Draw the two characters of ``ends`` at the left and the right end of a slot."""
    left, right = tuple(ends)
    canvas.text(slot.x, slot.y, left, style)
    canvas.text(slot.x + slot.width - 1, slot.y, right, style)
