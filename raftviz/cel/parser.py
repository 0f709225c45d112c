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
        self._kind = self._word = ""
        self._begin = self._end = self._tokens = self._depth = 0
        self._bound: list[str] = []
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
        self._kind, self._word = str(token.lastgroup), _SYMBOLS.get(token[0], token[0])
        self._begin, self._end = token.span()
        self._tokens += 1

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

    def _take(self, *signs: str) -> str:
        """Consume and return the next token if it is one of ``signs``; otherwise return ""."""
        word = self._word if self._word in signs else ""
        if word:
            self._next()
        return word

    def _need(self, sign: str) -> None:
        if self._take(sign):
            return
        if self._word.lower() in _MEANT:
            self._unexpected()
        self._fail(f"{sign} is missing here")

    def _name(self) -> str:
        if self._kind != "name":
            self._unexpected()
        return self._take(self._word)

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
        test = self._binary(1)
        if not self._take("?"):
            return test
        yes = self._binary(1)
        self._need(":")
        return build.conditional(test, yes, self._expression())

    def _binary(self, precedence: int) -> Evaluation:
        self._depth += 1
        if self._depth > MAX_DEPTH:
            self._fail(f"too many brackets are nested: the limit is {MAX_DEPTH}")
        left = self._operand()
        while _PRECEDENCE.get(self._word, 0) >= precedence:
            sign = self._take(self._word)
            left = build.binary(sign, left, self._binary(_PRECEDENCE[sign] + 1))
        self._depth -= 1
        return left

    def _operand(self) -> Evaluation:
        signs = []
        while sign := self._take("!", "-"):
            signs.append(sign)
        is_tolerant = self._word in self._tolerant
        if self._kind == "int" and signs[-1:] == ["-"]:  # the lowest integer has no positive twin
            value = self._integer(signs.pop())
        else:
            value = self._primary()
        while self._word in (".", "["):
            if self._take("["):
                value = build.indexed(value, self._expression())
                self._need("]")
            else:
                value = self._member(value, is_tolerant=is_tolerant)
            is_tolerant = False
        return build.unary(signs, value)

    def _primary(self) -> Evaluation:
        if self._kind == "int":
            return self._integer("")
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
        begin, arguments = self._begin, self._list(")", self._expression)
        if name != "has":
            self.functions[name] = None
            return build.called(name, FUNCTIONS.get(name), arguments)
        if len(arguments) != 1 or arguments[0] not in self._fields:
            self._fail("has takes one field, as in has(s1.kv.x)", begin)
        return build.has_field(*self._fields[arguments[0]])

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
        return self._macro(name, owner, is_tolerant=is_tolerant and name not in ("all", "map"))

    def _macro(self, kind: str, owner: Evaluation, *, is_tolerant: bool) -> Evaluation:
        begin, tokens = self._begin, self._tokens
        usage = f"{kind} takes a name and an expression, as in servers.{kind}(s, s.alive)"
        self._bound.append(self._name())
        if not self._take(","):
            self._fail(usage, begin)
        body = self._list(")", self._expression)
        if not 1 <= len(body) <= (2 if kind == "map" else 1):
            self._fail(usage, begin)
        if is_tolerant:
            body = [build.tolerant(body[0])]
        return build.macro(kind, owner, self._bound.pop(), body, self._tokens - tokens)

    # --- Literals ------------------------------------------------------------------------------

    def _integer(self, sign: str) -> Evaluation:
        digits = self._word.lower()
        number = int(sign + digits.removesuffix("u"), 16 if "x" in digits else 10)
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
