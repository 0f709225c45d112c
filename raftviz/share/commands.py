"""Filters and rate-limits the commands of guests, once the teacher has enabled them."""

from __future__ import annotations

import re
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence

from raftviz.api.lab import Answer
from raftviz.commands import language as cmd
from raftviz.commands.clients import ClientCommand
from raftviz.commands.outcomes import OutcomeMark, mark_of, may_have_started
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.traits import Access
from raftviz.commands.viewer import Help
from raftviz.model.events import Event
from raftviz.model.operation_view import OperationView
from raftviz.model.text.answers import PENDING
from raftviz.share.outcomes import OutcomeWatch, Reply

MAX_COMMAND = 200
"""The longest command, in bytes, that a guest (a browser watching the screen) may send."""
MIN_INTERVAL = 0.5
"""The minimum interval, in real seconds, between commands from the browsers that watch the screen.
It applies to all of them together, so that the audience can follow each command."""
MAX_IN_FLIGHT = 8
NOT_HANDED_OVER = "the teacher has not handed the cluster over"
TOO_SOON = "not run: it came too soon after the previous command; try again"
TOO_MANY = "not run: too many earlier commands had no answer yet; try again"
EXAMPLES = "try: kill leader, restart all, cut 1 2, heal, put x 1, get x"
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]")

Handler = Callable[[str], Awaitable[Answer]]


class GuestCommands:
    """A filter for the commands of guests (browsers watching the screen).

    It passes allowed commands to ``handler``, and refuses all commands while ``handler`` is None.
    """

    def __init__(self) -> None:
        self.handler: Handler | None = None
        self.operations_after: Callable[[Answer], Awaitable[Iterable[OperationView]]] | None = None
        """Returns the clients' recent operations, once the events before an answer are known."""
        self.teachers_refusal: Callable[[], str] = str
        """Returns why the teacher's screen allows no command now; empty if it does."""
        self.as_in_events: Callable[[str], str] = str
        """Returns a command's text as the events of ``add_events`` quote it."""
        self._next = 0.0
        self._in_flight = 0
        self._watches: list[OutcomeWatch] = []

    @property
    def refusal(self) -> str:
        """Why all commands are refused now; empty if they are not."""
        return NOT_HANDED_OVER if self.handler is None else self.teachers_refusal()

    def add_events(self, events: Sequence[Event]) -> None:
        """Look for the outcomes of commands in the events that the teacher's screen has folded."""
        for watch in self._watches:
            for event in events:
                watch.apply(event)
        self._watches = [watch for watch in self._watches if not watch.outcome.done()]

    async def execute(self, text: str) -> Reply:
        """Execute a guest's command at once, or return the reason for refusing it."""
        is_too_soon = time.monotonic() < self._next
        if self.handler is None or (is_too_soon and self.refusal):
            return Reply(False, self.refusal, is_temporary=True)
        if is_too_soon:
            return Reply(False, TOO_SOON)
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
        if refusal := self.refusal:
            return Reply(False, refusal, is_temporary=True)
        if self._in_flight >= MAX_IN_FLIGHT:
            return Reply(False, TOO_MANY)
        return await self._send(command, text, self.handler)

    async def _send(self, command: cmd.Command, text: str, handler: Handler) -> Reply:
        """Pass a command to the lab. If it is pending, keep watching for its outcome."""
        watch = OutcomeWatch(command, self.as_in_events(text))
        self._watches.append(watch)
        self._in_flight += 1
        try:
            answer = await handler(text)
        finally:
            self._in_flight -= 1
        if answer.ok and answer.text == PENDING:
            return Reply(True, PENDING, OutcomeMark.UNFINISHED, outcome=watch.outcome)
        watch.outcome.cancel()
        if not answer.ok:  # in the past tense, because the page keeps it while the cluster changes
            return Reply(False, f"{text} was refused: {answer.text}")
        operation = await self._answered_operation(command, answer)
        return Reply(True, answer.text, mark_of(command, answer.text, operation))

    async def _answered_operation(
        self, command: cmd.Command, answer: Answer
    ) -> OperationView | None:
        """Return the operation whose end an answer reports. Other guests may use the same key."""
        if not isinstance(command, ClientCommand) or self.operations_after is None:
            return None
        operations = await self.operations_after(answer)
        alike = (each for each in operations if may_have_started(command, each))
        ended = (each for each in alike if 0 < each.returned_in <= answer.sequence)
        return max(ended, key=lambda each: each.returned_in, default=None)


def _is_for_guests(command: cmd.Command | CommandError) -> bool:
    return not isinstance(command, CommandError) and command.traits.access is Access.GUESTS
