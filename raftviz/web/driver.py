"""Textual's terminal in a page, which draws what is written."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable
from typing import Any

from textual import events
from textual._xterm_parser import XTermParser
from textual.constants import ESCAPE_DELAY
from textual.driver import Driver
from textual.geometry import Size
from textual.message import Message

MODES = (1049, 1000, 1003, 1006, 2004)
"""Another screen than the usual one, the mouse, and pasted text that is marked as such."""
ESCAPE = "\x1b"
UNFINISHED = 2 * ESCAPE_DELAY
"""Seconds after which the parser has surely given up waiting for the rest of a sequence."""


class PageTerminal:
    """A terminal in a page. ``draw`` takes text with escape sequences."""

    def __init__(self, draw: Callable[[str], object], columns: int, rows: int) -> None:
        self.draw = draw
        self.size = columns, rows
        self.driver: PageDriver | None = None

    def type(self, text: str) -> None:
        """Take what the terminal sends for keys, the mouse and pasted text."""
        if self.driver is not None:
            self.driver.type(text)

    def resize(self, columns: int, rows: int) -> None:
        """Have another size."""
        self.size = columns, rows
        if self.driver is not None:
            self.driver.resize(columns, rows)


class PageDriver(Driver):
    """Draws on a ``PageTerminal``."""

    def __init__(self, screen: PageTerminal, app: Any, **settings: Any) -> None:
        super().__init__(app, **{**settings, "size": screen.size})
        self._screen = screen
        self._parser = XTermParser()
        self._escape: asyncio.TimerHandle | None = None

    @property
    def is_web(self) -> bool:
        """Tell that a browser draws."""
        return True

    def write(self, data: str) -> None:
        """Draw."""
        self._screen.draw(data)

    def start_application_mode(self) -> None:
        """Take the screen."""
        self.write("".join(f"\x1b[?{mode}h" for mode in MODES) + "\x1b[?25l")
        self._screen.driver = self
        self.resize(*self._screen.size)
        self._app.call_later(self._app.post_message, events.AppFocus())

    def type(self, text: str) -> None:
        """Take what was typed."""
        if text == ESCAPE:  # a page sends each sequence in one piece, so nothing follows
            self.process_message(events.Key("escape", ESCAPE))
            return
        self._hear(self._parser.feed(text))
        if self._escape is not None:
            self._escape.cancel()
        self._escape = self._loop.call_later(UNFINISHED, lambda: self._hear(self._parser.tick()))

    def _hear(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self.process_message(message)

    def resize(self, columns: int, rows: int) -> None:
        """Have another size."""
        self._size = columns, rows
        size = Size(columns, rows)
        self.process_message(events.Resize(size, size))

    def disable_input(self) -> None:
        """Hear nothing any more."""
        self._screen.driver = None

    def stop_application_mode(self) -> None:
        """Give the screen back."""
        self.write("".join(f"\x1b[?{mode}l" for mode in reversed(MODES)) + "\x1b[?25h")
