"""Dates a terminal's clicks, so that a double click stays one even if it is read late.

A terminal does not report when a button was pressed. A click that is read after the program has
stood still may have been made at any moment of that stall, so a stall counts as no time at all.
"""

from __future__ import annotations

from collections.abc import Iterator

from textual import _time
from textual.events import MouseEvent
from textual.message import Message

from raftviz.tui.output.paste import PasteParser

MAX_POLL_INTERVAL = 0.2
"""More real seconds than this between two polls are a stall. Textual polls every 0.1 s."""


class TerminalParser(PasteParser):
    """Gives each mouse event the time for which the driver has been polling without a stall."""

    def __init__(self, debug: bool = False) -> None:
        super().__init__(debug)
        self._polled_at = _time.get_time()
        self._seconds_polled = 0.0

    def feed(self, data: str) -> Iterator[Message]:
        self._note_poll()
        for message in super().feed(data):
            if isinstance(message, MouseEvent):
                message.time = self._seconds_polled
            yield message

    def tick(self) -> Iterator[Message]:
        self._note_poll()
        return super().tick()

    def _note_poll(self) -> None:
        now = _time.get_time()
        interval = now - self._polled_at
        self._polled_at = now
        if interval <= MAX_POLL_INTERVAL:
            self._seconds_polled += interval
