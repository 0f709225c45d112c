"""What guests may do to the cluster, once the teacher has handed it over."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Callable

from raftviz.api.lab import Answer
from raftviz.commands import language as cmd

MAX_COMMAND = 200
"""Bytes of a guest's command."""
PAUSE = 0.5
"""Real seconds between two commands of the whole room: all should see what each one does."""
MAX_IN_FLIGHT = 8
NOT_HANDED_OVER = "the teacher has not handed the cluster over"

ALLOWED = cmd.ServerCommand | cmd.NetworkCommand | cmd.MessageCommand | cmd.ClientCommand
"""None of these touches the teacher's files, screen or lesson, or keeps the machine busy."""


class GuestCommands:
    """Carries out the commands of a room, as long as there is an ``obey``."""

    def __init__(self) -> None:
        self.handler: Callable[[str], Awaitable[Answer]] | None = None
        self._next = 0.0
        self._under_way = 0

    async def execute(self, text: str) -> Answer:
        """Carry out what a guest has typed, or say why not."""
        if self.handler is None:
            return Answer(False, NOT_HANDED_OVER)
        if time.monotonic() < self._next or self._under_way >= MAX_IN_FLIGHT:
            return Answer(False, "somebody else was faster; try again in a moment")
        self._next = time.monotonic() + PAUSE
        if not text.isprintable():  # with a line break it would be a script
            return Answer(False, "expected one line of text")
        try:
            command = cmd.parse(text)
        except cmd.CommandError as error:
            return Answer(False, str(error))
        if not isinstance(command, ALLOWED):
            return Answer(
                False, "that is for the teacher; try kill, restart, cut, heal, put or get"
            )
        self._under_way += 1
        try:
            return await self.handler(text)
        finally:
            self._under_way -= 1
