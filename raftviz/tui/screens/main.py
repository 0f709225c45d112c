"""The screen with all panels: text on it can be marked with the mouse, and copied."""

from __future__ import annotations

from textual.geometry import Offset
from textual.screen import Screen
from textual.selection import Selection
from textual.widget import Widget

from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

MARKED = "marked text stands still · Ctrl-C copies it · Esc lets it go"
COPIED = "✓ copied · Esc lets the marked text go"


class MainScreen(Screen[None]):
    """Tells the toolkit which text of a panel is under the mouse."""

    def __init__(self, state: ScreenState) -> None:
        super().__init__(id="_default")
        self._state = state

    def get_widget_and_offset_at(self, x: int, y: int) -> tuple[Widget | None, Offset | None]:
        """Return what is there, and which cell of its content.

        Else the toolkit looks for offsets in the style of each piece of text. Panels, which are
        drawn up to 30 times a second, would have to make all of these styles for nothing.
        """
        widget, offset = super().get_widget_and_offset_at(x, y)
        if isinstance(widget, Panel):
            offset = widget.cell_at(Offset(x, y)) if widget.allow_select else None
        return widget, offset

    def watch_selections(self, selections: dict[Widget, Selection]) -> None:
        """Let the status line tell what can be done with marked text."""
        self._state.marked = MARKED if selections else ""
