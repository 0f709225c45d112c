"""Draws one log entry as a box: filled if it is known to be committed, otherwise outlined."""

from __future__ import annotations

from collections.abc import Sequence

from textual.geometry import Region

from raftviz.picture.cells.box import DASHED, FILLED, HEAVY, ROUNDED, draw_box
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.full import block_digits
from raftviz.picture.cells.logs.cells import UNDERLINE, UNSYNCED_MARK, Cell, CellSlot, colours_of
from raftviz.picture.cells.logs.form import EntryForm
from raftviz.style.palette import Palette
from raftviz.style.widths import Piece, width_of, width_of_pieces

LOWER_EDGES = "".join(bottom for _, _, bottom in (DASHED, FILLED, HEAVY, ROUNDED))
"""The characters of the boxes' lower edges, which a mark may cover."""


def draw_boxed_cell(
    canvas: Canvas, palette: Palette, form: EntryForm, slot: CellSlot, cell: Cell
) -> None:
    """Draw a stored entry or a snapshot. A crashed server's outline is thin, but keeps its hue."""
    box = Region(slot.x, slot.y, slot.width, form.lines)
    colours = colours_of(cell, slot, palette)
    is_big = form.has_big_digits and cell.is_titled_by_term
    if cell.is_filled:
        edges = FILLED
        edge_colour = colours.background
        title_colour = colours.title
    else:
        edges = ROUNDED if cell.is_faded else HEAVY
        edge_colour = palette.colours(cell.term).outline
        title_colour = edge_colour if is_big else palette.colours(cell.term).full
    title_style = palette.style(title_colour, on=colours.background, bold=True)
    command_style = palette.style(colours.command, on=colours.background, bold=not cell.is_faded)
    draw_box(canvas, box, edges, palette.style(edge_colour, on=slot.background), command_style)
    if not cell.is_synced:
        for y in box.line_range[1:-1]:
            canvas.text(box.x, y, UNSYNCED_MARK, palette.warn_bold)
            canvas.text(box.right - 1, y, UNSYNCED_MARK, palette.warn_bold)

    title = [(text, title_style) for text in (block_digits(cell.term) if is_big else [cell.title])]
    if cell.is_subject and cell.command:
        command_style += UNDERLINE
    elif cell.is_subject:
        last_line, _ = title[-1]
        title[-1] = last_line, title_style + UNDERLINE
    _draw_inside(canvas, box, title, (cell.command, command_style), form)


def draw_box_in_flight(
    canvas: Canvas, palette: Palette, form: EntryForm, slot: CellSlot, cell: Cell
) -> None:
    """Draw an entry on its way to an empty slot. Its text is small and grey: it is no copy yet."""
    box = Region(slot.x, slot.y, slot.width, form.lines)
    faint = palette.style("rv-faint", on=slot.background)
    edge = palette.style(palette.colours(cell.term).ahead, on=slot.background)
    draw_box(canvas, box, DASHED, edge, faint)
    _draw_inside(canvas, box, [(cell.title, faint)], (cell.command, faint), form)


def _draw_inside(
    canvas: Canvas, box: Region, title: Sequence[Piece], command: Piece, form: EntryForm
) -> None:
    """Centre the lines of a title in a box, with the command below them or beside them."""
    top = box.y + form.middle - len(title) // 2
    text, style = command
    title_width = width_of_pieces(title[:1])
    if form.has_command_below or not text:
        x = _centred(box, title_width)
        canvas.text(_centred(box, width_of(text)), top + len(title), text, style)
    else:
        x = _centred(box, title_width + width_of(f" {text}"))
        canvas.text(x + title_width + len(" "), box.y + form.middle, text, style)
    for y, line in enumerate(title, start=top):
        canvas.spans(x, y, [line])


def _centred(box: Region, width: int) -> int:
    """Return the x at which a text of this width begins. All texts of a box share a middle."""
    middle = box.x + (box.width - 1) // 2
    return middle - (width - 1) // 2
