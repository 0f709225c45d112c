"""The logs panel: one row per server and one cell per entry. ``scene.logs`` draws it."""

from __future__ import annotations

from collections.abc import Callable
from textwrap import wrap

from textual.geometry import Offset

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.scene.logs.appends import travellers
from raftviz.tui.scene.logs.drawing import draw_table
from raftviz.tui.scene.logs.machines import is_fresh
from raftviz.tui.scene.logs.rows import SPACED, TALL
from raftviz.tui.scene.logs.table import LogTable, arrange
from raftviz.tui.widgets.panel import Panel

_HEADER_AND_LEGEND = 3
NO_STATE = "Logs and safety checks need state messages from the program."


class LogsPanel(Panel):
    """The logs of all servers, from the newest entries back; arrow keys and the wheel scroll."""

    BORDER_TITLE = "Logs"
    FADES = True
    WHEEL_STEPS = 1

    is_main = False
    """Whether the logs are the main picture, with cards as row heads and tall cells."""
    boundary_rows: Callable[[], tuple[int, ...]] = tuple
    """Returns the screen rows of the partition's boundaries in the panel beside this one."""
    _scrolled_to: int | None = None
    """The last index in view, or None while the panel follows the newest entries."""
    _drawn: tuple[LogTable, object] | None = None
    """The table that was drawn last, and its ``_motion`` at that time."""

    def has_moved(self) -> bool:
        """Return whether time alone has changed the picture since it was drawn."""
        return self._drawn is not None and self._motion(self._drawn[0]) != self._drawn[1]

    def _motion(self, table: LogTable) -> object:
        """Return what depends on the time: the highlights, and the lines of the messages."""
        state, servers = self.state, self.state.view.servers.values()
        changes = ((one, change) for one in servers for change in (one.applied, one.truncated))
        lines = [y for _, _, y in travellers(state, table)] if self.is_main else []
        return [is_fresh(change, server, state) for server, change in changes], lines

    def rows_wanted(self) -> int:
        """Return the content rows that show every log with a gap after it, and the legend."""
        if self.state.is_guessed:
            return _HEADER_AND_LEGEND
        pitch, commands = (TALL, 0) if self.is_main else (SPACED, 1)
        return pitch * len(self.state.view.servers) + _HEADER_AND_LEGEND + commands

    def scroll(self, entries: int) -> None:
        """Move to older (positive) or newer entries, until the panel follows the newest again."""
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        table = self._table(*self.content_size)
        whole = [column.log_index for column in table.columns if not column.is_shrunk]
        if not table.columns:
            return
        last = self._scrolled_to or table.logs.newest
        if entries < 0:
            self._scrolled_to = last - entries if last - entries < table.logs.newest else None
        elif len(whole) <= last - table.logs.oldest:
            self._scrolled_to = max(last - entries, table.logs.oldest)
        self.repaint()

    def on_mouse_scroll_left(self) -> None:
        self.scroll(1)

    def on_mouse_scroll_right(self) -> None:
        self.scroll(-1)

    def clicked(self, at: Offset) -> None:
        """Select the server whose row it is. A click on the header scrolls towards that side."""
        table = self._table(*self.content_size)
        if at.y == 0:
            self.scroll(1 if at.x < (table.head.width + table.right) // 2 else -1)
        elif (row := table.rows.at(at.y)) is not None:
            self.post_message(self.ServerClicked(row.server.id))

    def draw(self, canvas: Canvas) -> None:
        """Draw the indexes, the logs and the notes on them."""
        title = "Logs? (guessed)" if self.state.view.has_guessed_logs else self.BORDER_TITLE
        if title != self.border_title:
            self.border_title = title
        if self.state.is_guessed:
            self._drawn = None
            for y, row in enumerate(wrap(NO_STATE, max(canvas.width - 2, 1))):
                canvas.text(1, y, row, self.state.palette.dim)
            return
        table = self._table(canvas.width, canvas.height)
        self._drawn = table, self._motion(table)
        draw_table(canvas, self.state, table, is_main=self.is_main, left=self.content_region.x)

    def _table(self, width: int, height: int) -> LogTable:
        newest = max((server.last_index for server in self.state.view.servers.values()), default=0)
        if self._scrolled_to is not None and self._scrolled_to >= newest:
            self._scrolled_to = None  # the logs were truncated, or a new cluster has begun
        top = self.content_region.y
        return arrange(
            self.state,
            width,
            height,
            is_main=self.is_main,
            boundaries=[y - top for y in self.boundary_rows()],
            scrolled_to=self._scrolled_to,
        )
