"""Finds the tests in an expression whose result the types of their operands already decide.

``term != "2"`` is valid CEL, and holds in every term. Each function returns why a test is of that
sort, or None. A comparison with ``null``, or with a value of unknown type, never is.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import product

from raft.printable import printable
from raftviz.cel.operations import METHODS
from raftviz.cel.types import Type, ValueKind, iterated

MAX_SHOWN = 30
"""The most characters of a value that a reason repeats."""

_OPEN_KINDS = (ValueKind.UNKNOWN, ValueKind.NULL)
_SEARCHES = {"contains": "contains", "startsWith": "starts with", "endsWith": "ends with"}
"""The methods that look for a string in another, with their verbs."""


def in_binary(sign: str, left: Type, right: Type) -> str | None:
    """Check ``left == right``, and every other binary operator."""
    if sign in ("==", "!="):
        return _why_unequal(left, right)
    if sign == "in":
        return _why_never_among(left, iterated(right))
    if sign in ("<", "<=", ">", ">=") and _differ_in_kind(left, right):
        return f"{_described(left)} cannot be compared with {_described(right)}"
    return None


def in_member(owner: Type, name: str) -> str | None:
    """Check ``owner.name``. A test of a field that never exists is skipped, or false."""
    if owner.fields and name not in owner.fields:
        return f"{owner.name} has no {printable(name, MAX_SHOWN)}"
    return None


def in_method(name: str, arguments: list[Type]) -> str | None:
    """Check ``owner.startsWith(part)`` and its like. The first argument is the owner."""
    owner, part = arguments[0], arguments[-1]
    if name not in _SEARCHES or not owner.words:
        return None
    for text in part.literals:
        if isinstance(text, str) and not any(METHODS[name].apply(w, text) for w in owner.words):
            return f"{owner.name} never {_SEARCHES[name]} {_shown(text)}; {_values(owner)}"
    return None


def _why_never_among(sought: Type, elements: Sequence[Type]) -> str | None:
    """Check ``sought in elements``. Each constant must be able to match, but not each variable.

    So ``role in ["leader", "folower"]`` is a mistake, and ``"ok" in [role, outcome]`` is none.
    """
    constants = (element for element in elements if element.literals)
    if reason := _first(_why_unequal(sought, constant) for constant in constants):
        return reason
    for candidate in [replace(sought, literals=(value,)) for value in sought.literals] or [sought]:
        reasons = [_why_unequal(candidate, element) for element in elements]
        if reasons and all(reasons):
            return reasons[0]
    return None


def _why_unequal(left: Type, right: Type) -> str | None:
    return _why_values_differ(left, right) or _why_parts_differ(left, right)


def _why_values_differ(left: Type, right: Type) -> str | None:
    if _differ_in_kind(left, right):
        return _kinds_differ(left, right)
    if left.fields and right.fields and left.fields.keys() != right.fields.keys():
        return f"{left.name} is never {right.name}"
    if left.words and right.words and set(left.words).isdisjoint(right.words):
        return f"{left.name} is never equal to {right.name}; {_values(left)}"
    return _why_never(left, right) or _why_never(right, left)


def _differ_in_kind(left: Type, right: Type) -> bool:
    is_open = left.kind in _OPEN_KINDS or right.kind in _OPEN_KINDS
    return not is_open and left.kind is not right.kind


def _kinds_differ(left: Type, right: Type) -> str:
    reason = f"{_described(left)} is never equal to {_described(right)}"
    if named := left if left.words else right if right.words else None:
        return f"{reason}; {_values(named)}"
    if {left.kind, right.kind} == {ValueKind.NUMBER, ValueKind.STRING}:
        return f"{reason}; write a string in quotes, and a number without"
    return reason


def _why_never(declared: Type, written: Type) -> str | None:
    """Return why one of the constants ``written`` is not among the ``declared`` values."""
    for value in written.literals:
        never = f"{declared.name or 'this'} is never {_shown(value)}"
        if declared.words and isinstance(value, str) and value not in declared.words:
            return f"{never}; {_values(declared)}"
        if declared.is_natural and isinstance(value, int | float) and (value < 0 or value % 1):
            return f"{never}; it is a whole number from 0"
    return None


def _why_parts_differ(left: Type, right: Type) -> str | None:
    """Compare the contents of two lists or maps, if all of one side's have the same type.

    It goes one level deep, because a short text can nest lists with billions of parts.
    """
    for ours, theirs in ((left.keys, right.keys), (left.elements, right.elements)):
        if 1 in (len(ours), len(theirs)):
            reason = _first(_why_values_differ(*pair) for pair in product(ours, theirs))
            if reason:
                return reason
    return None


def _first(reasons: Iterable[str | None]) -> str | None:
    return next(filter(None, reasons), None)


def _described(of: Type) -> str:
    name = _shown(of.literals[0]) if len(of.literals) == 1 else of.name
    return f"{name} ({of.kind.value})" if name else of.kind.value


def _values(of: Type) -> str:
    return f"its values are {', '.join(map(_shown, of.words))}"


def _shown(value: object) -> str:
    if isinstance(value, str):
        return f'"{printable(value, MAX_SHOWN)}"'
    return str(value).lower() if isinstance(value, bool) else printable(str(value), MAX_SHOWN)
