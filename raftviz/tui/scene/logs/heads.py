"""Draws the head of a row: the name of its server, its role and, given room, its term."""

from __future__ import annotations

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas, Pieces, width_of_pieces
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards import parts
from raftviz.tui.scene.cards.compact import flat_styles
from raftviz.tui.scene.cards.face import Body, Face, face_of, without
from raftviz.tui.scene.cards.parts import CardStyles, draw_brackets
from raftviz.tui.scene.logs.cells import CellSlot, draw_fill
from raftviz.tui.scene.logs.rows import DENSE, TALL, LogRow
from raftviz.tui.scene.logs.table import CARD, LogTable, name_of
from raftviz.tui.state.screen import ScreenState

_PADDING = len("► ★ t")


def draw_head(canvas: Canvas, state: ScreenState, table: LogTable, row: LogRow) -> None:
    """Draw a row's head, with a mark if the user has selected its server."""
    palette, server = state.palette, row.server
    left = 1 + table.head.indent
    for labelled, label in sorted(state.subject.labels):
        if labelled == server.id:
            canvas.text(1, row.y, label, palette.strong)
    face = face_of(server, state.view, is_subject=server.id in state.subject.servers)
    face = without(face, state.hidden)
    if table.head.kind == "card":
        margin = table.rows.pitch == TALL
        card = Region(left, row.y - margin, CARD, 1 + 2 * margin)
        draw_row_head(canvas, card, face, palette)
        if server.id == state.chosen:
            draw_brackets(canvas, card, palette)
        return
    if server.id == state.chosen:
        canvas.text(0, row.y, "►", palette.strong)
    if table.head.kind == "name":
        _draw_name(canvas, palette, left, row, face)
    else:
        _draw_badge(canvas, palette, table, row, face)
        if table.rows.pitch != DENSE and len(row.servers) == 1:
            edge = _edge_spans(face, palette, table.head.width - left - 1)
            canvas.spans(left, row.y + 1, edge)


def draw_row_head(canvas: Canvas, region: Region, face: Face, palette: Palette) -> None:
    """Draw a server's id, role and term on one line. With three rows, the line is in a card."""
    x, y, width, height = region
    if height >= 3:
        styles = parts.card_styles(face, palette)
        parts.draw_body(canvas, region, face, styles, palette)
        _draw_line(canvas, Region(x + 2, y + height // 2, width - 4, 1), face, styles, ())
        edge = _edge_spans(face, palette, width - 4)
        canvas.spans(x + width - 2 - width_of_pieces(edge), y + height - 1, edge)
    else:
        styles = flat_styles(face, palette)
        canvas.text(x, y, " " * width, styles.role)
        marks = [("■", palette.warn_bold)] if face.is_paused else []
        marks += [("!", palette.fill_bad)] if face.faults else []
        margin = 1 if width > 8 else 0
        _draw_line(canvas, Region(x + margin, y, width - 2 * margin, 1), face, styles, marks)


def _draw_line(canvas: Canvas, line: Region, face: Face, styles: CardStyles, marks: Pieces) -> None:
    name, status = [(f"S{face.id}", styles.name), *marks], face.status
    long, short = (f" {form}" for form in face.terms)
    forms = [(role, term) for term in (long, short) for role in (face.label, face.word)]
    forms += [(status.sign, term) for term in (long, short, "")]
    room = line.width - width_of_pieces(name)
    fits = (form for form in forms if len(f" {form[0]}".rstrip() + form[1]) <= room)
    role, term = next(fits, ("", ""))
    canvas.spans(line.x, line.y, [*name, (f" {role}".rstrip(), styles.role)])
    canvas.text(line.right - len(term), line.y, term, styles.term)


def _edge_spans(face: Face, palette: Palette, width: int) -> Pieces:
    """Return the text on the bottom edge: the pause, a fault, the tally, or another note."""
    if face.is_paused:
        return [(parts.fitting((" PAUSED ", "■"), width), palette.warn_bold)]
    if face.tally and not face.faults:
        styles = parts.card_styles(face, palette)
        return [(" ", styles.name), *parts.tally_spans(face, styles, width - 2), (" ", styles.name)]
    return parts.note_spans(face, palette, width)


def _mark(face: Face) -> str:
    return "■" if face.is_paused else face.status.sign


def _draw_name(canvas: Canvas, palette: Palette, x: int, row: LogRow, face: Face) -> None:
    server = row.server
    if not server.alive:
        style, mark = palette.dim, palette.bad
    elif face.status.body in (Body.TINTED, Body.OUTLINED):
        style, mark = palette.strong, (palette.warn if server.paused else palette.dim)
    else:
        style = mark = palette.term(server.term, bold=True)
    x = canvas.text(x, row.y, name_of(row.servers), palette.fill_ask if face.is_subject else style)
    canvas.text(x + 1, row.y, _mark(face) + face.doubt, mark)


def _draw_badge(canvas: Canvas, palette: Palette, table: LogTable, row: LogRow, face: Face) -> None:
    """Draw a head in the colours of the server's card."""
    server, name = row.server, name_of(row.servers)
    colours, term = palette.colours(server.term), face.terms[1]
    if not server.alive:
        ground, ink, accent = "background", "rv-dim", "error"
    elif face.status.body is Body.SOLID:
        ground, ink, accent = colours.full, "rv-ink", "rv-ink"
    else:
        ground, ink, accent = colours.tint, "foreground", colours.full
    left, width = 1 + table.head.indent, table.head.width - table.head.indent
    padding = int(width >= len(name + term) + _PADDING + 2)
    slot = CellSlot(left, row.y, width - 1 - padding, table.rows.pitch == TALL, touches=False)
    if server.alive:
        draw_fill(canvas, palette, slot, ground)
    style = palette.fill_ask if face.is_subject else palette.style(ink, on=ground, bold=True)
    x = canvas.text(slot.x + padding, row.y, name, style)
    canvas.text(x + 1, row.y, _mark(face), palette.style(accent, on=ground, bold=True))
    x = slot.x + slot.width - padding - len(term)
    canvas.text(x, row.y, term, palette.style(accent if server.alive else ink, on=ground))
