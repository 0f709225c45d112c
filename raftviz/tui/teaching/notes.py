"""Notes for whoever teaches, on a screen that the class does not see."""

from __future__ import annotations

from collections.abc import Iterator
from textwrap import wrap

from rich.style import Style

from raft.printable import printable
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.widgets.panel import Panel


class NotesPanel(Panel):
    """Which step of a lesson is taught in this laboratory, and what there is to say about it."""

    BORDER_TITLE = "notes for whoever teaches"

    def draw(self, canvas: Canvas) -> None:
        """Draw as much as there is room for."""
        for y, (row, style) in enumerate(self._rows(canvas.width)):
            canvas.text(0, y, row, style)

    def _rows(self, width: int) -> Iterator[tuple[str, Style]]:
        palette, taught = self.state.palette, self.state.live.view.lesson_step
        if taught is None:
            return
        notes = ((line, palette.text) for line in taught.notes.splitlines())
        for text, style in ((taught.lesson, palette.dim), (taught.step, palette.strong), *notes):
            yield from ((row, style) for row in wrap(printable(text), max(width, 10)))
            yield "", style
