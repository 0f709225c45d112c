"""Reads TOML that may have been pasted from a word processor, in bounded time."""

from __future__ import annotations

import re
import tomllib
from typing import Any

from raftviz.model.text.typography import normalize

MAX_KEY_PARTS = 100
"""The most parts in a dotted key such as ``a.b.c``. ``tomllib``'s cost is quadratic in them."""

_LONG_KEY = re.compile(
    rf"""(?:\.[ \t]*+(?:[\w-]++|"(?:[^"\\]|\\.)*+"|'[^']*+')[ \t]*+){{{MAX_KEY_PARTS}}}"""
)
_MULTILINE_STRING_OR_LINE = re.compile(
    r'''(?P<string>"""(?:[^\\]|\\.)*?(?:"""|\\?\Z)|\'\'\'.*?(?:\'\'\'|\Z))'''
    r'''|(?:(?!"""|\'\'\')[^\n])+''',
    re.DOTALL,
)


def loads(text: str) -> dict[str, Any]:
    """Parse ``text``. Only if it is not valid as it stands, undo its typography and try again."""
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError:
        return tomllib.loads(_normalized(text))


def has_long_key(line: str) -> bool:
    """Return whether a line has a dotted name of more than ``MAX_KEY_PARTS`` parts."""
    return _LONG_KEY.search(normalize(line)) is not None or _LONG_KEY.search(line) is not None


def _normalized(text: str) -> str:
    return _MULTILINE_STRING_OR_LINE.sub(lambda part: part["string"] or normalize(part[0]), text)
