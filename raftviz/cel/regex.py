"""Regular expressions for CEL's ``matches``: RE2's syntax, searched in linear time.

Python's ``re`` has another syntax, and its backtracking lets a short pattern in a lesson run for
years. So a pattern becomes a nondeterministic automaton (Thompson 1968), and ``re`` only tests
single characters and positions.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import lru_cache

from raftviz.cel.budget import ELEMENT, Budget

MAX_LENGTH = 1000
MAX_GROUPS = 20
"""The maximum nesting depth of groups in a pattern."""
MAX_SIZE = 10_000
"""The size limit of a pattern, counted in characters, anchors and alternatives.

Repetitions are expanded first, so ``a{100}`` counts its character 100 times.
"""

_GROUP = re.compile(r"\((?:\?P?<\w+>|\?([imsU]*)(?:-([imsU]+))?([:)]))?")
_REPETITION = re.compile(r"(?:([*+?])|\{([0-9]+)(,([0-9]*))?\})\??")
_PROPERTY = re.compile(r"\\([pP])(?:([LMNPSZC])|\{([LMNPSZC][a-z]?)\})")
_ESCAPE = r"\\(?:x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|[dDsSwWafnrtv]|[^0-9A-Za-z])"
_CHARACTER = re.compile(rf"{_ESCAPE}|[^\\*+?]")
_RANGE = re.compile(rf"({_ESCAPE}|[^\\\[])(?:-({_ESCAPE}|[^\\\]]))?")
_POSIX = re.compile(r"\[:(\^?)([a-z]+):\]")
_POSIX_CLASSES = {
    "alnum": "0-9A-Za-z",
    "alpha": "A-Za-z",
    "ascii": r"\x00-\x7f",
    "blank": r"\t ",
    "cntrl": r"\x00-\x1f\x7f",
    "digit": "0-9",
    "graph": "!-~",
    "lower": "a-z",
    "print": " -~",
    "punct": r"!-/:-@\[-`{-~",
    "space": r"\t-\r ",
    "upper": "A-Z",
    "word": "0-9A-Za-z_",
    "xdigit": "0-9A-Fa-f",
}
_PERL = re.compile(r"\\([dDsSwW])")
_PERL_CLASSES = {"d": "0-9", "s": r"\t\n\f\r ", "w": "0-9A-Za-z_"}
"""The characters of each Perl class. In RE2, unlike in Python's ``re``, all of them are ASCII."""
_POSITION = re.compile(r"[$^]|\\[AzbB]")
_POSITIONS = {"$": r"\Z", r"\z": r"\Z", r"\b": r"(?a:\b)", r"\B": r"(?a:(?!\b))"}
"""The RE2 anchors that Python's ``re`` spells differently, each with its ``re`` spelling."""

_Test = Callable[[str, int], object]
"""A function of (text, index) whose result is true if the text matches at that index."""


@dataclass(eq=False, slots=True)
class _State:
    following: list[_State] = field(default_factory=list)
    test: _Test | None = None
    consumes: bool = False


_Builder = Callable[[_State], _State]
"""A function that builds the automaton states for one part of a pattern.

It takes the state that follows the part, and returns the part's first state.
"""


def matches(budget: Budget, text: str, pattern: str) -> bool:
    """Return whether ``pattern`` matches any part of ``text``. Raises ValueError."""
    try:
        start, end, size = _automaton(pattern)
    except (ValueError, re.error) as error:
        budget.spend(ELEMENT * MAX_SIZE)
        raise ValueError(f"not a valid regex: {error}") from None
    budget.spend(ELEMENT * size)
    waiting: list[_State] = []
    for index in range(len(text) + 1):
        reached, waiting = _step([start, *waiting], text, index)
        if end in reached:
            return True
        budget.spend(ELEMENT * len(reached))
    return False


def _step(todo: list[_State], text: str, index: int) -> tuple[set[_State], list[_State]]:
    """Follow the automaton from the states in ``todo`` at one index of the text.

    Return the states reached at this index, and those that follow the character there.
    """
    reached: set[_State] = set()
    after_character: list[_State] = []
    while todo:
        state = todo.pop()
        if state in reached:
            continue
        reached.add(state)
        if state.test is not None and not state.test(text, index):
            continue
        if state.consumes:
            after_character += state.following
        else:
            todo += state.following
    return reached, after_character


@lru_cache(maxsize=32)
def _automaton(pattern: str) -> tuple[_State, _State, int]:
    """Return the start state, the accepting state and the pattern's size."""
    if len(pattern) > MAX_LENGTH:
        raise ValueError(f"it has more than {MAX_LENGTH} characters")
    parser = _Parser(pattern)
    end = _State()
    build = parser.alternatives("", 0)
    if parser.take(")"):
        raise ValueError("a ) closes no group")
    return build(end), end, parser.size + len(pattern)


class _Parser:
    def __init__(self, pattern: str) -> None:
        self.size = 0
        self._pattern = pattern
        self._at = 0

    def take(self, sign: str) -> bool:
        found = self._pattern.startswith(sign, self._at)
        if found:
            self._at += 1
        return found

    def _read(self, token: re.Pattern[str]) -> re.Match[str] | None:
        if match := token.match(self._pattern, self._at):
            self._at = match.end()
        return match

    def _state(
        self, following: list[_State], test: _Test | None = None, *, consumes: bool = False
    ) -> _State:
        self.size += 1
        if self.size > MAX_SIZE:
            raise ValueError(f"it repeats to more than {MAX_SIZE:,} parts")
        return _State(following, test, consumes)

    def alternatives(self, flags: str, depth: int) -> _Builder:
        """Read up to the end of the group or the pattern."""
        if depth > MAX_GROUPS:
            raise ValueError(f"more than {MAX_GROUPS} groups are nested")
        branches: list[list[_Builder]] = [[]]
        while self._pattern[self._at : self._at + 1] not in ("", ")"):
            if self.take("|"):
                branches.append([])
            elif (group := self._read(_GROUP)) is None:
                branches[-1].append(self._repeated(self._single(flags)))
            elif group[3] == ")":
                flags = _changed(flags, group)
            else:
                inner = self.alternatives(_changed(flags, group), depth + 1)
                if not self.take(")"):
                    raise ValueError("a ( is never closed")
                branches[-1].append(self._repeated(inner))
        return lambda after: self._state([_chained(parts, after) for parts in branches])

    def _repeated(self, part: _Builder) -> _Builder:
        if (match := self._read(_REPETITION)) is None:
            return part
        least, most = _bounds(match)
        if most is not None and most < least:
            raise ValueError(f"{match[0]} is an empty range")

        def build(after: _State) -> _State:
            first = self._state([after])
            if most is None:
                first.following.append(part(first))
            else:
                for _ in range(least, most):
                    first = self._state([part(first), after])
            for _ in range(least):
                first = part(first)
            return first

        return build

    def _single(self, flags: str) -> _Builder:
        """Parse one anchor, character class or literal character."""
        test: _Test
        if position := self._read(_POSITION):
            is_line_end = position[0] == "$" and "m" in flags
            test = _test("$" if is_line_end else _POSITIONS.get(position[0], position[0]), flags)
        elif self.take("["):
            test = self._class(flags)
        elif category := self._read(_PROPERTY):
            test = _category(category)
        elif perl := self._read(_PERL):
            test = _perl_class(perl[1], flags)
        elif character := self._read(_CHARACTER):
            test = _test(character[0], flags)
        else:
            raise self._unexpected()
        return lambda after: self._state([after], test, consumes=position is None)

    def _class(self, flags: str) -> _Test:
        is_negated = self.take("^")
        tests: list[_Test] = []
        while not (tests and self.take("]")):
            if category := self._read(_PROPERTY):
                tests.append(_category(category))
            elif perl := self._read(_PERL):
                tests.append(_perl_class(perl[1], flags))
            elif (posix := self._read(_POSIX)) and posix[2] in _POSIX_CLASSES:
                tests.append(_test(f"[{posix[1]}{_POSIX_CLASSES[posix[2]]}]", flags))
            elif not posix and (span := self._read(_RANGE)):
                ends = (re.escape(end) if len(end) == 1 else end for end in span.groups() if end)
                tests.append(_test(f"[{'-'.join(ends)}]", flags))
            else:
                raise self._unexpected()
        return lambda text, index: any(test(text, index) for test in tests) != is_negated

    def _unexpected(self) -> ValueError:
        rest = self._pattern[self._at : self._at + 2]
        return ValueError(f"unexpected {rest}" if rest else "a [ is never closed")


def _bounds(repetition: re.Match[str]) -> tuple[int, int | None]:
    """Return how often a part occurs at least and at most. None means that there is no limit."""
    sign, least, from_comma, most = repetition.groups()
    if sign:
        return {"*": (0, None), "+": (1, None), "?": (0, 1)}[sign]
    if from_comma is None:
        return int(least), int(least)
    return int(least), int(most) if most else None


def _changed(flags: str, group: re.Match[str]) -> str:
    """Return the flags after a group such as ``(?i-s)``. The ungreedy flag U is ignored."""
    enabled = flags + (group[1] or "")
    disabled = group[2] or ""
    return "".join(flag for flag in "ims" if flag in enabled and flag not in disabled)


def _chained(parts: list[_Builder], after: _State) -> _State:
    for part in reversed(parts):
        after = part(after)
    return after


def _test(pattern: str, flags: str) -> _Test:
    return re.compile(f"(?{flags}:{pattern})").match


def _perl_class(letter: str, flags: str) -> _Test:
    """Return the test for the Perl class with this letter. A capital letter negates the class."""
    negation = "^" if letter.isupper() else ""
    return _test(f"[{negation}{_PERL_CLASSES[letter.lower()]}]", flags)


def _category(match: re.Match[str]) -> _Test:
    name = match[2] or match[3]
    wanted = match[1] == "p"
    return lambda text, index: (
        index < len(text) and unicodedata.category(text[index]).startswith(name) == wanted
    )
