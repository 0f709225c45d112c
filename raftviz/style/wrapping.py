"""Wraps text by its width in cells. ``textwrap`` counts code points, and breaks between any two."""

from __future__ import annotations

import re
import textwrap

from rich.cells import cell_len

from raftviz.style.graphemes import graphemes

_WORD_OR_BLANKS = re.compile(" +|[^ ]+")


def wrap(
    text: str,
    width: int,
    *,
    initial_indent: str = "",
    subsequent_indent: str = "",
    break_on_hyphens: bool = True,
) -> list[str]:
    """Return the rows of a text, as ``textwrap.wrap`` does, each at most ``width`` cells wide."""
    if text.isascii() or all(cell_len(character) == 1 for character in set(text)):
        return textwrap.wrap(
            text,
            width,
            initial_indent=initial_indent,
            subsequent_indent=subsequent_indent,
            break_on_hyphens=break_on_hyphens,
        )
    rows = []
    row = initial_indent
    for piece in _unbreakable_pieces(text, width - len(subsequent_indent)):
        if row.strip(" ") and cell_len(row + piece) > width:
            rows.append(row.rstrip(" "))
            row = subsequent_indent + piece.lstrip(" ")
        else:
            row += piece
    return [*rows, row.rstrip(" ")] if row.strip(" ") else rows


def _unbreakable_pieces(text: str, room: int) -> list[str]:
    """Split a text into blanks and words, and each word that exceeds ``room`` into graphemes."""
    pieces: list[str] = []
    for word in _WORD_OR_BLANKS.findall(re.sub(r"[\t-\r]", " ", text)):
        pieces += [word] if cell_len(word) <= room else graphemes(word)
    return pieces
