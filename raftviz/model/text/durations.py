"""Formats a duration for a reader. ``format_duration`` writes one for the parser of commands."""

from __future__ import annotations

SHORTEST = 0.05
"""The milliseconds below which a time is written as 0."""
WHOLE_SECONDS_FROM = 100
LONG = 10
"""The seconds from which a duration is written without trailing zeros, and never in ms."""


def duration_text(seconds: float, *, is_setting: bool = False) -> str:
    """Shorten a measured time to ``214 ms``, ``1.50 s`` or ``145 s``. A time past is ``0 ms``.

    A setting keeps the digits that the user chose, as in ``2.5 ms``, ``1500 ms`` or ``20 s``.
    """
    milliseconds = max(seconds, 0.0) * 1000
    if is_setting:
        return f"{milliseconds:.4g} ms" if seconds < LONG else f"{seconds:g} s"
    if SHORTEST <= milliseconds < 1:
        return f"{milliseconds:.1f} ms"
    if seconds < 1:
        return f"{milliseconds:.0f} ms"
    if seconds < LONG:
        return f"{seconds:.2f} s"
    if seconds < WHOLE_SECONDS_FROM:
        return f"{round(seconds, 2):g} s"
    return f"{int(round(seconds, 2))} s"
