"""The card at the head of a server's row of log entries."""

from __future__ import annotations

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas, Pieces, width_of_pieces
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards import parts
from raftviz.tui.scene.cards.compact import flat_styles
from raftviz.tui.scene.cards.face import Face
from raftviz.tui.scene.cards.parts import CardStyles


def draw_row_head(canvas: Canvas, region: Region, face: Face, palette: Palette) -> None:
    """Draw a server's id, role and term on one line. With three rows, the line is in a card."""
    x, y, width, height = region
    if height >= 3:
        styles = parts.card_styles(face, palette)
        parts.draw_body(canvas, region, face, styles, palette)
        _draw_line(canvas, Region(x + 2, y + height // 2, width - 4, 1), face, styles, ())
        edge = edge_spans(face, palette, width - 4)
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


def edge_spans(face: Face, palette: Palette, width: int) -> Pieces:
    """Return the text on the bottom edge: the pause, a fault, the tally, or another note."""
    if face.is_paused:
        return [(parts.fitting((" PAUSED ", "■"), width), palette.warn_bold)]
    if face.tally and not face.faults:
        styles = parts.card_styles(face, palette)
        return [(" ", styles.name), *parts.tally_spans(face, styles, width - 2), (" ", styles.name)]
    return parts.note_spans(face, palette, width)
