"""Parses an expression of CEL into the closure that evaluates it."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Collection
from typing import NoReturn, TypeVar

from raft.printable import printable
from raftviz.cel import evaluation as build
from raftviz.cel.evaluation import MACROS, Evaluation
from raftviz.cel.operations import FUNCTIONS, METHODS, UInt, integer

MAX_LENGTH = 1000
MAX_DEPTH = 96
"""The maximum nesting depth of brackets. An operator's right operand counts as one level."""
MAX_MACROS = 3
"""The maximum nesting depth of macros such as ``all``. Each level multiplies the work."""

_T = TypeVar("_T")
_BLANK = re.compile(r"(?:\s|//[^\n]*)*", re.ASCII)
_TOKEN = re.compile(
    r"""(?P<float>\d*\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+)
    |(?P<int>(?:0[xX][0-9a-fA-F]+|\d+)[uU]?)
    |(?P<raw>(?:[rR][bB]?|[bB][rR])(?:\"\"\".*?\"\"\"|'''.*?'''|"[^"\n\r]*"|'[^'\n\r]*'))
    |(?P<string>[bB]?(?:\"\"\"(?:\\.|[^\\])*?\"\"\"|'''(?:\\.|[^\\])*?'''
        |"(?:\\.|[^"\\\n\r])*"|'(?:\\.|[^'\\\n\r])*'))
    |(?P<name>[A-Za-z_]\w*)
    |(?P<sign>&&|\|\||[=!<>]=|.)
    |(?P<end>)""",
    re.VERBOSE | re.DOTALL | re.ASCII,
)
_ESCAPE = re.compile(
    r"\\(?:[xX](?P<hex>[0-9a-fA-F]{2})|(?P<octal>[0-3][0-7]{2})"
    r"|(?P<unicode>u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8})|(?P<other>.))|(?P<plain>[^\\]+)",
    re.DOTALL,
)
_ESCAPES = dict(zip("abfnrtv\\?\"'`", "\a\b\f\n\r\t\v\\?\"'`", strict=True))
_SYMBOLS = {"≤": "<=", "⩽": "<=", "≥": ">=", "⩾": ">=", "≠": "!="}
_MEANT = {"=": "==", "&": "&&", "|": "||", "and": "&&", "or": "||", "not": "!"}
_PRECEDENCE = {
    "||": 1,
    "&&": 2,
    **dict.fromkeys(("==", "!=", "<", "<=", ">", ">=", "in"), 3),
    **dict.fromkeys("+-", 4),
    **dict.fromkeys("*/%", 5),
}
_LOWEST_PRECEDENCE = min(_PRECEDENCE.values())
_TOLERANT_MACROS = ("exists", "exists_one", "filter")
CONSTANTS = {"true": True, "false": False, "null": None}


class ParseError(ValueError):
    """A text that is not an expression; the mistake is at ``column`` (from 1)."""

    def __init__(self, column: int, reason: str) -> None:
        super().__init__(reason)
        self.column = column


class Parser:
    """A recursive-descent parser for one expression. Raises ParseError."""

    def __init__(self, text: str, tolerant: Collection[str]) -> None:
        """See ``Expression`` for ``tolerant``."""
        if len(text) > MAX_LENGTH:
            raise ParseError(MAX_LENGTH + 1, f"an expression has at most {MAX_LENGTH} characters")
        self.variables: dict[str, None] = {}
        """The expression's free variables (not bound by a macro), in order of first use."""
        self.functions: dict[str, None] = {}
        self._text = text
        self._tolerant = tolerant
        self._kind = ""
        """The kind of the current token: the name of a group of ``_TOKEN``."""
        self._word = ""
        """The current token, which spans the text from ``_begin`` to ``_end``."""
        self._begin = self._end = 0
        self._tokens_read = 0
        self._depth = 0
        self._bound: list[str] = []
        """The variables of the macros around the current token."""
        self._fields: dict[Evaluation, tuple[Evaluation, str]] = {}
        """Maps the closure of each field access ``owner.name`` to its owner and name.

        The ``has(owner.name)`` macro needs the two separately.
        """
        self._next()

    def parse(self) -> Evaluation:
        """Return the closure for the whole text."""
        value = self._expression()
        if self._kind != "end":
            self._unexpected()
        return value

    # --- Tokens --------------------------------------------------------------------------------

    def _next(self) -> None:
        blank = _BLANK.match(self._text, self._end)
        token = blank and _TOKEN.match(self._text, blank.end())
        assert token is not None  # both patterns match the empty string
        self._kind = str(token.lastgroup)
        self._word = _SYMBOLS.get(token[0], token[0])
        self._begin, self._end = token.span()
        self._tokens_read += 1

    def _fail(self, reason: str, at: int | None = None) -> NoReturn:
        raise ParseError((self._begin if at is None else at) + 1, reason)

    def _unexpected(self) -> NoReturn:
        if self._kind == "end":
            self._fail("the condition ends too early")
        if meant := _MEANT.get(self._word.lower()):
            self._fail(f"write {meant}, not {self._word}")
        if self._word in ("'", '"'):
            self._fail(f"this {self._word} is never closed")
        self._fail(f"{printable(self._word, 80)} does not belong here")

    def _consume(self) -> str:
        """Return the current token, and move on to the next."""
        word = self._word
        self._next()
        return word

    def _take(self, sign: str) -> bool:
        """Consume the current token if it is ``sign``, and return whether it was."""
        if self._word != sign:
            return False
        self._next()
        return True

    def _need(self, sign: str) -> None:
        if self._take(sign):
            return
        if self._word.lower() in _MEANT:
            self._unexpected()
        self._fail(f"{sign} is missing here")

    def _name(self) -> str:
        if self._kind != "name":
            self._unexpected()
        return self._consume()

    def _list(self, end: str, read: Callable[[], _T]) -> list[_T]:
        """Read comma-separated items up to and including ``end``."""
        items = []
        while not self._take(end):
            items.append(read())
            if not self._take(","):
                self._need(end)
                break
        return items

    # --- The grammar, from the lowest precedence to the highest --------------------------------

    def _expression(self) -> Evaluation:
        test = self._binary(_LOWEST_PRECEDENCE)
        if not self._take("?"):
            return test
        yes = self._binary(_LOWEST_PRECEDENCE)
        self._need(":")
        return build.conditional(test, yes, self._expression())

    def _binary(self, precedence: int) -> Evaluation:
        self._depth += 1
        if self._depth > MAX_DEPTH:
            self._fail(f"too many brackets are nested: the limit is {MAX_DEPTH}")
        left = self._operand()
        while self._word in _PRECEDENCE and _PRECEDENCE[self._word] >= precedence:
            sign = self._consume()
            left = build.binary(sign, left, self._binary(_PRECEDENCE[sign] + 1))
        self._depth -= 1
        return left

    def _operand(self) -> Evaluation:
        """Read a value with its prefixes and suffixes, such as ``!servers[0].alive``."""
        signs = []
        while self._word in ("!", "-"):
            signs.append(self._consume())
        is_tolerant = self._word in self._tolerant
        if self._kind == "int" and signs and signs[-1] == "-":
            signs.pop()  # it belongs to the literal, because 2**63 overflows and -2**63 does not
            value = self._integer(is_negative=True)
        else:
            value = self._primary()
        if is_tolerant and self._word == ".":  # only a macro on the variable itself is tolerant
            value = self._member(value, is_tolerant=True)
        while self._word in (".", "["):
            if self._take("["):
                value = build.indexed(value, self._expression())
                self._need("]")
            else:
                value = self._member(value, is_tolerant=False)
        return build.unary(signs, value)

    def _primary(self) -> Evaluation:
        if self._kind == "int":
            return self._integer(is_negative=False)
        if self._kind in ("float", "string", "raw"):
            literal = self._double() if self._kind == "float" else self._string()
            self._next()
            return build.constant(literal)
        if self._kind == "name" and self._word != "in":
            return self._named()
        if self._take("["):
            return build.list_of(self._list("]", self._expression))
        if self._take("{"):
            return build.map_of(self._list("}", self._pair))
        if not self._take("("):
            self._unexpected()
        value = self._expression()
        self._need(")")
        return value

    def _pair(self) -> tuple[Evaluation, Evaluation]:
        key = self._expression()
        self._need(":")
        return key, self._expression()

    def _named(self) -> Evaluation:
        name = self._name()
        if name in CONSTANTS:
            return build.constant(CONSTANTS[name])
        if not self._take("("):
            if name not in self._bound:
                self.variables[name] = None
            return build.variable(name)
        if name == "has":
            return self._has()
        arguments = self._list(")", self._expression)
        self.functions[name] = None
        return build.called(name, FUNCTIONS.get(name), arguments)

    def _has(self) -> Evaluation:
        """Read the rest of ``has(owner.name)``, after the opening bracket."""
        begin = self._begin
        arguments = self._list(")", self._expression)
        if len(arguments) != 1 or arguments[0] not in self._fields:
            self._fail("has takes one field, as in has(s1.kv.x)", begin)
        owner, name = self._fields[arguments[0]]
        return build.has_field(owner, name)

    def _member(self, owner: Evaluation, *, is_tolerant: bool) -> Evaluation:
        dot = self._begin
        self._need(".")
        name = self._name()
        if not self._take("("):
            value = build.field(owner, name)
            self._fields[value] = owner, name
            return value
        if name not in MACROS:
            self.functions[name] = None
            arguments = [owner, *self._list(")", self._expression)]
            return build.called(name, METHODS.get(name), arguments)
        if len(self._bound) == MAX_MACROS:
            self._fail(f"at most {MAX_MACROS} of all, exists, map … can be nested", dot)
        return self._macro(name, owner, is_tolerant=is_tolerant and name in _TOLERANT_MACROS)

    def _macro(self, kind: str, owner: Evaluation, *, is_tolerant: bool) -> Evaluation:
        """Read the rest of a macro such as ``owner.all(name, body)``, after the opening bracket."""
        begin = self._begin
        tokens_before = self._tokens_read
        usage = f"{kind} takes a name and an expression, as in servers.{kind}(s, s.alive)"
        self._bound.append(self._name())
        if not self._take(","):
            self._fail(usage, begin)
        body = self._list(")", self._expression)
        is_filtered_map = kind == "map" and len(body) == 2
        if len(body) != 1 and not is_filtered_map:
            self._fail(usage, begin)
        if is_tolerant:
            body = [build.tolerant(body[0])]
        variable = self._bound.pop()
        return build.macro(kind, owner, variable, body, cost=self._tokens_read - tokens_before)

    # --- Literals ------------------------------------------------------------------------------

    def _integer(self, *, is_negative: bool) -> Evaluation:
        digits = self._word.lower()
        magnitude = int(digits.removesuffix("u"), 16 if "x" in digits else 10)
        number = -magnitude if is_negative else magnitude
        try:
            value = integer(number, UInt if "u" in digits else int)
        except OverflowError:
            self._fail("this number does not fit into 64 bits")
        self._next()
        return build.constant(value)

    def _double(self) -> float:
        if math.isinf(value := float(self._word)):
            self._fail("this number is too large")
        return value

    def _string(self) -> str | bytes:
        quoted = self._word.lstrip("rRbB")
        is_bytes = "b" in self._word.removesuffix(quoted).lower()
        marks = 3 if quoted[:3] in ('"""', "'''") else 1
        content = quoted[marks:-marks]
        try:
            if self._kind == "raw":
                encoded = content.encode()
            else:
                parts = _ESCAPE.finditer(content)
                encoded = b"".join(_unescaped(part, is_bytes=is_bytes) for part in parts)
        except (KeyError, ValueError, OverflowError):
            self._fail(f"this string has a wrong escape: {printable(self._word, 80)}")
        return encoded if is_bytes else encoded.decode()


def _unescaped(part: re.Match[str], *, is_bytes: bool) -> bytes:
    """Return the bytes for one escape sequence, or one run of plain text, of a quoted literal."""
    if part["unicode"]:
        if is_bytes:
            raise ValueError("only a string can have a Unicode escape")
        return chr(int(part["unicode"][1:], 16)).encode()
    if part["hex"] or part["octal"]:
        code = int(part["hex"], 16) if part["hex"] else int(part["octal"], 8)
        return bytes([code]) if is_bytes else chr(code).encode()
    return (part["plain"] or _ESCAPES[part["other"]]).encode()
