"""What the picture says of a client's request, and of its result: only what the client knows."""

from __future__ import annotations

from collections.abc import Sequence
from string import ascii_uppercase

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.model.attempt_view import AttemptView
from raftviz.model.events import AttemptStage, OperationKind
from raftviz.model.operation_view import OperationView
from raftviz.model.text.values import operation_text, value_text
from raftviz.model.view import ClusterView
from raftviz.viewer.partition import Division

WAITING = "waiting…"
LONGEST_TEXT = 80
"""The most characters of a request to the user's own state machine, or of its answer."""
LONGEST_VALUE = 40
"""The most characters of a key or a value that are shown. No box is wider."""


def current_operations(view: ClusterView, division: Division) -> Sequence[OperationView]:
    """Return the operations that a client may show, oldest first.

    During a partition, answers from before it are left out: an old "OK" on the minority's side
    would suggest that the minority can commit.
    """
    since = division.since if division.has_sides else 0
    return [
        operation
        for operation in view.operations
        if operation.outcome is None or operation.returned_in >= since
    ]


def rivals_of(latest: OperationView, earlier: Sequence[OperationView]) -> list[OperationView]:
    """Return the earlier requests whose outcomes the user compares with that of the latest.

    These were still pending when it was invoked, or they asked another server for the same kind of
    operation just before it, as a write to each side of a partition does.
    """
    last_by_server = {latest.server: latest.id}
    for operation in reversed(earlier):
        if not (latest.server and operation.server) or operation.kind is not latest.kind:
            break
        last_by_server.setdefault(operation.server, operation.id)
    rivals = []
    for operation in earlier:
        overlaps = operation.returned is None or operation.returned > latest.invoked
        if overlaps or operation.id in last_by_server.values():
            rivals.append(operation)
    return rivals


def client_letter(number: int) -> str:
    """Return the name of a side's client. The sides count from 0, by lowest id."""
    return ascii_uppercase[number % len(ascii_uppercase)]


def server_of(operation: OperationView) -> ServerId | None:
    """Return the server that has or had a request, or None if that is unknown."""
    if operation.attempt is not None:
        return operation.attempt.server
    return operation.replied_by or operation.asked


def followed_redirect(operation: OperationView) -> AttemptView | None:
    """Return the redirect that has led a pending request to the server that has it, if any."""
    match operation.attempts:
        case (*_, previous, current) if previous.leader == current.server:
            is_waiting = operation.outcome is None and current.ended is None
            return previous if is_waiting else None
    return None


def serial_of(operation: OperationView) -> int:
    """Return the serial number with which a session has sent a write; 0 if none has."""
    return max((attempt.serial for attempt in operation.attempts), default=0)


def request_forms(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a request, longest first."""
    text = operation_text(operation)
    if operation.kind is OperationKind.PUT:
        return text, text.removeprefix("put ")
    if operation.kind.is_text:
        return operation_text(operation, LONGEST_TEXT), printable(operation.key, LONGEST_TEXT)
    verb = operation.kind.name[:3].lower()  # such as "get" or "del"
    return text, f"{verb} {printable(operation.key, LONGEST_VALUE)}"


def waiting_forms(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of what the client has heard of a pending request, longest first."""
    plain = (WAITING, "waiting", "…")
    attempt = operation.attempt
    if attempt is None:
        return plain
    if attempt.stage is AttemptStage.REDIRECTED:
        return "not leader", "refused", "…"
    if operation.retries:
        return "retrying…", "retry…", "…"
    if redirect := followed_redirect(operation):
        return f"redirected by S{redirect.server}", f"via S{redirect.server}", "…"
    return plain


def answer_forms(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a successful operation's result, longest first."""
    if operation.kind.is_text:
        return (value_text(operation.answer, LONGEST_TEXT),)
    if operation.kind is not OperationKind.GET:
        return ("OK",)
    if not operation.found:
        return "not found", "none"
    key = printable(operation.key, LONGEST_VALUE)
    answer = printable(operation.answer, LONGEST_VALUE)
    return f"{key}={answer}", answer


def outdated_answer_forms(read: OperationView) -> tuple[str, ...]:
    """Return the forms of an answer that lacks an acknowledged write, longest first.

    They name no cause: the server may lag behind, or the write may be lost.
    """
    if not read.found:
        return "not found!", "none!"
    key = printable(read.key, LONGEST_VALUE)
    answer = printable(read.answer, LONGEST_VALUE)
    return f"{key}={answer}, not latest", f"{key}={answer}!", f"{answer}!"
