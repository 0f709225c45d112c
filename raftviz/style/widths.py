"""Measures text in cells, and shortens it to a width. All text passes ``printable`` first."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache

from rich.cells import cell_len
from rich.style import Style

from raft.printable import printable
from raftviz.style.graphemes import graphemes

Piece = tuple[str, Style]
"""A text, and the style in which it is drawn."""
Pieces = Sequence[Piece]


@lru_cache(maxsize=8192)
def cells_of(text: str) -> tuple[str, ...]:
    """Return the content of each cell: a grapheme, or nothing in the second cell of a wide one.

    A zero-width character at the start joins a blank.
    """
    if text.isascii() and text.isprintable():
        return tuple(text)
    cells: list[str] = []
    for grapheme in graphemes(printable(text)):
        width = cell_len(grapheme)
        if width > 1:
            cells += (grapheme, "")
        else:
            cells.append(grapheme if width else " " + grapheme)
    return tuple(cells)


@lru_cache(maxsize=8192)
def width_of(text: str) -> int:
    """Return how many cells ``text`` takes once it is drawn."""
    return len(text if text.isascii() and text.isprintable() else cells_of(text))


def width_of_pieces(pieces: Pieces) -> int:
    """Return the cells that pieces of text take together."""
    return sum(width_of(text) for text, _ in pieces)


@lru_cache(maxsize=8192)
def clip(text: str, width: int) -> str:
    """Shorten ``text`` to ``width`` cells; an ellipsis stands for what is left out."""
    if width_of(text) <= width:
        return text
    _, kept = cells_inside(cells_of(text), 0, width - 1)
    return "".join(kept) + "…" if width > 0 else ""


def first_that_fits(forms: Iterable[str], width: int) -> str:
    """Return the first form that is at most ``width`` cells wide, or else an empty string."""
    return next((form for form in forms if width_of(form) <= width), "")


def fit_or_clip(forms: Iterable[str], width: int) -> str:
    """Return the first form that is at most ``width`` cells wide, or else the last one, clipped."""
    form = ""
    for form in forms:
        if width_of(form) <= width:
            return form
    return clip(form, width)


def fit_or_overflow(forms: Sequence[Pieces], width: int) -> Pieces:
    """Return the first form that is at most ``width`` cells wide, or else the last one, whole."""
    return next((form for form in forms if width_of_pieces(form) <= width), forms[-1])


def cells_inside(cells: tuple[str, ...], x: int, width: int) -> tuple[int, tuple[str, ...]]:
    """Clip cells that start at column ``x`` to a row of ``width``; return the new x and the cells.

    A wide character that straddles an edge is dropped.
    """
    start = max(-x, 0)
    stop = max(width - x, 0)
    # An empty cell is the second half of a wide character.
    if start < len(cells) and cells[start] == "":
        start += 1
    if stop < len(cells) and cells[stop] == "":
        stop -= 1
    return x + start, cells[start:stop]
