"""The kinds of row in the table. Every row unpacks as ``(old, replacement)``.

A row names a class or function by the module that defines it today. Each kind says which hook of
``raft.core.compat`` the code needs; one hook serves all rows of its module, class or function.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Row:
    """Something deprecated, and what to write instead."""

    old: str
    new: str

    def __iter__(self) -> Iterator[str]:
        return iter((self.old, self.new))


@dataclass(frozen=True)
class Module(Row):
    """A moved module. It needs no hook, unless a package took its name: ``keep_old_names``."""

    kept_in: str = ""
    """The module that has the old names, if the replacement does not."""


@dataclass(frozen=True)
class Name(Row):
    """A renamed or moved class, function or constant.

    If the module of ``old`` still exists, it needs ``keep_old_names(__name__)``, or ``exports``.
    """

    kept_in: str = ""
    """The object to return, if the replacement has another signature."""


@dataclass(frozen=True)
class Attribute(Row):
    """A renamed attribute or method, as ``module.Class.name``.

    Hook: ``@old_attributes``, or ``members.old_members`` for a class on a hot path.
    """

    adapter: Callable[[Any], Any] | None = None
    """Computes the old value from the instance, if the replacement has another type."""


@dataclass(frozen=True)
class Call(Row):
    """An old way to call ``function``. Hook: ``@old_arguments()``."""

    function: str

    def __iter__(self) -> Iterator[str]:
        return iter((f"{self.function}({self.old})", f"{self.function}({self.new})"))


@dataclass(frozen=True)
class Keyword(Call):
    """A renamed parameter."""

    def __iter__(self) -> Iterator[str]:
        return iter(Call(f"{self.old}=...", f"{self.new}=...", self.function))


@dataclass(frozen=True)
class Signature(Call):
    """A changed list of parameters."""

    adapter: Callable[..., Any]
    """Takes today's function, then the old parameters, and makes the call."""


class Usage(Row):
    """Anything else, such as a flag. The code that accepts it calls ``lookup.warn_about``."""
