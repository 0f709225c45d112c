"""Has Typst set a deck as a tagged PDF. No other module imports Typst."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import typst

from raftviz.export.figure.fonts import IN_NO_FONT, has_glyph
from raftviz.slides.clips import SlidesError
from raftviz.slides.deck import Deck
from raftviz.slides.pdf.content import content_of

_FOLDER = Path(__file__).parent
_NOT_DRAWN = "description", "bookmark", "address", "short-title"
"""The keys of the content whose texts need no font."""
_REFUSAL = "assertion failed: "
"""How Typst begins the message with which the template refuses a page."""


@dataclass(frozen=True, slots=True)
class Pdf:
    """A deck as a file."""

    data: bytes
    missing: Sequence[str]
    """The characters that no font has, and that therefore appear as boxes."""


def pdf_of(deck: Deck, theme: str) -> Pdf:
    """Set a deck. Raises SlidesError.

    The host's fonts are used only if ours lack a character, so most decks are the same everywhere.
    """
    content = content_of(deck, theme)
    fonts = _fonts(with_system_fonts=False)
    missing = _missing(sorted(_drawn_characters(content)), fonts)
    if missing:
        fonts = _fonts(with_system_fonts=True)
        missing = _missing(missing, fonts)
    try:
        data = _compiler("deck.typ", content, fonts).compile(format="pdf")
    except typst.TypstError as error:
        raise SlidesError(error.message.removeprefix(_REFUSAL)) from None
    assert isinstance(data, bytes)
    return Pdf(data, missing)


def _fonts(*, with_system_fonts: bool) -> typst.Fonts:
    return typst.Fonts(include_system_fonts=with_system_fonts, font_paths=[_FOLDER / "fonts"])


def _compiler(template: str, content: object, fonts: typst.Fonts) -> typst.Compiler:
    inputs = {"content": json.dumps(content)}
    return typst.Compiler(_FOLDER / template, root=_FOLDER, font_paths=fonts, sys_inputs=inputs)


def _drawn_characters(content: object) -> set[str]:
    """Return the characters beyond ASCII in the texts and the pictures of a deck's content."""
    match content:
        case str():
            return {each for each in set(content) if not each.isascii() and has_glyph(each)}
        case list():
            return set().union(*map(_drawn_characters, content))
        case dict():
            drawn = [value for key, value in content.items() if key not in _NOT_DRAWN]
            return _drawn_characters(drawn)
        case _:
            return set()


def _missing(characters: Sequence[str], fonts: typst.Fonts) -> list[str]:
    """Return the characters that look like an unassigned one."""
    if not characters:
        return []
    specimens = _compiler("specimens.typ", [IN_NO_FONT, *characters], fonts).compile(format="svg")
    assert isinstance(specimens, list)
    unassigned, *pages = specimens
    return [each for each, page in zip(characters, pages, strict=True) if page == unassigned]
