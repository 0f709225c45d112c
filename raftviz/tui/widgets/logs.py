"""The logs panel: one row per server and one cell per entry.

Committed entries are solid blocks in every log that holds them. Uncommitted entries have hatched
edges, and compacted ones are dots. Marks below a row show the server's commitIndex and lastApplied,
and the leader's matchIndex and nextIndex for it.

The panel tries to show every entry from the first conflict on. To do so it narrows the columns
until only the terms are left, as in the paper's figures.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from rich.style import Style
from textual import events
from textual.geometry import Offset

from raft.core.events import Role
from raft.core.messages import Entry, EntryKind
from raftviz.model.key_value import command_text
from raftviz.model.view import ServerView
from raftviz.tui.draw.canvas import Canvas, clip, width_of
from raftviz.tui.scene.servers import role_mark
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

NAME, NUMBERS, FEW_NUMBERS = 6, 17, 11
SPACIOUS = 60
WIDEST, NARROWEST, TERM_ONLY = 10, 7, 4
"""The widths, in cells, at which a log entry can be drawn.

They are the maximum, the minimum that still shows the command, and the width that shows only the
term.
"""
FEW = 6
"""The fewest log entries that must fit at full width. If fewer fit, entries are drawn narrow."""
COMMIT, APPLIED, MATCH, NEXT = "◆", "◇", "▲", "▷"
COMPACTED = "·"
OPEN = "▒"
"""The hatched character that is drawn at the edge of an uncommitted log entry."""


class Columns(NamedTuple):
    """The layout of the logs panel: ``shown`` columns, one per log index from ``first`` on."""

    first: int
    shown: int
    width: int
    """The width of a column, including the blank after it."""
    numbers: int
    """The cells reserved after the last column for commitIndex, matchIndex and nextIndex."""

    @property
    def places(self) -> list[tuple[int, int]]:
        """The index of each column, and where it begins."""
        return [(self.first + n, NAME + n * self.width) for n in range(self.shown)]


class LogsPanel(Panel):
    """The logs of all servers, from the newest entries back; arrow keys and the wheel scroll."""

    BORDER_TITLE = "logs"
    FADES = True

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self.back = 0
        """How many entries the view is scrolled back from the newest."""
        self.is_main = False
        """Whether the logs are the main picture, with cards as row heads and tall cells."""
        self.boundary_rows: Callable[[], tuple[int, ...]] = tuple
        """Returns the screen rows of the partition's boundaries in the panel beside this one."""

    def rows_wanted(self) -> int:
        """Return the content rows that show every log, with gaps between them."""
        return (4 if self.is_main else 2) * len(self.state.view.servers) + 1

    def scroll(self, entries: int) -> None:
        """Move to older (positive) or newer entries."""
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        hidden = self._longest - self._columns(*self.content_size).shown
        self.back = max(min(self.back + entries, hidden), 0)
        self.repaint()

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        self.scroll(1)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        self.scroll(-1)

    def clicked(self, at: Offset) -> None:
        """Select the server whose row it is."""
        servers = list(self.state.view.servers)
        row = (at.y - 1) // self._rows_each(self.content_size.height)
        if 0 <= row < len(servers):
            self.post_message(self.ServerClicked(servers[row]))

    # --- Drawing -----------------------------------------------------------------------------

    def _rows_each(self, height: int) -> int:
        """Return the rows per server: 2 if a row of index markers fits below each log, else 1."""
        return 2 if height >= 2 * len(self.state.view.servers) + 1 else 1

    def draw(self, canvas: Canvas) -> None:
        """Draw the indexes, the logs and the legend."""
        servers = list(self.state.view.servers.values())
        rows = self._rows_each(canvas.height)
        columns = self._columns(canvas.width, canvas.height)
        self._draw_index(canvas, columns)
        for row, server in enumerate(servers):
            y = 1 + row * rows
            self._draw_name(canvas, y, server)
            self._draw_entries(canvas, y, server, columns)
            if rows == 2:
                self._draw_marks(canvas, y + 1, server, columns)
            else:
                self._draw_numbers(canvas, y, server, columns.numbers)
        if canvas.height > len(servers) * rows + 1:
            self._draw_legend(canvas)

    @property
    def _longest(self) -> int:
        return max((server.last_index for server in self.state.view.servers.values()), default=0)

    def _columns(self, width: int, height: int) -> Columns:
        """Choose the visible entries and their width.

        If each server has only one row, its commitIndex, matchIndex and nextIndex need space too.
        """
        differing = self._longest + 1 - first_conflict(list(self.state.view.servers.values()))
        behind = (NUMBERS, FEW_NUMBERS)[width < SPACIOUS :]
        behind = behind if self._rows_each(height) == 1 else (0,)
        rooms = [width - NAME - numbers + 1 for numbers in behind]
        room, each = _fit(rooms, self._longest, differing)
        count = max(room // each, 1)
        first = max(self._longest - self.back - count, 0) + 1
        return Columns(first, count, each, width - NAME - room + 1)

    def _draw_index(self, canvas: Canvas, columns: Columns) -> None:
        palette = self.state.palette
        if columns.first > 1:
            canvas.text(NAME - 2, 0, "‹", palette.key)
        for index, x in columns.places:
            text = f"{index}"
            if len(text) < columns.width or index % 2:
                canvas.text(x, 0, text.center(columns.width - 1), palette.faint)
        if columns.first + columns.shown <= self._longest:
            canvas.text(NAME + columns.shown * columns.width - 1, 0, "›", palette.key)

    def _draw_name(self, canvas: Canvas, y: int, server: ServerView) -> None:
        palette = self.state.palette
        chosen = server.id == self.state.selected
        canvas.text(0, y, "▶" if chosen else " ", palette.key)
        style = palette.term(server.term, bold=True) if server.alive else palette.faint
        canvas.text(1, y, f"S{server.id} {role_mark(server).strip()}", style)

    def _draw_entries(self, canvas: Canvas, y: int, server: ServerView, columns: Columns) -> None:
        if server.last_index < columns.first > 1:
            where = f"ends at {server.last_index}" if server.last_index else "empty"
            canvas.text(NAME, y, where, self.state.palette.faint)
        for index, x in columns.places:
            if index < server.first_index:
                canvas.text(x, y, COMPACTED * (columns.width - 1), self.state.palette.faint)
                continue
            entry = server.entry(index)
            if entry is None:
                return
            committed = self.state.committed.has(index, entry.term)
            self._draw_cell(canvas, x, y, entry, committed, columns.width - 1)

    def _draw_cell(
        self, canvas: Canvas, x: int, y: int, entry: Entry, committed: bool, width: int
    ) -> None:
        palette = self.state.palette
        if width < NARROWEST - 1:
            text = f"{entry.term}".center(width - 2)
        else:
            text = f"{entry.term} {_command(entry)}"
        body = clip(text, width - 1)
        body += " " * (width - 1 - width_of(body))
        if committed:
            canvas.text(x, y, f" {body}", palette.fill_term(entry.term))
            return
        canvas.text(x + 1, y, body, palette.open_text(entry.term))
        canvas.text(x, y, OPEN, palette.open_term(entry.term))
        if body.endswith(" "):
            canvas.text(x + width - 1, y, OPEN, palette.open_term(entry.term))

    def _draw_marks(self, canvas: Canvas, y: int, server: ServerView, columns: Columns) -> None:
        """Mark commitIndex, lastApplied, matchIndex and nextIndex below a server's log."""
        for index, x in columns.places:
            marks = self._marks_at(server, index)
            x += 1
            for mark, word, style in marks:
                whole = len(marks) == 1 and columns.width > len(word) + 1
                x = canvas.text(x, y, mark + word if whole else mark, style)

    def _marks_at(self, server: ServerView, index: int) -> list[tuple[str, str, Style]]:
        palette = self.state.palette
        marks = []
        if server.alive and server.commit_index == index:
            marks.append((COMMIT, "commit", palette.good))
        if server.alive and server.last_applied == index != server.commit_index:
            marks.append((APPLIED, "applied", palette.good))
        known = self._progress(server)
        if known is not None and known[0] == index:
            marks.append((MATCH, "match", palette.text))
        if known is not None and known[1] == index:
            marks.append((NEXT, "next", palette.dim))
        return marks

    def _progress(self, server: ServerView) -> tuple[int, int] | None:
        """Return (matchIndex, nextIndex) that the leader keeps of a server."""
        leader = self.state.view.leader
        if leader is None:
            return None
        known = self.state.view.servers[leader].progress.get(server.id)
        return None if known is None else (known.match_index, known.next_index)

    def _draw_numbers(self, canvas: Canvas, y: int, server: ServerView, width: int) -> None:
        if not server.alive:
            return
        palette = self.state.palette
        blank = " " if width == NUMBERS else ""
        spans = [(f"{COMMIT}{server.commit_index}{blank}", palette.good)]
        known = self._progress(server)
        if known is not None:
            spans.append((f"{MATCH}{known[0]}{blank}", palette.text))
            spans.append((f"{NEXT}{known[1]}", palette.dim))
        elif server.role is Role.LEADER:
            spans.append((" leader", palette.dim))
        canvas.spans(canvas.width - width + 1, y, spans)

    def _draw_legend(self, canvas: Canvas) -> None:
        """Draw the legend. If space is short, drop the indent first, then the sample entries."""
        palette, y = self.state.palette, canvas.height - 1
        term = self.state.view.term
        cells = [
            (" committed ", palette.fill_term(term)),
            (f"{OPEN}not yet{OPEN}", palette.open_text(term)),
        ]
        marks = [
            (COMMIT, "commit", palette.good),
            (APPLIED, "applied", palette.good),
            (MATCH, "match", palette.text),
            (NEXT, "next", palette.dim),
        ]
        words = sum(len(mark + word) + 1 for mark, word, _ in marks)
        x = NAME if NAME + 22 + words <= canvas.width else 0
        for text, style in cells if x + 22 + words <= canvas.width else ():
            x = canvas.text(x, y, text, style) + 1
        for mark, word, style in marks:
            if x + len(mark + word) <= canvas.width:
                x = canvas.text(x, y, mark, style)
                x = canvas.text(x, y, word, palette.faint) + 1


def _command(entry: Entry) -> str:
    return "–" if entry.kind is EntryKind.NOOP else command_text(entry)


def _fit(rooms: Sequence[int], longest: int, differing: int) -> tuple[int, int]:
    """Return (a width from ``rooms``, a column width) for the log entries, both in cells.

    In order of preference, the result fits all ``longest`` entries with their commands, the
    ``differing`` entries with their commands, or the ``differing`` entries as terms only.
    """
    for wanted, narrowest in (
        (longest, NARROWEST),
        (differing, NARROWEST),
        (differing, TERM_ONLY),
    ):
        for room in rooms:
            if room >= wanted * narrowest > 0:
                return room, min(room // wanted, WIDEST)
    return (rooms[0], WIDEST) if rooms[0] >= FEW * WIDEST else (rooms[-1], NARROWEST)


def first_conflict(servers: Sequence[ServerView]) -> int:
    """Return the first index at which two logs conflict, or else the longest log's last index + 1.

    Logs that agree at an index agree at all earlier ones (Log Matching, §5.3), so bisection works.
    """
    longest = max(servers, key=lambda server: server.last_index, default=None)
    if longest is None:
        return 1

    def differs(server: ServerView, index: int) -> bool:
        one, other = server.entry(index), longest.entry(index)
        return one is not None and other is not None and one.term != other.term

    found = longest.last_index + 1
    for server in servers:
        last = min(server.last_index, found - 1)
        if differs(server, last):
            found = bisect_left(range(last), True, lo=1, key=partial(differs, server))
    return found
