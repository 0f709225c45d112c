"""Splits the cases of a test between the usual run and the slow run."""

from collections.abc import Iterable
from typing import Any

import pytest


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


def slow(*values: Any) -> Any:
    """Return one case, marked ``slow``."""
    return pytest.param(*values, marks=pytest.mark.slow)
