"""The row under the header that lists a walkthrough's scenes and marks the one on screen."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from textual.geometry import Offset

from raftviz.tui.draw.canvas import Canvas, clip, width_of
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

MAX_TITLE = 30
MORE = "…"
JOINT = "─"

Tab = tuple[int, str]
"""The index of a scene, and its label with a blank on each side."""


class ScenesBar(Panel):
    """Shows the scenes' titles, or numbers where titles do not fit. A click goes to a scene."""

    ALLOW_SELECT = False
    MOVES = True

    def __init__(
        self,
        state: ScreenState,
        titles: Sequence[str],
        current: Callable[[], int],
        go_to: Callable[[int], None],
    ) -> None:
        """Create the bar. ``current`` returns the index of the scene on screen, or -1."""
        super().__init__(state, id="scenes")
        self._titles = tuple(titles)
        self._current = current
        self._go_to = go_to
        self._places: list[tuple[range, int]] = []

    def draw(self, canvas: Canvas) -> None:
        palette, current = self.state.palette, self._current()
        tabs = _tabs(self._titles, max(current, 0), canvas.width)
        joint = JOINT * (2 if _width(tabs) + len(tabs) <= canvas.width else 1)
        x = max((canvas.width - _width(tabs, len(joint))) // 2, 0)
        self._places = []
        for place, (index, label) in enumerate(tabs):
            x = canvas.text(x, 0, joint if place else "", palette.line)
            end = canvas.text(x, 0, label, palette.fill_ask if index == current else palette.dim)
            self._places.append((range(x, end), index))
            x = end

    def clicked(self, at: Offset) -> None:
        """Go to the scene that was clicked."""
        for columns, index in self._places:
            if at.x in columns:
                self._go_to(index)


def _tabs(titles: Sequence[str], current: int, width: int) -> list[Tab]:
    """Return the most detailed row that fits. Scenes far from ``current`` lose detail first."""
    tabs: list[Tab] = []
    nearest = sorted(range(len(titles)), key=lambda index: (abs(index - current), -index))[:width]
    for named in range(len(nearest), 0, -1):
        tabs = [(at, _label(at, titles[at], at in nearest[:named])) for at in sorted(nearest)]
        if _width(tabs) <= width:
            return tabs
    while len(tabs) > 3 and _width(tabs) > width:
        end = 0 if current - tabs[0][0] > tabs[-1][0] - current else -1
        del tabs[end]
        tabs[end] = tabs[end][0], f" {MORE} "
    return tabs


def _width(tabs: Sequence[Tab], joint: int = 1) -> int:
    return sum(width_of(label) + joint for _, label in tabs) - joint


def _label(index: int, title: str, is_full: bool) -> str:
    """Return a scene's title or its short form: a prefix such as "(a)", or else its number."""
    if title and is_full:
        return f" {clip(title, MAX_TITLE)} "
    prefix = re.match(r"\(\w\)", title)
    return f" {prefix[0] if prefix else index + 1} "
