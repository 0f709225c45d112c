"""The headline above the cluster: the most important recent event."""

from __future__ import annotations

from textual.geometry import Offset

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.state.feed import Tone
from raftviz.tui.widgets.feed import mark_style
from raftviz.tui.widgets.panel import Panel

PAST_KEYS = " , . move · f fork here · Esc "
"""The hint on the keys for navigating the past, shown if the cluster panel has no title for it."""


class CaptionLine(Panel):
    """The row above the cluster that shows the most important recent event as a headline.

    It changes slowly enough to be read from across a room.
    """

    FADES = True
    MOVES = True

    def rows_wanted(self, width: int) -> int:
        """Return the rows to reserve. Only the width matters, so that the picture stays put."""
        return 1 if width >= 76 else 2

    def clicked(self, at: Offset) -> None:
        """Ask for the causes of the caption's event."""
        if self.state.caption.line is not None:
            self.post_message(self.ExplainRequested(self.state.caption.line.event))

    def draw(self, canvas: Canvas) -> None:
        """Draw the caption. A new leader is highlighted in its term's colour."""
        line, palette = self.state.caption.line, self.state.palette
        is_title = self.screen.has_class("ruled")
        room = canvas.width
        if is_title:
            past = self.state.past is not None
            rule = palette.frozen if self.state.frozen or past else palette.line
            canvas.text(0, 0, "─" * canvas.width, rule)
            if past and room > 2 * len(PAST_KEYS):
                room -= len(PAST_KEYS)
                canvas.text(room, 0, PAST_KEYS, palette.frozen)
        if line is None:
            canvas.text(1, 0, " cluster " if is_title else "", palette.dim)
            return
        leads = line.tone is Tone.LEADS
        style = palette.fill_term(line.term) if leads else palette.strong
        x = canvas.text(1, 0, f" {line.tone.value} ", style if leads else mark_style(line, palette))
        canvas.text(x, 0, f"{line.text} ", style, width=room - x)
