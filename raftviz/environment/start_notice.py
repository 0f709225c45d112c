"""Tells the user that raftviz is starting, because its imports take seconds on a slow host.

The cursor stays in front of the notice, so a terminal looks as before once the notice is erased.
This module is loaded before all others, and must itself load at once.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from raftviz.environment.emulators import is_dumb

NOTICE = b"Starting raftviz..."
BACKSPACE = b"\b"
STDIN, STDOUT = 0, 1


def show() -> None:
    """Show the notice, if the program runs on a terminal."""
    _write_at_cursor(NOTICE)


def erase() -> None:
    """Erase the notice. Call this before any other output."""
    _write_at_cursor(b" " * len(NOTICE))


@contextmanager
def shown() -> Iterator[None]:
    """Show the notice during a block that prints nothing."""
    show()
    try:
        yield
    finally:
        erase()


def _write_at_cursor(text: bytes) -> None:
    is_interactive = os.isatty(STDIN) and os.isatty(STDOUT)
    if not is_interactive or is_dumb():
        return
    with suppress(OSError):  # the terminal has been closed
        os.write(STDOUT, text + BACKSPACE * len(text))
