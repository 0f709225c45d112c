"""The screen once more, as a grid of cells: for those who see it from afar.

It is told what goes to the terminal, so nothing is drawn for it. What it returns is JSON, which the
page of ``raftviz.share`` paints.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any, NamedTuple

from rich.color import Color
from rich.console import Console, RenderableType
from rich.segment import ControlType
from rich.style import Style

from raftviz.tui.draw.canvas import Canvas, Span, glyphs

MANY = 4096
"""Styles that are known again without a look at their colours."""

Look = tuple[str, str, int]
"""Ink and ground, as CSS names colours, and what else: 1 is bold, 2 italic, 4 underlined."""


class Part(NamedTuple):
    """A panel and its place, for screens on which the whole picture is too small."""

    name: str
    x: int
    y: int
    width: int
    height: int


class Mirror:
    """Tells the whole picture, or what has changed since the last one. ``ground`` is a blank's."""

    def __init__(self, width: int, height: int, ground: Style) -> None:
        self._now = Canvas(width, height, ground)
        self._shown = self._now.copy()
        self._parts: tuple[Part, ...] = ()
        self._known: dict[Style, Style] = {}
        self._by_look: dict[Look, Style] = {}
        """One style for each look: a canvas tells styles apart by identity."""
        self._numbers: dict[Style, int] = {}
        """Their places among the looks that are told."""
        self._told = 0
        """How many of them everybody knows."""

    def fits(self, width: int, height: int, ground: Style) -> bool:
        """Tell whether this is still how the screen is."""
        now = self._now
        return (now.width, now.height, now.ground) == (width, height, ground)

    def take(self, update: RenderableType, console: Console) -> None:
        """Take in what is written to the terminal."""
        x = y = 0
        for segment in console.render(update):
            for code in segment.control or ():
                if code[0] is ControlType.CURSOR_MOVE_TO:
                    x, y = int(code[1]), int(code[2])  # type: ignore[misc]
            if not segment.control and segment.text != "\n":
                style = self._now.ground if segment.style is None else self._alike(segment.style)
                x = self._now.text(x, y, segment.text, style)

    def _alike(self, style: Style) -> Style:
        """Return the one style that looks like this."""
        known = self._known.get(style)
        if known is None:
            if len(self._known) == MANY:
                self._known.clear()
            known = self._by_look.setdefault(self._look(style), style)
            self._known[style] = known
        return known

    def _look(self, style: Style) -> Look:
        ground = self._now.ground
        ink, back = (
            _css(style.color or ground.color),
            _css(style.bgcolor or ground.bgcolor),
        )
        if style.reverse:
            ink, back = back, ink
        return ink, back, bool(style.bold) + 2 * bool(style.italic) + 4 * bool(style.underline)

    def next(self, parts: Iterable[Part]) -> str | None:
        """Return what has changed since the last call; None: where the panels stand, too.

        Then everybody needs the whole picture.
        """
        before, self._shown = self._shown, self._now.copy()
        last, self._parts = self._parts, tuple(parts)
        runs = self._encode(self._shown.changes(before))
        if last == self._parts and not runs:
            return ""
        told, self._told = self._told, len(self._numbers)
        return self._frame(told, runs) if last == self._parts else None

    def whole(self) -> str:
        """Return all of the picture as it was at the last call of ``next``."""
        shown = self._shown
        blank = Canvas(shown.width, shown.height, shown.ground)
        runs = self._encode(shown.changes(blank))
        ground = self._look(shown.ground)[:2]
        size = shown.width, shown.height
        return self._frame(0, runs, size=size, ground=ground, parts=self._parts)

    def _encode(self, runs: Iterable[Span]) -> list[Any]:
        """Return x, y, look and text of each run, one after the other."""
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


def _cells(text: str) -> str | list[str]:
    """Return a text with one character for each cell, or else what stands in each of them."""
    if text.isascii():
        return text
    parts = glyphs(text)
    if all(width == len(glyph) == 1 for glyph, width in parts):
        return text
    return [cell for glyph, width in parts for cell in (glyph, "")[:width]]
