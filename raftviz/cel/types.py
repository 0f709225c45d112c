"""What is known of the value of each part of an expression, before it is evaluated.

An operation on operands that it does not accept has the type ``UNKNOWN``: its evaluation fails.
"""

from __future__ import annotations

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field


class ValueKind(enum.Enum):
    """The kinds of value, by their names in messages. Values of two kinds are never equal."""

    UNKNOWN = "a value"
    NULL = "null"
    BOOL = "true or false"
    NUMBER = "a number"
    STRING = "a string"
    BYTES = "bytes"
    LIST = "a list"
    MAP = "a map"
    DURATION = "a duration"
    TIMESTAMP = "a timestamp"
    TYPE = "a type"


@dataclass(frozen=True, slots=True)
class Type:
    """The values that a variable or a part of an expression can have."""

    kind: ValueKind
    name: str = ""
    """What messages call it, such as ``role``."""
    literals: tuple[object, ...] = ()
    """The constants of the text for which it stands."""
    words: tuple[str, ...] = ()
    """All values of a string; empty if it can have any."""
    is_natural: bool = False
    """Whether it is a whole number, and not negative."""
    elements: tuple[Type, ...] = ()
    """The types of a list's elements or a map's values."""
    keys: tuple[Type, ...] = ()
    fields: Mapping[str, Type] = field(default_factory=dict)
    """All entries of a map whose keys are fixed; empty for any other."""


UNKNOWN = Type(ValueKind.UNKNOWN)
BOOL = Type(ValueKind.BOOL)
NUMBER = Type(ValueKind.NUMBER)
NATURAL = Type(ValueKind.NUMBER, is_natural=True)
STRING = Type(ValueKind.STRING)

_KINDS: dict[type, ValueKind] = {
    type(None): ValueKind.NULL,
    bool: ValueKind.BOOL,
    str: ValueKind.STRING,
    bytes: ValueKind.BYTES,
}
_RESULTS = {
    **dict.fromkeys(("size", "uint"), NATURAL),
    **dict.fromkeys(("int", "double"), NUMBER),
    **dict.fromkeys(("contains", "startsWith", "endsWith", "matches"), BOOL),
    "string": STRING,
    "bytes": Type(ValueKind.BYTES),
    "duration": Type(ValueKind.DURATION),
    "timestamp": Type(ValueKind.TIMESTAMP),
    "type": Type(ValueKind.TYPE),
}
_ARITHMETIC = ("+", "-", "*", "/", "%")


def literal(value: object) -> Type:
    """Return the type of a constant."""
    return Type(_KINDS.get(type(value), ValueKind.NUMBER), literals=(value,))


def list_of(*elements: Type) -> Type:
    """Return the type of a list."""
    return Type(ValueKind.LIST, elements=elements)


def record(name: str, fields: Mapping[str, Type]) -> Type:
    """Return the type of a map that always has exactly these keys."""
    key = Type(ValueKind.STRING, f"a field of {name}", words=tuple(fields))
    return Type(ValueKind.MAP, name, keys=(key,), fields=fields)


def one_of(types: Sequence[Type]) -> Type:
    """Return the type of a value that has any of ``types``."""
    if len({each.kind for each in types}) != 1:
        return UNKNOWN
    first = types[0]
    if all(each is first for each in types):
        return first
    if not all(each.literals for each in types):
        return Type(first.kind)
    literals = dict.fromkeys(value for each in types for value in each.literals)
    return Type(first.kind, literals=tuple(literals))


def conditional(yes: Type, no: Type) -> Type:
    """Return the type of ``test ? yes : no``. A branch may rightly be a value that nothing has."""
    return _without_literals(one_of([yes, no]))


def member(owner: Type, name: str) -> Type:
    """Return the type of ``owner.name``."""
    return owner.fields.get(name) or _without_literals(one_of(owner.elements))


def indexed(owner: Type, index: Type) -> Type:
    """Return the type of ``owner[index]``."""
    if owner.fields:
        return one_of([member(owner, str(name)) for name in index.literals])
    return _without_literals(one_of(owner.elements))


def _without_literals(of: Type) -> Type:
    """Forget the constants among which an index or a test selects only one."""
    return Type(of.kind) if of.literals else of


def iterated(owner: Type) -> tuple[Type, ...]:
    """Return the types of what ``in`` and the macros visit: the elements, or a map's keys."""
    return owner.keys if owner.kind is ValueKind.MAP else owner.elements


def binary(sign: str, left: Type, right: Type) -> Type:
    """Return the type of ``left + right``, and of every other binary operator."""
    if sign not in _ARITHMETIC:
        return BOOL
    if left.kind is not right.kind or left.kind is ValueKind.TIMESTAMP:
        return UNKNOWN
    # Without the repetitions, which would double at each `list + list` in a chain of macros.
    elements = {id(element): element for element in (*left.elements, *right.elements)}
    return Type(left.kind, elements=tuple(elements.values()))


def called(name: str) -> Type:
    """Return the type of the result of a function or method."""
    return _RESULTS.get(name, UNKNOWN)


def macro(kind: str, owner: Type, result: Type) -> Type:
    """Return the type of a macro such as ``owner.map(name, result)``."""
    if kind == "filter":
        return list_of(*iterated(owner))
    return list_of(result) if kind == "map" else BOOL
