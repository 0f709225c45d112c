"""Draws the table of logs: its indexes, entries and numbers, and then all that fits."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import groupby, pairwise
from typing import NamedTuple

from rich.style import Style

from raft.core.messages import Entry
from raft.core.words import entries_text
from raftviz.model.screen_parts import LogMark, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.picture.cells.boundary import draw_dashes
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.bars import bar_of, folded_indexes
from raftviz.picture.cells.logs.boxes import draw_boxed_cell
from raftviz.picture.cells.logs.cells import NO_ENTRY, Cell, CellSlot, draw_cell
from raftviz.picture.cells.logs.columns import Column
from raftviz.picture.cells.logs.footer import draw_footer, draw_hidden_count
from raftviz.picture.cells.logs.heads import draw_head
from raftviz.picture.cells.logs.marks.drawing import draw_marks
from raftviz.picture.cells.logs.numbers import NUMBER_GAP
from raftviz.picture.cells.logs.rows import LogRow
from raftviz.picture.cells.logs.snapshots import GREY_TERM
from raftviz.picture.cells.logs.table import (
    COMMIT_MARK,
    GUTTER,
    LogTable,
    has_commit_below_name,
    shows_numbers,
)
from raftviz.picture.cells.logs.words import Words
from raftviz.style.widths import Piece, first_that_fits, width_of
from raftviz.viewer.screen import ScreenState

_NO_NUMBER = "–"


def draw_table(
    canvas: Canvas,
    state: ScreenState,
    table: LogTable,
    left: int = 0,
    *,
    offers_enlarging: bool = False,
) -> None:
    """Draw a table that was arranged for ``canvas``, which begins at screen column ``left``.

    The parts that a lesson has not yet introduced (``state.lesson.hidden``) are left out.
    """
    draw_grid(canvas, state, table)
    if not state.division.is_healed:
        for y in table.rows.boundaries:
            draw_dashes(canvas, y, state.palette, phase=left)
    marks = draw_marks(canvas, state, table)
    if table.rows.hidden:
        draw_hidden_count(canvas, state.palette, table.rows.hidden, names_key=offers_enlarging)
    elif table.rows.sections:
        draw_footer(canvas, state, table, marks)


def draw_grid(canvas: Canvas, state: ScreenState, table: LogTable) -> None:
    """Draw the indexes and the rows. Nothing that is drawn later covers them."""
    _Grid(canvas, state, table).draw()


def _end_wordings(
    server: ServerView, newest: int, first_shown: int, *, shows_term: bool
) -> Sequence[str]:
    """Return ways to say where a log ends, longest first. The longest log ends at ``newest``."""
    last = server.log.last_index
    if last == 0:
        return ("not reported", "?") if server.is_guessed else ("empty",)
    if last < first_shown:
        return f"ends before index {first_shown}", "–"
    term = f" (t{server.log.last_term})" if shows_term else ""
    behind = newest - last
    return (
        f"◄ ends at index {last}{term}, {entries_text(behind)} behind",
        f"◄ ends at {last}{term}, {behind} behind",
        f"◄ ends at {last}{term}",
        f"◄ ends at {last}",
        f"◄ {last}",
    )


class _ShownEntry(NamedTuple):
    """An entry in view, with all that its server adds to its look."""

    column: Column
    entry: Entry
    is_filled: bool
    is_faded: bool
    is_subject: bool
    is_synced: bool
    brackets: str = "[]"

    @property
    def is_bracketed(self) -> bool:
        return self.is_synced and not self.is_filled


def _with_shared_brackets(entries: Sequence[_ShownEntry]) -> list[_ShownEntry]:
    """Return a row's entries with one pair of brackets around the tail, as in ``[t1 t1 t4]``."""
    tail = [position for position, shown in enumerate(entries) if shown.is_bracketed]
    shared = list(entries)
    for position in tail:
        left = "[" if position == tail[0] else " "
        right = "]" if position == tail[-1] else " "
        shared[position] = entries[position]._replace(brackets=left + right)
    return shared


class _Grid:
    """Draws the indexes and the rows of one frame of the table."""

    def __init__(self, canvas: Canvas, state: ScreenState, table: LogTable) -> None:
        self._canvas = canvas
        self._state = state
        self._table = table
        self._palette = state.palette
        self._form = table.form
        self._index_y = table.rows.index_y
        self._shows_terms = ScreenPart.TERMS not in state.lesson.hidden
        self._numbers = table.numbers if shows_numbers(state) else ()
        self._touch = table.has_touching_columns
        self._words = Words(state, table)
        self._drawn_at: dict[_ShownEntry, int] = {}
        """The line on which each different cell was first drawn."""

    def draw(self) -> None:
        self._draw_bands()
        self._draw_indexes()
        for row in self._table.rows.shown:
            draw_head(self._canvas, self._state, self._table, row)
            self._draw_log(row)
            self._draw_numbers(row)

    def _draw_cell(self, slot: CellSlot, cell: Cell) -> None:
        canvas = self._canvas.verbatim()
        if self._form.is_boxed:
            draw_boxed_cell(canvas, self._palette, self._form, slot, cell)
        else:
            draw_cell(canvas, self._palette, slot, cell)

    def _draw_centred(self, column: Column, y: int, text: str, style: Style) -> None:
        x = column.x + (column.width - width_of(text)) // 2
        self._canvas.verbatim().text(x, y, text, style)

    def _draw_bands(self) -> None:
        """Shade each highlighted column, from its index down to the last row."""
        bottom = max((row.y for row in self._table.rows.shown), default=self._index_y)
        for column in self._table.columns:
            if column.log_index in self._table.logs.subject:
                for y in range(self._index_y, bottom + self._table.entry_lines):
                    self._canvas.paint(y, column.x, column.right, self._palette.fill_panel)

    # --- The header ------------------------------------------------------------------------------

    def _draw_indexes(self) -> None:
        """Draw the index of each column, and the titles of the numbers."""
        table = self._table
        title_x = max(table.head.right - len("index "), GUTTER)
        self._canvas.text(title_x, self._index_y, "index", self._palette.dim)
        for column in table.columns:
            self._draw_index(column)
        if table.spare is not None:
            index = str(table.spare.log_index)
            self._draw_centred(table.spare, self._index_y, index, self._palette.faint)
        self._mark_missing_columns(title_x)
        titles = {mark: (title, self._palette.dim) for mark, title in self._numbers}
        self._draw_in_number_columns(self._index_y, titles)

    def _draw_index(self, column: Column) -> None:
        """Draw a column's index, with a blank before it; as a badge if it is highlighted."""
        text = str(column.log_index)
        if column.log_index == self._table.logs.folded:
            text = folded_indexes(column)
        style = self._palette.strong
        if column.log_index in self._table.logs.subject:
            text = first_that_fits((f" {text} ", text), column.width)
            style = self._palette.fill_ask
        if self._form.is_boxed:
            self._canvas.paint(self._index_y, column.x, column.right, style)
            self._draw_centred(column, self._index_y, text, style)
        else:
            indent = (column.width - len(text) + 1) // 2
            self._canvas.text(column.x + indent, self._index_y, text, style)

    def _mark_missing_columns(self, title_x: int) -> None:
        """Mark where indexes are left out: before, between or after the columns."""
        columns = self._table.columns
        style = self._palette.key
        if columns and columns[0].log_index > self._table.logs.oldest:
            self._canvas.text(title_x - 1, self._index_y, "◄", style)
        if columns and columns[-1].log_index < self._table.logs.newest:
            x = min(columns[-1].right, self._canvas.width - 1)
            if self._canvas.is_free(x, self._index_y, 1):
                self._canvas.text(x, self._index_y, "►", style)
        for before, after in pairwise(columns):
            if after.log_index > before.log_index + 1:
                self._canvas.text(before.right, self._index_y, "…", style)

    # --- The entries of a row --------------------------------------------------------------------

    def _command(self, column: Column, entry: Entry) -> str:
        around = self._form.width_around_command(self._state, entry.term)
        return self._words.of(column.log_index, entry, column.width - around)

    def _draw_log(self, row: LogRow) -> None:
        """Draw a row's snapshot, its entries, and a dot for each entry that it lacks."""
        log = row.server.log
        columns = self._table.columns
        if not self._table.has_slots(row.server):
            self._draw_end(row)
            return
        self._draw_snapshot(row)
        self._draw_entries(row)
        held = range(log.first_index, log.last_index + 1)
        for column in columns:
            if column.log_index in held:
                continue
            if column.log_index > log.last_index:
                style = self._palette.style("rv-dim", on=self._table.background(column))
                wordings = ("empty", NO_ENTRY) if column.log_index == 1 else (NO_ENTRY,)
                text = first_that_fits(wordings, column.width)
                self._draw_centred(column, row.y + self._form.middle, text, style)
            elif self._table.logs.recalls and (compacted := log.known_entry(column.log_index)):
                command = self._command(column, compacted)
                below_snapshot = row.y + max(self._form.lines - 1, 1)
                self._draw_centred(column, below_snapshot, command, self._palette.dim)

    def _slot(self, row: LogRow, column: Column) -> CellSlot:
        """Return the place of the cell where a row and a column cross."""
        return CellSlot(
            x=column.x,
            y=row.y,
            width=column.width,
            touches=self._touch,
            background=self._table.background(column),
            is_stacked=self._table.is_stacked and self._table.shows_commands,
        )

    def _entries_of(self, server: ServerView) -> list[_ShownEntry]:
        """Return a server's entries that have a column."""
        state = self._state
        of_lesson = state.lesson.subject
        of_uncommitted = of_lesson
        if not of_lesson and self._table.is_main and not state.omits_caption:
            of_uncommitted = state.caption.subject  # it changes too often for a small panel
        synced_index = server.synced_index
        entries = []
        for column in self._table.columns:
            index = column.log_index
            entry = server.log.entry(index)
            if entry is None:
                continue
            is_filled = state.shows_as_committed(server, index, entry.term)
            subject = of_lesson if is_filled else of_uncommitted
            shown = _ShownEntry(
                column=column,
                entry=entry,
                is_filled=is_filled,
                is_faded=not server.process.alive,
                is_subject=subject.has_entry(server.id, index),
                is_synced=index <= synced_index,
            )
            entries.append(shown)
        if self._form.shows_commands or self._form.is_boxed:
            return entries
        return _with_shared_brackets(entries)

    def _draw_entries(self, row: LogRow) -> None:
        """Draw a row's entries. Most equal one above them, and copying that is much faster."""
        for source_y, group in groupby(self._entries_of(row.server), key=self._drawn_at.get):
            entries = list(group)
            if source_y is None:
                for shown in entries:
                    self._draw_entry(row, shown)
                    self._drawn_at[shown] = row.y
                continue
            left = entries[0].column.x
            right = entries[-1].column.right
            for line in range(self._table.entry_lines):
                self._canvas.repeat_row(source_y + line, row.y + line, left, right)

    def _draw_entry(self, row: LogRow, shown: _ShownEntry) -> None:
        """Draw an entry's cell. Until a lesson introduces terms, the command takes their place."""
        column = shown.column
        entry = shown.entry
        title = f"t{entry.term}"
        if len(f"[{title}]") > column.width:
            title = str(entry.term)
        command = self._command(column, entry)
        if not self._shows_terms:
            title = command or "…"
            command = ""
        cell = Cell(
            entry.term,
            title,
            command,
            is_filled=shown.is_filled,
            is_faded=shown.is_faded,
            is_subject=shown.is_subject,
            is_synced=shown.is_synced,
            is_titled_by_term=self._shows_terms,
            brackets=shown.brackets,
        )
        self._draw_cell(self._slot(row, column), cell)

    def _draw_snapshot(self, row: LogRow) -> None:
        """Draw one grey cell across the columns that the server has compacted."""
        bar = bar_of(self._state, self._table, row.server)
        if bar is None:
            return
        cell = Cell(
            GREY_TERM,
            title=bar.text.name,
            command=bar.text.detail,
            is_filled=True,
            is_faded=not row.server.process.alive,
            is_synced=bar.is_synced,
        )
        slot = self._slot(row, bar.first_column)._replace(
            width=bar.width, touches=bar.has_edges, is_stacked=bar.has_second_line
        )
        self._draw_cell(slot, cell)

    def _draw_end(self, row: LogRow) -> None:
        """Say where a log ends if it ends before the first column. Its last term is in colour."""
        server = row.server
        table = self._table
        first_shown = self._state.lesson.example.first_index
        wordings = _end_wordings(
            server, table.logs.newest, first_shown, shows_term=self._shows_terms
        )
        text = first_that_fits(wordings, table.right - table.head.right)
        before, term, after = text.partition(f"t{server.log.last_term}")
        pieces = (
            (before, self._palette.dim),
            (term, self._palette.term(server.log.last_term, bold=True)),
            (after, self._palette.dim),
        )
        self._canvas.spans(table.head.right, row.y + self._form.middle, pieces)

    # --- The numbers of a row --------------------------------------------------------------------

    def _draw_in_number_columns(self, y: int, pieces: Mapping[LogMark, Piece]) -> None:
        """Draw each text whose mark has a column of numbers."""
        right = self._table.right
        for mark, title in self._numbers:
            text, style = pieces[mark]
            right += NUMBER_GAP + len(title)
            self._canvas.text(right - len(text), y, text, style)

    def _draw_numbers(self, row: LogRow) -> None:
        """Draw a row's commitIndex, matchIndex and nextIndex."""
        server = row.server
        commit_index, style = self._commit_index(server)
        if self._numbers:
            match_index, next_index = self._progress(server)
            numbers = {
                LogMark.COMMIT_INDEX: (commit_index, style),
                LogMark.MATCH_INDEX: match_index,
                LogMark.NEXT_INDEX: next_index,
            }
            self._draw_in_number_columns(row.y + self._form.middle, numbers)
        elif has_commit_below_name(self._state, self._table, server):
            text = COMMIT_MARK + commit_index
            self._canvas.text(self._table.head.x, row.y + 1, text, self._palette.dim)

    def _commit_index(self, server: ServerView) -> Piece:
        """Return a server's commitIndex: bold for a leader, and with ``?`` if it is a guess.

        A dash stands for it if the server is down, or if its program reports no state.
        """
        if not server.process.alive:
            return _NO_NUMBER, self._palette.dim
        text = _NO_NUMBER if server.is_guessed else str(server.commit_index)
        if server.log.is_guessed:
            text += "?"
        if text == _NO_NUMBER:
            return text, self._palette.dim
        has_followers = bool(server.progress)
        return text, self._palette.strong if has_followers else self._palette.text

    def _progress(self, server: ServerView) -> tuple[Piece, Piece]:
        """Return the matchIndex and the nextIndex that the newest leader keeps for a server.

        matchIndex is bold once it has reached the first highlighted index.
        """
        view = self._state.view
        palette = self._palette
        progress = view.servers[view.leader].progress.get(server.id) if view.leader else None
        if progress is None:
            return (_NO_NUMBER, palette.dim), (_NO_NUMBER, palette.dim)
        has_reached = any(progress.match_index >= index for index in self._table.logs.subject)
        match_style = palette.strong if has_reached else palette.text
        return (str(progress.match_index), match_style), (str(progress.next_index), palette.text)
