"""Draws what stands between and below the rows: boundaries, remarks and the legend."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.scene.logs.remarks import Remark, remark_on
from raftviz.tui.scene.logs.rows import TALL, Section
from raftviz.tui.scene.logs.table import LogTable
from raftviz.tui.scene.sides import groups_of, sides_of
from raftviz.tui.state.screen import ScreenState


def fitting(wordings: Iterable[str], width: int) -> str:
    """Return the first wording that fits in ``width`` cells, or else an empty string."""
    return next((text for text in wordings if width_of(text) <= width), "")


def draw_notes(canvas: Canvas, state: ScreenState, table: LogTable, *, is_main: bool) -> None:
    """Draw the notes for which the rows leave room."""
    rows = table.rows
    if rows.hidden:
        wordings = f"… {rows.hidden} more servers", f"… {rows.hidden} more"
        text = fitting(wordings[rows.hidden == 1 :], canvas.width - 1)
        canvas.text(1, canvas.height - 1, text, state.palette.warn)
        return
    if is_main and rows.boundaries:
        _draw_side_labels(canvas, state, table)
    is_asked = bool(rows.boundaries or state.subject.entries)
    is_tight = not table.density.gap or any(column.is_shrunk for column in table.columns)
    is_crowded = rows.pitch != TALL and is_tight
    for section, side in zip(rows.sections, groups_of(state.view), strict=False):
        if state.asks_prediction:  # a remark could answer the question
            break
        if section.free and (is_asked or (is_main and not is_crowded)):
            servers = [state.view.servers[server] for server in side]
            remark = remark_on(state.shown, servers, state.subject)
            if remark is not None and (is_asked or _is_telling(remark, state.view.term)):
                _draw_remark(canvas, state, table, section, remark)
    if rows.sections:
        _draw_legend(canvas, state, table, rows.sections[-1].free)


def _is_telling(remark: Remark, term: int) -> bool:
    """Return whether the entry is neither committed nor merely waiting for replies in flight."""
    return remark.status == "on a minority" or (
        remark.status == "on a majority" and remark.term < term
    )


def _draw_side_labels(canvas: Canvas, state: ScreenState, table: LogTable) -> None:
    """Label the sides on their boundaries, because no cluster is in view to do so."""
    sides, palette = sides_of(state.view), state.palette
    for place, y in enumerate(table.rows.boundaries):
        x = 0
        for arrow, side in (("▲", sides[place]), ("▼", sides[place + 1]))[place > 0 :]:
            if label := fitting(side.labels, canvas.width // 2 - 6):
                style = palette.style("success" if side.is_majority else "error", bold=True)
                x = canvas.text(x, y, f" {arrow} {label} ", style)


def _draw_remark(
    canvas: Canvas, state: ScreenState, table: LogTable, section: Section, remark: Remark
) -> None:
    """Draw a remark below its column, with a pointer to it if there is room."""
    column = next((one for one in table.columns if one.log_index == remark.log_index), None)
    if column is None:
        return
    inks = {"committed": "success", "on a minority": "error"}
    ink = inks.get(remark.status, state.palette.colours(remark.term).full)
    style = state.palette.style(ink, bold=True)
    lines = [y for y in section.free[:2] if _is_blank(canvas, y, 0, canvas.width)]
    if not lines:
        return
    text, y, middle = fitting(remark.wordings, canvas.width), lines[-1], column.middle
    if len(lines) > 1:
        canvas.text(middle, lines[0], "▲", style)
    elif middle + len(text) + 2 <= canvas.width:
        canvas.text(middle, y, f"▲ {text}", style)
        return
    elif middle > len(text):
        canvas.text(middle - len(text) - 1, y, f"{text} ▲", style)
        return
    canvas.text(max(min(middle - len(text) // 2, canvas.width - len(text)), 0), y, text, style)


def _draw_legend(canvas: Canvas, state: ScreenState, table: LogTable, free: Sequence[int]) -> None:
    """Draw as much of the legend as fits on a free line that does not touch a row."""
    palette, term = state.palette, state.view.term
    bracket = palette.term(term, bold=True)
    fill = palette.style("background", on="rv-dim")  # a term's colour would single out that term
    pending = [(" [", bracket), ("not yet", palette.text), ("]", bracket)]
    if table.rows.pitch == TALL:
        pending = [("  outlined: not yet", palette.dim)]
    known = [(" known committed ", fill), *pending]
    terms = [(f"  t{max(term, 1)}", palette.strong), (f" = term {max(term, 1)}", palette.dim)]
    lines = sorted(free[1:4], key=lambda y: not _is_blank(canvas, y - 1, 0, canvas.width))
    for spans in (known + terms, known, [(" committed ", fill), *pending]):
        width = sum(len(text) for text, _ in spans)
        x = canvas.width - width - 1 if table.head.kind != "name" else 1
        for y in lines if 0 < x <= canvas.width - width else ():
            if _is_blank(canvas, y, max(x - 2, 0), canvas.width):
                canvas.spans(x, y, spans)
                return


def _is_blank(canvas: Canvas, y: int, start: int, end: int) -> bool:
    return not canvas.read(y, start, end).strip()
