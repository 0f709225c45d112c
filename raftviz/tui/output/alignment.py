"""Keeps a row's columns in place on a terminal that measures a grapheme differently than we do.

Terminals disagree about emoji and the scripts of South Asia. A heart with its selector takes one
cell or two, and a joined emoji two cells or those of all its parts. So the cursor is placed anew
after each such grapheme.
"""

from __future__ import annotations

import re

from rich.cells import cell_len
from rich.console import Console
from textual._compositor import CompositorUpdate

from raftviz.style.graphemes import graphemes

_DISPUTED = re.compile("[\u0900-\u1cff\u200d\ua800-\uabff\ufe0e\ufe0f\U00010000-\U0010ffff]")
"""Brahmic scripts, the joiner, the selectors of emoji, and the planes with most emoji."""
_MAY_OVERFLOW = re.compile("[\u200d\U0001f3fb-\U0001f3ff]")
"""The joiner and the skin tones. Some terminals draw each part of such an emoji by itself."""
_OUTPUT = re.compile(
    r"\x1b\[(?P<row>\d+);(?P<column>\d+)H"  # a move of the cursor
    r"|\x1b\[[\d;]*m|\x1b\][^\x1b]*\x1b\\"  # a style, or a link
    r"|(?P<text>[^\x00-\x1f]+)"
)


def may_overflow(text: str) -> bool:
    """Return whether a terminal may draw a text over the cells to its right."""
    return _MAY_OVERFLOW.search(text) is not None


def aligned(output: str) -> str:
    """Return an update's output, with a move of the cursor after each disputed grapheme."""
    if _DISPUTED.search(output) is None:
        return output
    row = column = 1

    def realigned(piece: re.Match[str]) -> str:
        nonlocal row, column
        if piece["row"]:
            row, column = int(piece["row"]), int(piece["column"])
        if not (text := piece["text"]):
            return piece[0]
        start = column
        column += cell_len(text)
        return _pinned(text, row, start) if _DISPUTED.search(text) else text

    return _OUTPUT.sub(realigned, output)


def _pinned(text: str, row: int, column: int) -> str:
    """Return the output for a text that starts at a row and a column, which count from 1."""
    output: list[str] = []
    for grapheme in graphemes(text):
        width = cell_len(grapheme)
        if _DISPUTED.search(grapheme):
            blanks = " " * width  # for the cell that a narrower grapheme leaves
            output += blanks, move_to(row, column), grapheme, move_to(row, column + width)
        else:
            output.append(grapheme)
        column += width
    return "".join(output)


def move_to(row: int, column: int) -> str:
    """Return the escape sequence that places the cursor. Rows and columns count from 1."""
    return f"\x1b[{row};{column}H"


class AlignedUpdate(CompositorUpdate):
    """An update of the screen whose output is ``aligned``."""

    def __init__(self, update: CompositorUpdate) -> None:
        self._update = update

    def render_segments(self, console: Console) -> str:
        """Return the escape sequences and the text."""
        return aligned(self._update.render_segments(console))
