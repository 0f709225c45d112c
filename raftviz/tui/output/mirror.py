"""A copy of the screen as a grid of cells, for the guests of a shared screen.

The mirror receives the same updates as the terminal, so nothing is drawn twice. It produces JSON
frames, which the page in ``raftviz.share`` paints.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import Any, NamedTuple, cast

from rich.color import Color
from rich.console import Console, RenderableType
from rich.segment import ControlType
from rich.style import Style
from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas, Span
from raftviz.style.widths import cells_of

MAX_STYLES = 4096
"""The size of the cache of canonical styles."""

BOLD = 1
ITALIC = 2
UNDERLINE = 4


class _CellLook(NamedTuple):
    """A cell's style as it is sent to browsers, with CSS colours."""

    foreground: str
    background: str
    flags: int
    """A combination of the bits ``BOLD``, ``ITALIC`` and ``UNDERLINE``."""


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
        """Create a blank copy of the screen, for the browsers that watch it.

        ``ground`` is an empty cell's style; ``annex`` is the number of extra rows for phones.
        """
        self._height = height
        self._now = Canvas(width, height + annex, ground)
        """The cells as the terminal shows them now."""
        self._shown = self._now.copy()
        """The cells as the guests see them: as of the last call of ``next``."""
        self._parts: tuple[Part, ...] = ()
        self._by_look: dict[_CellLook, Style] = {}
        self._canonical = lru_cache(MAX_STYLES)(self._first_style_like)
        self._numbers: dict[Style, int] = {}
        """Each style's index in the table of styles that the guests receive."""
        self._sent = 0
        """How many entries of the table of styles the guests have received."""

    def fits(self, width: int, height: int, ground: Style) -> bool:
        """Return whether the screen still has the size and background of this copy of it."""
        return width == self._now.width and height == self._height and ground == self._now.ground

    def apply(
        self, update: RenderableType, console: Console, private: Iterable[Region] = ()
    ) -> None:
        """Apply an update of the terminal to the guests' copy, and blank the private regions."""
        x = y = 0
        for text, given, control in console.render(update):
            if control:
                for kind, *arguments in control:
                    if kind is ControlType.CURSOR_MOVE_TO:
                        x, y = cast("list[int]", arguments)
            elif text != "\n":
                style = self._now.ground if given is None else self._canonical(given)
                x = self._now.text(x, y, text, style)
        for region in private:
            for y in region.line_range:
                self._now.text(region.x, y, " " * region.width, self._now.ground)

    def paste(self, name: str, picture: Canvas, row: int, column: int = 0) -> Part:
        """Copy a picture to a place in the annex, and return its region.

        The annex is the extra rows below the copy of the screen, which only guests' phones show.
        """
        top = self._height + row
        unstyled = Canvas(picture.width, picture.height, Style())  # differs in every cell
        for x, y, text, style in picture.changes(unstyled):
            self._now.text(column + x, top + y, text, self._canonical(style))
        return Part(name, column, top, picture.width, picture.height)

    def _first_style_like(self, style: Style) -> Style:
        """Return the first style seen that looks like this one in a browser.

        A canvas compares styles by identity, so equal looks must share one ``Style``.
        """
        return self._by_look.setdefault(self._look(style), style)

    def _look(self, style: Style) -> _CellLook:
        """Return how a style looks. A colour that it lacks is that of an empty cell."""
        ground = self._now.ground
        foreground = _css(style.color or ground.color)
        background = _css(style.bgcolor or ground.bgcolor)
        if style.reverse:
            foreground, background = background, foreground
        flags = 0
        if style.bold:
            flags |= BOLD
        if style.italic:
            flags |= ITALIC
        if style.underline:
            flags |= UNDERLINE
        return _CellLook(foreground, background, flags)

    def next(self, parts: Sequence[Part]) -> str | None:
        """Return the cells changed since the last call as JSON for the guests' browsers, or "".

        Return None if ``parts``, the panels' regions, moved: every guest then needs a whole frame.
        """
        old_cells = self._shown
        self._shown = self._now.copy()
        old_parts = self._parts
        self._parts = tuple(parts)
        have_moved = self._parts != old_parts
        runs = self._encode(self._shown.changes(old_cells))
        if not have_moved and not runs:
            return ""
        known_styles = self._sent
        self._sent = len(self._numbers)
        return None if have_moved else self._frame(known_styles, runs)

    def whole(self) -> str:
        """Return the whole screen as JSON for a browser, as of the last call of ``next``."""
        shown = self._shown
        blank = Canvas(shown.width, shown.height, shown.ground)
        runs = self._encode(shown.changes(blank))
        empty_cell = self._look(shown.ground)
        ground = empty_cell.foreground, empty_cell.background
        size = shown.width, self._height
        return self._frame(0, runs, size=size, ground=ground, parts=self._parts)

    def _encode(self, runs: Iterable[Span]) -> list[Any]:
        """Return a flat list with the x, y, style index and text of each span.

        The index refers to the table of styles that browsers receive; a new style is added to it.
        """
        cells: list[Any] = []
        for x, y, text, style in runs:
            style_index = self._numbers.setdefault(style, len(self._numbers))
            cells += x, y, style_index, _cells(text)
        return cells

    def _frame(self, known: int, runs: list[Any], **more: object) -> str:
        """Return a frame as JSON, for guests that already have the first ``known`` styles."""
        looks = [self._look(style) for style in list(self._numbers)[known:]]
        frame = {**more, "known": known, "looks": looks, "runs": runs}
        return json.dumps(frame, ensure_ascii=False, separators=(",", ":"))


def _css(color: Color | None) -> str:
    return "" if color is None else color.get_truecolor().hex


def _cells(text: str) -> str | tuple[str, ...]:
    """Return ``text`` itself if each character takes one cell, else its cells."""
    cells = cells_of(text)
    return text if cells == tuple(text) else cells
