"""Finds out whether an extra is installed, and words the error for one that is not."""

from __future__ import annotations

from importlib.util import find_spec


def has_typst() -> bool:
    """Return whether Typst is installed, which by default it is only where it has a wheel."""
    return find_spec("typst") is not None


def has_renderer() -> bool:
    """Return whether the extra ``png`` is installed."""
    return bool(find_spec("PIL") and find_spec("resvg_py"))


def missing_extra(extra: str, purpose: str) -> str:
    """Return the error for a ``purpose`` that needs an extra."""
    return f"{purpose} needs the extra `{extra}`; see Extras in `raftviz manual install`."
