"""Compares the beginnings of texts."""

from __future__ import annotations

from collections.abc import Sequence


def common_prefix(texts: Sequence[str]) -> str:
    """Return the longest text with which all of ``texts`` begin. There must be at least one."""
    first = min(texts)
    last = max(texts)  # whatever these two share, so do the texts that sort between them
    for position, character in enumerate(first):
        if character != last[position]:
            return first[:position]
    return first
