"""Has Typst set a deck as a tagged PDF. No other module imports Typst."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import typst

from raftviz.export.fonts.missing import IN_NO_FONT, has_glyph
from raftviz.slides.clips import SlidesError
from raftviz.slides.deck import Deck
from raftviz.slides.pdf.content import content_of
from raftviz.slides.pdf.families import (
    Family,
    HostFamilies,
    all_families,
    candidates,
    preferred_families,
    with_families,
)
from raftviz.slides.pdf.language import Language, language_of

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
    missing = _missing(sorted(_drawn_characters(content)), preferred_families([]), fonts)
    of_host: HostFamilies = {}
    if missing:
        fonts = _fonts(with_system_fonts=True)
        of_host = _families_with(missing, language_of(deck.language), fonts)
        missing = _missing(missing, all_families(of_host), fonts)
        _name_families_in_pictures(content, of_host)
    content["families"] = all_families(of_host)
    try:
        data = _compiler("deck.typ", content, fonts).compile(format="pdf")
    except typst.TypstError as error:
        raise SlidesError(error.message.removeprefix(_REFUSAL)) from None
    assert isinstance(data, bytes)
    return Pdf(data, missing)


def _fonts(*, with_system_fonts: bool) -> typst.Fonts:
    return typst.Fonts(include_system_fonts=with_system_fonts, font_paths=[_FOLDER / "fonts"])


def _compiler(template: str, content: object, fonts: typst.Fonts) -> typst.Compiler:
    source = (_FOLDER / template).read_bytes()  # Typst refuses a path that links out of its root
    inputs = {"content": json.dumps(content)}
    return typst.Compiler(source, root=_FOLDER, font_paths=fonts, sys_inputs=inputs)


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


def _families_with(
    characters: Sequence[str], language: Language, fonts: typst.Fonts
) -> HostFamilies:
    """Choose families of the host until they have all the characters that any font has."""
    in_no_font = _missing(characters, preferred_families([]), fonts, or_any_other=True)
    wanted = set(characters).difference(in_no_font)
    names = {font.family for font in fonts.fonts() if font.path is not None}
    chosen: HostFamilies = {}
    # Letters come first, because the font of a script also has its punctuation.
    for character in sorted(characters, key=str.isalpha, reverse=True):
        if character in wanted and (name := _best_family(names, character, language, fonts)):
            lacking = set(_missing(sorted(wanted), preferred_families([name]), fonts))
            chosen[name] = wanted - lacking
            wanted = lacking
    return chosen


def _best_family(
    names: set[str], character: str, language: Language, fonts: typst.Fonts
) -> str | None:
    for name in candidates(names, character, language):
        if not _missing([character], preferred_families([name]), fonts):
            return name
    return None


def _name_families_in_pictures(content: dict[str, Any], of_host: HostFamilies) -> None:
    """Within an SVG, Typst ignores the deck's families, and falls back on any font."""
    pictures = (slide["picture"] for group in content["groups"] for slide in group)
    for picture in filter(None, pictures):
        picture["svg"] = with_families(picture["svg"], of_host)


def _missing(
    characters: Sequence[str],
    families: Sequence[Family],
    fonts: typst.Fonts,
    *,
    or_any_other: bool = False,
) -> list[str]:
    """Return the characters that look like an unassigned one in these families."""
    if not characters:
        return []
    content = {
        "characters": [IN_NO_FONT, *characters],
        "families": families,
        "fallback": or_any_other,
    }
    specimens = _compiler("specimens.typ", content, fonts).compile(format="svg")
    assert isinstance(specimens, list)
    unassigned, *pages = specimens
    return [each for each, page in zip(characters, pages, strict=True) if page == unassigned]
