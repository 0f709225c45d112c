"""Words the outcome of a client's operation, as the answer to its command."""

from __future__ import annotations

from raft.printable import printable
from raftviz.model.events import OperationKind, OperationReturned, Outcome
from raftviz.model.text.values import value_text

MAX_SHOWN = 80
"""The most characters of a key or a value that the description of an outcome shows."""
MAX_ANSWER = 1000
"""The same for an answer of the user's own state machine."""


def outcome_text(kind: OperationKind, key: bytes, value: bytes, returned: OperationReturned) -> str:
    """Return how an operation has ended. ``value`` is what it was to write."""
    if returned.outcome is Outcome.FAILED:
        return f"nothing was done: {returned.detail}"
    if returned.outcome is Outcome.UNKNOWN:
        return f"the outcome is unknown: {returned.detail}"
    name = printable(key, MAX_SHOWN)
    match kind:
        case OperationKind.PUT | OperationKind.CAS:
            return f"{name} = {value_text(value, MAX_SHOWN)} is stored"
        case OperationKind.DELETE:
            return f"{name} is deleted"
        case OperationKind.GET:
            return stored_text(key, returned.value, found=returned.found)
        case OperationKind.PROPOSE | OperationKind.QUERY:
            return f"the answer is {value_text(returned.value, MAX_ANSWER)}"


def stored_text(key: bytes, value: bytes, *, found: bool) -> str:
    """Return what a key holds."""
    name = printable(key, MAX_SHOWN)
    return f"{name} is {value_text(value, MAX_SHOWN)}" if found else f"there is no {name}"
