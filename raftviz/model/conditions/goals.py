"""Decides whether a goal is met, however the student addressed their requests."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.error import ConditionError
from raftviz.model.conditions.variables import as_addressed
from raftviz.model.view import ClusterView

Evaluate = Callable[[Condition, dict[str, Any]], bool]
"""A function that evaluates a condition on the cluster, with some variables overridden."""

_ABOUT_REQUESTS = frozenset({"operations", "last"})


def is_met(condition: Condition, view: ClusterView, evaluate: Evaluate, **overrides: Any) -> bool:
    """Return whether a step's ``goal`` or ``holds`` is true.

    While S2 leads, ``get x`` and ``get x @2`` are the same move. A request that names no server
    therefore satisfies ``server == 2`` if S2 got it, as well as ``server == 0``.
    """
    if evaluate(condition, overrides):
        return True
    if _ABOUT_REQUESTS.isdisjoint(condition.variables) or "server" not in condition.identifiers:
        return False
    return evaluate(condition, {**as_addressed(view), **overrides})


class LabGoal:
    """A step's conditions as the lab evaluates them. Raises ConditionError if one is invalid."""

    def __init__(self, conditions: Iterable[str], start: Mapping[str, Any]) -> None:
        self._conditions = [Condition(text) for text in conditions]
        self._start = start

    def is_met(self, view: ClusterView) -> bool:
        """Return whether all conditions hold. The lesson reports one that cannot be evaluated."""

        def evaluate(condition: Condition, extra: dict[str, Any]) -> bool:
            return condition.holds(view, extra={"start": self._start, **extra})

        try:
            return all(is_met(condition, view, evaluate) for condition in self._conditions)
        except ConditionError:
            return False
