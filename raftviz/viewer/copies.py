"""Copies the screen's state quickly, by sharing all that is immutable.

An object that is hashed by its value counts as immutable, as Python's data model requires: a
number, a string, a tuple, a ``@value``. So such an object must hold nothing that changes later.
A named tuple that does must say so, with ``__hash__ = None``. The final records of a journal's
messages are shared too.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from copy import copy, deepcopy
from dataclasses import fields, is_dataclass
from functools import cache
from types import NoneType
from typing import Any, TypeVar, cast

from raftviz.model.journal import Journal, Transmission

_T = TypeVar("_T")


def copy_of(original: _T) -> _T:
    """Return a copy that no later change of the original affects.

    ``deepcopy`` does that too, but needs seconds for the history of a long run.
    """
    return cast("_T", _Copier().copy(original))


@cache
def is_immutable(kind: type) -> bool:
    """Return whether the objects of a class are hashed by their value."""
    hash_method: object = kind.__hash__
    return kind is NoneType or hash_method not in (None, object.__hash__)


class _Copier:
    """Copies each mutable object once, however many others refer to it."""

    def __init__(self) -> None:
        self._copies: dict[int, Any] = {}
        """The copies so far, by the id of the original."""

    def copy(self, original: Any) -> Any:
        kind: type = type(original)
        if is_immutable(kind):
            return original
        if id(original) in self._copies:
            return self._copies[id(original)]
        if isinstance(original, Transmission) and original.is_final:
            return original
        if isinstance(original, Journal):
            return self._copy_journal(original)
        if isinstance(original, dict):
            return self._copy_mapping(original)
        if isinstance(original, list | deque):
            return self._copy_sequence(original)
        if isinstance(original, tuple):
            return self._copy_named_tuple(original)
        if isinstance(original, set) and _are_immutable(original):
            return self._shallow_copy(original)
        if (names := _slots_of(kind)) is not None:
            return self._copy_slots(original, names)
        if hasattr(original, "__dict__") and not callable(original):
            return self._copy_attributes(original)
        return deepcopy(original, self._copies)

    def _shallow_copy(self, original: _T) -> _T:
        made = self._copies[id(original)] = copy(original)
        return made

    def _copy_journal(self, original: Journal) -> Any:
        """Copy thousands of messages without a loop in Python."""
        copies = {sent: self.copy(sent) for sent in original.unfinished}
        for messages in (original.messages, original.ended):
            self._copies[id(messages)] = list(map(copies.get, messages, messages))
        return self._copy_attributes(original)

    def _copy_mapping(self, original: dict[Any, Any]) -> Any:
        if not _are_immutable(original.keys()):
            return deepcopy(original, self._copies)
        made = self._shallow_copy(original)
        if not _are_immutable(original.values()):
            for key, item in original.items():
                made[key] = self.copy(item)
        return made

    def _copy_sequence(self, original: list[Any] | deque[Any]) -> Any:
        made = self._shallow_copy(original)
        if not _are_immutable(original):
            made.clear()
            made.extend(map(self.copy, original))
        return made

    def _copy_named_tuple(self, original: Any) -> Any:
        made = self._copies[id(original)] = original._make(map(self.copy, original))
        return made

    def _copy_slots(self, original: object, names: tuple[str, ...]) -> Any:
        made = self._copies[id(original)] = object.__new__(type(original))
        for name in names:
            setattr(made, name, self.copy(getattr(original, name)))
        return made

    def _copy_attributes(self, original: object) -> Any:
        made = self._shallow_copy(original)
        for name, item in vars(original).items():
            setattr(made, name, self.copy(item))
        return made


def _are_immutable(items: Iterable[object]) -> bool:
    """Return whether all items are immutable, without a loop in Python."""
    return all(map(is_immutable, set(map(type, items))))


@cache
def _slots_of(kind: type) -> tuple[str, ...] | None:
    """Return the fields of a dataclass with slots; None for any other class."""
    if is_dataclass(kind) and "__slots__" in vars(kind):
        return tuple(field.name for field in fields(kind))
    return None
