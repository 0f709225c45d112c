"""States why a client's request waits, and what its outcome tells the client."""

from __future__ import annotations

from typing import assert_never

from raft.core.events import Role
from raft.printable import printable
from raft.wire.frames import Consistency
from raftviz.explain.effects import has_taken_effect
from raftviz.explain.prospects import is_only_committer
from raftviz.explain.statement import Statement, contact_verb, has_guesses
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.link_rules import CLIENT
from raftviz.model.operation_view import OperationView
from raftviz.model.presentation import Weight
from raftviz.model.quorum import count_for, quorum_noun
from raftviz.model.reach import connected_to, is_connected_to_quorum
from raftviz.model.stranded import LATEST_REQUESTS, is_stranded, is_with_minority
from raftviz.model.text.messages import LONG, SHORT
from raftviz.model.text.values import operation_text, value_text
from raftviz.model.view import ClusterView


def unanswered_request(view: ClusterView) -> Statement | None:
    """Return a statement if a fault keeps a recent request from its answer."""
    if view.load:
        return None
    for operation in reversed(view.operations[-LATEST_REQUESTS:]):
        server = operation.last_asked
        if operation.outcome is Outcome.OK or server is None or _is_superseded(operation, view):
            continue
        directions = (CLIENT, server), (server, CLIENT)
        faulty = [view.client_links[ends] for ends in directions if ends in view.client_links]
        if _is_waiting_there(operation) and any(link.blocked for link in faulty):
            headline = f"{operation_text(operation)} waits"
            reason = f"the client's link to S{server} is blocked"
            return Statement(headline, reason, Weight.NEWS, is_bad=True)
        if not faulty and (statement := _of_minority(operation, view)):
            return statement
    return None


def _is_superseded(operation: OperationView, view: ClusterView) -> bool:
    """Return whether a new request has begun since this one ended."""
    return operation.outcome is not None and view.operations[-1].invoked_in > operation.returned_in


def _is_waiting_there(operation: OperationView) -> bool:
    """Return whether the client is known to wait for the server that it has asked last."""
    if operation.outcome is not None:
        return False
    return bool(operation.server) if operation.attempt is None else operation.attempt.ended is None


def _of_minority(operation: OperationView, view: ClusterView) -> Statement | None:
    """Return a statement if a request has not succeeded, because its server has no majority."""
    server = operation.last_asked
    if server is None or not is_with_minority(operation, view):
        return None
    ended_before_faults = operation.outcome is not None and operation.returned_in < view.rewired_in
    if ended_before_faults or operation.consistency is Consistency.STALE:
        return None
    asked = view.servers[server]
    if is_connected_to_quorum(asked, view):
        return None  # lost disks are to blame, and the leader's situation says so
    missing = count_for(connected_to(asked, view), asked, view).shortfall
    if operation.kind.is_read:
        missing = quorum_noun([asked])
    obstacle = (
        f"S{asked.id} is paused"
        if asked.process.paused
        else f"S{asked.id} {contact_verb([asked], view)} no {missing}"
    )
    is_running_leader = asked.role is Role.LEADER and not asked.process.paused
    needs_confirmation = operation.kind.is_read and is_running_leader
    if needs_confirmation:
        reason = f"{obstacle} to confirm that it still leads"  # §8
    elif view.leader is not None and is_stranded(operation, view):
        reason = obstacle
        if is_only_committer(view.servers[view.leader], view):
            reason = f"{obstacle}. Only S{view.leader} can commit"
    else:
        return None  # that no server can commit matters more
    name = operation_text(operation)
    if operation.outcome is None:
        headline = f"{name} waits"
    elif operation.outcome is Outcome.UNKNOWN:
        headline = f"{name} got no answer"
        reason = f"{obstacle}; the client has given up"
    elif needs_confirmation and operation.invoked_in > view.rewired_in:
        headline = f"{name} failed"
    else:
        return None  # the server refused it for a reason of its own
    return Statement(headline, reason, Weight.TURN, is_bad=True).or_briefly(obstacle)


def outcome_of(operation: OperationView, view: ClusterView) -> Statement | None:
    """State what a client has learned; None while it waits, or if a commit says as much."""
    name = operation_text(operation)
    match operation.outcome:
        case None:
            return None
        case Outcome.FAILED:
            detail = printable(operation.detail, LONG)
            brief = Statement(f"{name} failed", detail)
            headline = f"{name} failed with no effect"
            return Statement(headline, detail, Weight.NEWS, is_bad=True, brief=brief)
        case Outcome.UNKNOWN if operation.kind.is_read:  # it has no effect to be unsure of
            detail = printable(operation.detail, LONG)
            return Statement(f"{name} got no answer", detail, Weight.NEWS, is_bad=True)
        case Outcome.UNKNOWN:
            headline = f"{name} has an unknown outcome"
            reason = "the client cannot tell whether it took effect"
            brief_reason = "it may or may not take effect"
            if has_taken_effect(operation, view):
                brief_reason = "it took effect"
                reason = f"{brief_reason}, but the client cannot tell"
            return Statement(headline, reason, Weight.NEWS, is_bad=True).or_briefly(brief_reason)
        case Outcome.OK:
            if operation.kind.is_read or operation.kind.is_text:
                return _of_read(operation, view)
            return Statement(f"{name} is done", "", Weight.NEWS) if has_guesses(view) else None
        case _:
            assert_never(operation.outcome)


def _of_read(read: OperationView, view: ClusterView) -> Statement:
    answer = value_text(read.answer, SHORT) if read.found else "no value"
    headline = f"{operation_text(read)} returned {answer}"
    missed = missed_write(read, view)
    if missed is None:
        return Statement(headline, "", Weight.NEWS)
    brief = f"it misses {operation_text(missed)}"
    reason = f"{brief}, which had succeeded"
    return Statement(headline, reason, Weight.NEWS, is_bad=True).or_briefly(brief)


def missed_write(read: OperationView, view: ClusterView) -> OperationView | None:
    """Return a write that was acknowledged before a successful read, and that its answer lacks.

    Under load, the view does not keep enough operations to tell.
    """
    if read.kind is not OperationKind.GET or read.outcome is not Outcome.OK or view.load:
        return None
    writes = [write for write in view.operations if _may_have_written(write, read.key)]
    acknowledged = [write for write in writes if _precedes(write, read)]
    if not acknowledged:
        return None
    latest = acknowledged[-1]
    current = [write for write in writes if not _precedes(write, latest)]
    return None if any(_explains(write, read) for write in current) else latest


def overlapped_write(read: OperationView, view: ClusterView) -> OperationView | None:
    """Return the key's last write, if it succeeded while a read ran whose answer lacks it."""
    if read.kind is not OperationKind.GET or read.outcome is not Outcome.OK:
        return None
    writes = [write for write in view.operations if _may_have_written(write, read.key)]
    if not writes or writes[-1].outcome is not Outcome.OK:
        return None
    latest = writes[-1]
    overlaps = not (_precedes(latest, read) or _precedes(read, latest))
    return latest if overlaps and not _explains(latest, read) else None


def _may_have_written(operation: OperationView, key: bytes) -> bool:
    is_write = operation.kind is not OperationKind.GET
    return is_write and operation.key == key and operation.outcome is not Outcome.FAILED


def _precedes(first: OperationView, second: OperationView) -> bool:
    """Return whether an operation had succeeded before another one was invoked."""
    if first.outcome is not Outcome.OK or first.returned is None:
        return False
    if first.returned == second.invoked:  # as in frozen time
        return first.returned_in < second.invoked_in
    return first.returned < second.invoked


def _explains(write: OperationView, read: OperationView) -> bool:
    """Return whether a read returned what a write leaves behind."""
    if write.kind is OperationKind.DELETE:
        return not read.found
    return read.found and read.answer == write.value
