"""States the news of an answer to a client."""

from __future__ import annotations

from dataclasses import replace

from raft.core.messages import ServerId
from raft.wire.frames import Consistency
from raftviz.explain.requests import outcome_of, overlapped_write
from raftviz.explain.statement import Statement
from raftviz.model.events import OperationReturned, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.quorum import read_quorum
from raftviz.model.text.values import operation_text
from raftviz.model.view import ClusterView


def of_answer(what: OperationReturned, view: ClusterView) -> Statement | None:
    """State what a client has learned and, of a read, who has vouched for it (§8)."""
    operation = view.operation(what.operation_id)
    if operation is None or view.load:
        return None
    statement = outcome_of(operation, view)
    is_answered_read = operation.kind.is_read and operation.outcome is Outcome.OK
    if statement is None or not is_answered_read or view.settings.programs:
        return statement
    if not statement.is_bad and (write := overlapped_write(operation, view)):
        return _beside_write(statement, write)
    served = operation.read
    if served is not None and served.by_lease:
        return _after_redirect(_under_lease(statement, served.leader, view), operation)
    if statement.is_bad or view.broken:  # such a server may skip the confirmation
        return statement
    if operation.consistency is Consistency.LINEARIZABLE:
        return _confirmed(statement, operation, view)
    if served is not None:
        return _without_lease(statement, operation, view)
    if operation.consistency is Consistency.STALE and operation.replied_by:
        reason = f"S{operation.replied_by} asked no other server"
        return replace(statement, reason=reason)
    return statement


def _beside_write(answer: Statement, write: OperationView) -> Statement:
    """State why a read may lack a write that the picture shows as successful."""
    brief = f"it overlapped {operation_text(write)}"
    return replace(answer, reason=f"{brief}, so either may come first").or_briefly(brief)


def _under_lease(answer: Statement, leader: ServerId, view: ClusterView) -> Statement:
    brief = f"S{leader} relied on its lease"
    if answer.is_bad:
        is_slow = leader in view.servers and view.servers[leader].host.clock < 1
        cause = f"S{leader} timed its lease by its slow clock" if is_slow else brief
        return replace(answer, reason=f"{answer.reason}; {cause}")
    return replace(answer, reason=f"{brief}, and asked no other server").or_briefly(brief)


def _after_redirect(answer: Statement, read: OperationView) -> Statement:
    """Add a redirect that shares the answer's instant, and so has no stop of its own."""
    redirect = read.last_redirect
    if redirect is None or (redirect.ended, redirect.leader) != (read.returned, read.replied_by):
        return answer
    reason = f"S{redirect.server} redirected the client to S{redirect.leader}; {answer.reason}"
    return replace(answer, reason=reason)


def _confirmed(answer: Statement, read: OperationView, view: ClusterView) -> Statement:
    """Name the leader that a quorum has confirmed. An older recording does not tell which."""
    served = read.read
    leader = "the leader" if served is None else f"S{served.leader}"
    quorum = read_quorum(view)
    reason = f"{quorum} first confirmed that {leader} still led"
    if served is not None and read.replied_by != served.leader:
        reason = f"{reason}; S{read.replied_by} answered with its read index"
    return replace(answer, reason=reason).or_briefly(f"{quorum} confirmed that {leader} led")


def _without_lease(answer: Statement, read: OperationView, view: ClusterView) -> Statement:
    """State why a lease read has taken a round of heartbeats."""
    confirmed = _confirmed(answer, read, view)
    if view.settings.check_quorum:
        cause = brief = f"S{read.replied_by} had no usable lease"
    else:
        cause = "there is no lease, because check-quorum is off"
        brief = "no lease without check-quorum"
    return replace(answer, reason=f"{cause}; {confirmed.reason}").or_briefly(brief)
