"""Builds the sentences on a client's attempts, and on how a server has served it."""

from __future__ import annotations

from typing import assert_never

from raft.wire.frames import CommandSkipped, LeaseChanged, ReadServed, SkipReason
from raftviz.model.events import AttemptChanged, AttemptStage
from raftviz.model.operation_view import OperationView
from raftviz.model.presentation import Sentence
from raftviz.model.text.sentences import EventContext
from raftviz.model.text.values import clock_text, operation_text

_STAGES = {
    AttemptStage.CONNECTING: "the client connects to {server}",
    AttemptStage.SENT: "the client asks {server}",
    AttemptStage.REQUEST_LOST: "the client's request to {server} is lost",
    AttemptStage.ANSWER_LOST: "{server}'s answer to the client is lost",
    AttemptStage.REFUSAL_LOST: "{server}'s refusal to the client is lost",
    AttemptStage.ANSWERED: "{server} answers the client",
    AttemptStage.REDIRECTED: "{server} turns the client away, and names no leader",
    AttemptStage.REFUSED: "{server} replies to the client with an error",
    AttemptStage.TIMED_OUT: "the client stops waiting for {server}",
    AttemptStage.DISCONNECTED: "the client loses its connection to {server}",
    AttemptStage.UNREACHABLE: "the client cannot reach {server}",
}


def request_text(what: AttemptChanged, operation: OperationView | None) -> str:
    """Return what an attempt asks for, with its part in a session."""
    request = operation_text(operation) if operation else f"operation {what.operation_id}"
    if what.opens_session:
        return f"open a session for {request}"
    return f"{request}, serial number {what.serial}" if what.serial else request


def of_attempt(what: AttemptChanged, at: EventContext) -> Sentence:
    request = request_text(what, at.view.operation(what.operation_id))
    if what.stage is AttemptStage.REDIRECTED and what.leader:
        action = f"S{what.server} redirects the client to S{what.leader}"
    else:
        action = _STAGES[what.stage].format(server=f"S{what.server}")
    return Sentence((), action, request, (what.server,))


def of_lease(what: LeaseChanged, at: EventContext) -> Sentence:
    if not what.until:
        return at.says("gives up its lease")
    return at.says(f"holds a lease until {clock_text(what.until)}")


def of_read(what: ReadServed, at: EventContext) -> Sentence:
    count = len(what.request_ids)
    reads = "a read" if count == 1 else f"{count} reads"
    if what.by_lease:
        return at.says(f"serves {reads} under its lease", f"read index {what.index}")
    source = f"from S{what.leader}, the leader of term {what.term}"
    return at.says(f"serves {reads}", f"read index {what.index} {source}")


def of_skip(what: CommandSkipped, at: EventContext) -> Sentence:
    return at.says(f"skips a command at index {what.index}", _skip_reason(what))


def _skip_reason(skip: CommandSkipped) -> str:
    command = f"serial number {skip.serial} of session {skip.session}"
    match skip.reason:
        case SkipReason.DUPLICATE:
            return f"it has already executed {command}"
        case SkipReason.SUPERSEDED:
            return f"the client no longer waits for {command}"
        case SkipReason.UNKNOWN_SESSION:
            return f"session {skip.session} is not open"
        case _:
            assert_never(skip.reason)
