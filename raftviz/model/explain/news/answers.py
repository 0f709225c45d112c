"""States the news of an answer to a client."""

from __future__ import annotations

from dataclasses import replace

from raft.wire.frames import Consistency
from raftviz.model.events import OperationReturned, Outcome
from raftviz.model.explain.requests import outcome_of
from raftviz.model.explain.statement import Statement
from raftviz.model.operation_view import OperationView
from raftviz.model.view import ClusterView


def of_answer(what: OperationReturned, view: ClusterView) -> Statement | None:
    """State what a client has learned and, of a linearizable read, why it is safe (§8)."""
    operation = view.operation(what.operation_id)
    if operation is None or view.load:
        return None
    statement = outcome_of(operation, view)
    if statement is None or statement.is_bad or not _is_confirmed_read(operation, view):
        return statement
    explained = replace(statement, reason="a majority first confirmed that the leader still led")
    return explained.or_briefly("a majority confirmed the leader")


def _is_confirmed_read(operation: OperationView, view: ClusterView) -> bool:
    if view.settings.programs or view.broken:  # such a server may skip the confirmation
        return False
    is_answered_read = operation.kind.is_read and operation.outcome is Outcome.OK
    return is_answered_read and operation.consistency is Consistency.LINEARIZABLE
