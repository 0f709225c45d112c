"""Draws the head of a row: the name of its server, its role and, in the main picture, its term."""

from __future__ import annotations

from dataclasses import replace

from raft.core.events import Role
from raftviz.model.screen_parts import LogMark
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards import parts
from raftviz.picture.cells.cards.parts import PAUSE_MARK
from raftviz.picture.cells.logs.rows import DENSE, LogRow
from raftviz.picture.cells.logs.table import GUTTER, Head, LogTable, name_of
from raftviz.picture.content.faces import Body, Face, face_of, in_example, without
from raftviz.style.palette import Palette
from raftviz.style.widths import Pieces, first_that_fits, fit_or_clip, width_of
from raftviz.viewer.screen import ScreenState


def draw_head(canvas: Canvas, state: ScreenState, table: LogTable, row: LogRow) -> None:
    """Draw a row's head, after the label that a lesson gives its log. Mark it if it is selected."""
    palette = state.palette
    server = row.server
    canvas = canvas.verbatim()
    y = row.y + table.form.middle
    if server.id == state.selection.chosen:
        canvas.text(table.left, y, "►", palette.strong)
    for labelled_server, label in sorted(state.lesson.subject.labels):
        if labelled_server == server.id and len(row.servers) == 1:
            canvas.text(table.left + GUTTER, y, label, palette.strong)
    if server.role is Role.FOLLOWER and not state.shows_mark(LogMark.VOTED_FOR):
        server = replace(server, voted_for=None)
    face = face_of(server, state.view, is_subject=server.id in state.lesson.subject.servers)
    face = in_example(without(face, state.lesson.hidden), state.lesson.example)
    if len(row.servers) > 1:
        face = replace(face, alias=name_of(row.servers, state.lesson.example))
        if face.faults and not _have_same_faults(state, row):
            face = replace(face, faults=())
    if not table.is_main:
        _draw_name(canvas, palette, table.head, row, face)
        return
    _draw_card(canvas, palette, table.head, y, face)
    below_card = y + 1
    if table.form.has_big_digits:
        _thicken_card(canvas, palette, table.head, y, face)
        below_card += 1
    has_note = table.rows.pitch != DENSE and len(row.servers) == 1
    if has_note:
        canvas.spans(table.head.x, below_card, _activity(face, palette, table.head.width))
    names_fault = has_note and not face.is_paused
    if not names_fault:
        after_name = table.head.x + width_of(f" {face.name}")
        canvas.spans(after_name, y, parts.fault_mark(face, palette))


def _have_same_faults(state: ScreenState, row: LogRow) -> bool:
    faults = face_of(row.server, state.view).faults
    return all(face_of(server, state.view).faults == faults for server in row.servers)


def _sign(face: Face) -> str:
    """Return the character for a server's pause, or else for its status. A follower has none."""
    return PAUSE_MARK if face.is_paused else face.status.sign


def _draw_name(canvas: Canvas, palette: Palette, head: Head, row: LogRow, face: Face) -> None:
    """Draw a head such as ``S1 ★``. A leader or a candidate has the colour of its term."""
    server = row.server
    if not server.process.alive:
        name_style = palette.dim
        sign_style = palette.bad
    elif face.status.body in (Body.SOLID, Body.FRAMED):
        name_style = sign_style = palette.term(server.term, bold=True)
    else:
        name_style = palette.strong
        sign_style = palette.warn if server.process.paused else palette.dim
    if face.is_subject:
        name_style = palette.fill_ask
    x = canvas.text(head.x, row.y, face.name, name_style)
    canvas.text(x + len(" "), row.y, _sign(face) + face.doubt, sign_style)


def _draw_card(canvas: Canvas, palette: Palette, head: Head, y: int, face: Face) -> None:
    """Draw a head such as ``S1 ★ term 3``. It spells out "term", so as not to read as an entry."""
    styles = parts.flat_styles(face, palette)
    canvas.text(head.x, y, " " * head.width, styles.role)
    term = face.terms.long
    term_x = head.x + head.width - len(" ") - width_of(term)
    canvas.text(term_x, y, term, styles.term)

    x = canvas.text(head.x + len(" "), y, face.name, styles.name)
    canvas.text(x + len("!"), y, _role_on_card(face, head.width), styles.role)


def _role_on_card(face: Face, width: int) -> str:
    """Return the longest form of a server's status that fits between its name and its term."""
    roles = (_sign(face),) if face.is_paused else (face.label, face.word, _sign(face))
    return first_that_fits(roles, width - width_of(f" {face.name}! {face.terms.long} "))


def _thicken_card(canvas: Canvas, palette: Palette, head: Head, y: int, face: Face) -> None:
    """Extend the card on line ``y`` by half a line upwards and downwards."""
    style = palette.style(parts.flat_styles(face, palette).fill)
    canvas.text(head.x, y - 1, "▄" * head.width, style)
    canvas.text(head.x, y + 1, "▀" * head.width, style)


def _activity(face: Face, palette: Palette, width: int) -> Pieces:
    """Return the text below a card: the pause, else a fault, the tally, or another note.

    If the card of a server that is down has room only for a sign, the text spells that out.
    """
    if face.is_paused:
        return [(fit_or_clip((" PAUSED ", PAUSE_MARK), width), palette.warn_bold)]
    is_down = face.status.body is Body.DASHED
    if is_down and not face.faults and _role_on_card(face, width) == _sign(face):
        return [(f" {face.word}", palette.dim)]
    if face.tally and not face.faults:
        styles = parts.card_styles(face, palette)
        blank = " ", styles.name
        return [blank, *parts.tally_spans(face, styles, width - 2 * len(" ")), blank]
    note = parts.note_spans(face, palette, width)
    if face.faults:
        return note
    return [(text, palette.dim) for text, _ in note]  # a tint would join the cards of all rows
