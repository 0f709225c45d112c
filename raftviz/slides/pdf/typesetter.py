"""Has Typst set a deck, or figures alone, as a tagged PDF. No other module imports Typst."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import typst

from raftviz.export.fonts.missing import IN_NO_FONT, has_glyph
from raftviz.slides.clips import SlidesError
from raftviz.slides.deck import Deck, Picture
from raftviz.slides.pdf.content import content_of, content_of_figures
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
    """A file that Typst has set."""

    data: bytes
    missing: Sequence[str]
    """The characters that no font has, and that therefore appear as boxes."""

    @property
    def lacks_letter(self) -> bool:
        return any(character.isalnum() for character in self.missing)


def pdf_of(deck: Deck, theme: str) -> Pdf:
    """Set a deck. Raises SlidesError."""
    content = content_of(deck, theme)
    pictures = [slide["picture"] for group in content["groups"] for slide in group]
    return _set("deck.typ", content, list(filter(None, pictures)), language_of(deck.language))


def pdf_of_figures(pictures: Sequence[Picture], language_tag: str) -> Pdf:
    """Set each figure on a transparent page of its own size."""
    language = language_of(language_tag)
    content = content_of_figures(pictures, language)
    return _set("figures.typ", content, content["pictures"], language)


def _set(
    template: str, content: dict[str, Any], pictures: list[dict[str, Any]], language: Language
) -> Pdf:
    """Run a template on its content, of which ``pictures`` are a part.

    The host's fonts are used only if ours lack a character, so most files are the same everywhere.
    """
    fonts = _fonts(with_system_fonts=False)
    missing = _missing(sorted(_drawn_characters(content)), preferred_families([]), fonts)
    of_host: HostFamilies = {}
    if missing:
        fonts = _fonts(with_system_fonts=True)
        of_host = _families_with(missing, language, fonts)
        missing = _missing(missing, all_families(of_host), fonts)
        for picture in pictures:  # within an SVG, Typst would fall back on any font
            picture["svg"] = with_families(picture["svg"], of_host)
    content["families"] = all_families(of_host)
    try:
        data = _compiler(template, content, fonts).compile(format="pdf")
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
        case str() if not content.isascii():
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
