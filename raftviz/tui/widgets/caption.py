"""The caption below the picture: what just happened, in bold, and why."""

from __future__ import annotations

from functools import lru_cache

from textual.geometry import Offset

from raftviz.explain.news.own_machine import problem_of_machine
from raftviz.explain.statement import Statement
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.widths import width_of
from raftviz.style.wrapping import wrap
from raftviz.tui.widgets.panel import Panel

TEXT_COLUMN = 3
"""The column at which the text starts, after a bar in the term's colour."""


class CaptionLine(Panel):
    """The line that shows ``state.statement``. A click asks for its causes."""

    VERBATIM = True
    FADES = True
    MOVES = True

    def clicked(self, at: Offset) -> None:
        """Ask for the causes of the stall or of the event that the caption reports."""
        statement = self.state.statement
        if statement is None:
            return
        if self.state.shown.statement is not self.state.caption.line:
            self.post_message(self.Pressed("why"))
        elif event := self.state.caption.event:
            self.post_message(self.ExplainRequested(event))
        elif statement == problem_of_machine(self.state.view):
            self.post_message(self.Pressed("why"))

    def draw(self, canvas: Canvas) -> None:
        """Draw the caption, wrapped, in the bottom rows of the canvas.

        It has the longest wording that fits, and its opening words are bold. While a lesson
        conceals faults, or newer news may follow at once, only the headline is drawn.
        """
        palette = self.state.palette
        line = self.state.statement
        if line is None:
            return
        colour = "error" if line.is_bad else palette.colours(line.term).full
        width = canvas.width - TEXT_COLUMN
        # A reason that is derived without the concealed faults could be false.
        lacks_reason = self.state.shown.conceals or self.state.has_passing_caption
        said = Statement(line.headline) if lacks_reason else line
        form = form_that_fits(said, width, canvas.height)
        rows = _rows(form.text, width, canvas.height)
        bold_left = len(form.lead)  # the characters of the bold lead that are still to be drawn
        for y, row in enumerate(rows, canvas.height - len(rows)):
            canvas.text(1, y, "▌", palette.style(colour))
            canvas.text(TEXT_COLUMN, y, row, palette.text, width=width)
            bold_cells = min(width_of(row[:bold_left]), width)
            canvas.paint(y, TEXT_COLUMN, TEXT_COLUMN + bold_cells, palette.strong)
            bold_left = max(bold_left - len(row) - 1, 0)  # the line break replaced a blank


def form_that_fits(statement: Statement, width: int, height: int) -> Statement:
    """Return the longest wording that is whole in ``height`` rows, or else the shortest."""
    for form in statement.forms:
        if all(width_of(row) <= width for row in _rows(form.text, width, height)):
            return form
    return statement.forms[-1]


@lru_cache(maxsize=16)
def _rows(text: str, width: int, height: int) -> list[str]:
    """Wrap a text. The last row takes all that remains, and is shortened when it is drawn."""
    if width < 1:
        return []
    rows = wrap(text, width, break_on_hyphens=False)
    if len(rows) <= height:
        return rows
    last = height - 1
    return [*rows[:last], " ".join(rows[last:])]
