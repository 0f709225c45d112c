"""Limits the time and memory that one evaluation of an expression can use."""

from __future__ import annotations

MAX_STEPS = 10_000_000
"""The most steps that one evaluation of an expression may take.

Building or searching one character costs one step. A macro such as ``all`` costs one step per token
of its body for each element that it visits.
"""
ELEMENT = 8
"""The cost, in budget steps, of building or comparing one element of a list or map."""


class BudgetError(RuntimeError):
    """An evaluation exceeded ``MAX_STEPS``. Unlike other errors, ``||`` cannot ignore this one."""


class Budget:
    """A counter of the work that an evaluation may still do.

    It counts steps rather than time, so that the limit is the same on every machine.
    """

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
