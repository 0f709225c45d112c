"""Picks the attempts that a reader should learn of, and folds a search for the leader into one.

A *search* is a run of attempts that servers turn away, together with the attempt that ends it. One
write during an election makes dozens.
"""

from __future__ import annotations

from itertools import takewhile
from typing import NamedTuple

from raftviz.model.attempt_view import AttemptView
from raftviz.model.events import AttemptChanged, AttemptId, AttemptStage, Event
from raftviz.model.operation_view import OperationView
from raftviz.model.presentation import Sentence
from raftviz.model.text.clients import of_attempt, request_text
from raftviz.model.text.nouns import plural
from raftviz.model.text.sentences import EventContext
from raftviz.model.view import ClusterView

_IN_VAIN = AttemptStage.REDIRECTED, AttemptStage.UNREACHABLE


class AttemptLine(NamedTuple):
    """A line on a client's attempts. It replaces an earlier line of the same ``search``."""

    sentence: Sentence
    search: AttemptId | None = None
    """The first attempt of the search; None for a line that stands alone."""


def is_in_vain(attempt: AttemptView) -> bool:
    """Return whether an attempt has found no server, or one that does not lead."""
    return attempt.stage in _IN_VAIN


def attempt_line(event: Event, view: ClusterView) -> AttemptLine | None:
    """Return the line for a loss, a redirect or a retry; None for any other event.

    ``view`` is the cluster just before the event.
    """
    what = event.what
    if not isinstance(what, AttemptChanged):
        return None
    known = view.operation(what.operation_id)
    if known is None:
        return None
    own_sentence = of_attempt(what, EventContext(event, view))
    if what.stage.is_loss:
        return AttemptLine(own_sentence)
    if known.server:
        return None  # the outcome of its only attempt has a line
    operation = known.after(what, event.virtual_time)
    *earlier, attempt = operation.attempts
    turned_away = list(takewhile(is_in_vain, reversed(earlier)))
    search = AttemptId(operation.id, attempt.number - len(turned_away))
    if is_in_vain(attempt):
        sentence = _still_looking(what, operation, [*turned_away, attempt])
        return AttemptLine(sentence if turned_away else own_sentence, search)
    is_retry = bool(operation.retries)
    if what.stage is not AttemptStage.SENT or not (is_retry or len(turned_away) > 1):
        return None
    action = f"the client {'retries at' if is_retry else 'asks'} S{what.server}"
    detail = request_text(what, operation)
    if turned_away:
        detail += f", after {_count(turned_away)} in vain"
    return AttemptLine(Sentence((), action, detail, (what.server,)), search)


def _still_looking(
    what: AttemptChanged, operation: OperationView, attempts: list[AttemptView]
) -> Sentence:
    servers = tuple(sorted({attempt.server for attempt in attempts}))
    detail = f"{request_text(what, operation)}, {_count(attempts)} in vain"
    return Sentence((), "the client looks for the leader", detail, servers)


def _count(attempts: list[AttemptView]) -> str:
    return f"{len(attempts)} {plural(len(attempts), 'attempt')}"
