"""What a deck's language decides in a PDF: its tag, its direction and the forms of its glyphs."""

from __future__ import annotations

import re
from dataclasses import dataclass

_TAG = re.compile(
    r"(?P<code>[a-z]{2,3})\b (?:-[a-z]{3}\b)? (?:-(?P<script>[a-z]{4})\b)? "
    r"(?:-(?P<region>[a-z]{2})\b)?",
    re.VERBOSE,
)
"""The start of a BCP 47 tag, in lower case. Typst takes no numeric region and no variant."""
_RIGHT_TO_LEFT_SCRIPTS = ("adlm", "arab", "aran", "hebr", "mand", "nkoo", "rohg", "syrc", "thaa")
_RIGHT_TO_LEFT_CODES = (
    *("ar", "arc", "ary", "arz", "azb", "ckb", "dv", "fa", "he", "iw", "ks"),
    *("nqo", "pnb", "prs", "ps", "sd", "syr", "ug", "ur", "yi"),
)
"""The languages whose usual script is such a script."""
_CHINESE_REGIONS = {"hans": ("cn", "sg"), "hant": ("tw", "hk", "mo")}
"""The regions that use each script, with the default first."""


@dataclass(frozen=True, slots=True)
class Language:
    """A language as Typst names it, in lower case."""

    code: str
    region: str | None
    is_right_to_left: bool


def language_of(tag: str) -> Language:
    """Return the language of a tag such as ``he`` or ``zh-Hant``. An empty tag means English.

    Typst and the fonts tell the scripts of Chinese apart by a region, so a script becomes one.
    """
    found = _TAG.match(tag.lower())
    if found is None:
        return Language("en", None, is_right_to_left=False)
    code, script, region = found.group("code", "script", "region")
    if script in _CHINESE_REGIONS and region not in _CHINESE_REGIONS[script]:
        region = _CHINESE_REGIONS[script][0]
    is_right_to_left = script in _RIGHT_TO_LEFT_SCRIPTS if script else code in _RIGHT_TO_LEFT_CODES
    return Language(code, region, is_right_to_left)
