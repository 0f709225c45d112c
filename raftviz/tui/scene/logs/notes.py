"""Draws what stands between and below the rows: boundaries, remarks, commands and the legend."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from raft.core.messages import Entry
from raftviz.tui.draw.canvas import Canvas, Piece, width_of, width_of_pieces
from raftviz.tui.scene.logs.labels import entry_text, labels_of, text_width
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
    if is_main and rows.boundaries and "sides" not in state.hidden:
        _draw_side_labels(canvas, state, table)
    is_asked = bool(rows.boundaries or state.subject.entries)
    is_tight = not table.density.gap or any(column.is_shrunk for column in table.columns)
    is_crowded = rows.pitch != TALL and is_tight
    for section, side in zip(rows.sections, groups_of(state.view), strict=False):
        if state.asks_prediction or "commit" in state.hidden:  # a remark would say too much
            break
        if is_asked or (is_main and not is_crowded):
            servers = [state.view.servers[server] for server in side]
            remark = remark_on(state.shown, servers, state.subject)
            if remark is not None and (is_asked or _is_telling(remark, state.view.term)):
                _draw_remark(canvas, state, table, section, remark)
    for section in rows.sections:
        _draw_commands(canvas, state, table, section)
    if rows.sections and state.hidden.isdisjoint(("commit", "terms")):
        _draw_legend(canvas, state, table, rows.sections[-1].free)


def _is_telling(remark: Remark, term: int) -> bool:
    """Return whether the entry is neither committed nor merely waiting for replies in flight."""
    return remark.status == "on a minority" or (remark.status != "committed" and remark.term < term)


def _draw_commands(canvas: Canvas, state: ScreenState, table: LogTable, section: Section) -> None:
    """Spell out the two newest entries of a side, or the subject, if their cells are shrunk."""
    blank = [y for y in section.free if canvas.is_free(0, y, canvas.width)]
    lines = section.above or blank[:1]
    if not lines or not section.rows or state.subject.labels:  # a figure shows only terms
        return
    logs = (row.server for row in section.rows)
    author = max(logs, key=lambda one: (one.alive, one.last_term, one.last_index))
    held = [(one, entry) for one in table.columns if (entry := author.entry(one.log_index))]
    held.sort(key=lambda pair: state.subject.has_entry(author.id, pair[0].log_index))
    named = sorted(pair for pair in held[-2:] if pair[0].is_shrunk)
    if not named:
        return
    palette, entries = state.palette, [entry for _, entry in named]
    room = named[0][0].middle - 2
    if len(lines) < len(named) or room < canvas.width // 2:  # a list needs no room for pointers
        titles = [f" {column.log_index}:" for column, _ in named]
        labels = _labels(entries, (canvas.width - len("".join(titles))) // len(named))
        pieces: list[Piece] = []
        for title, entry in zip(titles, entries, strict=True):
            pieces += (title, palette.dim), (labels[entry], palette.term(entry.term))
        canvas.spans(max(named[-1][0].right - width_of_pieces(pieces), 0), lines[0], pieces)
        return
    labels = _labels(entries, room)
    for y, (column, entry) in zip(lines, named, strict=False):
        for passed in range(lines[0], y + 1):
            canvas.text(column.middle, passed, "╯" if passed == y else "│", palette.faint)
        x = column.middle - 1 - width_of(labels[entry])
        canvas.text(x, y, labels[entry], palette.term(entry.term))


def _labels(entries: Sequence[Entry], limit: int) -> dict[Entry, str]:
    """Return the labels of some entries, abbreviated only if one would not fit."""
    is_long = any(text_width(entry_text(entry, False), limit + 1) > limit for entry in entries)
    return labels_of(entries, max(limit, 3), brief=is_long)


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
    if (column := table.column(remark.log_index)) is None:
        return
    inks = {"committed": "success", "on a minority": "error"}
    ink = inks.get(remark.status, state.palette.colours(remark.term).full)
    style = state.palette.style(ink, bold=True)
    lines = [y for y in section.free[:2] if canvas.is_free(0, y, canvas.width)]
    if not section.free and section.free.stop in table.rows.boundaries and not table.machine_width:
        lines = [section.free.stop]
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
    """Draw a sample of each kind of cell with its meaning, on free lines at the bottom."""
    palette, term = state.palette, max(state.view.term, 1)
    fill = palette.style("background", on="rv-dim")  # a term's colour would single out that term
    dim, outline = palette.dim, f"│t{term}│" if table.rows.pitch == TALL else f"[t{term}]"
    known = [(f" t{term} ", fill), (" known committed", dim)]
    pending = [(outline, palette.strong), (" not known yet", dim)]
    both = [*known, ("  ", dim), *pending]
    terms = [(f"  t{term}", palette.strong), (f" = term {term}", dim)]
    for legend in ([both + terms], [both], [known, pending]):
        width = max(map(width_of_pieces, legend))
        x = canvas.width - width - 1 if table.head.kind != "name" else 1
        left = max(x - 2, 0)
        lines = [y for y in free[:4] if canvas.is_free(left, y, canvas.width - left)]
        lines = lines[len(lines) > len(legend) :]  # a gap after the rows, if there is room
        if 0 < x <= canvas.width - width and len(lines) >= len(legend):
            for y, pieces in zip(lines, legend, strict=False):
                canvas.spans(x, y, pieces)
            return
