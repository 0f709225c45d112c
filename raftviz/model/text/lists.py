"""Joins words into a list within a sentence."""

from __future__ import annotations

from collections.abc import Iterable


def series(words: Iterable[str], before_last: str = " and ") -> str:
    """Return ``a``, ``a and b`` or ``a, b and c``; an empty string if there are no words."""
    *others, last = list(words) or [""]
    return f"{', '.join(others)}{before_last}{last}" if others else last


def alternatives(words: Iterable[str]) -> str:
    """Return ``a``, ``a or b`` or ``a, b or c``."""
    return series(words, before_last=" or ")
