"""Writes TOML, which ``tomllib`` can only read.

The web page saves its settings with this module too, so a library would add to its first download.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from raft.printable import printable_forms

_BARE_KEY = re.compile(r"[A-Za-z0-9_-]+")
_ESCAPES = {'"': '\\"', "\\": "\\\\", "\n": "\\n", "\r": "\\r", "\t": "\\t"}


def toml_lines(values: Mapping[str, object]) -> list[str]:
    """Return one line for each key, so that no value can end a Markdown block around them."""
    return [f"{_key(key)} = {toml_value(value)}" for key, value in values.items()]


def toml_value(value: object) -> str:
    """Return a Boolean, a number, a string, a list or a dictionary as TOML on one line."""
    match value:
        case bool():
            return str(value).lower()
        case str():
            return _string(value)
        case list():
            return f"[{', '.join(map(toml_value, value))}]"
        case dict():
            return f"{{ {', '.join(toml_lines(value))} }}"
        case _:  # a number
            return str(value)


def _key(key: str) -> str:
    return key if _BARE_KEY.fullmatch(key) else _string(key)


def _string(text: str) -> str:
    return f'"{"".join(map(_character, text, printable_forms(text)))}"'


def _character(character: str, shown: str) -> str:
    if character in _ESCAPES:
        return _ESCAPES[character]
    return character if character == shown else f"\\U{ord(character):08x}"
