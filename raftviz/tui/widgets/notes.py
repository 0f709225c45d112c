"""The teacher's notes, for a second terminal that the class does not see."""

from __future__ import annotations

from textwrap import wrap

from raft.printable import printable
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.widgets.panel import Panel


class NotesPanel(Panel):
    """Shows the lesson step that another viewer of this lab has open, with its notes."""

    BORDER_TITLE = "teacher's notes"

    def draw(self, canvas: Canvas) -> None:
        palette, taught = self.state.palette, self.state.live.view.lesson_step
        if taught is None:
            return
        notes, top = ((line, palette.text) for line in taught.notes.splitlines()), 0
        for text, style in ((taught.lesson, palette.dim), (taught.step, palette.strong), *notes):
            rows = wrap(printable(text), max(canvas.width, 10))
            for y, row in enumerate(rows, top):
                canvas.text(0, y, row, style)
            top += len(rows) + 1
