"""The base of Textual drivers whose terminal is emulated by a host, such as a web page."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from typing import Any

from textual import events
from textual._xterm_parser import XTermParser
from textual.constants import ESCAPE_DELAY
from textual.driver import Driver
from textual.geometry import Size
from textual.message import Message

ESCAPE = "\x1b"
SEQUENCE_TIMEOUT = 2 * ESCAPE_DELAY
"""Seconds after which the parser has certainly stopped waiting for the rest of a sequence."""


class EmbeddedDriver(Driver):
    """A driver without an input thread: the host calls ``feed`` and ``resize`` on the loop."""

    def __init__(self, app: Any, **settings: Any) -> None:
        super().__init__(app, **settings)
        self._parser = XTermParser()
        self._timeout: asyncio.TimerHandle | None = None

    def feed(self, text: str) -> None:
        """Parse terminal input. The host must deliver each escape sequence in one piece."""
        if text == ESCAPE:  # so a lone escape character is the key, and need not wait
            self.process_message(events.Key("escape", ESCAPE))
            return
        self._dispatch(self._parser.feed(text))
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

    def report_focus(self) -> None:
        """Notify the app that its terminal has the focus."""
        self._app.call_later(self._app.post_message, events.AppFocus())
