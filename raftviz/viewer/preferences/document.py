"""The format of the settings file: reads its TOML, and changes one value without losing text."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from raft.core.value import value
from raft.printable import printable
from raftviz.commands.screen import LAYOUT_NAMES, THEME_NAMES
from raftviz.environment.toml_text import toml_value
from raftviz.model.text.lists import alternatives

VERSION = 1
"""The version of the format. A file that states none has version 1."""

Value = str | bool

CHOICES: dict[str, tuple[Value, ...]] = {
    "theme": THEME_NAMES,
    "layout": LAYOUT_NAMES,
    "ascii": (True, False),
    "invitation": (True, False),
}
_NEW_FILE = f"""\
# The settings of raftviz. The explorer saves your choices here, and keeps your comments.
version = {VERSION}
"""
_POSITION = re.compile(
    r"(?P<reason>.*) \(at (?:line (?P<line>\d+), column \d+|end of document)\)", re.DOTALL
)
"""The form of tomllib's error messages."""
_SCALAR = r"""(?:"[^"\r\n]*"|'[^'\r\n]*'|[^\s#]+)"""
"""A pattern for a value on one line: a quoted string, or a word before any comment."""
MAX_REASON = 60
"""The most characters of tomllib's reason that a message quotes, to fit the status line."""
MAX_VALUE = 40
"""The most characters of an invalid value that a message quotes."""


@value
class Preferences:
    """The user's choices for the screen. None means that the user has made no choice."""

    theme: str | None = None
    layout: str | None = None
    ascii: bool | None = None
    invitation: bool | None = None
    """False once the user has dismissed the invitation for first-time users."""


NO_PREFERENCES = Preferences()


class PreferencesError(Exception):
    """The settings cannot be read or saved. The message says why, and names the line if any."""


def parse(text: str) -> tuple[Preferences, list[str]]:
    """Return the valid settings, and a message for each invalid one. Raises PreferencesError."""
    table = _table(text)
    valid = {key: table[key] for key in CHOICES if _is_valid(key, table.get(key))}
    mistakes = [
        f"line {_line_of(key, text)}: {_mistake(key, found)}"
        for key, found in table.items()
        if key != "version" and key not in valid
    ]
    return Preferences(**valid), mistakes


def updated(text: str, key: str, new: Value) -> str:
    """Return ``text`` with one setting changed, and nothing else. Raises PreferencesError."""
    text = text if text.strip() else _NEW_FILE
    wanted = _table(text) | {key: new}
    for candidate in _edits(text, key, toml_value(new)):
        if _parses_to(candidate, wanted):  # an edit may have hit a lookalike in a string or a table
            return candidate
    raise PreferencesError(f"line {_line_of(key, text)}: expected {key} = {_expected(key)}")


def _parses_to(text: str, wanted: dict[str, Any]) -> bool:
    """Return whether ``text`` is a valid document with exactly the ``wanted`` content."""
    try:
        found = _table(text)
    except PreferencesError:
        return False
    return repr(sorted(found.items())) == repr(sorted(wanted.items()))  # so that nan equals nan


def _edits(text: str, key: str, literal: str) -> Iterator[str]:
    """Yield the texts that may set ``key``: in place, as the last line, or as the first."""
    assignment = rf"^{_key_pattern(key)}=[ \t]*(?P<value>{_SCALAR})"
    for match in re.finditer(assignment, text, re.MULTILINE):
        yield text[: match.start("value")] + literal + text[match.end("value") :]
    newline = "\r\n" if "\r\n" in text else "\n"
    line = f"{key} = {literal}{newline}"
    terminated = text if text.endswith("\n") else text + newline
    yield terminated + line
    yield line + text


def _table(text: str) -> dict[str, Any]:
    """Parse the TOML and check its version. Raises PreferencesError."""
    if not text:
        return {}
    import tomllib  # a start without settings does not need it

    try:
        table = tomllib.loads(text)
    except (ValueError, RecursionError) as error:
        raise PreferencesError(_syntax_error(text, error)) from None
    version = table.get("version", VERSION)
    if type(version) is not int or version != VERSION:
        is_newer = type(version) is int and version > VERSION
        found = "a newer raftviz wrote this file" if is_newer else f"found {_shown(version)}"
        line = _line_of("version", text)
        raise PreferencesError(f"line {line}: expected version = {VERSION}, but {found}")
    return table


def _syntax_error(text: str, error: Exception) -> str:
    """Return a message for tomllib's ``error``: the line, the reason, and what was expected."""
    position = _POSITION.fullmatch(str(error))
    if position is None:
        return "expected TOML, but a value is too long or too deeply nested"
    lines = text.rstrip().split("\n")
    number = min(int(position["line"] or len(lines)), len(lines))
    key = re.split(r"[\s=:]", lines[number - 1].strip())[0]
    expected = f"{key} = {_expected(key)}" if key in CHOICES else 'TOML, such as theme = "light"'
    reason = printable(position["reason"].lower(), MAX_REASON)
    return f"line {number}: {reason}; expected {expected}"


def _is_valid(key: str, found: object) -> bool:
    return isinstance(found, Value) and found in CHOICES[key]


def _mistake(key: str, found: object) -> str:
    """Return the message for a setting that has an invalid value or an unknown name."""
    if key in CHOICES:
        return f"expected {key} = {_expected(key)}, found {_shown(found)}"
    return f"expected {alternatives(list(CHOICES))}, found the unknown setting {_shown(key)}"


def _expected(key: str) -> str:
    return alternatives([toml_value(choice) for choice in CHOICES[key]])


def _shown(found: object) -> str:
    """Return a TOML value as a message quotes it."""
    if isinstance(found, dict):
        return "a table"
    if isinstance(found, list):
        return "an array"
    return printable(toml_value(found), MAX_VALUE)


def _key_pattern(key: str) -> str:
    """Return a pattern for a key, with optional quotes and blanks around it."""
    return rf"""[ \t]*["']?{re.escape(key)}["']?[ \t]*"""


def _line_of(key: str, text: str) -> int:
    """Return the number of the first line that defines a top-level key or table, or else 1."""
    match = re.search(rf"^[ \t]*\[*{_key_pattern(key)}[=.\]]", text, re.MULTILINE)
    if match is None:
        return 1
    return text.count("\n", 0, match.start()) + 1
