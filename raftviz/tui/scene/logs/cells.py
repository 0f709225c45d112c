"""Draws one log entry: filled if it is committed, otherwise bracketed or outlined."""

from __future__ import annotations

from typing import NamedTuple

from rich.style import Style
from textual.geometry import Region

from raftviz.tui.draw.box import HEAVY, ROUNDED, draw_box
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.draw.theme import Palette


class CellSlot(NamedTuple):
    """The place of a cell. ``y`` is the line of its text."""

    x: int
    y: int
    width: int
    is_tall: bool
    touches: bool
    """Whether no blank separates the cell from its neighbours, so that a fill must leave one."""
    ground: str = "background"


class Cell(NamedTuple):
    """What a cell shows."""

    term: int
    title: str
    value: str
    is_filled: bool
    is_faded: bool = False
    is_subject: bool = False


def draw_cell(canvas: Canvas, palette: Palette, slot: CellSlot, cell: Cell) -> None:
    """Draw a cell. The subject has a heavy outline or, on one line, bright ends."""
    colours = palette.colours(cell.term)
    value = f" {cell.value}" if cell.value else ""
    if not (cell.is_filled or slot.is_tall):  # brackets enclose the text, not the column
        slot = slot._replace(width=min(len(cell.title) + width_of(value) + 2, slot.width))
    ink = "rv-dim" if cell.is_faded else "foreground"
    if cell.is_filled:
        ground, accent = (colours.faded if cell.is_faded else colours.committed), ink
        draw_fill(canvas, palette, slot, ground)
    else:
        ground, accent = slot.ground, (ink if cell.is_faded else colours.full)
    box, inside = Region(slot.x, slot.y - 1, slot.width, 3), palette.style(ink, on=ground)
    if cell.is_subject and slot.is_tall:
        draw_box(canvas, box, HEAVY, palette.style(colours.full, on=slot.ground), inside)
    elif cell.is_subject:
        ends = "  " if cell.is_filled else "[]"
        _ends(canvas, slot, ends, palette.style("rv-ink", on=colours.full, bold=True))
    elif not cell.is_filled and slot.is_tall:
        edge = colours.ahead if cell.is_faded else colours.full
        draw_box(canvas, box, ROUNDED, palette.style(edge, on=ground), inside)
    elif not cell.is_filled:
        _ends(canvas, slot, "[]", palette.style(accent, on=ground, bold=True))
    spare = slot.width - len(cell.title) - width_of(value)
    x = slot.x + (spare // 2 if slot.is_tall else 1)
    x = canvas.text(x, slot.y, cell.title, palette.style(accent, on=ground, bold=True))
    canvas.text(x, slot.y, value, palette.style(ink, on=ground, bold=cell.is_subject))


def draw_fill(canvas: Canvas, palette: Palette, slot: CellSlot, colour: str) -> None:
    """Fill a slot with a colour. Half blocks keep it apart from the cells around it."""
    edge = palette.style(colour, on=slot.ground)
    canvas.text(slot.x, slot.y, " " * slot.width, palette.style("foreground", on=colour))
    if slot.touches:
        _ends(canvas, slot, "▐▌", edge)
    if slot.is_tall:
        for dy, rule in ((-1, "▗▄▖"), (1, "▝▀▘")):
            left, inner, right = tuple(rule if slot.touches else rule[1] * 3)
            canvas.text(slot.x, slot.y + dy, left + inner * (slot.width - 2) + right, edge)


def _ends(canvas: Canvas, slot: CellSlot, ends: str, style: Style) -> None:
    canvas.text(slot.x, slot.y, ends[0], style)
    canvas.text(slot.x + slot.width - 1, slot.y, ends[1], style)
