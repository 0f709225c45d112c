"""Draws the table of logs: its indexes, commands, entries and numbers, and then all that fits."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from rich.style import Style

from raft.core.messages import Entry, Index
from raft.core.words import entries_text
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.tui.draw.canvas import Canvas, Piece, first_that_fits, width_of
from raftviz.tui.scene.boundary import draw_dashes
from raftviz.tui.scene.logs.cells import Cell, CellSlot, draw_cell
from raftviz.tui.scene.logs.columns import Column
from raftviz.tui.scene.logs.footer import draw_footer
from raftviz.tui.scene.logs.heads import draw_head
from raftviz.tui.scene.logs.labels import labels_of, on_two_lines
from raftviz.tui.scene.logs.marks.drawing import draw_marks
from raftviz.tui.scene.logs.rows import DENSE, INDEX_Y, LogRow
from raftviz.tui.scene.logs.table import GUTTER, NUMBER_GAP, Commands, LogTable
from raftviz.tui.state.screen import ScreenState

_NO_NUMBER = "–"
_NO_ENTRY = "·"
_BAND = "panel"
"""The background colour of a highlighted column."""
_GREY_TERM = 0
"""The term whose colours are grey."""


def draw_table(canvas: Canvas, state: ScreenState, table: LogTable, left: int = 0) -> None:
    """Draw a table that was arranged for ``canvas``, which begins at screen column ``left``.

    The parts that a lesson has not yet introduced (``state.lesson.hidden``) are left out.
    """
    draw_grid(canvas, state, table)
    for y in table.rows.boundaries:
        draw_dashes(canvas, y, state.palette, phase=left)
    marks = draw_marks(canvas, state, table)
    draw_footer(canvas, state, table, marks)


def draw_grid(canvas: Canvas, state: ScreenState, table: LogTable) -> None:
    """Draw the indexes, the commands and the rows. Nothing that is drawn later covers them."""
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


def _snapshot_wordings(server: ServerView, *, shows_term: bool) -> Sequence[str]:
    """Return ways to name the snapshot that replaced a server's first entries, longest first."""
    if server.log.snapshot is not None:
        last_index, last_term = server.log.snapshot
    else:
        last_index = Index(server.log.first_index - 1)
        last_term = server.log.compacted.term_before
    term = f" (t{last_term})" if shows_term else ""
    return (
        f"snapshot to index {last_index}{term}",
        f"snapshot to {last_index}",
        f"snap to {last_index}",
        "snapshot",
        "snap",
        "s",
    )


class _Grid:
    """Draws the indexes, the commands and the rows of one frame of the table."""

    def __init__(self, canvas: Canvas, state: ScreenState, table: LogTable) -> None:
        self._canvas = canvas
        self._state = state
        self._table = table
        self._palette = state.palette
        self._shows_terms = ScreenPart.TERMS not in state.lesson.hidden
        explains_numbers = (
            ScreenPart.COMMIT not in state.lesson.hidden and not state.lesson.is_touring
        )
        self._number_titles = table.numbers if explains_numbers else ()
        self._touch = any(before.right == after.x for before, after in pairwise(table.columns))
        """Whether the columns have no gaps."""
        self._entries = table.entries()
        self._common = {column: self._common_entry(column) for column in table.columns}
        """For each column whose command stands above it, an entry with that command."""
        self._own_labels = self._label_own_commands()

    def draw(self) -> None:
        self._draw_bands()
        self._draw_indexes()
        self._draw_common_commands()
        for row in self._table.rows.shown:
            draw_head(self._canvas, self._state, self._table, row)
            self._draw_log(row)
            self._draw_numbers(row)

    def _background(self, column: Column) -> str:
        return _BAND if column.log_index in self._table.logs.subject else "background"

    def _draw_centred(self, column: Column, y: int, text: str, style: Style) -> None:
        x = column.x + (column.width - width_of(text)) // 2
        self._canvas.verbatim().text(x, y, text, style)

    def _draw_bands(self) -> None:
        """Shade each highlighted column, from its index down to the last row."""
        bottom = max((row.y for row in self._table.rows.shown), default=INDEX_Y)
        for column in self._table.columns:
            if column.log_index in self._table.logs.subject:
                for y in range(INDEX_Y, bottom + 1):
                    self._canvas.paint(y, column.x, column.right, self._palette.fill_panel)

    # --- The header ------------------------------------------------------------------------------

    def _draw_indexes(self) -> None:
        """Draw the index of each column, and the titles of the numbers."""
        table = self._table
        title_x = max(table.head.right - len("index "), GUTTER)
        self._canvas.text(title_x, INDEX_Y, "index", self._palette.dim)
        for column in table.columns:
            self._draw_index(column)
        self._mark_missing_columns(title_x)
        titles = [(title, self._palette.dim) for title in self._number_titles]
        self._draw_in_number_columns(INDEX_Y, titles)

    def _draw_index(self, column: Column) -> None:
        """Draw a column's index, with a blank before it; as a badge if it is highlighted."""
        text = str(column.log_index)
        style = self._palette.strong
        if column.log_index in self._table.logs.subject:
            text = first_that_fits((f" {text} ", text), column.width)
            style = self._palette.fill_ask
        indent = (column.width - len(text) + 1) // 2
        self._canvas.text(column.x + indent, INDEX_Y, text, style)

    def _mark_missing_columns(self, title_x: int) -> None:
        """Mark where indexes are left out: before, between or after the columns."""
        columns = self._table.columns
        style = self._palette.key
        if columns and columns[0].log_index > self._table.logs.oldest:
            self._canvas.text(title_x - 1, INDEX_Y, "◄", style)
        if columns and columns[-1].log_index < self._table.logs.newest:
            x = min(columns[-1].right, self._canvas.width - 1)
            if self._canvas.is_free(x, INDEX_Y, 1):
                self._canvas.text(x, INDEX_Y, "►", style)
        for before, after in pairwise(columns):
            if after.log_index > before.log_index + 1:
                self._canvas.text(before.right, INDEX_Y, "…", style)

    # --- Commands --------------------------------------------------------------------------------

    def _common_entry(self, column: Column) -> Entry | None:
        """Return one of a column's entries if their command stands above it, or else None."""
        entries = self._table.logs.entries_at(column.log_index)
        commands = {(entry.kind, entry.data) for entry in entries}
        conflict = self._table.logs.conflict
        is_agreed = len(commands) == 1 and (conflict is None or column.log_index < conflict)
        return next(iter(entries)) if is_agreed and self._table.commands is Commands.ABOVE else None

    def _draw_common_commands(self) -> None:
        """Draw below each index the command on which the logs agree, on up to two lines.

        A rule separates two commands that would read as one.
        """
        table = self._table
        if table.commands is not Commands.ABOVE or not table.columns:
            return
        width = table.columns[0].width
        labels = labels_of(self._entries, limit=width * table.rows.command_lines)
        for column, entry in self._common.items():
            if entry is not None:
                style = self._palette.style("foreground", on=self._background(column))
                for y, line in enumerate(on_two_lines(labels[entry], width), start=INDEX_Y + 1):
                    self._draw_centred(column, y, line, style)
        for y in range(INDEX_Y + 1, INDEX_Y + 1 + table.rows.command_lines):
            for before, after in pairwise(table.columns):
                ends = before.right - 1, after.x
                if not any(self._canvas.is_free(x, y, 1) for x in ends):
                    self._canvas.text(before.right, y, "│", self._palette.faint)

    def _label_own_commands(self) -> dict[Entry, str]:
        """Return the command of each entry, cut to fit inside it or below it."""
        table = self._table
        if not self._entries or table.commands is Commands.NOWHERE or all(self._common.values()):
            return {}
        limit = table.columns[0].width
        if table.commands is Commands.INSIDE:
            newest_term = max(entry.term for entry in self._entries)
            limit -= len(f"[t{newest_term} ]" if self._shows_terms else "[]")
        return labels_of(self._entries, limit)

    # --- The entries of a row --------------------------------------------------------------------

    def _draw_log(self, row: LogRow) -> None:
        """Draw a row's snapshot, its entries, and a dot for each entry that it lacks."""
        log = row.server.log
        columns = self._table.columns
        if not columns or log.last_index < columns[0].log_index:
            self._draw_end(row)
            return
        self._draw_snapshot(row)
        for column in columns:
            entry = log.entry(column.log_index)
            if entry is not None:
                self._draw_entry(row, column, entry)
            elif column.log_index > log.last_index:
                style = self._palette.style("rv-dim", on=self._background(column))
                self._draw_centred(column, row.y, _NO_ENTRY, style)

    def _slot(self, row: LogRow, column: Column) -> CellSlot:
        """Return the place of the cell where a row and a column cross."""
        return CellSlot(column.x, row.y, column.width, self._touch, self._background(column))

    def _draw_entry(self, row: LogRow, column: Column, entry: Entry) -> None:
        """Draw an entry's cell. Until a lesson introduces terms, the command takes their place."""
        server = row.server
        index = column.log_index
        title = f"t{entry.term}"
        if len(f"[{title}]") > column.width:
            title = str(entry.term)
        command = "" if self._common[column] else self._own_labels.get(entry, "")
        if not self._shows_terms:
            title = command or "…"
            command = ""
        elif self._table.commands is Commands.ABOVE:
            self._draw_command_below(row, column, entry.term, command)
            command = ""
        is_filled = self._state.shows_as_committed(server, index, entry.term)
        subject = self._state.lesson.subject
        if not subject and not is_filled and self._table.is_main:
            subject = self._state.caption.subject  # it changes too often for a small panel
        cell = Cell(
            entry.term,
            title,
            command,
            is_filled=is_filled,
            is_faded=not server.process.alive,
            is_subject=subject.has_entry(server.id, index),
            is_synced=index <= server.synced_index,
        )
        draw_cell(self._canvas.verbatim(), self._palette, self._slot(row, column), cell)

    def _draw_command_below(self, row: LogRow, column: Column, term: int, command: str) -> None:
        """Draw a command in its entry's colour, which ties it to the row above it."""
        if command and self._table.rows.pitch != DENSE:
            colour = self._palette.colours(term).full if row.server.process.alive else "rv-dim"
            style = self._palette.style(colour, on=self._background(column), bold=True)
            self._draw_centred(column, row.y + 1, command, style)

    def _draw_snapshot(self, row: LogRow) -> None:
        """Draw one grey cell across the columns that the server has compacted."""
        server = row.server
        columns = self._table.columns
        compacted = [column for column in columns if column.log_index < server.log.first_index]
        if not compacted:
            return
        width = compacted[-1].right - compacted[0].x
        wordings = _snapshot_wordings(server, shows_term=self._shows_terms)
        cell = Cell(
            _GREY_TERM,
            title=first_that_fits(wordings, width - len("[]")),
            command="",
            is_filled=True,
            is_faded=not server.process.alive,
            is_synced=compacted[-1].log_index <= server.synced_index,
        )
        slot = self._slot(row, compacted[0])._replace(width=width)
        draw_cell(self._canvas, self._palette, slot, cell)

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
        self._canvas.spans(table.head.right, row.y, pieces)

    # --- The numbers of a row --------------------------------------------------------------------

    def _draw_in_number_columns(self, y: int, pieces: Sequence[Piece]) -> None:
        """Draw one text in each column of numbers, as far as there are columns."""
        right = self._table.right
        for title, (text, style) in zip(self._number_titles, pieces, strict=False):
            right += NUMBER_GAP + len(title)
            self._canvas.text(right - len(text), y, text, style)

    def _draw_numbers(self, row: LogRow) -> None:
        """Draw a row's commitIndex, matchIndex and nextIndex."""
        server = row.server
        self._draw_in_number_columns(row.y, [self._commit_index(server), *self._progress(server)])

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
