"""What a guest is told about a command, and how the events end one that was pending."""

from __future__ import annotations

import asyncio
from typing import NamedTuple

from raftviz.commands.clients import Cas, Put
from raftviz.commands.language import Command
from raftviz.commands.outcomes import OutcomeMark, mark_of, mark_of_outcome, may_have_started
from raftviz.commands.pending import ends_pending_change
from raftviz.model import events as ev
from raftviz.model.text.outcomes import outcome_text


class Reply(NamedTuple):
    """What a guest is told about a command."""

    ok: bool
    """Whether the command was accepted."""
    text: str
    mark: OutcomeMark = OutcomeMark.FAILED
    outcome: asyncio.Future[Reply] | None = None
    """What the guest is told later, if the command is pending."""
    is_temporary: bool = False
    """Whether this is ``GuestCommands.refusal``, which holds only until that changes."""


CLUSTER_REPLACED = Reply(
    True, "the outcome is unknown: the teacher has replaced the cluster", OutcomeMark.UNKNOWN
)


class OutcomeWatch:
    """Finds a command's outcome in the events. Create it before the command is sent.

    ``text`` is the command as the events will quote it.
    """

    def __init__(self, command: Command, text: str) -> None:
        self._command = command
        self._text = text
        self._has_begun = False
        self._invoked: ev.OperationInvoked | None = None
        """The start of a client command's operation."""
        self.outcome: asyncio.Future[Reply] = asyncio.get_running_loop().create_future()

    def apply(self, event: ev.Event) -> None:
        what = event.what
        if self.outcome.done():
            return
        if not self._has_begun:
            self._has_begun = isinstance(what, ev.CommandBegun) and what.text == self._text
        elif isinstance(what, ev.OperationInvoked):
            if self._invoked is None and self._has_started(what):
                self._invoked = what
        elif (reply := self._outcome_in(what)) is not None:
            self.outcome.set_result(reply)

    def _has_started(self, invoked: ev.OperationInvoked) -> bool:
        command = self._command
        has_other_value = isinstance(command, Put | Cas) and command.value != invoked.value
        return may_have_started(command, invoked) and not has_other_value

    def _outcome_in(self, what: ev.Payload) -> Reply | None:
        """Return the outcome, if an event ends the command."""
        invoked = self._invoked
        match what:
            case ev.LabStarted():
                return CLUSTER_REPLACED
            case ev.OperationReturned() if invoked and what.operation_id == invoked.operation_id:
                text = outcome_text(invoked.kind, invoked.key, invoked.value, what)
                return Reply(True, text, mark_of_outcome(what.outcome))
            case ev.CommandGiven() if ends_pending_change(what) and what.text == str(self._command):
                if not what.ok:
                    return Reply(False, what.answer)
                return Reply(True, what.answer, mark_of(self._command, what.answer, None))
            case _:
                return None
