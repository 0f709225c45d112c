"""Shrinks a failing run to a smaller one that violates the same invariant.

Randomness is keyed (see ``randomness``), so removing a fault leaves the rest of a run largely
unchanged. The shrinker removes, in order: everything after the failure, faults (Zeller's ddmin),
time, and client operations.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TypeVar

from raft.testing.sim.run import Outcome, Plan, run

MAX_RUNS = 400
"""The most simulations that are run to shrink a failure. The smallest found by then is kept."""


_Part = TypeVar("_Part")


def drop_needless(parts: Sequence[_Part], still_fails: Callable[[Sequence[_Part]], bool]) -> None:
    """Remove as many parts as possible, starting with halves (Zeller's ddmin).

    ``still_fails`` tests a subset. It must record each failing one, since nothing is returned.
    """
    kept = parts
    pieces = 2
    while kept:
        size = math.ceil(len(kept) / pieces)
        for start in range(0, len(kept), size):
            without = (*kept[:start], *kept[start + size :])
            if still_fails(without):
                kept = without
                pieces = max(2, pieces - 1)
                break
        else:
            if size == 1:
                return
            pieces = min(len(kept), pieces * 2)


def shrink(outcome: Outcome) -> Outcome:
    """Return the outcome of a smaller plan that violates the same invariant."""
    return _Shrinker(outcome).shrink()


class _Shrinker:
    def __init__(self, outcome: Outcome) -> None:
        assert outcome.failure is not None
        self._best = outcome
        self._invariant = outcome.failure.invariant
        self._runs_left = MAX_RUNS

    def shrink(self) -> Outcome:
        self._shorten()
        self._drop_faults()
        self._shorten()
        self._drop_operations()
        return self._best

    def _fails(self, plan: Plan) -> bool:
        """Run a smaller plan. If it violates the same invariant, keep it and return True."""
        if self._runs_left <= 0:
            return False
        self._runs_left -= 1
        outcome = run(plan)
        if outcome.failure is None or outcome.failure.invariant != self._invariant:
            return False
        self._best = outcome
        return True

    def _shorten(self) -> None:
        """Heal the faults as early as possible while the run still fails.

        If the violation occurs while faults are active, heal them right after it. Otherwise bisect.
        """
        assert self._best.failure is not None
        plan = self._best.plan
        if self._best.failure.at < plan.end:
            at = self._best.failure.at + 0.001
            self._fails(replace(plan, until=round(at, 3) + 0.001))
            return
        step = plan.end / 2
        while step > 0.05:
            end = round(self._best.plan.end - step, 3)
            if end <= 0 or not self._fails(replace(self._best.plan, until=end)):
                step /= 2

    def _drop_faults(self) -> None:
        faults = [fault for fault in self._best.plan.faults if fault.at < self._best.plan.end]
        drop_needless(
            faults, lambda kept: self._fails(replace(self._best.plan, faults=tuple(kept)))
        )

    def _drop_operations(self) -> None:
        """Bisect for the fewest client operations with which the run still fails.

        Failure is not monotonic in that number, so the result may not be the minimum.
        """
        low, high = 0, self._best.operations
        while low < high:
            middle = (low + high) // 2
            if self._fails(replace(self._best.plan, operations=middle)):
                high = middle
            else:
                low = middle + 1
