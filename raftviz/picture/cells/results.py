"""Words the result of a client's request in its box."""

from __future__ import annotations

from typing import NamedTuple, assert_never

from raftviz.model.events import Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.text.attempts import failure_labels
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.requests import answer_forms, outdated_answer_forms, waiting_forms


class RequestResult(NamedTuple):
    """The text of a request's result."""

    forms: tuple[str, ...]
    """Longest first."""
    emphasis: Emphasis


def result_of(operation: OperationView, *, lacks_write: bool, gives_reason: bool) -> RequestResult:
    """Return a request's result, or the wait for it.

    A read ``lacks_write`` if its answer misses an acknowledged write. With ``gives_reason``, the
    result of a failed request says why it failed.
    """
    reasons = failure_labels(operation) if gives_reason else ()
    match operation.outcome:
        case None:
            return RequestResult(waiting_forms(operation), Emphasis.PLAIN)
        case Outcome.FAILED:
            signed = (f"× {reason}" for reason in reasons)
            return RequestResult((*signed, *reasons, "× failed", "failed", "×"), Emphasis.BAD)
        case Outcome.UNKNOWN:
            explained = (f"unknown: {reason}" for reason in reasons)
            unknown = (*explained, "? outcome unknown", "? unknown", "unknown", "?")
            return RequestResult(unknown, Emphasis.WARNING)
        case Outcome.OK if lacks_write:
            return RequestResult(outdated_answer_forms(operation), Emphasis.WARNING)
        case Outcome.OK:
            forms = tuple(f"✓ {form}" for form in answer_forms(operation))
            return RequestResult(forms, Emphasis.GOOD)
        case _:
            assert_never(operation.outcome)
