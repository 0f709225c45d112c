"""The blank canvas on which a picture of the screen's state begins."""

from __future__ import annotations

from raftviz.picture.cells.canvas import Canvas
from raftviz.viewer.screen import ScreenState


def blank_canvas(state: ScreenState, width: int, height: int) -> Canvas:
    """Return a blank canvas that draws an example's labels in place of the servers' names."""
    example = state.lesson.example
    relabel = example.relabel if example.labels else None
    return Canvas(width, height, state.palette.text, relabel)
