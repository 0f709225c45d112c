"""The notice on a terminal that is too small for the panels."""

from __future__ import annotations

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.layout import MIN_HEIGHT, MIN_WIDTH
from raftviz.tui.widgets.panel import Panel


class TooSmall(Panel):
    """The notice on a terminal that is too small. It shows the required and the actual size."""

    ALLOW_SELECT = False

    def draw(self, canvas: Canvas) -> None:
        width, height = self.app.size
        palette = self.state.palette
        canvas.text(0, 0, "raftviz needs", palette.strong)
        canvas.text(0, 1, f"{MIN_WIDTH}×{MIN_HEIGHT} cells;", palette.strong)
        canvas.text(0, 2, f"this is {width}×{height}.", palette.dim)
        canvas.text(0, 3, "q quits", palette.faint)
