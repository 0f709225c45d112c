"""Words the error for a feature whose extra is not installed."""

from __future__ import annotations


def missing_extra(extra: str, purpose: str) -> str:
    """Return the error for a ``purpose`` that needs an extra."""
    return f"{purpose} needs the extra `{extra}`; see Extras in `raftviz manual install`."
