"""Finds a request or a reply of an earlier term that has taken effect (§5.1)."""

from __future__ import annotations

from dataclasses import replace

from raft.core.events import CommitAdvanced, EntriesTruncated
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.diagnosis.rpcs.history import RpcHistory
from raftviz.model.checkers.properties import ProtocolProperty
from raftviz.model.checkers.protocol import Act, ProtocolViolation
from raftviz.model.maelstrom import entry_count, previous_index, request_log_end
from raftviz.model.rpc import FROM_LEADERS, Rpc

REJECT_STALE = "a server in any role must reject a request whose term is lower than its own"
IGNORE_LATE_SNAPSHOT = (
    "InstallSnapshot may arrive late or twice, so a follower must ignore a snapshot that ends at "
    "or before its commitIndex, and keep the entries that follow a matching one (Figure 13)"
)
IGNORE_STALE = "a leader must ignore the reply to a request of an earlier term"


def accepted_stale_request(history: RpcHistory, lost_index: int) -> Act | None:
    """Return the latest reply that accepts entries from the leader of an earlier term.

    Entries after ``lost_index`` do not count. That is 0 if unknown.
    """
    for reply in reversed(history.steps):
        request = reply.request
        if reply.is_arrival or not request or request.rpc is not Rpc.APPEND_ENTRIES:
            continue
        if 0 < lost_index <= (previous_index(request.message) or 0):
            continue
        if request.is_stale and reply.is_success and entry_count(request.message):
            text = (
                f"S{reply.server} is in term {request.server_term}, and accepts entries that "
                f"S{request.message.src} sent in term {request.call_term}"
            )
            broken = ProtocolViolation(
                ProtocolProperty.ACKNOWLEDGED,
                text,
                (request.event,),
                REJECT_STALE,
                overrides_advice=True,
            )
            return Act(reply.event, broken)
    return None


def with_stale_cause(act: Act, history: RpcHistory) -> ProtocolViolation:
    """Return the violation of a deletion or a commit, with any stale message that led to it."""
    if isinstance(act.event.what, EntriesTruncated):
        return _with_stale_request(act, history)
    lacks_copies = act.violation.property is ProtocolProperty.REPLICATED
    is_of_leader = not act.violation.overrides_advice
    if isinstance(act.event.what, CommitAdvanced) and lacks_copies and is_of_leader:
        return _with_stale_reply(act, act.event.what.index, history)
    return act.violation


def _with_stale_request(deletion: Act, history: RpcHistory) -> ProtocolViolation:
    """Name the request at which a server deleted entries, if it was stale or a snapshot."""
    broken = deletion.violation
    requests = [
        step for step in history.arrivals_before(deletion.event) if step.rpc in FROM_LEADERS
    ]
    current = {request.rpc for request in requests if not request.is_stale}
    if current == {Rpc.INSTALL_SNAPSHOT}:
        text = f"{broken.text}, at an InstallSnapshot"
        return replace(broken, text=text, advice=IGNORE_LATE_SNAPSHOT, overrides_advice=True)
    if current or not requests:
        return broken
    last = requests[-1]
    cause = f"at an {last.rpc} of term {last.call_term}, although it is in term {last.server_term}"
    text = f"{broken.text}, {cause}"
    return replace(broken, text=text, advice=REJECT_STALE, overrides_advice=True)


def _with_stale_reply(commit: Act, index: int, history: RpcHistory) -> ProtocolViolation:
    """Name a stale success that is the last word of a follower without the committed entry.

    The violation's proof has the last success of each such follower.
    """
    broken = commit.violation
    quoted = {event.sequence for event in broken.proof}
    won = history.last_win_before(commit.event)
    in_office = (step for step in history.steps if won and step.event.sequence > won.sequence)
    stale = [step for step in in_office if step.event.sequence in quoted and step.is_stale]
    stale = [reply for reply in stale if _may_acknowledge(reply, index)]
    if not stale:
        return broken
    last = stale[-1]
    cause = f"after a success that S{last.message.src} reported for term {last.call_term}"
    return replace(broken, text=f"{broken.text}, {cause}", advice=IGNORE_STALE)


def _may_acknowledge(reply: MessageStep, index: int) -> bool:
    """Return whether a reply's request may have reached an index, even if logs count from 0."""
    end = request_log_end(reply.request.message) if reply.request else None
    return end is None or end.last_index + 1 >= index
