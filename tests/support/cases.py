"""Splits the cases of a test between ``.ci/run`` and the slow run."""

from collections.abc import Callable, Hashable, Iterable
from itertools import product
from typing import Any

import pytest

Case = tuple[Any, ...]

some_steps = pytest.mark.parametrize(
    "steps",
    [
        pytest.param(slice(None, None, 3), id="every third step"),
        pytest.param(slice(None), id="all steps", marks=pytest.mark.slow),
    ],
)
"""Gives a test the slice ``steps``, which selects the steps of a lesson that it plays."""


def few(cases: Iterable[Any], count: int) -> list[Any]:
    """Return the first ``count`` cases unmarked, and the others marked ``slow``."""
    return [
        pytest.param(case, marks=() if number < count else pytest.mark.slow)
        for number, case in enumerate(cases)
    ]


def only(cases: Iterable[Any], *usual: Any) -> list[Any]:
    """Return the cases in their order, all marked ``slow`` except those in ``usual``."""
    cases = list(cases)
    assert all(case in cases for case in usual), f"not all of {usual} are cases"
    return [case if case in usual else slow(case) for case in cases]


def each_once(*dimensions: Iterable[Any]) -> list[Any]:
    """Return all combinations, marked ``slow`` except for a few that have each value once."""
    return covering(product(*dimensions), enumerate)


def covering(cases: Iterable[Case], traits_of: Callable[[Case], Iterable[Hashable]]) -> list[Any]:
    """Return the cases in their order, marked ``slow`` except for a few that have every trait.

    The first case is among those few. The next is always the one that adds the most traits.
    """
    cases = list(cases)
    traits = [set(traits_of(case)) for case in cases]
    chosen = {0}
    missing = set().union(*traits) - traits[0]
    while missing:
        gains = [len(own & missing) for own in traits]
        best = gains.index(max(gains))
        chosen.add(best)
        missing -= traits[best]
    return [
        pytest.param(*case) if position in chosen else slow(*case)
        for position, case in enumerate(cases)
    ]


def slow(*values: Any) -> Any:
    """Return one case, marked ``slow``."""
    return pytest.param(*values, marks=pytest.mark.slow)


def thorough(*values: Any) -> Any:
    """Return one case, marked ``thorough``."""
    return pytest.param(*values, marks=pytest.mark.thorough)
