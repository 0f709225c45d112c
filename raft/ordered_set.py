"""A set that iterates in the order of insertion."""

from __future__ import annotations

from typing import TypeVar

_Member = TypeVar("_Member")


class OrderedSet(dict[_Member, None]):
    """A set for objects whose order can reach an event, such as connections and callbacks.

    A built-in set orders objects by their addresses, and strings by the interpreter's hash seed,
    so one seed would give different runs.
    """

    __slots__ = ()

    def add(self, member: _Member) -> None:
        """Append a member, unless it is present."""
        self[member] = None

    def discard(self, member: _Member) -> None:
        """Remove a member, if it is present."""
        self.pop(member, None)
