"""States the news of a client's redirects, lost replies and retries, and of duplicates (§8)."""

from __future__ import annotations

from typing import assert_never

from raft.core.events import Role
from raft.wire.frames import CommandSkipped, Consistency
from raftviz.explain.attempts import ClientStep, redirecting_server, step_of
from raftviz.explain.effects import has_taken_effect
from raftviz.explain.news.item import NewsContext
from raftviz.explain.statement import Statement
from raftviz.model.events import AttemptChanged, AttemptStage
from raftviz.model.operation_view import OperationView
from raftviz.model.presentation import Weight
from raftviz.model.text.values import operation_text
from raftviz.model.view import ClusterView


def of_attempt(what: AttemptChanged, view: ClusterView) -> Statement | None:
    """State a client's step, until its attempt ends without an answer."""
    operation = view.operation(what.operation_id)
    step = step_of(what, view)
    if operation is None or step is None or what.number > len(operation.attempts):
        return None
    stage = operation.attempts[what.number - 1].stage
    if stage.is_end and stage is not AttemptStage.ANSWERED:
        return None
    match step:
        case ClientStep.REDIRECT:
            return _redirect(what, operation)
        case ClientStep.LOST_REPLY:
            return _lost_reply(what, operation, view)
        case ClientStep.RETRY:
            return _retry(what, operation)
        case ClientStep.REPETITION:
            return _repetition(what, operation)
        case _:
            assert_never(step)


def _redirect(what: AttemptChanged, operation: OperationView) -> Statement:
    headline = f"S{redirecting_server(what, operation)} redirects the client to S{what.server}"
    needs_leader = not operation.kind.is_read or operation.consistency is Consistency.LEASE
    reason = f"only a leader accepts {operation_text(operation)}" if needs_leader else ""
    return Statement(headline, reason, Weight.NEWS)


def _lost_reply(what: AttemptChanged, operation: OperationView, view: ClusterView) -> Statement:
    headline = f"S{what.server}'s reply to the client is lost"
    name = operation_text(operation)
    if what.opens_session:
        reason = f"{name} waits for its session to open"
        return Statement(headline, reason, Weight.NEWS, is_bad=True).or_briefly(f"{name} waits")
    if not has_taken_effect(operation, view):
        return Statement(headline, f"{name} waits", Weight.NEWS, is_bad=True)
    reason = f"{name} took effect, but the client cannot tell"
    return Statement(headline, reason, Weight.NEWS, is_bad=True).or_briefly(f"{name} took effect")


def _retry(what: AttemptChanged, operation: OperationView) -> Statement:
    headline = f"The client retries {operation_text(operation)} at S{what.server}"
    if operation.kind.is_read:
        return Statement(headline, "a read is safe to repeat", Weight.NEWS)
    brief = f"it repeats serial number {what.serial}"
    reason = f"{brief}, so the write takes effect at most once"
    return Statement(headline, reason, Weight.NEWS).or_briefly(brief)


def _repetition(what: AttemptChanged, operation: OperationView) -> Statement:
    headline = f"The client repeats {operation_text(operation)} at S{what.server}"
    reason = "without a session, no server can recognize a duplicate"
    return Statement(headline, reason, Weight.NEWS).or_briefly("it has no serial number")


def of_duplicate(what: CommandSkipped, at: NewsContext) -> Statement | None:
    """State that a leader has not executed a retried write again. It outranks their commit."""
    write = at.view.operation_with_serial(what.session, what.serial)
    if write is None or at.server.role is not Role.LEADER:
        return None
    executed = f"it has already executed serial number {what.serial}"
    if write.attempt is not None and write.attempt.is_reply_lost:
        reason = f"{executed}; {at.me}'s reply to the client is lost"
    else:
        reason = f"{executed}, and has saved the response"
    return at.says(
        f"skips a duplicate of {operation_text(write)}",
        reason,
        Weight.NEWS,
        entries=frozenset({(at.server.id, what.index)}),
        is_decisive=True,
    ).or_briefly(f"it knows serial number {what.serial}")
