"""Typed access to the TOML tables of lessons and experiments, with line numbers in errors."""

from __future__ import annotations

import difflib
import re
import reprlib
import tomllib
from bisect import bisect_left
from collections.abc import Container, Iterator, Sized
from dataclasses import dataclass
from itertools import zip_longest
from typing import Any

from raftviz.lesson.lesson import LessonError
from raftviz.model.text.typography import CLOSING_QUOTES, normalize, visible

MAX_TABLE = 64_000
"""The most characters that one block of TOML may contain."""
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
_EXAMPLES = "`raftviz manual lessons` has examples"
_DIGITS = re.compile("[0-9]{1,18}")
_UNQUOTED_QUANTITY = re.compile(r"^[^=]*=\s*[0-9]++(?:,[0-9]|\s*+(?:[/%]|m?s\b|min))")


@dataclass(frozen=True, slots=True)
class Source:
    """The lines of a lesson file, with its name for errors. Lines count from 1."""

    file: str
    lines: tuple[str, ...]

    def error(self, line: int, wrong: str, right: str, column: int = 0) -> LessonError:
        """Return the error to raise for something on ``line``."""
        return LessonError(self.file, line, wrong, right, column)

    def line_of(self, text: str, first: int, last: int) -> int:
        """Return the first line from ``first`` to ``last`` that holds ``text``, else ``first``."""
        found = (n for n in range(first, last + 1) if text in self.lines[n - 1])
        return next(found, first)

    def toml(self, first: int, last: int) -> Table:
        """Parse the lines from ``first`` to ``last`` as TOML. Raises LessonError."""
        if len(self._text(first, last)) > first + MAX_TABLE:
            right = "write long texts below the block"
            raise self.error(first, f"more than {MAX_TABLE} characters of TOML", right)
        for number in range(first, last + 1):
            written = self.lines[number - 1]
            if _LONG_KEY.search(normalize(written)) or _LONG_KEY.search(written):
                wrong = f"a dotted name of more than {MAX_KEY_PARTS} parts"
                raise self.error(number, wrong, _EXAMPLES)
        try:
            values = self._values(first, last)
        except tomllib.TOMLDecodeError as error:
            found = re.search(r"line (\d+), column \d+\)$", str(error))
            line = int(found[1]) if found else last
            raise self.error(line, f"not TOML: {error}", _remedy(self.lines[line - 1])) from error
        except (ValueError, RecursionError):
            lines = range(first, last)
            line = first + bisect_left(lines, True, key=lambda n: self._is_too_much(first, n))
            raise self.error(line, "thousands of digits or brackets", _EXAMPLES) from None
        return Table(self, values, first, max(first, last))

    def _values(self, first: int, last: int) -> dict[str, Any]:
        """Parse these lines. Only an error needs the padding, which is slow to parse."""
        try:
            return _loads(self._text(first, last)[first - 1 :])
        except tomllib.TOMLDecodeError:
            return _loads(self._text(first, last))

    def _text(self, first: int, last: int) -> str:
        """Join these lines, padded so that line numbers in TOML errors match the file."""
        return "\n" * (first - 1) + "\n".join(self.lines[first - 1 : last])

    def _is_too_much(self, first: int, last: int) -> bool:
        """Return whether parsing these lines fails on a size limit instead of a syntax error."""
        try:
            _loads(self._text(first, last))
        except (ValueError, RecursionError) as error:
            return not isinstance(error, tomllib.TOMLDecodeError)
        return False


def _loads(text: str) -> dict[str, Any]:
    """Parse TOML. Only if it is not valid as it stands, undo a word processor's typography."""
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError:
        plain = _MULTILINE_STRING_OR_LINE.sub(lambda m: m["string"] or normalize(m[0]), text)
        return tomllib.loads(plain)


def _remedy(line: str) -> str:
    """Return the likely fix for a line that is not TOML."""
    if _UNQUOTED_QUANTITY.search(line):
        return 'write a decimal point (0.5), and put a fraction or a unit in quotes ("1/10")'
    if any(mark in line for mark in CLOSING_QUOTES):
        return (
            f"if its typographic quotation marks enclose a text, write straight ones; {_EXAMPLES}"
        )
    return _EXAMPLES


def _shown(value: object) -> str:
    """Return a shortened ``repr`` of a value."""
    try:
        if isinstance(value, int):
            str(value)  # newer versions of reprlib hide this error behind an object's address
        return reprlib.repr(value)
    except ValueError:  # Python parses a huge hexadecimal integer, but refuses to format it
        return "a number of thousands of digits"


class Table:
    """A TOML table that checks the type of each value and tracks which keys were read.

    Keys are case-insensitive. The accessors raise LessonError for an invalid value. For a missing
    key they return None, an empty sequence or the given default.
    """

    def __init__(self, source: Source, values: dict[str, Any], first: int, last: int) -> None:
        self._source = source
        self._values = values
        self._first = first
        self._last = last
        self._requested: list[str] = []

    def error(
        self, key: str, wrong: str, right: str, *, near: str = "", place: int = 0
    ) -> LessonError:
        """Return the error to raise for ``key``.

        ``near`` is text on the offending line, and ``place`` is the error's offset within it.
        """
        line = self._line_of(key, near)
        found = self._source.lines[line - 1].find(near) if near else -1
        column = found + place + 1 if found >= 0 else 0
        return self._source.error(line, f"{key}: {wrong}", right, column)

    def limit(self, key: str, value: Sized, most: int, unit: str) -> None:
        """Raise LessonError if the value of ``key`` is longer than ``most``."""
        if len(value) > most:
            raise self.error(key, f"{len(value)} {unit}", f"write at most {most}")

    def _line_of(self, key: str, near: str) -> int:
        """Return the line that holds ``near``, or else the one that begins with the key."""
        lines = range(self._first, self._last + 1)
        if near and (found := [n for n in lines if near in self._source.lines[n - 1]]):
            return found[0]
        begins = re.compile(rf"\s*\[*\s*[\"']?{re.escape(key)}\b", re.IGNORECASE)
        found = [n for n in lines if begins.match(self._source.lines[n - 1])]
        return found[0] if found else self._source.line_of(key, self._first, self._last)

    def _spelling(self, key: str) -> str:
        return next((name for name in self._values if name.lower() == key), key)

    def _take(self, key: str, kinds: tuple[type, ...], right: str, default: object = None) -> Any:
        spelled = key if key in self._values else self._spelling(key)
        self._requested.append(spelled)
        value = self._values.get(spelled, default)
        if value is not None and type(value) not in kinds:
            raise self.error(key, f"{_shown(value)} is of the wrong kind", f"write {right}")
        return value

    def text(self, key: str) -> str | None:
        """Return a string that is not blank."""
        value: str | None = self._take(key, (str,), "a text in quotes")
        if value is not None and not value.strip():
            raise self.error(key, "is empty", "write a text, or leave the key out")
        return value

    def prose(self, key: str) -> str | None:
        """Return a string for display, without its invisible characters."""
        value = self.text(key)
        return None if value is None else visible(value)

    def flag(self, key: str, *, default: bool) -> bool:
        """Return a boolean."""
        return bool(self._take(key, (bool,), "true or false, without quotes", default))

    def has(self, key: str) -> bool:
        """Return whether the table has this key."""
        return self._spelling(key) in self._values

    def choice(self, key: str, choices: tuple[str, ...], default: str) -> str:
        """Return one of ``choices``, in lower case."""
        right = " or ".join(f'"{choice}"' for choice in choices)
        value: str = self._take(key, (str,), right, default)
        if value.lower() not in choices:
            raise self.error(key, f"{_shown(value)} is unknown", f"write {right}")
        return value.lower()

    def needed_text(self, key: str) -> str:
        """Return a required string."""
        value: str | None = self._take(key, (str,), "a text in quotes")
        if value is None:
            raise self._source.error(self._first, f"{key} is missing", f'write {key} = "…"')
        if not value.strip():
            raise self.error(key, "is empty", "write a text that is not blank")
        return value

    def _list(self, key: str, kinds: tuple[type, ...], noun: str, right: str) -> list[Any]:
        values: list[Any] = self._take(key, (list,), right) or []
        for value in values:
            if type(value) not in kinds:
                raise self.error(key, f"{_shown(value)} is not {noun}", f"write {right}")
        return values

    def texts(self, key: str) -> tuple[str, ...]:
        """Return a list of strings."""
        return tuple(self._list(key, (str,), "a text", f'a list of texts: {key} = ["…", "…"]'))

    def texts_or_tables(self, key: str) -> Iterator[str | Table]:
        """Yield each string, and each table such as ``{ when = "…", text = "…" }``, of a list."""
        right = f'a list of texts, or of tables {{ when = "…", text = "…" }}: {key} = ["…", …]'
        for value in self._take(key, (list,), right) or []:
            if isinstance(value, dict):
                yield Table(self._source, value, self._first, self._last)
            elif isinstance(value, str) and value.strip():
                yield value
            else:
                raise self.error(key, f"{_shown(value)} is neither", f"write {right}")

    def number(self, key: str, default: int, low: int, high: int) -> int:
        """Return an integer from ``low`` to ``high``. It may be quoted."""
        right = f"a whole number from {low} to {high}"
        value = self._take(key, (int, str), right)
        if value is None:
            return default
        if isinstance(value, str):
            if not _DIGITS.fullmatch(value):
                raise self.error(key, f"{_shown(value)} is of the wrong kind", f"write {right}")
            value = int(value)
        if not low <= value <= high:
            raise self.error(key, f"{_shown(value)} is out of range", f"write {right}")
        return int(value)

    def numbers(self, key: str) -> tuple[float, ...]:
        right = f"a list of numbers: {key} = [1, 2, 5]"
        try:
            return tuple(map(float, self._list(key, (int, float), "a number", right)))
        except OverflowError:
            raise self.error(key, "a number is too large", f"write {right}") from None

    def scalar(self, key: str, default: str) -> str:
        """Return a number or a string, as a string."""
        value = self._take(key, (int, float, str), "a number, or a text in quotes", default)
        return value if isinstance(value, str) else _shown(value)

    def table(self, key: str) -> Table | None:
        """Return a nested table."""
        values = self._take(key, (dict,), f"a table under a line [{key}]")
        if values is None:
            return None
        first = self._source.line_of(f"[{key}]", self._first, self._last)
        return Table(self._source, values, first, self._last)

    def names(self) -> tuple[str, ...]:
        """Return the table's keys in the order of the file."""
        return tuple(self._values)

    def values_without(self, keys: Container[str]) -> dict[str, object]:
        """Return the table's values as TOML gave them, except for those of some keys."""
        return {key: value for key, value in self._values.items() if key.lower() not in keys}

    def tables(self, key: str) -> Iterator[Table]:
        """Yield the tables of the array ``[[key]]``."""
        head = f"[[{key}]]"
        values = self._list(key, (dict,), "a table", f"tables, each under a line {head}")
        lines = range(self._first, self._last + 1)
        heads = [n for n in lines if self._source.lines[n - 1].lstrip().startswith(head)]
        if len(heads) != len(values):  # written in one line, or with spaces
            heads = [self._first] * len(values)
        for value, first, following in zip_longest(values, heads, heads[1:]):
            last = following - 1 if following and following > first else self._last
            yield Table(self._source, value, first, last)

    def finish(self) -> None:
        """Raise LessonError for a key that was never read, because it is probably misspelt."""
        for key in self._values:
            if key not in self._requested:
                close = difflib.get_close_matches(key, self._requested, 1)
                known = ", ".join(self._requested)
                right = f"did you mean {close[0]}?" if close else f"known: {known}"
                raise self.error(key, "there is no such key", right)
