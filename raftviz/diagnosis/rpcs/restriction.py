"""Finds a vote for an outdated log (§5.4.1), from what the voter's own messages say of its log."""

from __future__ import annotations

from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.diagnosis.rpcs.history import RpcHistory
from raftviz.model.checkers.properties import ProtocolProperty
from raftviz.model.checkers.protocol import Act, ProtocolViolation
from raftviz.model.maelstrom import LogEnd, candidate_log_end, entry_count, request_log_end
from raftviz.model.rpc import FROM_LEADERS, Rpc

COMPARE_LOGS = (
    "a voter must refuse a candidate whose last term is lower than its own, "
    "or equal with a lower last index"
)


class _Shown(NamedTuple):
    """An entry that a server's log has, and the step of that server which shows it."""

    end: LogEnd
    step: MessageStep


def outdated_vote(history: RpcHistory, lost_index: int) -> Act | None:
    """Return the latest vote for a later leader whose log was older than the voter's.

    A candidate that had the voter's entry at ``lost_index`` does not count. That is 0 if unknown.
    """
    shown: dict[ServerId, _Shown] = {}
    found = None
    for step in history.steps:
        if step.is_arrival:
            if step.server in shown and _may_delete(step, shown[step.server].end):
                del shown[step.server]
        elif end := _end_shown_by(step):
            known = shown.get(step.server)
            if not known or known.end <= end or step.rpc is Rpc.REQUEST_VOTE:
                shown[step.server] = _Shown(end, step)
        elif step.rpc is Rpc.REQUEST_VOTE_REPLY and step.is_success and step.server in shown:
            found = _check_vote(history, step, shown[step.server], lost_index) or found
    return found


def _may_delete(arrival: MessageStep, entry: LogEnd) -> bool:
    """Return whether a request may make its receiver delete an entry."""
    if arrival.rpc not in FROM_LEADERS or arrival.is_stale:
        return False
    previous = request_log_end(arrival.message)
    if previous is None or entry_count(arrival.message):
        return True
    return previous != entry and previous.last_index <= entry.last_index


def _end_shown_by(sent: MessageStep) -> LogEnd | None:
    """Return the last entry that a message shows its sender to have.

    The success of a heartbeat shows none, because a faulty follower may not have checked it.
    """
    if sent.call_term < sent.server_term:
        return None  # the log may have changed since the message was made
    if sent.rpc is Rpc.REQUEST_VOTE:
        return candidate_log_end(sent.message)
    if sent.rpc is Rpc.APPEND_ENTRIES:
        return request_log_end(sent.message)
    if sent.rpc is Rpc.APPEND_ENTRIES_REPLY and sent.is_success and sent.request:
        request = sent.request.message
        return request_log_end(request) if entry_count(request) else None
    return None


def _check_vote(history: RpcHistory, vote: MessageStep, own: _Shown, lost_index: int) -> Act | None:
    """Compare a vote's request with the voter's log, unless a restart may have changed that."""
    if vote.request is None or history.restart_between(vote.server, own.step, vote):
        return None
    if own.step.event.sequence > vote.request.event.sequence:
        return None  # the voter may have decided before it had that entry
    candidate = vote.message.dst
    theirs = candidate_log_end(vote.request.message)
    win = history.win(candidate, vote.call_term)
    if not win or not theirs or theirs >= own.end or own.end.term <= 0:
        return None
    if theirs.term == own.end.term and 0 < lost_index <= theirs.last_index:
        return None
    text = (
        f"S{vote.server} votes in term {vote.call_term} for S{candidate}, whose log ends at "
        f"{theirs.last_index} of term {theirs.term}, although it has entry {own.end.last_index} "
        f"of term {own.end.term}"
    )
    steps = filter(None, (own.step.request, own.step, vote.request))
    proof = (*(step.event for step in steps), win)
    broken = ProtocolViolation(
        ProtocolProperty.RESTRICTION, text, proof, COMPARE_LOGS, overrides_advice=True
    )
    return Act(vote.event, broken)
