"""The row under the header that lists a walkthrough's scenes and marks the one on screen."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import NamedTuple

from textual.geometry import Offset

from raftviz.picture.cells.canvas import Canvas
from raftviz.style.widths import clip, width_of
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.screen import ScreenState

MAX_TITLE = 30
MORE = "…"
JOINT = "─"
"""The line between two tabs. It is doubled if there is room."""
MIN_TABS = 3
"""The tabs that are kept at any width: the current scene, and an ellipsis on each side."""


class _Tab(NamedTuple):
    """The index of a scene, and its label with a blank on each side."""

    scene: int
    label: str


class ScenesBar(Panel):
    """Shows the current scene's title among the others' numbers. A click goes to a scene."""

    VERBATIM = True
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
        """The columns of each tab as it was last drawn, with the index of its scene."""

    @property
    def is_held(self) -> bool:
        return False  # it changes together with the caption

    def draw(self, canvas: Canvas) -> None:
        """Draw the tabs, centred and joined by lines, and highlight the current scene."""
        palette = self.state.palette
        current = self._current()
        tabs = _tabs(self._titles, current, canvas.width)
        has_room = _width(tabs) + len(tabs) <= canvas.width
        joint = JOINT * 2 if has_room else JOINT
        x = max((canvas.width - _width(tabs, len(joint))) // 2, 0)
        self._places = []
        for position, tab in enumerate(tabs):
            if position > 0:
                x = canvas.text(x, 0, joint, palette.line)
            style = palette.fill_ask if tab.scene == current else palette.dim
            end = canvas.text(x, 0, tab.label, style)
            self._places.append((range(x, end), tab.scene))
            x = end

    def clicked(self, at: Offset) -> None:
        """Go to the scene that was clicked."""
        for columns, index in self._places:
            if at.x in columns:
                self._go_to(index)


def _tabs(titles: Sequence[str], current: int, width: int) -> list[_Tab]:
    """Return the tabs that fit. Only ``current`` has its title: a later one may be an answer."""
    reach = width // 2  # no more can fit, since each tab takes several cells
    near = range(max(current - reach, 0), min(current + reach, len(titles)))
    tabs = [_Tab(scene, _label(scene, titles[scene], is_full=scene == current)) for scene in near]
    return _elided(tabs, current, width)


def _elided(tabs: Sequence[_Tab], current: int, width: int) -> list[_Tab]:
    """Drop the tabs farthest from ``current`` until the rest fit. An ellipsis marks each cut."""
    kept = list(tabs)
    while len(kept) > MIN_TABS and _width(kept) > width:
        is_first_farther = current - kept[0].scene > kept[-1].scene - current
        end = 0 if is_first_farther else -1
        del kept[end]
        kept[end] = _Tab(kept[end].scene, f" {MORE} ")
    return kept


def _width(tabs: Sequence[_Tab], joint: int = 1) -> int:
    """Return the cells that the tabs take with ``joint`` cells between each two."""
    return sum(width_of(tab.label) for tab in tabs) + joint * (len(tabs) - 1)


def _label(index: int, title: str, *, is_full: bool) -> str:
    """Return a scene's title or its short form: a prefix such as "(a)", or else its number."""
    if title and is_full:
        return f" {clip(title, MAX_TITLE)} "
    prefix = re.match(r"\(\w\)", title)
    return f" {prefix[0] if prefix else index + 1} "
