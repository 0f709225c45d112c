"""Draws the table of logs: its header, its rows and its numbers."""

from __future__ import annotations

from collections.abc import Mapping

from raft.core.messages import Entry
from raft.core.words import entries_text
from raftviz.script.subject import NO_SUBJECT
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.scene.boundary import draw_dashes
from raftviz.tui.scene.logs.appends import draw_appends
from raftviz.tui.scene.logs.cells import Cell, CellSlot, draw_cell
from raftviz.tui.scene.logs.columns import SNAPSHOT, Column, elisions
from raftviz.tui.scene.logs.heads import draw_head
from raftviz.tui.scene.logs.labels import labels_of
from raftviz.tui.scene.logs.machines import draw_machines
from raftviz.tui.scene.logs.notes import draw_notes, fitting
from raftviz.tui.scene.logs.remarks import is_filled
from raftviz.tui.scene.logs.rows import TALL, LogRow
from raftviz.tui.scene.logs.table import NUMBER_GAP, LogTable
from raftviz.tui.state.screen import ScreenState

NO_NUMBER = "–"
_BAND = "panel"
"""The background of a column that is the subject."""


def draw_table(
    canvas: Canvas, state: ScreenState, table: LogTable, *, is_main: bool, left: int = 0
) -> None:
    """Draw a table that was arranged for ``canvas``, which begins at screen column ``left``."""
    for y in table.rows.boundaries:
        draw_dashes(canvas, y, state.palette, phase=left)
    _Painter(canvas, state, table).draw()
    if "state" not in state.hidden:
        draw_machines(canvas, state, table)
    if is_main and state.hidden.isdisjoint(("rpcs", "terms")):
        draw_appends(canvas, state, table)
    draw_notes(canvas, state, table, is_main=is_main)


def labels_in(table: LogTable) -> Mapping[Entry, str]:
    """Return the label of each entry whose value the table shows."""
    whole = (column.log_index for column in table.columns if not column.is_shrunk)
    entries = {entry for index in whole for entry in table.logs.entries_at(index)}
    return labels_of(entries, table.density.limit, table.density.brief)


class _Painter:
    """Draws one frame of the table."""

    def __init__(self, canvas: Canvas, state: ScreenState, table: LogTable) -> None:
        self._canvas, self._state, self._table = canvas, state, table
        self._palette = state.palette
        self._labels = labels_in(table)
        self._numbers = () if "commit" in state.hidden else table.numbers
        self._pointed = {index for _, index in state.subject.entries}
        is_tall = table.rows.pitch == TALL
        self._marked = state.subject or (state.caption.subject if is_tall else NO_SUBJECT)
        """The highlighted cells. A caption changes often, so it only thickens tall outlines."""

    def draw(self) -> None:
        rows = self._table.rows.shown
        for column in self._table.columns:
            if rows and column.log_index in self._pointed:
                for y in range(rows[-1].y + 1 + (self._table.rows.pitch == TALL)):
                    self._canvas.paint(y, column.x, column.right, self._palette.fill_panel)
        self._draw_header()
        for row in rows:
            draw_head(self._canvas, self._state, self._table, row)
            self._draw_snapshot(row)
            self._draw_entries(row)
            self._draw_end(row)
            self._draw_numbers(row)

    def _draw_header(self) -> None:
        canvas, palette, table = self._canvas, self._palette, self._table
        columns = table.columns
        x = max(table.head.width - len("index "), 1) if table.head.kind != "name" else 1
        canvas.text(x, 0, "index", palette.dim)
        for column in columns:
            text = str(column.log_index)
            is_subject = column.log_index in self._pointed
            if is_subject:
                text = text.center(min(len(text) + 2, column.width))
            style = palette.fill_ask if is_subject else palette.strong
            spare = column.width - len(text)
            canvas.text(column.x + (spare // 2 or spare), 0, text, style)
        if columns and columns[0].log_index > table.logs.oldest:
            canvas.text(x - 1, 0, "◄", palette.key)
        if columns and columns[-1].log_index < table.logs.newest:
            canvas.text(min(columns[-1].right, table.right - 1), 0, "►", palette.key)
        for _, x in elisions(columns):
            canvas.text(x, 0, "…", palette.key)
        x = table.right
        for title, width in self._numbers:
            x = canvas.text(x + NUMBER_GAP, 0, title.rjust(width), palette.dim)

    # --- A row -------------------------------------------------------------------------------

    def _slot(self, row: LogRow, column: Column) -> CellSlot:
        ground = _BAND if column.log_index in self._pointed else "background"
        is_tall, touches = self._table.rows.pitch == TALL, not self._table.density.gap
        return CellSlot(column.x, row.y, column.width, is_tall, touches, ground)

    def _draw_entries(self, row: LogRow) -> None:
        server, state = row.server, self._state
        for column in self._table.columns:
            if (entry := server.entry(column.log_index)) is None:
                continue
            filled = is_filled(state.shown, server, column.log_index, entry.term)
            filled |= "commit" in state.hidden
            # An outline means "not yet", so the caption never puts one around a committed entry.
            marked = state.subject if filled else self._marked
            cell = Cell(
                entry.term,
                self._table.density.title(entry.term, column.is_shrunk),
                "" if column.is_shrunk else self._labels[entry],
                is_filled=filled,
                is_faded=not server.alive,
                is_subject=marked.has_entry(server.id, column.log_index),
            )
            if "terms" in state.hidden:
                cell = cell._replace(title=cell.value or "…", value="")
            draw_cell(self._canvas, self._palette, self._slot(row, column), cell)
        for index, x in elisions(self._table.columns):
            if server.first_index - 1 <= index <= server.last_index:
                self._canvas.text(x, row.y, "…", self._palette.dim)

    def _draw_snapshot(self, row: LogRow) -> None:
        """Draw one grey cell across the columns that the server has compacted."""
        server = row.server
        covered = [one for one in self._table.columns if one.log_index < server.first_index]
        if not covered:
            return
        slot = self._slot(row, covered[0])._replace(width=covered[-1].right - covered[0].x)
        last, term = server.snapshot or (server.first_index - 1, server.compacted.term_before)
        wordings = f"{SNAPSHOT} to index {last} (t{term})", f"{SNAPSHOT} to {last}", SNAPSHOT
        text = fitting((*wordings, "snap"), slot.width - 2)
        cell = Cell(0, text, "", is_filled=True, is_faded=not server.alive)
        draw_cell(self._canvas, self._palette, slot, cell)
        if not text:  # a shrunk column holds the word only without padding
            style = self._palette.style("foreground", on=self._palette.colours(0).committed)
            self._canvas.text(slot.x, slot.y, "snap".ljust(slot.width), style)

    def _draw_end(self, row: LogRow) -> None:
        """Say where a log ends if it has no cell in view."""
        server, table = row.server, self._table
        last, term = server.last_index, server.last_term
        if table.columns and last >= table.columns[0].log_index:
            return
        behind = table.logs.newest - last
        wordings = (
            f"◄ ends at index {last} (t{term}), {entries_text(behind)} behind",
            f"◄ ends at {last} (t{term}), {behind} behind",
            f"◄ ends at {last} (t{term})",
            f"◄ ends at {last}",
            f"◄ {last}",
        )
        x = table.head.width
        nothing = ("not reported", "?") if server.is_guessed else ("empty",)
        text = fitting(wordings if last else nothing, table.right - x)
        before, mark, after = text.partition(f"t{term}")
        dim, coloured = self._palette.dim, self._palette.term(term, bold=True)
        self._canvas.spans(x, row.y, ((before, dim), (mark, coloured), (after, dim)))

    def _draw_numbers(self, row: LogRow) -> None:
        """Draw commitIndex, and the record that the leader of the highest term keeps."""
        server, palette, view = row.server, self._palette, self._state.view
        known = view.servers[view.leader].progress.get(server.id) if view.leader else None
        commit = str(server.commit_index) if server.alive and not server.is_guessed else NO_NUMBER
        commit += "?" * (server.is_log_guessed and server.alive)
        numbers = [(commit, palette.strong if server.progress else palette.text)]
        if known is not None:
            reached = self._pointed and known.match_index >= min(self._pointed)
            numbers.append((str(known.match_index), palette.strong if reached else palette.text))
            numbers.append((str(known.next_index), palette.text))
        numbers += [(NO_NUMBER, palette.dim)] * 2
        x = self._table.right
        for (_, width), (text, style) in zip(self._numbers, numbers, strict=False):
            style = palette.dim if text == NO_NUMBER else style
            x = self._canvas.text(x + NUMBER_GAP, row.y, text.rjust(width), style)
