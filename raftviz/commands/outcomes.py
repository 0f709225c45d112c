"""The mark before a command's answer. A command that the lab accepts need not succeed."""

from __future__ import annotations

import enum
from typing import assert_never

from raftviz.commands.clients import (
    Cas,
    ClientCommand,
    Delete,
    Get,
    ProposeText,
    Put,
    QueryText,
    TextCommand,
)
from raftviz.commands.language import Command
from raftviz.commands.members import MemberCommand
from raftviz.commands.servers import Snapshot
from raftviz.commands.syntax.reader import CommandError
from raftviz.model.events import OperationInvoked, OperationKind, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.text.answers import PENDING


class OutcomeMark(enum.StrEnum):
    """What is known of a command's outcome, as the symbol that says so."""

    SUCCEEDED = "✓"
    FAILED = "×"
    UNKNOWN = "?"
    UNFINISHED = "…"
    AS_ANSWERED = "→"
    """Only the answer states the outcome, which may be unknown."""


def mark_of(
    command: Command | CommandError, answer: str, operation: OperationView | None
) -> OutcomeMark:
    """Return the mark of an accepted command. ``operation`` is a client command's, if known."""
    if isinstance(command, ClientCommand):
        return mark_of_outcome(None if operation is None else operation.outcome)
    if answer == PENDING:
        return OutcomeMark.UNFINISHED
    if isinstance(command, MemberCommand | Snapshot):
        return OutcomeMark.AS_ANSWERED
    return OutcomeMark.SUCCEEDED


def may_have_started(
    command: Command | CommandError, operation: OperationView | OperationInvoked
) -> bool:
    """Return whether an operation has a client command's kind and key."""
    if not isinstance(command, ClientCommand):
        return False
    key = command.text if isinstance(command, TextCommand) else command.key
    return operation.kind == _kind_of(command) and operation.key == key


def mark_of_outcome(outcome: Outcome | None) -> OutcomeMark:
    """Return the mark of an operation. Its outcome is None until it has ended."""
    match outcome:
        case None:
            return OutcomeMark.UNFINISHED
        case Outcome.OK:
            return OutcomeMark.SUCCEEDED
        case Outcome.FAILED:
            return OutcomeMark.FAILED
        case Outcome.UNKNOWN:
            return OutcomeMark.UNKNOWN
        case _:
            assert_never(outcome)


def _kind_of(command: ClientCommand) -> OperationKind:
    """Return the kind of the operation that a command starts."""
    match command:
        case Put():
            return OperationKind.PUT
        case Get():
            return OperationKind.GET
        case Delete():
            return OperationKind.DELETE
        case Cas():
            return OperationKind.CAS
        case ProposeText():
            return OperationKind.PROPOSE
        case QueryText():
            return OperationKind.QUERY
        case _:
            assert_never(command)
