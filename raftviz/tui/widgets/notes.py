"""The teacher's notes, for a second terminal that the class does not see."""

from __future__ import annotations

from raft.printable import printable
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.wrapping import wrap
from raftviz.tui.widgets.panel import MIN_WRAP, Panel


class NotesPanel(Panel):
    """Shows the lesson step that another viewer of this lab has open, with its notes."""

    VERBATIM = True
    BORDER_TITLE = "teacher's notes"

    def draw(self, canvas: Canvas) -> None:
        """Draw the lesson's title, the step's title and the notes, with blank rows between."""
        palette = self.state.palette
        taught = self.state.live.view.lesson_step
        if taught is None:
            return
        paragraphs = [(taught.lesson, palette.dim), (taught.step, palette.strong)]
        paragraphs += [(line, palette.text) for line in taught.notes.splitlines()]
        y = 0
        for text, style in paragraphs:
            for row in wrap(printable(text), max(canvas.width, MIN_WRAP)):
                canvas.text(0, y, row, style)
                y += 1
            y += 1
