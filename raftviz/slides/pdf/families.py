"""Says which families of fonts may set a deck's text, and which of the host's suit it best."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable, Sequence
from functools import partial
from html import escape

from raftviz.model.text.typography import JOINERS
from raftviz.slides.pdf.language import Language

Family = str | dict[str, str]
"""A name, or a ``name`` with a pattern for the characters that the family ``covers``."""
HostFamilies = dict[str, set[str]]
"""The names of some of the host's families, each with the characters that it supplies."""

_MONO = "DejaVu Sans Mono"
_PREFERRED: tuple[Family, ...] = (
    "Liberation Sans",
    {"name": _MONO, "covers": r"[\p{Common}\p{Inherited}\p{Latin}\p{Greek}\p{Cyrillic}]"},
)
_FOR_MATHEMATICS: Family = {"name": "New Computer Modern Math", "covers": r"\p{Common}"}
"""It also has letters of some scripts, but cannot join them. Symbols belong to no script."""
_LAST_RESORTS = _MONO, "Libertinus Serif"

_JAPANESE = "JP", "Hiragino Sans", "Yu Gothic", "Meiryo"
_SIMPLIFIED = "SC", "YaHei"
_TRADITIONAL = "TC", "JhengHei"
_HAN_FAMILIES = {
    "ko": ("KR", "Apple SD Gothic", "Malgun"),
    "zh": _SIMPLIFIED,
    "zh-tw": _TRADITIONAL,
    "zh-hk": ("HK", *_TRADITIONAL),
    "zh-mo": ("HK", *_TRADITIONAL),
    "yue": ("HK", *_TRADITIONAL),
    "yue-cn": _SIMPLIFIED,
}
"""Words in the names of the families that draw Han characters as a language writes them."""
_ASIAN_SCRIPTS = ("CJK", "IDEOGRAPHIC", "FULLWIDTH", "HIRAGANA", "KATAKANA", "HANGUL", "BOPOMOFO")
_LABEL = re.compile(r'<text y="(?P<baseline>[^"]*)".*?</text>')
_OUTSIDE_TAG = "(?![^<]*>)"


def preferred_families(of_host: Iterable[str]) -> list[Family]:
    """Return the families that set a character well. The first that has it sets it."""
    return [*_PREFERRED, *of_host, _FOR_MATHEMATICS]


def all_families(of_host: Iterable[str]) -> list[Family]:
    """Return the preferred families, and then ours that are merely better than a box."""
    return [*preferred_families(of_host), *_LAST_RESORTS]


def with_families(svg: str, of_host: HostFamilies) -> str:
    """Return a figure's SVG in which the words that need a family of the host name it."""
    for name, characters in of_host.items():
        letters = "".join(sorted(characters))
        words = re.compile(f"[{letters}](?:[ {JOINERS}]*+[{letters}])*+{_OUTSIDE_TAG}")
        svg = _LABEL.sub(partial(_label_with_family, name, words), svg)
    return svg


def _label_with_family(name: str, words: re.Pattern[str], label: re.Match[str]) -> str:
    """With ``y``, the words are shaped apart. Otherwise, ``x=`` would make their script Latin."""
    opening = f"""<tspan font-family="'{escape(name)}'" y="{label["baseline"]}">"""
    return words.sub(lambda found: f"{opening}{found[0]}</tspan>", label[0])


def candidates(names: Iterable[str], character: str, language: Language) -> list[str]:
    """Return the families that may set a character, with the most suitable first."""
    script, _, _ = unicodedata.name(character, "").partition(" ")
    is_asian = script in _ASIAN_SCRIPTS or unicodedata.east_asian_width(character) in "WF"
    regional = _han_families(language) if is_asian else ()

    def rank(name: str) -> tuple[object, ...]:
        words = name.upper().split()
        is_regional = [f" {word} " in f" {name} " for word in regional]
        return (
            [not matches for matches in is_regional],
            script not in words,
            "MONO" in words,
            "SANS" not in words,
            len(name),  # a family's variants add words to its name
            name,
        )

    return sorted(filter(_may_set_prose, names), key=rank)


def _han_families(language: Language) -> Sequence[str]:
    of_language = _HAN_FAMILIES.get(language.code, _JAPANESE)
    return _HAN_FAMILIES.get(f"{language.code}-{language.region}", of_language)


def _may_set_prose(name: str) -> bool:
    """Return False for a font for mathematics, and for macOS's font of placeholders."""
    return "Math" not in name.split() and "LastResort" not in name
