"""Filters and rate-limits the commands of guests, once the teacher has enabled them."""

from __future__ import annotations

import re
import time
from collections.abc import Awaitable, Callable

from raftviz.api.lab import Answer
from raftviz.commands import language as cmd
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.traits import Access

MAX_COMMAND = 200
"""The longest command, in bytes, that a guest (a browser watching the screen) may send."""
MIN_INTERVAL = 0.5
"""The minimum interval, in real seconds, between commands from the browsers that watch the screen.
It applies to all of them together, so that the audience can follow each command."""
MAX_IN_FLIGHT = 8
NOT_HANDED_OVER = "the teacher has not handed the cluster over"
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")


class GuestCommands:
    """A filter for the commands of guests (browsers watching the screen).

    It passes allowed commands to ``handler``, and refuses all commands while ``handler`` is None.
    """

    def __init__(self) -> None:
        self.handler: Callable[[str], Awaitable[Answer]] | None = None
        self._next = 0.0
        self._in_flight = 0

    async def execute(self, text: str) -> Answer:
        """Execute a guest's command, or return the reason for refusing it."""
        if self.handler is None:
            return Answer(False, NOT_HANDED_OVER)
        if time.monotonic() < self._next or self._in_flight >= MAX_IN_FLIGHT:
            return Answer(False, "another guest was faster; try again in a moment")
        self._next = time.monotonic() + MIN_INTERVAL
        if _CONTROL.search(text):  # with a line break it would be a script
            return Answer(False, "expected one line of text")
        try:
            command = cmd.parse(text)
        except CommandError as error:
            return Answer(False, str(error))
        if command.traits.access is not Access.GUESTS:
            return Answer(
                False, "that is for the teacher; try kill, restart, cut, heal, put or get"
            )
        self._in_flight += 1
        try:
            return await self.handler(text)
        finally:
            self._in_flight -= 1
