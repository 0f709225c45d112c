"""Finds text that the installed fonts cannot draw in a PNG."""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Sequence
from html import escape
from io import BytesIO

from raft.printable import printable
from raftviz.export.fonts.families import FONTS
from raftviz.export.fonts.symbols import OUTLINES

IN_NO_FONT = "\U000dfffd"
"""An unassigned character, which a renderer draws as it draws every character that it lacks."""
_SPECIMEN_SIZE = 32
MAX_NAMED = 5
"""The most characters that a warning names."""


def undrawable_character(text: str, render: Callable[[str], bytes]) -> str | None:
    """Return a digit or a character of a text that ``render`` has no font for, if there is one.

    Only one character of each script is tried, because each rendering loads the fonts again.
    """
    samples = {"DIGIT": "1"}
    for character in printable(text):
        if not character.isascii() and not character.isspace() and has_glyph(character):
            script, _, _ = unicodedata.name(character, "").partition(" ")
            samples.setdefault(script, character)
    missing = render(_specimen(IN_NO_FONT))
    return next((each for each in samples.values() if render(_specimen(each)) == missing), None)


def font_warning(text: str, render: Callable[[str], bytes]) -> str | None:
    """Return a warning if ``render`` has no font for some characters of a text or an SVG."""
    missing = _missing_characters(text, render)
    return no_font_message(missing) if missing else None


def no_font_message(missing: Sequence[str]) -> str:
    """Name the characters that no font has."""
    names = ", ".join(
        f"'{character}' (U+{ord(character):04X})" for character in missing[:MAX_NAMED]
    )
    if len(missing) > MAX_NAMED:
        names += f" and {len(missing) - MAX_NAMED} more"
    return f"found no font for {names}; install one, such as Noto"


def _missing_characters(text: str, render: Callable[[str], bytes]) -> list[str]:
    """Render the characters on one sheet, and return those that look like an unassigned one."""
    characters = sorted(filter(_may_lack_font, set(text)))
    if not characters:
        return []
    from PIL import Image  # it is in the same extra as the renderer

    sheet = Image.open(BytesIO(render(_specimen(IN_NO_FONT + "".join(characters)))))
    side = sheet.width

    def pixels(row: int) -> bytes:
        return sheet.crop((0, row * side, side, (row + 1) * side)).tobytes()

    unassigned = pixels(0)
    return [character for row, character in enumerate(characters, 1) if pixels(row) == unassigned]


def _may_lack_font(character: str) -> bool:
    is_in_every_font = bool(character.encode("cp1252", "ignore"))
    if is_in_every_font or character in OUTLINES:
        return False
    return has_glyph(character)


def has_glyph(character: str) -> bool:
    """Return whether a character is drawn by itself, unlike a control, a joiner or a selector."""
    is_escaped = not printable(character).endswith(character)
    return character.isprintable() and not is_escaped


def _specimen(characters: str) -> str:
    """Return an SVG with a column of squares, each of which holds one character."""
    texts = "".join(
        f'<text x="8" y="24" transform="translate(0 {row * _SPECIMEN_SIZE})">'
        f"{escape(character)}</text>"
        for row, character in enumerate(characters)
    )
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" font-size="16" font-family="{FONTS}" '
        f'width="{_SPECIMEN_SIZE}" height="{_SPECIMEN_SIZE * len(characters)}">{texts}</svg>'
    )
