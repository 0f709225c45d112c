"""The operators and functions of CEL.

Each raises TypeError for operands of the wrong type, LookupError for a missing key or index, and
ArithmeticError for an overflow or a division by zero.
"""

from __future__ import annotations

import math
import operator
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any, NoReturn

from raftviz.cel.budget import ELEMENT, Budget
from raftviz.cel.regex import matches
from raftviz.cel.time import Duration, Timestamp

Operator = Callable[[Budget, Any, Any], Any]


class NotANumberError(RuntimeError):
    """``int``, ``uint`` or ``double`` got a string that is not a number."""


MISSING = (LookupError, ArithmeticError, NotANumberError)
"""The errors caused by values rather than by types, such as a key that does not exist yet."""


class UInt(int):
    """An unsigned integer, such as ``1u``."""


@dataclass(frozen=True)
class _Type:
    """A CEL type as a value, which CEL's ``type()`` function returns."""

    python: type

    def __str__(self) -> str:
        return "a type"


def mismatch() -> NoReturn:
    """Raise the error for an operand of the wrong type."""
    raise TypeError("the operation is not defined for values of these types")


def integer(number: int, kind: type[int] = int) -> int:
    """Return ``number`` as a 64-bit ``int`` or ``UInt``. Raises OverflowError."""
    lowest = 0 if kind is UInt else -(2**63)
    if not lowest <= number < lowest + 2**64:
        raise OverflowError("integer overflow")
    return kind(number)


def truth(value: object) -> bool:
    """Return ``value``, which must be true or false."""
    return value if isinstance(value, bool) else mismatch()


def map_key(value: object) -> int | str:
    """Return ``value``, which must be of a type that a map can have as key."""
    return value if isinstance(value, int | str) else mismatch()


def negative(value: Any) -> Any:
    """Return ``-value``."""
    if isinstance(value, bool):
        return not value
    if type(value) is int:
        return integer(-value)
    return -value if isinstance(value, float) else mismatch()


def element(owner: list[Any] | dict[Any, Any], index: object) -> Any:
    """Return ``owner[index]``."""
    if isinstance(owner, dict):
        return owner[map_key(index)]
    if not isinstance(index, int) or isinstance(index, bool):
        mismatch()
    if not 0 <= index < len(owner):
        raise IndexError(f"index out of bounds: {index}")
    return owner[index]


# --- Binary operators --------------------------------------------------------------------------

_NUMBERS = frozenset((int, UInt, float))
_STRINGS = frozenset((str, bytes))
_ORDERED = _STRINGS | {bool, Duration, Timestamp}
_COMPARED_AT_ONCE = 256
"""The number of characters that can be compared for one step of the evaluation's budget."""


def _equal(budget: Budget, one: Any, other: Any) -> bool:
    """Compare as CEL does: true is not 1, but 1 is 1.0."""
    if isinstance(one, list) and isinstance(other, list) and len(one) == len(other):
        pairs = zip(one, other, strict=True)
    elif isinstance(one, dict) and isinstance(other, dict) and one.keys() == other.keys():
        pairs = zip(one.values(), map(other.get, one), strict=True)
    elif type(one) in _STRINGS:
        budget.spend(len(one) // _COMPARED_AT_ONCE)
        return bool(one == other)
    else:
        return isinstance(one, bool) == isinstance(other, bool) and bool(one == other)
    budget.spend(ELEMENT * len(one))
    for left, right in pairs:  # noqa: SIM110 - a generator doubles the depth of the recursion
        if not _equal(budget, left, right):
            return False
    return True


def _is_in(budget: Budget, one: Any, other: Any) -> bool:
    if isinstance(other, dict):
        return map_key(one) in other
    if not isinstance(other, list):
        mismatch()
    budget.spend(ELEMENT * len(other))
    return any(_equal(budget, one, each) for each in other)


def _comparison(compare: Callable[[Any, Any], bool]) -> Operator:
    def apply(budget: Budget, one: Any, other: Any) -> bool:
        left, right = type(one), type(other)
        if left in _STRINGS:
            budget.spend(len(one) // _COMPARED_AT_ONCE)
        fits = (left in _NUMBERS and right in _NUMBERS) or (left is right and left in _ORDERED)
        if fits and float in (left, right):
            return compare(float(one), float(other))
        return compare(one, other) if fits else mismatch()

    return apply


def _arithmetic(calculate: Callable[[Any, Any], Any]) -> Operator:
    def apply(_: Budget, one: Any, other: Any) -> Any:
        if type(one) is not type(other) or type(one) not in _NUMBERS:
            mismatch()
        result = calculate(one, other)
        return result if isinstance(one, float) else integer(result, type(one))

    return apply


_add_numbers = _arithmetic(operator.add)
_subtract_numbers = _arithmetic(operator.sub)


def _add(budget: Budget, one: Any, other: Any) -> Any:
    if type(one) is type(other) and isinstance(one, str | bytes | list):
        return budget.built(one + other)
    time, span = (other, one) if isinstance(other, Timestamp) else (one, other)
    if isinstance(time, Duration | Timestamp) and isinstance(span, Duration):
        return replace(time, nanoseconds=time.nanoseconds + span.nanoseconds)
    return _add_numbers(budget, one, other)


def _subtract(budget: Budget, one: Any, other: Any) -> Any:
    match one, other:
        case Duration() | Timestamp(), Duration():
            return replace(one, nanoseconds=one.nanoseconds - other.nanoseconds)
        case Timestamp(), Timestamp():
            return Duration(one.nanoseconds - other.nanoseconds)
    return _subtract_numbers(budget, one, other)


def _quotient(one: Any, other: Any) -> Any:
    """Divide integers towards zero, and doubles as IEEE 754 does."""
    if isinstance(one, int):
        return (abs(one) // abs(other)) * (1 if (one < 0) == (other < 0) else -1)
    return one / other if other else one * math.copysign(math.inf, other)


def _remainder(one: Any, other: Any) -> Any:
    if isinstance(one, float):
        mismatch()
    return one - other * integer(_quotient(one, other), type(one))


OPERATORS: dict[str, Operator] = {
    "==": _equal,
    "!=": lambda budget, one, other: not _equal(budget, one, other),
    "<": _comparison(operator.lt),
    "<=": _comparison(operator.le),
    ">": _comparison(operator.gt),
    ">=": _comparison(operator.ge),
    "in": _is_in,
    "+": _add,
    "-": _subtract,
    "*": _arithmetic(operator.mul),
    "/": _arithmetic(_quotient),
    "%": _arithmetic(_remainder),
}


# --- Functions ---------------------------------------------------------------------------------

_INTEGER = re.compile(r"([-+]?)0*([0-9]{1,20})")
_DOUBLE = re.compile(
    r"[-+]?(?:(?:\d++\.?\d*+|\.\d+)(?:e[-+]?\d+)?|inf|infinity|nan)", re.ASCII | re.IGNORECASE
)


def _to_integer(value: float | str, kind: type[int]) -> int:
    if isinstance(value, str):
        if (match := _INTEGER.fullmatch(value)) is None:
            raise NotANumberError("the string is not an integer")
        value = int(match[1] + match[2])
    if not math.isfinite(value) or (kind is UInt and value < 0):
        raise OverflowError("integer overflow")
    return integer(int(value), kind)


def _to_double(value: float | str) -> float:
    if isinstance(value, str) and not _DOUBLE.fullmatch(value):
        raise NotANumberError("the string is not a number")
    return float(value)


def _to_string(value: object) -> str:
    if isinstance(value, bytes):
        try:
            return value.decode()
        except UnicodeDecodeError:
            raise ValueError("the bytes are not valid UTF-8") from None
    if isinstance(value, float) and math.isfinite(value):
        return f"{Decimal(repr(value)):f}".removesuffix(".0")
    return "NaN" if isinstance(value, float) and math.isnan(value) else str(value)


def _to_bytes(value: str | bytes) -> bytes:
    return value.encode() if isinstance(value, str) else value


@dataclass(frozen=True)
class Function:
    """A function or method, with the types that each of its arguments may have (None: any)."""

    apply: Callable[..., Any]
    parameters: tuple[set[type] | None, ...]
    takes_budget: bool = False


_SCALAR: set[type] = {*_NUMBERS, str}
FUNCTIONS = {
    "size": Function(len, ({str, bytes, list, dict},)),
    "int": Function(lambda value: _to_integer(value, int), (_SCALAR,)),
    "uint": Function(lambda value: _to_integer(value, UInt), (_SCALAR,)),
    "double": Function(_to_double, (_SCALAR,)),
    "string": Function(_to_string, ({*_SCALAR, bytes, Duration, Timestamp},)),
    "bytes": Function(_to_bytes, ({str, bytes},)),
    "duration": Function(lambda value: Duration.parse(str(value)), ({str, Duration},)),
    "timestamp": Function(lambda value: Timestamp.parse(str(value)), ({str, Timestamp},)),
    "type": Function(lambda value: _Type(type(value)), (None,)),
    "dyn": Function(lambda value: value, (None,)),
}
METHODS = {
    "size": FUNCTIONS["size"],
    "contains": Function(operator.contains, ({str}, {str})),
    "startsWith": Function(str.startswith, ({str}, {str})),
    "endsWith": Function(str.endswith, ({str}, {str})),
    "matches": Function(matches, ({str}, {str}), takes_budget=True),
}


def call(budget: Budget, name: str, function: Function | None, arguments: list[Any]) -> Any:
    """Return a function's result. Raises RuntimeError for arguments that it does not accept."""
    if (
        function is None
        or len(arguments) != len(function.parameters)
        or any(
            kinds and type(argument) not in kinds
            for argument, kinds in zip(arguments, function.parameters, strict=True)
        )
    ):
        raise RuntimeError(f"{name} cannot be called with these arguments")
    budget.spend(ELEMENT + sum(len(one) for one in arguments if isinstance(one, str | bytes)))
    try:
        return function.apply(*([budget, *arguments] if function.takes_budget else arguments))
    except ValueError as error:
        raise RuntimeError(f"{name}: {error}") from None
