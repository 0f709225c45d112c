"""The rules of §8 behind the captions about clients. No function of ``Rules`` applies them."""

from __future__ import annotations

from typing import assert_never

from raft.core.events import RuleApplied
from raft.core.messages import ServerId
from raft.wire.frames import CommandSkipped, Consistency, SkipReason
from raftviz.explain.attempts import ClientStep, redirecting_server, step_of
from raftviz.explain.worded_rules import WordedDecision, applied
from raftviz.model.events import AttemptChanged, Event, OperationReturned, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.quorum import read_quorum
from raftviz.model.text.values import operation_text
from raftviz.model.view import ClusterView

CLIENT_RULES = {
    "redirect": (
        "A server that does not lead rejects a client's request, and names the most recent leader "
        "that it has heard from (§8)."
    ),
    "unknown outcome": (
        "A client without a reply cannot tell whether its request or the reply was lost. Its "
        "command may have been executed, or may still be (§8)."
    ),
    "retry": (
        "A client without a reply tries again. In a session, it repeats the command's serial "
        "number, by which the state machine recognizes a duplicate (§8; thesis §6.3)."
    ),
    "retry of a read": "A read changes nothing, so a client may repeat it at any server (§8).",
    "retry without a session": (
        "Without a serial number, a retry is a new command: if the first one was committed too, "
        "the state machine executes both (§8). Raft is still safe, because every server applies "
        "the same entries in the same order."
    ),
    "duplicate": (
        "If the state machine has already executed a command's serial number, it returns the "
        "saved response, and does not execute the command again (§8; thesis §6.3)."
    ),
    "read index": (
        "The leader takes its commitIndex as the read index, and confirms with a majority that it "
        "still leads. A server answers once it has applied that index (§8; thesis §6.4)."
    ),
    "lease": (
        "With check-quorum, no other leader is elected for an election timeout after a majority "
        "has heard a heartbeat. For that long, the leader answers reads by itself, which is safe "
        "only if clock drift is bounded (thesis §6.4.1)."
    ),
    "no lease": (
        "A lease needs check-quorum, and heartbeats that a majority has acknowledged lately. "
        "Without one, the leader first confirms with a majority that it still leads (thesis §6.4)."
    ),
    "stale read": (
        "A server that answers from its own state, without the leader's confirmation, may miss "
        "committed writes (§8)."
    ),
}
"""Each rule in words, by its name."""


def client_decision(event: Event, view: ClusterView) -> WordedDecision | None:
    """Return the rule that an event shows, if any. ``view`` is the cluster just before it."""
    what = event.what
    if view.load:
        return None
    if isinstance(what, CommandSkipped):
        return _of_skip(what, event.source)
    if not isinstance(what, AttemptChanged | OperationReturned):
        return None
    operation = view.operation(what.operation_id)
    if operation is None:
        return None
    if isinstance(what, AttemptChanged):
        return _of_attempt(what, operation, view)
    return _of_outcome(what, operation, view)


def _of_skip(skip: CommandSkipped, server: ServerId) -> WordedDecision | None:
    if skip.reason is not SkipReason.DUPLICATE:
        return None
    reason = applied(
        "duplicate", "executed before, so skip it", session=skip.session, serial=skip.serial
    )
    return WordedDecision(server, f"S{server} skips a duplicate at index {skip.index}", reason)


def _of_attempt(
    what: AttemptChanged, operation: OperationView, view: ClusterView
) -> WordedDecision | None:
    name = operation_text(operation)
    server = what.server
    step = step_of(what, view)
    match step:
        case None:
            return None
        case ClientStep.REDIRECT:
            server = redirecting_server(what, operation)
            text = f"S{server} redirects the client to S{what.server}"
            reason = applied("redirect", f"ask S{what.server}", leader=f"S{what.server}")
        case ClientStep.LOST_REPLY:
            text = f"S{server}'s reply to the client is lost"
            reason = applied("unknown outcome", "the client waits")
        case ClientStep.RETRY:
            text = f"The client retries {name} at S{server}"
            reason = applied("retry", "sent again", session=what.session, serial=what.serial)
            if operation.kind.is_read:
                reason = applied("retry of a read", "sent again")
        case ClientStep.REPETITION:
            text = f"The client repeats {name} at S{server}"
            reason = applied("retry without a session", "a new command")
        case _:
            assert_never(step)
    return WordedDecision(server, text, reason)


def _of_outcome(
    what: OperationReturned, operation: OperationView, view: ClusterView
) -> WordedDecision | None:
    if operation.attempt is None:
        return None
    name = operation_text(operation)
    server = operation.attempt.server
    if what.outcome is Outcome.UNKNOWN and not operation.kind.is_read:
        reason = applied("unknown outcome", "the client gives up")
        return WordedDecision(server, f"{name} has an unknown outcome", reason)
    is_answered_read = what.outcome is Outcome.OK and operation.kind.is_read
    if is_answered_read and (rule := _rule_of_read(operation, view)):
        return WordedDecision(server, f"S{server} answers {name}", rule)
    return None


def _rule_of_read(read: OperationView, view: ClusterView) -> RuleApplied | None:
    if read.consistency is Consistency.STALE:
        return applied("stale read", "not confirmed")
    served = read.read
    if served is None or view.broken:  # such a server may skip the confirmation
        return None
    facts = {"leader": f"S{served.leader}", "term": served.term, "read_index": served.index}
    if served.by_lease:
        return applied("lease", "answered at once", **facts)
    confirmed = f"confirmed by {read_quorum(view)}"
    if read.consistency is Consistency.LEASE:
        check_quorum = view.settings.check_quorum
        return applied("no lease", confirmed, check_quorum=check_quorum, **facts)
    return applied("read index", confirmed, **facts)
