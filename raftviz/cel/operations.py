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


def _equal(budget: Budget, left: Any, right: Any) -> bool:
    """Compare as CEL does: true is not 1, but 1 is 1.0."""
    if isinstance(left, list) and isinstance(right, list) and len(left) == len(right):
        pairs = zip(left, right, strict=True)
    elif isinstance(left, dict) and isinstance(right, dict) and left.keys() == right.keys():
        pairs = zip(left.values(), map(right.get, left), strict=True)
    elif type(left) in _STRINGS:
        budget.spend(len(left) // _COMPARED_AT_ONCE)
        return bool(left == right)
    else:
        return isinstance(left, bool) == isinstance(right, bool) and bool(left == right)
    budget.spend(ELEMENT * len(left))
    for ours, theirs in pairs:  # noqa: SIM110 - a generator doubles the depth of the recursion
        if not _equal(budget, ours, theirs):
            return False
    return True


def _is_in(budget: Budget, left: Any, right: Any) -> bool:
    if isinstance(right, dict):
        return map_key(left) in right
    if not isinstance(right, list):
        mismatch()
    budget.spend(ELEMENT * len(right))
    return any(_equal(budget, left, item) for item in right)


def _comparison(compare: Callable[[Any, Any], bool]) -> Operator:
    def apply(budget: Budget, left: Any, right: Any) -> bool:
        left_type = type(left)
        right_type = type(right)
        if left_type in _STRINGS:
            budget.spend(len(left) // _COMPARED_AT_ONCE)
        are_numbers = left_type in _NUMBERS and right_type in _NUMBERS
        if are_numbers and float in (left_type, right_type):
            return compare(float(left), float(right))
        if are_numbers or (left_type is right_type and left_type in _ORDERED):
            return compare(left, right)
        mismatch()

    return apply


def _arithmetic(calculate: Callable[[Any, Any], Any]) -> Operator:
    def apply(_: Budget, left: Any, right: Any) -> Any:
        if type(left) is not type(right) or type(left) not in _NUMBERS:
            mismatch()
        result = calculate(left, right)
        return result if isinstance(left, float) else integer(result, type(left))

    return apply


_add_numbers = _arithmetic(operator.add)
_subtract_numbers = _arithmetic(operator.sub)


def _add(budget: Budget, left: Any, right: Any) -> Any:
    if type(left) is type(right) and isinstance(left, str | bytes | list):
        return budget.built(left + right)
    time, span = (right, left) if isinstance(right, Timestamp) else (left, right)
    if isinstance(time, Duration | Timestamp) and isinstance(span, Duration):
        return replace(time, nanoseconds=time.nanoseconds + span.nanoseconds)
    return _add_numbers(budget, left, right)


def _subtract(budget: Budget, left: Any, right: Any) -> Any:
    match left, right:
        case Duration() | Timestamp(), Duration():
            return replace(left, nanoseconds=left.nanoseconds - right.nanoseconds)
        case Timestamp(), Timestamp():
            return Duration(left.nanoseconds - right.nanoseconds)
    return _subtract_numbers(budget, left, right)


def _quotient(left: Any, right: Any) -> Any:
    """Divide integers towards zero, and doubles as IEEE 754 does."""
    if isinstance(left, int):
        return (abs(left) // abs(right)) * (1 if (left < 0) == (right < 0) else -1)
    return left / right if right else left * math.copysign(math.inf, right)


def _remainder(left: Any, right: Any) -> Any:
    if isinstance(left, float):
        mismatch()
    return left - right * integer(_quotient(left, right), type(left))


OPERATORS: dict[str, Operator] = {
    "==": _equal,
    "!=": lambda budget, left, right: not _equal(budget, left, right),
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

    def accepts(self, arguments: list[Any]) -> bool:
        """Return whether the arguments have the right number and types."""
        if len(arguments) != len(self.parameters):
            return False
        pairs = zip(arguments, self.parameters, strict=True)
        return all(kinds is None or type(argument) in kinds for argument, kinds in pairs)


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
    if function is None or not function.accepts(arguments):
        raise RuntimeError(f"{name} cannot be called with these arguments")
    characters = sum(len(text) for text in arguments if isinstance(text, str | bytes))
    budget.spend(ELEMENT + characters)
    if function.takes_budget:
        arguments = [budget, *arguments]
    try:
        return function.apply(*arguments)
    except ValueError as error:
        raise RuntimeError(f"{name}: {error}") from None
