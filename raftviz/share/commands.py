"""Filters and rate-limits the commands of guests, once the teacher has enabled them."""

from __future__ import annotations

import re
import time
from collections.abc import Awaitable, Callable, Iterable
from typing import NamedTuple

from raftviz.api.lab import Answer
from raftviz.commands import language as cmd
from raftviz.commands.clients import ClientCommand
from raftviz.commands.outcomes import OutcomeMark, mark_of, may_have_started
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.traits import Access
from raftviz.commands.viewer import Help
from raftviz.model.operation_view import OperationView
from raftviz.model.text.answers import PENDING

MAX_COMMAND = 200
"""The longest command, in bytes, that a guest (a browser watching the screen) may send."""
MIN_INTERVAL = 0.5
"""The minimum interval, in real seconds, between commands from the browsers that watch the screen.
It applies to all of them together, so that the audience can follow each command."""
MAX_IN_FLIGHT = 8
NOT_HANDED_OVER = "the teacher has not handed the cluster over"
EXAMPLES = "try: kill leader, restart all, cut 1 2, heal, put x 1, get x"
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")


class Reply(NamedTuple):
    """What a guest is told about a command."""

    ok: bool
    """Whether the command was accepted."""
    text: str
    mark: OutcomeMark = OutcomeMark.FAILED


class GuestCommands:
    """A filter for the commands of guests (browsers watching the screen).

    It passes allowed commands to ``handler``, and refuses all commands while ``handler`` is None.
    """

    def __init__(self) -> None:
        self.handler: Callable[[str], Awaitable[Answer]] | None = None
        self.operations_after: Callable[[Answer], Awaitable[Iterable[OperationView]]] | None = None
        """Returns the clients' recent operations, once the events before an answer are known."""
        self._next = 0.0
        self._in_flight = 0

    async def execute(self, text: str) -> Reply:
        """Execute a guest's command, or return the reason for refusing it."""
        if self.handler is None:
            return Reply(False, NOT_HANDED_OVER)
        if time.monotonic() < self._next or self._in_flight >= MAX_IN_FLIGHT:
            return Reply(False, "another guest was faster; try again in a moment")
        self._next = time.monotonic() + MIN_INTERVAL
        if _CONTROL.search(text):  # with a line break it would be a script
            return Reply(False, "expected one line of text")
        try:
            command = cmd.parse(text)
        except CommandError as error:
            is_advice_open = _is_for_guests(cmd.try_parse(error.nearest))
            return Reply(False, str(error) if is_advice_open else f"{error.reason}; {EXAMPLES}")
        if isinstance(command, Help):
            return Reply(True, EXAMPLES, OutcomeMark.AS_ANSWERED)
        if not _is_for_guests(command):
            return Reply(False, f"that is for the teacher; {EXAMPLES}")
        self._in_flight += 1
        try:
            answer = await self.handler(text)
        finally:
            self._in_flight -= 1
        if not answer.ok:
            return Reply(False, answer.text)
        operation = await self._answered_operation(command, answer)
        return Reply(True, answer.text, mark_of(command, answer.text, operation))

    async def _answered_operation(
        self, command: cmd.Command, answer: Answer
    ) -> OperationView | None:
        """Return the operation whose end an answer reports. Other guests may use the same key."""
        has_ended = isinstance(command, ClientCommand) and answer.text != PENDING
        if not has_ended or self.operations_after is None:
            return None
        operations = await self.operations_after(answer)
        alike = (each for each in operations if may_have_started(command, each))
        ended = (each for each in alike if 0 < each.returned_in <= answer.sequence)
        return max(ended, key=lambda each: each.returned_in, default=None)


def _is_for_guests(command: cmd.Command | CommandError) -> bool:
    return not isinstance(command, CommandError) and command.traits.access is Access.GUESTS
