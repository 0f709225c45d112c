"""Draws a single panel as text, without an application around it."""

from raftviz.picture.cells.canvas import Canvas
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.harness import lab_of
from tests.raftviz.tui.scenes import AT


def state_of(scene, *later):
    """Return the screen's state after a scene and some more events."""
    lab = lab_of(scene)
    lab.feed(*later, at=AT)
    state = ScreenState()
    state.fold(lab.emitted, 0.0)
    return state


def drawn(kind, state, width, height=1, **attributes):
    """Return the rows that a new panel of this kind draws."""
    panel = kind(state, id="panel")
    for name, value in attributes.items():
        setattr(panel, name, value)
    return rows_of(panel, width, height)


def rows_of(panel, width, height=1):
    canvas = Canvas(width, height, panel.state.palette.text)
    panel.draw(canvas)
    return [canvas.read(y, 0, width).rstrip() for y in range(height)]


def words(rows):
    """Return the rows as one text with single blanks."""
    return " ".join(" ".join(rows).split())
