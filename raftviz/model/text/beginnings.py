"""Shortens a text by whole sentences."""

from __future__ import annotations

import re

_QUOTATION_OR_FULL_STOP = re.compile(r'"[^"]*"|\([^)]*\)|(?P<stop>\. )')


def beginnings_of(text: str) -> list[str]:
    """Return a text's first sentence, its first two, and so on. A quoted full stop ends none."""
    stops = (found for found in _QUOTATION_OR_FULL_STOP.finditer(text) if found["stop"])
    return [*(text[: stop.start()] for stop in stops), text]
