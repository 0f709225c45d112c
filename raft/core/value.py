"""Immutable values: what goes into the core, and what comes out of it."""

from __future__ import annotations

from dataclasses import dataclass, fields
from operator import attrgetter
from typing import Annotated, Any, TypeVar, cast, dataclass_transform

T = TypeVar("T")

Unbounded = Annotated[float, "may be infinite"]
"""A number that may be infinite, in a frame too. Any other number there must be finite."""


@dataclass_transform(frozen_default=True)
def value(cls: type[T]) -> type[T]:
    """Make a dataclass with slots, which is compared and hashed by its fields.

    Immutable for the type checker only: enforcing it at run time, as ``dataclass(frozen=True)``
    does, makes each object four times as expensive, and a server makes several for every message.
    """
    if cls.__repr__ is object.__repr__:
        cls.__repr__ = _text  # type: ignore[method-assign]
    made: Any = dataclass(slots=True, eq=False, repr=False)(cls)
    # A dataclass would compile these two, as it would its text.
    key = attrgetter(
        *[each.name for each in fields(made) if each.compare] or ["__class__.__name__"]
    )

    def is_equal(self: Any, other: Any) -> Any:
        return key(self) == key(other) if other.__class__ is self.__class__ else NotImplemented

    made.__eq__, made.__hash__ = is_equal, lambda self: hash(key(self))
    return cast("type[T]", made)


def _text(self: Any) -> str:
    """Return what a dataclass would.

    It compiles a function for each class; with hundreds of classes every program starts later.
    """
    shown = (f"{each.name}={getattr(self, each.name)!r}" for each in fields(self) if each.repr)
    return f"{type(self).__qualname__}({', '.join(shown)})"
