"""Block digits, three cells wide and three high, for the back row."""

from __future__ import annotations

_ROWS = (
    "█▀█ ▄█  ▀▀█ ▀▀█ █ █ █▀▀ █▀▀ ▀▀█ █▀█ █▀█ ",
    "█ █  █  █▀▀  ▀█ █▄█ ▀▀█ █▀█   █ █▀█ ▀▀█ ",
    "█▄█ ▄█▄ █▄▄ ▄▄█   █ ▄▄█ █▄█   █ █▄█ ▄▄█ ",
)
_PITCH = 4


def block_digits(number: int) -> list[str]:
    """Return the three rows of a number, with one blank column between its digits."""
    starts = [int(digit) * _PITCH for digit in str(number)]
    return ["".join(row[start : start + _PITCH] for start in starts)[:-1] for row in _ROWS]
