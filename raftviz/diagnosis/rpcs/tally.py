"""Counts a leader's votes in the messages that it received, to find why it had no right to lead."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.diagnosis.rpcs.history import RpcHistory
from raftviz.model.events import Event
from raftviz.model.maelstrom import is_accepted
from raftviz.model.rpc import Rpc
from raftviz.model.tally import is_majority

STEP_DOWN = "a higher term in any request or reply must make a server a follower"
SAME_TERM = "a vote counts only if its receiver is still a candidate in the term of the request"
COUNT_ONCE = "each voter counts once"
COUNT_GRANTED = "only a reply that grants the vote counts"
VOTE_ONCE = "a server must record its vote, and may clear it only when its term rises"
ADOPT_TERM = "a server must adopt the higher term of a request before it votes"
NEEDS_DISK = "Raft is safe only if stable storage keeps each vote"
SAVE_VOTE = "a server must save its vote before it replies, and read it after a restart"


class ElectionFault(NamedTuple):
    """Why a server had no right to lead. The first event of ``proof`` is the wrong act."""

    text: str
    advice: str
    """The rule that the messages show to be broken, or "" if they do not show one."""
    proof: tuple[Event, ...]
    vote: MessageStep | None = None
    """The sending of a reply that grants a vote, if that is the wrong act."""


@dataclass(frozen=True, slots=True)
class _Tally:
    """The messages of a server's election, up to the event ``win``."""

    term: int
    win: Event
    request: MessageStep | None
    """Its first RequestVote of the term; None if it sent none."""
    replies: list[MessageStep]
    """The replies to any of its RequestVotes that have arrived since that one."""

    @property
    def leader(self) -> ServerId:
        return self.win.source

    @property
    def votes(self) -> dict[ServerId, MessageStep]:
        """The first vote of this term from each other server."""
        valid = (
            reply for reply in self.replies if reply.is_success and reply.call_term == self.term
        )
        return {vote.message.src: vote for vote in reversed(list(valid))}

    @property
    def voters(self) -> set[ServerId]:
        return {self.leader, *self.votes}


def election_fault(
    history: RpcHistory, leaders: Sequence[ServerId], term: int, size: int
) -> ElectionFault | None:
    """Return why one of the ``leaders`` of a term, among ``size`` servers, had no right to it.

    Return None if the messages do not show that.
    """
    if not _has_readable_votes(history) or not history.covers(term):
        return None
    wins = filter(None, (history.win(leader, term) for leader in leaders))
    tallies = [_count(history, term, win) for win in wins]
    for tally in tallies:
        if tally.request is None:
            return _never_stood(history, tally)
        if not is_majority(len(tally.voters), size):
            return _short_of_votes(tally, size)
    return _double_vote(history, tallies) if len(tallies) == 2 else None


def _has_readable_votes(history: RpcHistory) -> bool:
    """Return whether requests for votes state their terms, and replies their decisions."""
    requests = [step for step in history.steps if step.rpc is Rpc.REQUEST_VOTE]
    replies = [step for step in history.steps if step.rpc is Rpc.REQUEST_VOTE_REPLY]
    has_terms = bool(requests) and all(request.message.term for request in requests)
    decisions = (is_accepted(reply.message) is not None and reply.call_term for reply in replies)
    return has_terms and bool(replies) and all(decisions)


def _count(history: RpcHistory, term: int, win: Event) -> _Tally:
    request = None
    replies = []
    for step in history.steps:
        if step.server != win.source or step.event.sequence > win.sequence:
            continue
        if request and step.is_arrival and step.rpc is Rpc.REQUEST_VOTE_REPLY:
            replies.append(step)
        elif not step.is_arrival and (step.rpc, step.message.term) == (Rpc.REQUEST_VOTE, term):
            request = request or step
    return _Tally(term, win, request, replies)


def _never_stood(history: RpcHistory, tally: _Tally) -> ElectionFault:
    """Describe a leader that asked for no vote in its term, by the message that made it one."""
    text = f"S{tally.leader} had asked for no vote in term {tally.term}"
    arrivals = history.arrivals_before(tally.win)
    proof = (tally.win, *(arrival.event for arrival in arrivals))
    for step in reversed(arrivals):
        message = f"the {step.rpc or 'message'} from S{step.message.src}"
        raises_term = step.server_term < step.message.term == tally.term
        if raises_term and (earlier := history.win(tally.leader, step.server_term)):
            text += f": it led term {step.server_term}, and kept its role at {message}"
            return ElectionFault(text, STEP_DOWN, (*proof, earlier))
        if step.rpc is Rpc.REQUEST_VOTE_REPLY and step.is_success:
            text += f": it counted the vote of S{step.message.src} from term {step.call_term}"
            return ElectionFault(text, SAME_TERM, proof)
    return ElectionFault(text, "", proof)


def _short_of_votes(tally: _Tally, size: int) -> ElectionFault:
    """Describe a leader without a majority, and any reply that it has taken for a vote."""
    text = f"S{tally.leader} had the votes of only {len(tally.voters)} of {size} servers"
    steps = filter(None, (tally.request, *tally.replies))
    proof = (tally.win, *(step.event for step in steps))
    votes = tally.votes.values()
    others = [reply for reply in tally.replies if reply not in votes]
    false_votes = [reply for reply in others if reply.is_success]
    false_votes_explain_win = is_majority(len(tally.voters) + len(false_votes), size)
    if false_votes_explain_win:
        last = false_votes[-1]
        voter = f"S{last.message.src}"
        if last.call_term == tally.term:
            return ElectionFault(f"{text}, and received that of {voter} twice", COUNT_ONCE, proof)
        return ElectionFault(
            f"{text}, and one of {voter} from term {last.call_term}", SAME_TERM, proof
        )
    is_majority_of_replies = is_majority(len(tally.voters) + len(others), size)
    if is_majority_of_replies:
        last = tally.replies[-1]
        if not last.is_success and last.leads_to(tally.win):
            text += f", and won at a refusal by S{last.message.src}"
            return ElectionFault(text, COUNT_GRANTED, proof)
    return ElectionFault(text, "", proof)


def _double_vote(history: RpcHistory, tallies: list[_Tally]) -> ElectionFault | None:
    """Describe a server that is in the majorities of two leaders."""
    common = set.intersection(*(tally.voters for tally in tallies))
    if not common:
        return None  # a damaged recording has votes from servers that its cluster lacks
    voter = min(common)
    ballots = [_ballot(history, tally, voter) for tally in tallies]
    steps = sorted(filter(None, ballots), key=lambda step: step.event.sequence)
    if len(steps) < len(tallies):
        return None
    first, second = steps
    text = f"S{voter} voted for both in that term"
    proof = (second.event, first.event)
    vote = second if second.rpc is Rpc.REQUEST_VOTE_REPLY else None
    if history.is_damaged_between(voter, first, second):
        text += ", before and after the lab damaged its disk"
        return ElectionFault(text, NEEDS_DISK, proof)
    if restart := history.restart_between(voter, first, second):
        return ElectionFault(
            f"{text}, before and after a restart", SAVE_VOTE, (*proof, restart), vote
        )
    if _is_cast_in_older_term(first, tallies[0]):
        text += f", the first time while it was still in term {first.server_term}"
        return ElectionFault(text, ADOPT_TERM, (first.event, second.event), first)
    return ElectionFault(text, VOTE_ONCE, proof, vote)


def _is_cast_in_older_term(vote: MessageStep, tally: _Tally) -> bool:
    """Return whether both a vote and its voter's reported state lag behind the election's term."""
    reports_terms = tally.request is not None and tally.request.server_term > 0
    return reports_terms and vote.message.term == vote.server_term < tally.term


def _ballot(history: RpcHistory, tally: _Tally, voter: ServerId) -> MessageStep | None:
    """Return the sending of a vote. A candidate's request is its vote for itself."""
    if voter == tally.leader:
        return tally.request
    vote = tally.votes[voter].message
    return next(
        (step for step in history.steps if step.message == vote and not step.is_arrival), None
    )
