"""The Textual driver for the terminal emulator of a web page."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any

from textual import _time, events
from textual.constants import ESCAPE_DELAY
from textual.driver import Driver
from textual.geometry import Size
from textual.message import Message

from raftviz.tui.output.paste import PasteParser
from raftviz.tui.output.sequences import ESCAPE

SEQUENCE_TIMEOUT = 2 * ESCAPE_DELAY
"""Seconds after which the parser certainly reports an Alt key that could start a sequence."""
MODES = (1049, 1000, 1003, 1006, 2004)
"""DEC private modes: the alternate screen, three for mouse reports, and bracketed paste."""
HIDE_CURSOR = "\x1b[?25l"
SHOW_CURSOR = "\x1b[?25h"


class PageTerminal:
    """The page's terminal emulator. ``draw`` sends it text with escape sequences.

    It exists before the driver does. Input is discarded while no driver is attached.
    """

    def __init__(self, draw: Callable[[str], object], columns: int, rows: int) -> None:
        self.draw = draw
        self.size = columns, rows
        self.driver: PageDriver | None = None

    def type(self, text: str, made_at: float | None = None) -> None:
        """Forward terminal input to the driver: keys, mouse reports or pasted text.

        ``made_at`` is the time of a mouse report, in seconds on the browser's clock. It identifies
        a double click, however late Python gets to it.
        """
        if self.driver is not None:
            self.driver.feed(text, made_at)

    def resize(self, columns: int, rows: int) -> None:
        has_changed = self.size != (columns, rows)
        self.size = columns, rows
        if self.driver is not None:
            self.driver.resize(columns, rows)
            if has_changed:
                self.driver.repaint()


class PageDriver(Driver):
    """Connects a Textual app to a ``PageTerminal``, which calls it on the loop, not in a thread."""

    def __init__(self, terminal: PageTerminal, app: Any, **settings: Any) -> None:
        super().__init__(app, **{**settings, "size": terminal.size})
        self._terminal = terminal
        self._parser = PasteParser()
        self._timeout: asyncio.TimerHandle | None = None

    def feed(self, text: str, made_at: float | None = None) -> None:
        """Parse terminal input. The page must deliver each escape sequence in one piece."""
        if text == ESCAPE:  # so a lone escape character is the key, and need not wait
            self.process_message(events.Key("escape", ESCAPE))
            return
        for message in self._parser.feed(text):
            if made_at is not None:
                message.time = made_at
            self.process_message(message)
        if self._timeout is not None:
            self._timeout.cancel()
        self._timeout = self._loop.call_later(
            SEQUENCE_TIMEOUT, lambda: self._dispatch(self._parser.tick())
        )

    def _dispatch(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self.process_message(message)

    def resize(self, columns: int, rows: int) -> None:
        self._size = columns, rows
        size = Size(columns, rows)
        self.process_message(events.Resize(size, size))

    def repaint(self) -> None:
        """Draw every cell again, because a terminal scrolls when it shrinks.

        Textual would draw nothing if a second resize has already undone the first.
        """
        self._app.call_later(self._app.refresh)

    @property
    def is_web(self) -> bool:
        return True

    def write(self, data: str) -> None:
        self._terminal.draw(data)

    def start_application_mode(self) -> None:
        """Set the terminal's modes, hide the cursor and start to receive input."""
        self.write("".join(f"\x1b[?{mode}h" for mode in MODES) + HIDE_CURSOR)
        self._terminal.driver = self
        self.resize(*self._terminal.size)
        self._app.call_later(self._app.post_message, events.AppFocus())

    def disable_input(self) -> None:
        self._terminal.driver = None

    def stop_application_mode(self) -> None:
        """Reset the terminal's modes and show the cursor."""
        self.write("".join(f"\x1b[?{mode}l" for mode in reversed(MODES)) + SHOW_CURSOR)


@contextmanager
def replaced_clock(clock: Callable[[], float]) -> Iterator[None]:
    """Make the event loop, the explorer and Textual's timers read the time from ``clock``.

    With a simulated clock, a recording of the screen is the same however busy the host is.
    """
    real = time.monotonic, _time.get_time
    time.monotonic = _time.get_time = clock
    try:
        yield
    finally:
        time.monotonic, _time.get_time = real
