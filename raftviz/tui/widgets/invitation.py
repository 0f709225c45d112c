"""The "Start here" box, which tells a first-time user what is shown and what to try."""

from __future__ import annotations

from textwrap import wrap

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.widgets.panel import Panel

TITLE, HIDE = "Start here", "Esc hides"
OFFERS = (
    ("kill", "k", "Kill the leader", " and watch"),
    ("lessons", "L", "Take the tour", " if Raft is new to you"),
)
"""For each offer: the name of its key, the key, its label, and a remark shown if there is room."""
WATCH = "Watch the election"
"""What stands in place of the first offer until there is a leader to kill."""
PADDED_WIDTH = 36
"""The width from which the box has a blank row at its top and at its bottom."""
WITH_MARGINS = 26
"""The width from which the box has two blank columns on each side."""
_NUMBERS = "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"
_BOX = "rv-box"


def sentence(servers: int) -> str:
    """Return the sentence that says what the screen shows."""
    if servers == 1:
        return "One server keeps a log; more could share it."
    count = _NUMBERS[servers - 2] if 2 <= servers < 2 + len(_NUMBERS) else str(servers or "The")
    if servers == 2:
        return f"{count} servers keep one shared log, as long as both are up."
    return f"{count} servers keep one shared log, even when some of them fail."


class InvitationPanel(Panel):
    """One sentence about the cluster, and two offers that can be clicked."""

    def rows_wanted(self, width: int) -> int:
        """Return the rows of the title, the sentence and the offers, and blank rows between."""
        return 1 + len(self._lines(width)) + len(OFFERS) + (4 if width >= PADDED_WIDTH else 2)

    def _lines(self, width: int) -> list[str]:
        return wrap(sentence(len(self.state.view.servers)), max(width - 2 * _margin(width), 1))

    def draw(self, canvas: Canvas) -> None:
        """Draw the box. When rows are short, blank rows go first, and then the sentence."""
        style, left = self.state.palette.style, _margin(canvas.width)
        text, strong = style("foreground", on=_BOX), style("foreground", on=_BOX, bold=True)
        dim, key_style = style("rv-dim", on=_BOX), style("background", on="foreground", bold=True)
        for y in range(canvas.height):
            canvas.text(0, y, " " * canvas.width, text)
        right = canvas.width - left
        lines, spare = self._lines(canvas.width), canvas.height - 1 - len(OFFERS)
        if len(lines) > spare:
            lines = [" ".join(lines)] if spare > 0 else []
        spare -= len(lines)
        top = int(spare >= 4)
        canvas.text(left, top, TITLE, strong)
        canvas.text(right - len(HIDE), top, HIDE, dim)
        self._keys_at = {Region(right - len(HIDE), top, len(HIDE), 1): "leave"}
        for y, line in enumerate(lines, top + 1):
            canvas.text(left, y, line, text, right - left)
        y = top + 1 + len(lines) + (spare >= 2)
        for name, key, label, remark in OFFERS:
            if name == "kill" and self.state.live.view.leader is None:
                canvas.text(left, y, WATCH, dim, right - left)
            else:
                x = canvas.spans(left, y, [(f" {key} ", key_style), (f" {label}", strong)])
                if x + len(remark) <= right:
                    canvas.text(x, y, remark, dim)
                self._keys_at[Region(0, y, canvas.width, 1)] = name
            y += 1 + (spare >= 1)


def _margin(width: int) -> int:
    return 2 if width >= WITH_MARGINS else 1
