"""Measures text as Liberation Sans sets it. Arial and Helvetica have the same widths."""

from __future__ import annotations

import unicodedata
from functools import lru_cache

from rich.cells import cell_len

from raft.printable import printable

FONT_SIZE = 18
"""The size of all text, in the units of a figure. On a slide, a unit should be a point or more."""
LINE_HEIGHT = 20
MAX_WIDTH = 932
"""The widest figure whose text a slide shows at full size."""
MIN_SCALE = 14 / FONT_SIZE
"""How far a slide may shrink a figure before its text is too small."""
MAX_SCALE = 22 / FONT_SIZE
"""How far a slide enlarges a figure if it has the room."""

_REGULAR = {
    0.23: "'ijl\N{RIGHT SINGLE QUOTATION MARK}",
    0.28: " !,./:;I[\\]ft|",
    0.34: "()-`r{}·“”",
    0.39: '"*',
    0.50: "Jcksvxyz^",
    0.56: "#$0123456789?L_abdeghnopqu–§≤≥",
    0.61: "+<=>~×µFTZ○●",
    0.67: "&ABEKPSVXY",
    0.73: "CDHNRUw",
    0.78: "GOQ",
    0.84: "Mm",
    0.95: "æœжфшщю",
    1.02: "%@W▲▼►—…→←",
}
_BOLD = {
    0.28: " ',./I\\ijl|\N{RIGHT SINGLE QUOTATION MARK}",
    0.34: "!()-:;[]`ft·",
    0.39: "*r{}",
    0.50: '"z“”',
    0.56: "#$0123456789J_aceksvxy–§≤≥",
    0.61: "+<=>^~×µ?FLTZbdghnopqu○●",
    0.67: "EPSVXY",
    0.73: "&ABCDHKNRU",
    0.78: "GOQw",
    0.89: "%Mm",
    0.95: "æœжфшщыю",
    1.00: "@W▲▼►—…→←",
}
_WIDTHS = {
    is_bold: {character: width for width, characters in table.items() for character in characters}
    for is_bold, table in ((False, _REGULAR), (True, _BOLD))
}
"""The width of each character as a share of the font's size, rounded up."""
_LETTER, _CAPITAL, _IDEOGRAPH, _SYMBOL = 0.75, 1.0, 1.05, 1.3
"""Generous widths for the other characters, whose font the viewer may choose."""
_BALANCING_SLACK = 1.25
"""How much longer than the mean a balanced line may be."""


@lru_cache(maxsize=4096)
def text_width(text: str, *, is_bold: bool = False) -> float:
    """Return the width of a printable text, in a figure's units."""
    return FONT_SIZE * sum(_character_width(character, is_bold) for character in text)


def _character_width(character: str, is_bold: bool) -> float:
    without_accents = unicodedata.normalize("NFD", character)[0]
    if width := _WIDTHS[is_bold].get(without_accents):
        return width
    cells = cell_len(character)
    if cells == 0 and unicodedata.category(character) != "Mc":
        return 0
    if unicodedata.category(character).startswith("S"):
        return _SYMBOL
    if cells > 1:
        return _IDEOGRAPH
    return _CAPITAL if character.isupper() else _LETTER


def wrapped(text: str, width: float) -> list[str]:
    """Break a text into the fewest lines of at most ``width``, of similar lengths if it can."""
    whole = text_width(printable(text))
    if whole <= width:
        return [text]
    lines = _filled(text, width)
    balanced = _filled(text, min(width, _BALANCING_SLACK * whole / len(lines)))
    return balanced if len(balanced) == len(lines) and " ".join(balanced) == text else lines


def _filled(text: str, width: float) -> list[str]:
    """Fill each line, and break it between words or else within one."""
    lines = [""]
    used = 0.0
    for character in printable(text):
        if used + text_width(character) > width:
            head, space, word = lines[-1].rpartition(" ")
            lines[-1:] = [head, word] if space else [word, ""]
            used = text_width(lines[-1])
        lines[-1] += character
        used += text_width(character)
    return lines
