"""The ``@value`` decorator for the immutable objects that enter and leave the core."""

from __future__ import annotations

from dataclasses import dataclass, fields
from operator import attrgetter
from typing import Annotated, Any, TypeVar, cast, dataclass_transform

T = TypeVar("T")

Unbounded = Annotated[float, "may be infinite"]
"""The type of a float field that may be infinite. The wire codec requires others to be finite."""


@dataclass_transform(frozen_default=True)
def value(cls: type[T]) -> type[T]:
    """Make ``cls`` a dataclass with slots that is compared and hashed by its fields.

    Only the type checker enforces immutability. ``dataclass(frozen=True)`` would make each object
    four times as expensive to create, and a server creates several for every message.
    """
    if cls.__repr__ is object.__repr__:
        cls.__repr__ = _repr  # type: ignore[method-assign]
    made: Any = dataclass(slots=True, eq=False, repr=False)(cls)
    # Closures, because ``dataclass`` would compile ``__eq__`` and ``__hash__`` for each class.
    key = attrgetter(
        *[each.name for each in fields(made) if each.compare] or ["__class__.__name__"]
    )

    def is_equal(self: Any, other: Any) -> Any:
        return key(self) == key(other) if other.__class__ is self.__class__ else NotImplemented

    made.__eq__, made.__hash__ = is_equal, lambda self: hash(key(self))
    return cast("type[T]", made)


def _repr(self: Any) -> str:
    """Return the same text as a dataclass's ``__repr__``.

    ``dataclass`` compiles that method for each class, which slows startup with hundreds of classes.
    """
    shown = (f"{each.name}={getattr(self, each.name)!r}" for each in fields(self) if each.repr)
    return f"{type(self).__qualname__}({', '.join(shown)})"
