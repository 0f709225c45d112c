"""Splits text into graphemes, the characters as a reader sees them, and measures them in cells.

Rich and Textual lay out text by Rich's table of widths, and so does the canvas. That table gives no
cell to a spacing mark, such as most vowel signs of Hindi. Most terminals give it one, and it cannot
be read without. Importing this module corrects the table.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterator
from functools import cache
from itertools import accumulate, groupby

from rich import cells
from rich._unicode_data import load
from rich.cells import CellTable, cell_len

from raft.printable import JOINER, is_of_joining_script

_LAST_SPACING_MARK = 0x1FFFF
"""The planes after this code point have no spacing marks."""
_FLAG = re.compile("[\U0001f1e6-\U0001f1ff]{2}")
"""Two regional indicators."""


def graphemes(text: str) -> list[str]:
    """Split a text into the parts that are drawn as one, each in one cell or in two.

    Only a zero-width character at the start of the text takes none.
    """
    parts: list[str] = []
    for character in text:
        if parts and _continues(parts[-1], character):
            parts[-1] += character
        else:
            parts.append(character)
    return parts


def grapheme_starts(text: str) -> list[int]:
    """Return the position in a text at which each grapheme starts."""
    return list(accumulate(map(len, graphemes(text)), initial=0))[:-1]


def phrases(text: str) -> list[str]:
    """Split a text into graphemes, but keep a phrase of a script such as Arabic in one part.

    A font can order and join its letters only if it draws them together.
    """
    parts: list[str] = []
    for grapheme in graphemes(text):
        start = len(parts) - 2 if parts[-1:] == [" "] else len(parts) - 1
        follows_phrase = start >= 0 and is_of_joining_script(parts[start][0])
        if follows_phrase and is_of_joining_script(grapheme[0]):
            parts[start:] = ["".join(parts[start:]) + grapheme]
        else:
            parts.append(grapheme)
    return parts


def _continues(grapheme: str, character: str) -> bool:
    if grapheme.endswith(JOINER) or cell_len(character) == 0:
        return True
    takes_second_cell = _is_spacing_mark(character) or _FLAG.fullmatch(grapheme + character)
    return bool(takes_second_cell) and cell_len(grapheme) == cell_len(character) == 1


def _is_spacing_mark(character: str) -> bool:
    return unicodedata.category(character) == "Mc"


@cache
def cell_table(unicode_version: str = "auto") -> CellTable:
    """Return Rich's table of widths, with one cell for each spacing mark."""
    table = load(unicode_version)
    return table._replace(widths=list(_without_spacing_marks(table)))


def _without_spacing_marks(table: CellTable) -> Iterator[tuple[int, int, int]]:
    """Yield the table's ranges, less those marks. A character in no range takes one cell."""
    for first, last, width in table.widths:
        if width or first > _LAST_SPACING_MARK:
            yield first, last, width
            continue
        characters = map(chr, range(first, last + 1))
        for are_spacing, group in groupby(characters, _is_spacing_mark):
            codes = list(map(ord, group))
            if not are_spacing:
                yield codes[0], codes[-1], width


vars(cells).update(load_cell_table=cell_table)  # Rich has no setting for its table
cells.get_character_cell_size.cache_clear()
cells.cached_cell_len.cache_clear()
