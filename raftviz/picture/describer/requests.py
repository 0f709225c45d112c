"""The clients' requests that a figure shows, beside the servers that they went to."""

from __future__ import annotations

from collections.abc import Sequence

from raft.core.messages import ServerId
from raftviz.explain.requests import missed_write
from raftviz.model.events import Outcome
from raftviz.model.groups import groups_of
from raftviz.model.operation_view import OperationView
from raftviz.model.screen_parts import FigureMark
from raftviz.model.text.attempts import failure_labels, refusal_labels
from raftviz.model.text.snapshots import serial_text
from raftviz.picture.content.requests import (
    answer_forms,
    client_letter,
    current_operations,
    outdated_answer_forms,
    request_forms,
    rivals_of,
    serial_of,
    server_of,
    waiting_forms,
)
from raftviz.picture.describer.focus import Focus
from raftviz.picture.figure.diagram import ClientArrow, DiagramNote, DiagramRequest, NoteTone
from raftviz.viewer.partition import Division

MAX_REQUESTS = 3
"""The most requests of one side's client. Unless they are marked, more only build the logs."""


def requests_in(focus: Focus) -> tuple[DiagramRequest, ...]:
    """Return the requests of each side's client. Those of a load are too many, and too brief."""
    view = focus.view
    if view.load:
        return ()
    groups = sorted(groups_of(view))
    current = current_operations(view, Division(groups_of(view), view.rewired_in))
    by_side = ([each for each in current if server_of(each) in group] for group in groups)
    clients = [operations for operations in by_side if operations]
    shown = [_shown(operations, focus)[-MAX_REQUESTS:] for operations in clients]
    has_several = sum(map(bool, shown)) > 1
    return tuple(
        _request(operation, focus, client_letter(number) if has_several else "")
        for number, operations in enumerate(shown)
        for operation in operations
    )


def _shown(operations: Sequence[OperationView], focus: Focus) -> list[OperationView]:
    """Return a client's requests that are news and, if marked, those pending or else the latest."""
    *earlier, latest = operations
    news = [each for each in operations if focus.is_news(max(each.invoked_in, each.returned_in))]
    if not focus.has_mark(FigureMark.CLIENTS):
        notable = [each for each in news if not _is_routine(each, latest, focus)]
        return notable if len(news) <= MAX_REQUESTS or len(notable) == 1 else []
    shown = [each for each in operations if each.outcome is None or each in news]
    if shown or focus.is_sequel:  # an earlier page has had the latest
        return shown
    return [*rivals_of(latest, earlier), latest]


def _is_routine(operation: OperationView, latest: OperationView, focus: Focus) -> bool:
    """Return whether a request has only filled the logs, as those of a script or a set-up do."""
    if operation.outcome is not Outcome.OK:
        return False
    is_of_set_up = operation is not latest and not focus.is_news(operation.invoked_in)
    return is_of_set_up or focus.is_sequel


def _request(operation: OperationView, focus: Focus, client: str) -> DiagramRequest:
    text = request_forms(operation)[0]
    if serial := serial_of(operation):
        text += f" {serial_text(serial)}"
    result = result_note(operation, focus)
    if missed_write(operation, focus.view) is not None and _has_moved_on(operation, focus):
        result = DiagramNote(f"earlier: {result.text}", result.tone)
    return DiagramRequest(_server(operation), text, result, _arrow(operation), client)


def _arrow(operation: OperationView) -> ClientArrow:
    """Return the message that a request's result is about."""
    attempt = operation.attempt
    if operation.outcome is not None or attempt is None:
        return ClientArrow.REPLY if operation.replied_by else ClientArrow.REQUEST
    if attempt.loss is not None:
        return ClientArrow.LOST_REPLY if attempt.is_reply_lost else ClientArrow.LOST_REQUEST
    return ClientArrow.REPLY if refusal_labels(operation, attempt) else ClientArrow.REQUEST


def _server(operation: OperationView) -> ServerId:
    server = server_of(operation)
    assert server is not None
    return server


def result_note(operation: OperationView, focus: Focus) -> DiagramNote:
    if operation.outcome is None:
        return _progress(operation, focus) or DiagramNote(waiting_forms(operation)[0], NoteTone.DIM)
    if operation.outcome is Outcome.UNKNOWN:
        return DiagramNote("outcome unknown", NoteTone.WARNING)
    if operation.outcome is Outcome.FAILED:
        return DiagramNote(next(iter(failure_labels(operation)), "failed"), NoteTone.NO)
    if missed_write(operation, focus.view) is not None:
        return DiagramNote(outdated_answer_forms(operation)[0], NoteTone.WARNING)
    return DiagramNote(answer_forms(operation)[0], NoteTone.YES)


def _progress(operation: OperationView, focus: Focus) -> DiagramNote | None:
    """Return what has stopped the latest attempt of a pending request, if anything has."""
    attempt = operation.attempt
    if attempt is None:
        return None
    if attempt.loss is not None:
        return DiagramNote("reply lost" if attempt.is_reply_lost else "request lost", NoteTone.NO)
    if refusals := refusal_labels(operation, attempt):
        return DiagramNote(focus.state.lesson.example.relabel(refusals[0]), NoteTone.WARNING)
    return None


def _has_moved_on(read: OperationView, focus: Focus) -> bool:
    """Return whether a read's server now holds another value, which would seem to belie it."""
    server = focus.view.servers[_server(read)]
    return server.machine.kv.get(read.key, b"") != read.answer
