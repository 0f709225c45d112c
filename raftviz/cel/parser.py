"""Parses an expression of CEL into the closure that evaluates it, and checks its types."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Collection, Mapping
from typing import NamedTuple, NoReturn, TypeVar

from raft.printable import printable
from raftviz.cel import evaluation as build
from raftviz.cel import impossible, types
from raftviz.cel.evaluation import MACROS, Evaluation
from raftviz.cel.operations import FUNCTIONS, METHODS, UInt, integer
from raftviz.cel.types import Type, ValueKind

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


class Impossible(NamedTuple):
    """A test whose result never depends on the variables' values, at ``column`` (from 1)."""

    column: int
    reason: str


class _Part(NamedTuple):
    """A part of an expression."""

    evaluate: Evaluation
    type: Type
    field: tuple[Evaluation, str] | None = None
    """The owner and the name, if the part is ``owner.name``. The macro ``has`` needs them."""


def _constant(value: object) -> _Part:
    return _Part(build.constant(value), types.literal(value))


class Parser:
    """A recursive-descent parser for one expression. Raises ParseError."""

    def __init__(self, text: str, tolerant: Collection[str], declared: Mapping[str, Type]) -> None:
        """See ``Expression`` for the arguments."""
        if len(text) > MAX_LENGTH:
            raise ParseError(MAX_LENGTH + 1, f"an expression has at most {MAX_LENGTH} characters")
        self.variables: dict[str, None] = {}
        """The expression's free variables (not bound by a macro), in order of first use."""
        self.functions: dict[str, None] = {}
        self.strings: set[str] = set()
        self.impossible: list[Impossible] = []
        self._text = text
        self._declared = declared
        self._tolerant = tolerant
        self._kind = ""
        """The kind of the current token: the name of a group of ``_TOKEN``."""
        self._word = ""
        """The current token, which spans the text from ``_begin`` to ``_end``."""
        self._begin = self._end = 0
        self._tokens_read = 0
        self._depth = 0
        self._bound: list[tuple[str, Type]] = []
        """The variables of the macros around the current token, the innermost last."""
        self._next()

    def parse(self) -> Evaluation:
        """Return the closure for the whole text."""
        value = self._expression()
        if self._kind != "end":
            self._unexpected()
        return value.evaluate

    def _note_impossible(self, reason: str | None, at: int) -> None:
        if reason is not None:
            self.impossible.append(Impossible(at + 1, reason))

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

    def _expression(self) -> _Part:
        test = self._binary(_LOWEST_PRECEDENCE)
        if not self._take("?"):
            return test
        yes = self._binary(_LOWEST_PRECEDENCE)
        self._need(":")
        no = self._expression()
        evaluate = build.conditional(test.evaluate, yes.evaluate, no.evaluate)
        return _Part(evaluate, types.conditional(yes.type, no.type))

    def _binary(self, precedence: int) -> _Part:
        self._depth += 1
        if self._depth > MAX_DEPTH:
            self._fail(f"too many brackets are nested: the limit is {MAX_DEPTH}")
        left = self._operand()
        while self._word in _PRECEDENCE and _PRECEDENCE[self._word] >= precedence:
            begin = self._begin
            sign = self._consume()
            right = self._binary(_PRECEDENCE[sign] + 1)
            self._note_impossible(impossible.in_binary(sign, left.type, right.type), begin)
            evaluate = build.binary(sign, left.evaluate, right.evaluate)
            left = _Part(evaluate, types.binary(sign, left.type, right.type))
        self._depth -= 1
        return left

    def _operand(self) -> _Part:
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
                index = self._expression()
                self._need("]")
                evaluate = build.indexed(value.evaluate, index.evaluate)
                value = _Part(evaluate, types.indexed(value.type, index.type))
            else:
                value = self._member(value, is_tolerant=False)
        if not signs:
            return value
        return _Part(build.unary(signs, value.evaluate), Type(value.type.kind))

    def _primary(self) -> _Part:
        if self._kind == "int":
            return self._integer(is_negative=False)
        if self._kind in ("float", "string", "raw"):
            literal = self._double() if self._kind == "float" else self._string()
            if isinstance(literal, str):
                self.strings.add(literal)
            self._next()
            return _constant(literal)
        if self._kind == "name" and self._word != "in":
            return self._named()
        if self._take("["):
            items = self._list("]", self._expression)
            evaluate = build.list_of([item.evaluate for item in items])
            return _Part(evaluate, types.list_of(*(item.type for item in items)))
        if self._take("{"):
            pairs = self._list("}", self._pair)
            evaluate = build.map_of([(key.evaluate, item.evaluate) for key, item in pairs])
            keys = tuple(key.type for key, _ in pairs)
            elements = tuple(item.type for _, item in pairs)
            return _Part(evaluate, Type(ValueKind.MAP, keys=keys, elements=elements))
        if not self._take("("):
            self._unexpected()
        value = self._expression()
        self._need(")")
        return value

    def _pair(self) -> tuple[_Part, _Part]:
        key = self._expression()
        self._need(":")
        return key, self._expression()

    def _named(self) -> _Part:
        name = self._name()
        if name in CONSTANTS:
            return _constant(CONSTANTS[name])
        if not self._take("("):
            return self._variable(name)
        if name == "has":
            return self._has()
        arguments = [argument.evaluate for argument in self._list(")", self._expression)]
        self.functions[name] = None
        return _Part(build.called(name, FUNCTIONS.get(name), arguments), types.called(name))

    def _variable(self, name: str) -> _Part:
        bound = dict(self._bound)
        if name in bound:
            return _Part(build.variable(name), bound[name])
        self.variables[name] = None
        return _Part(build.variable(name), self._declared.get(name, types.UNKNOWN))

    def _has(self) -> _Part:
        """Read the rest of ``has(owner.name)``, after the opening bracket."""
        begin = self._begin
        arguments = self._list(")", self._expression)
        if len(arguments) != 1 or arguments[0].field is None:
            self._fail("has takes one field, as in has(s1.kv.x)", begin)
        return _Part(build.has_field(*arguments[0].field), types.BOOL)

    def _member(self, owner: _Part, *, is_tolerant: bool) -> _Part:
        dot = self._begin
        self._need(".")
        name = self._name()
        if not self._take("("):
            self._note_impossible(impossible.in_member(owner.type, name), dot)
            evaluate = build.field(owner.evaluate, name)
            return _Part(evaluate, types.member(owner.type, name), field=(owner.evaluate, name))
        if name not in MACROS:
            self.functions[name] = None
            parts = [owner, *self._list(")", self._expression)]
            self._note_impossible(impossible.in_method(name, [part.type for part in parts]), dot)
            evaluate = build.called(name, METHODS.get(name), [part.evaluate for part in parts])
            return _Part(evaluate, types.called(name))
        if len(self._bound) == MAX_MACROS:
            self._fail(f"at most {MAX_MACROS} of all, exists, map … can be nested", dot)
        return self._macro(name, owner, is_tolerant=is_tolerant and name in _TOLERANT_MACROS)

    def _macro(self, kind: str, owner: _Part, *, is_tolerant: bool) -> _Part:
        """Read the rest of a macro such as ``owner.all(name, body)``, after the opening bracket."""
        begin = self._begin
        tokens_before = self._tokens_read
        usage = f"{kind} takes a name and an expression, as in servers.{kind}(s, s.alive)"
        variable = self._name()
        self._bound.append((variable, types.one_of(types.iterated(owner.type))))
        if not self._take(","):
            self._fail(usage, begin)
        parts = self._list(")", self._expression)
        self._bound.pop()
        is_filtered_map = kind == "map" and len(parts) == 2
        if len(parts) != 1 and not is_filtered_map:
            self._fail(usage, begin)
        body = [part.evaluate for part in parts]
        if is_tolerant:
            body = [build.tolerant(body[0])]
        cost = self._tokens_read - tokens_before
        evaluate = build.macro(kind, owner.evaluate, variable, body, cost)
        return _Part(evaluate, types.macro(kind, owner.type, parts[-1].type))

    # --- Literals ------------------------------------------------------------------------------

    def _integer(self, *, is_negative: bool) -> _Part:
        digits = self._word.lower()
        magnitude = int(digits.removesuffix("u"), 16 if "x" in digits else 10)
        number = -magnitude if is_negative else magnitude
        try:
            value = integer(number, UInt if "u" in digits else int)
        except OverflowError:
            self._fail("this number does not fit into 64 bits")
        self._next()
        return _constant(value)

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
