"""One sentence above the cluster: what happened last that matters, and why."""

from __future__ import annotations

from textual.geometry import Offset

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.state.feed import Tone
from raftviz.tui.widgets.feed import mark_style
from raftviz.tui.widgets.panel import Panel

WAYS = " , . go · f begin here · Esc "
"""What can be done in the past, where the cluster has no title of its own to say it."""


class CaptionLine(Panel):
    """It can be read from the back row, if only because it does not change before that."""

    FADES = True
    MOVES = True

    def clicked(self, at: Offset) -> None:
        """Ask what led to that."""
        if self.state.caption.line is not None:
            self.post_message(self.Asked(self.state.caption.line.event))

    def draw(self, canvas: Canvas) -> None:
        """Draw the sentence; a leader has the colour of its term behind it."""
        line, palette = self.state.caption.line, self.state.palette
        is_title = self.screen.has_class("ruled")
        room = canvas.width
        if is_title:
            past = self.state.past is not None
            rule = palette.frozen if self.state.frozen or past else palette.line
            canvas.text(0, 0, "─" * canvas.width, rule)
            if past and room > 2 * len(WAYS):
                room -= len(WAYS)
                canvas.text(room, 0, WAYS, palette.frozen)
        if line is None:
            canvas.text(1, 0, " cluster " if is_title else "", palette.dim)
            return
        leads = line.tone is Tone.LEADS
        style = palette.fill_term(line.term) if leads else palette.strong
        x = canvas.text(1, 0, f" {line.tone.value} ", style if leads else mark_style(line, palette))
        canvas.text(x, 0, f"{line.text} ", style, width=room - x)
