"""The families of fonts for the text of figures, titles and captions."""

from __future__ import annotations

import re
import unicodedata

FONTS = "'Liberation Sans', Helvetica, Arial, 'DejaVu Sans', 'Noto Sans', sans-serif"
"""The families of an image's text. The first three have the same widths."""
_ASIAN_FONTS = "'Noto Sans CJK JP', 'Hiragino Sans', 'Yu Gothic'"
"""The families without serifs that Linux, macOS and Windows have for Han characters."""
_TEXT = re.compile(r"<text (?P<rest>.*?</text>)")


def with_asian_fonts(svg: str) -> str:
    """Name a family for each of an SVG's texts that has an East Asian letter.

    Otherwise resvg sets that whole text in the first font that has the letter, often with serifs.
    """
    return _TEXT.sub(_with_asian_font, svg)


def _with_asian_font(text: re.Match[str]) -> str:
    letters = filter(str.isalpha, text[0])
    if not any(unicodedata.east_asian_width(letter) in "WF" for letter in letters):
        return text[0]
    return f'<text font-family="{_ASIAN_FONTS}, {FONTS}" {text["rest"]}'
