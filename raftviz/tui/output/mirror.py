"""A copy of the screen as a grid of cells, for the guests of a shared screen.

The mirror receives the same updates as the terminal, so nothing is drawn twice. It produces JSON
frames, which the page in ``raftviz.share`` paints.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from functools import lru_cache
from typing import Any, NamedTuple

from rich.color import Color
from rich.console import Console, RenderableType
from rich.segment import ControlType
from rich.style import Style

from raftviz.tui.draw.canvas import Canvas, Span, cells_of

MAX_STYLES = 4096
"""The size of the cache of canonical styles."""

Look = tuple[str, str, int]
"""A cell's style as it is sent to browsers: (foreground, background, flags).

The colours are CSS colours. In the flags, 1 is bold, 2 italic and 4 underlined.
"""


class Part(NamedTuple):
    """A panel's name and region, so that a small screen can show one panel at a time."""

    name: str
    x: int
    y: int
    width: int
    height: int


class Mirror:
    """A copy of the screen, which is encoded as whole frames or differences for browsers.

    ``ground`` is the style of an empty cell. ``annex`` is the number of rows below the screen,
    which hold pictures that only phones show.
    """

    def __init__(self, width: int, height: int, ground: Style, annex: int = 0) -> None:
        self._height = height
        self._now = Canvas(width, height + annex, ground)
        self._shown = self._now.copy()
        self._parts: tuple[Part, ...] = ()
        by_look: dict[Look, Style] = {}
        self._canonical = lru_cache(MAX_STYLES)(lambda it: by_look.setdefault(self._look(it), it))
        """Returns one ``Style`` for each ``Look``, because a canvas compares styles by identity."""
        self._numbers: dict[Style, int] = {}
        """Each style's index in the table of styles that the guests receive."""
        self._sent = 0
        """How many entries of the table of styles the guests have received."""

    def fits(self, width: int, height: int, ground: Style) -> bool:
        """Return whether the screen still has this mirror's size and background."""
        now = self._now
        return (now.width, self._height, now.ground) == (width, height, ground)

    def apply(self, update: RenderableType, console: Console) -> None:
        """Apply an update that is being written to the terminal."""
        x = y = 0
        for text, given, control in console.render(update):
            for code in control or ():
                if code[0] is ControlType.CURSOR_MOVE_TO:
                    x, y = int(code[1]), int(code[2])  # type: ignore[misc]
            if not control and text != "\n":
                style = self._now.ground if given is None else self._canonical(given)
                x = self._now.text(x, y, text, style)

    def paste(self, name: str, picture: Canvas, row: int) -> Part:
        """Copy a picture to a row of the annex, and return its region."""
        top = self._height + row
        for x, y, text, style in picture.changes(Canvas(picture.width, picture.height, Style())):
            self._now.text(x, top + y, text, self._canonical(style))
        return Part(name, 0, top, picture.width, picture.height)

    def _look(self, style: Style) -> Look:
        ground = self._now.ground
        ink, back = _css(style.color or ground.color), _css(style.bgcolor or ground.bgcolor)
        if style.reverse:
            ink, back = back, ink
        return ink, back, bool(style.bold) + 2 * bool(style.italic) + 4 * bool(style.underline)

    def next(self, parts: Iterable[Part]) -> str | None:
        """Return the difference since the last call, or an empty string if nothing changed.

        Return None if the panels moved: every guest then needs a whole frame.
        """
        before, self._shown = self._shown, self._now.copy()
        last, self._parts = self._parts, tuple(parts)
        runs = self._encode(self._shown.changes(before))
        if last == self._parts and not runs:
            return ""
        sent, self._sent = self._sent, len(self._numbers)
        return self._frame(sent, runs) if last == self._parts else None

    def whole(self) -> str:
        """Return the whole frame as of the last call of ``next``."""
        shown = self._shown
        blank = Canvas(shown.width, shown.height, shown.ground)
        runs = self._encode(shown.changes(blank))
        ground = self._look(shown.ground)[:2]
        size = shown.width, self._height
        return self._frame(0, runs, size=size, ground=ground, parts=self._parts)

    def _encode(self, runs: Iterable[Span]) -> list[Any]:
        """Return a flat list with the x, y, style index and text of each span."""
        cells: list[Any] = []
        for x, y, text, style in runs:
            cells += x, y, self._numbers.setdefault(style, len(self._numbers)), _cells(text)
        return cells

    def _frame(self, known: int, runs: list[Any], **more: object) -> str:
        looks = [self._look(style) for style in list(self._numbers)[known:]]
        frame = {**more, "known": known, "looks": looks, "runs": runs}
        return json.dumps(frame, ensure_ascii=False, separators=(",", ":"))


def _css(color: Color | None) -> str:
    return "" if color is None else color.get_truecolor().hex


def _cells(text: str) -> str | tuple[str, ...]:
    """Return ``text`` itself if each character takes one cell, else its cells."""
    cells = cells_of(text)
    return text if cells == tuple(text) else cells
