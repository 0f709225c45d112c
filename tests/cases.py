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
