"""Limits the time and memory that one evaluation of an expression can use."""

from __future__ import annotations

MAX_STEPS = 10_000_000
"""A step is one token of a macro's body for one element, or one character built or searched."""
ELEMENT = 8
"""The cost, in budget steps, of building or comparing one element of a list or map."""


class BudgetError(RuntimeError):
    """An evaluation exceeded ``MAX_STEPS``. Unlike other errors, ``||`` cannot ignore this one."""


class Budget:
    """The steps that an evaluation has left. Steps, unlike time, are equal on every machine."""

    def __init__(self) -> None:
        self._left = MAX_STEPS

    def spend(self, steps: int) -> None:
        """Raise BudgetError if fewer than ``steps`` are left."""
        self._left -= steps
        if self._left < 0:
            raise BudgetError(f"this takes more than {MAX_STEPS:,} steps to evaluate")

    def built(self, value: object) -> object:
        """Charge the budget for the size of a new value, and return the value.

        A nested value that occurs several times is charged each time.
        """
        parts = [value]
        while parts:
            part = parts.pop()
            if isinstance(part, str | bytes):
                self.spend(len(part))
            elif isinstance(part, list | dict):
                self.spend(ELEMENT * len(part))
                parts += part.values() if isinstance(part, dict) else part
        return value
