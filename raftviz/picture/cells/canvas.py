"""A grid of character cells. All panels draw on one.

``Canvas.text`` passes all text through ``raft.printable`` and never parses markup, so untrusted
text is safe to draw. ``Canvas.changes`` compares two frames, so that only changed cells are sent.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from copy import copy
from itertools import compress, count
from operator import is_not, ne, or_
from typing import NamedTuple

from rich.segment import Segment
from rich.style import Style
from textual.geometry import Size
from textual.strip import Strip

from raftviz.style.widths import (
    Piece,
    cells_inside,
    cells_of,
    clip,
    width_of,
)

Row = tuple[list[str], list[Style]]
"""The content of each cell of a row, and the style of each cell."""


class Span(NamedTuple):
    """Adjacent cells of one style, starting at (x, y)."""

    x: int
    y: int
    text: str
    style: Style


class Canvas:
    """A grid of terminal cells, each with a character and a style.

    A new canvas is blank, in the style ``ground``. Drawing outside the grid is clipped.
    ``relabel`` rewrites each text before it is clipped and drawn, to give servers their labels.
    """

    __slots__ = ("ground", "height", "relabel", "rows", "width")

    def __init__(
        self, width: int, height: int, ground: Style, relabel: Callable[[str], str] | None = None
    ) -> None:
        self.relabel = relabel
        self.width = width
        self.height = height
        self.ground = ground
        self.rows: list[Row] = [([" "] * width, [ground] * width) for _ in range(height)]

    @property
    def size(self) -> Size:
        """The width and the height, in cells."""
        return Size(self.width, self.height)

    def copy(self) -> Canvas:
        """Return an independent copy, for drawing over a cached layer."""
        twin = object.__new__(Canvas)
        twin.width = self.width
        twin.height = self.height
        twin.ground = self.ground
        twin.relabel = self.relabel
        twin.rows = [(chars[:], styles[:]) for chars, styles in self.rows]
        return twin

    def verbatim(self) -> Canvas:
        """Return a canvas on the same cells, for text that was relabelled to be laid out."""
        if self.relabel is None:
            return self
        twin = copy(self)
        twin.relabel = None
        return twin

    def text(self, x: int, y: int, text: str, style: Style, width: int | None = None) -> int:
        """Draw ``text`` from (x, y), shortened to ``width`` cells; return where it ended."""
        if self.relabel is not None:
            text = self.relabel(text)
        if width is not None:
            text = clip(text, width)
        if not 0 <= y < self.height:
            return x + width_of(text)
        cells = cells_of(text)
        start = x
        end = x + len(cells)
        if start < 0 or end > self.width:
            start, cells = cells_inside(cells, x, self.width)
        if cells:
            chars, styles = self.rows[y]
            stop = start + len(cells)
            # A wide character that loses one half loses the other, too.
            if not chars[start] and start > 0:
                chars[start - 1] = " "
            if stop < self.width and not chars[stop]:
                chars[stop] = " "
            chars[start:stop] = cells
            styles[start:stop] = (style,) * len(cells)
        return end

    def spans(self, x: int, y: int, spans: Iterable[Piece], right: int | None = None) -> int:
        """Draw pieces of text in a row, shortened at column ``right``; return where they ended."""
        for text, style in spans:
            x = self.text(x, y, text, style, None if right is None else right - x)
        return x

    def fade(self, ink: Style, filled: Style) -> None:
        """Remove the colours. Cells with their own background get ``filled``, the rest ``ink``."""
        for _, styles in self.rows:
            styles[:] = [ink if s.bgcolor == self.ground.bgcolor else filled for s in styles]

    def paint(self, y: int, start: int, end: int, style: Style) -> None:
        """Set the style of the cells ``start:end`` of row ``y``."""
        _, styles = self.rows[y]
        styles[start:end] = [style] * (end - start)

    def repeat_row(self, source_y: int, y: int, start: int, end: int) -> None:
        """Copy the cells ``start:end`` of row ``source_y`` to row ``y``."""
        source_chars, source_styles = self.rows[source_y]
        chars, styles = self.rows[y]
        chars[start:end] = source_chars[start:end]
        styles[start:end] = source_styles[start:end]

    def read(self, y: int, start: int, end: int) -> str:
        """Return the text in the cells ``start:end`` of row ``y``."""
        chars, _ = self.rows[y]
        return "".join(chars[start:end])

    def is_free(self, x: int, y: int, width: int) -> bool:
        """Return whether the cells are on the canvas and are blank."""
        if not (0 <= y < self.height and x >= 0 and x + width <= self.width):
            return False
        return self.read(y, x, x + width) == " " * width

    def strip(self, y: int) -> Strip:
        """Return row ``y`` as segments, one for each run of one style."""
        chars, styles = self.rows[y]
        segments: list[Segment] = []
        start = 0
        current = styles[0] if styles else self.ground
        for x, style in enumerate(styles):
            if style is current or _is_alike(chars[x], style, current):
                continue
            segments.append(Segment("".join(chars[start:x]), current))
            start = x
            current = style
        segments.append(Segment("".join(chars[start:]), current))
        return Strip(segments, self.width)

    def changes(self, before: Canvas) -> list[Span]:
        """Return the cells that look different than in ``before``, which has the same size."""
        runs: list[Span] = []
        for y, (row, old) in enumerate(zip(self.rows, before.rows, strict=True)):
            if row != old:
                runs += _changes(y, row, old)
        return runs


def _changes(y: int, row: Row, old: Row) -> Iterator[Span]:
    """Yield the cells of row ``y`` that look different than in ``old``, as runs of one style.

    Styles are compared by identity. After a theme change that may overreport, which is harmless.
    """
    chars, styles = row
    old_chars, old_styles = old
    start = end = 0  # the run that is being collected; it is empty at first
    differs = map(or_, map(ne, chars, old_chars), map(is_not, styles, old_styles))
    for x in compress(count(), differs):  # skips the equal cells at C speed
        char = chars[x]
        style = styles[x]
        if char == old_chars[x] and _is_alike(char, style, old_styles[x]):
            continue
        if not char:
            continue  # the second half of a wide character comes with the first
        starts_new_run = x > end or not _is_alike(char, style, styles[start])
        if starts_new_run:
            if end > start:
                yield Span(start, y, "".join(chars[start:end]), styles[start])
            start = x
        is_wide = x + 1 < len(chars) and not chars[x + 1]
        end = x + 2 if is_wide else x + 1
    if end > start:
        yield Span(start, y, "".join(chars[start:end]), styles[start])


def _is_alike(char: str, style: Style, other: Style) -> bool:
    """Return whether a character looks the same in both styles. A blank shows no text colour."""
    if style is other:
        return True
    return char == " " and style.bgcolor == other.bgcolor and style.underline == other.underline
