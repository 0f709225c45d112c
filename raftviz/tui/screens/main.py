"""The screen that holds the panels, with mouse selection of their text."""

from __future__ import annotations

from textual.geometry import Offset
from textual.screen import Screen
from textual.selection import Selection
from textual.widget import Widget

from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.screen import ScreenState

MARKED = "the screen is held while text is selected · Ctrl-C copies it · Esc deselects"
COPY_REQUESTED = "sent to the clipboard, unconfirmed · Esc deselects"
COPY_CONFIRMED = "✓ copied · Esc deselects"


class MainScreen(Screen[None]):
    """Maps mouse positions to the cells of panels, for Textual's text selection."""

    def __init__(self, state: ScreenState) -> None:
        super().__init__(id="_default")
        self._state = state

    def get_widget_and_offset_at(self, x: int, y: int) -> tuple[Widget | None, Offset | None]:
        """Return the widget at a position, and the cell of its content.

        By default Textual reads the offset from each segment's style. Panels are drawn up to 30
        times a second and cannot afford to create those styles.
        """
        widget, offset = super().get_widget_and_offset_at(x, y)
        if isinstance(widget, Panel):
            offset = widget.cell_at(Offset(x, y)) if widget.allow_select else None
        return widget, offset

    def watch_selections(self, selections: dict[Widget, Selection]) -> None:
        """Show the keys for selected text in the status line."""
        self._state.prompt.selection_hint = MARKED if selections else ""

    def on_copy_confirmed(self) -> None:
        """Report the success, unless the selection has changed since."""
        if self._state.prompt.selection_hint == COPY_REQUESTED:
            self._state.prompt.selection_hint = COPY_CONFIRMED
