"""States the news of roles, votes and transfers of leadership."""

from __future__ import annotations

import enum
import math
from dataclasses import replace
from typing import NamedTuple, assert_never

from raft.core import events as core
from raft.core.events import Role, RoleReason
from raft.core.messages import (
    AlreadyVoted,
    Granted,
    LeaderAlive,
    LogBehind,
    RequestVote,
    ServerId,
    StaleTerm,
    VoteOutcome,
)
from raft.core.words import vote_refusal
from raftviz.explain.ballots import denied_candidate, election_term, supporters_of, voters_in
from raftviz.explain.disks import has_waiting_replies
from raftviz.explain.news.item import NewsContext, group_of
from raftviz.explain.news.membership import stepped_down
from raftviz.explain.situation import split_vote
from raftviz.explain.statement import GUESSED, Statement
from raftviz.model import events as ev
from raftviz.model.presentation import Weight
from raftviz.model.quorum import count_for, is_quorum, requirement_of, votes_of
from raftviz.model.reach import reaches_quorum
from raftviz.model.server_view import ServerView
from raftviz.model.text.durations import duration_text
from raftviz.model.text.servers import Group
from raftviz.model.view import ClusterView

_ROLE_REASONS = {
    RoleReason.ELECTION_TIMEOUT: "its election timeout elapsed without a heartbeat",
    RoleReason.ASKED: "a command forced an election timeout",
    RoleReason.TRANSFER: "the leader sent it TimeoutNow",
    RoleReason.HIGHER_TERM: "a message carried a higher term (§5.1)",
    RoleReason.LEADER_EXISTS: "it heard from the leader of its term",
    RoleReason.QUORUM_LOST: "it heard from no majority for an election timeout",
    RoleReason.FORGOTTEN: "it lost its persistent state",
}
_SHARED_ROLE_REASONS = {
    RoleReason.ELECTION_TIMEOUT: "they timed out at the same time",
    RoleReason.ASKED: "a command forced their timeouts",
}


class _Answer(enum.Enum):
    """What a server does about a request for its vote or pre-vote."""

    DENIES = enum.auto()
    SYNCS = enum.auto()
    GRANTS = enum.auto()


class _Vote(NamedTuple):
    candidate: ServerId
    answer: _Answer


def of_role_change(what: core.RoleChanged, at: NewsContext) -> Statement | None:
    server = at.server
    if not _still_has_role(what, server):
        return None
    reason = _reason_for_role(what, at)
    match what.role:
        case Role.LEADER:
            return _became_leader(what, at)
        case Role.FOLLOWER if what.reason is RoleReason.REMOVED and server.last_commit is not None:
            return stepped_down(server.last_commit, at)
        case Role.FOLLOWER:
            return _became_follower(reason, at)
        case Role.CANDIDATE | Role.PRE_CANDIDATE:
            return _of_election(_became_candidate(what, reason, at), server, at.view)
        case _:
            assert_never(what.role)


def _still_has_role(what: core.RoleChanged, server: ServerView) -> bool:
    return server.process.is_running and (server.role, server.term) == (what.role, what.term)


def _role_change(what: core.RoleChanged, at: NewsContext) -> core.RoleChanged | None:
    return what if _still_has_role(what, at.server) else None


def _became_candidate(what: core.RoleChanged, reason: str, at: NewsContext) -> Statement:
    rivals = at.group(_role_change)
    if len(rivals) > 1:
        reason = _SHARED_ROLE_REASONS.get(what.reason, "")
    if what.role is Role.CANDIDATE:
        action = rivals.agree("starts an election", "each start an election")
    else:
        action = rivals.agree("asks for pre-votes", "ask for pre-votes")
    return Statement(f"{rivals} {action}", reason, Weight.NEWS)


def _reason_for_role(what: core.RoleChanged, at: NewsContext) -> str:
    requirement = requirement_of([at.server], at.view)
    match what.reason:
        case RoleReason.PRE_VOTES_WON:
            return f"{requirement} granted it a pre-vote"
        case RoleReason.QUORUM_LOST if at.server.configuration.outgoing:
            return "it did not hear from both majorities in time"
        case RoleReason.HIGHER_TERM if at.news.was_winning:
            return "a higher term arrived before its winning votes"
        case RoleReason.ELECTION_TIMEOUT if at.news.was_winning:
            return "it timed out before its winning votes arrived"
        case RoleReason.ELECTION_TIMEOUT if at.role_before is not Role.FOLLOWER:
            return f"its election timeout elapsed without {requirement}"
    return _ROLE_REASONS.get(what.reason, "")


def has_winning_votes_in_flight(
    candidate: ServerView, view: ClusterView, *, before_term: int
) -> bool:
    """Return whether the votes in flight would win the election that a new term has just ended.

    A server reports its term before its role, so only the messages still describe that election.
    """
    in_flight = [flight.message for flight in view.flights.values()]
    delivered = [ended.message for ended in view.journal.recent if ended.is_delivered]
    sent = in_flight + [ended.message for ended in view.journal.recent]
    requests = (message for message in sent if isinstance(message, RequestVote))
    term = max((request.term for request in requests if request.src == candidate.id), default=0)
    counted = {candidate.id} | voters_in(delivered, candidate, term)
    if not 0 < term < before_term or is_quorum(counted, candidate, view):
        return False  # these requests belong to another election
    return is_quorum(counted | voters_in(in_flight, candidate, term), candidate, view)


def _became_leader(what: core.RoleChanged, at: NewsContext) -> Statement:
    """State that a server leads, and with how many votes. A program may report none."""
    server = at.server
    if what.reason is RoleReason.REPORTED:
        voters = {*server.election.granted, *server.election.late_votes}
        votes = f"it reports {count_for(voters, server, at.view)} votes" if voters else ""
        return at.says(f"becomes the leader of term {what.term}", votes, Weight.TURN)
    reason = _pause_of_load(server, at.view) or _winning_votes(server, at.view)
    win = at.says(f"wins term {what.term}", reason, Weight.TURN)
    peers = (peer for peer in at.view.servers.values() if peer.term == what.term)
    deniers = [peer for peer in peers if denied_candidate(peer) == server.id]
    return win.adding(_denials_of(deniers)) if deniers else win


def _denials_of(deniers: list[ServerView]) -> str:
    """Say who denied the winner a vote, and why, if they all had the same reason."""
    group = Group(denier.id for denier in deniers)
    refusals = filter(None, (denier.election.refused for denier in deniers))
    grounds = {type(refusal.outcome) for refusal in refusals}
    if grounds == {AlreadyVoted}:
        return f"{group} had already cast {group.agree('its', 'their')} one vote of this term"
    denial = f"{group} denied {group.agree('its vote', 'their votes')}"
    if grounds == {LogBehind}:
        return f"{denial}, as {group.agree('its log was', 'their logs were')} more up-to-date"
    return denial


def _pause_of_load(leader: ServerView, view: ClusterView) -> str:
    """Return how long the load's clients had waited at an election's end; "" if none still does."""
    if not view.load:
        return ""
    invoked = [operation.invoked for operation in view.operations if operation.outcome is None]
    waited = leader.election.won_at - min(invoked, default=math.inf)
    return f"clients had waited for up to {duration_text(waited)}" if waited > 0 else ""


def _winning_votes(leader: ServerView, view: ClusterView) -> str:
    """Count the votes with which a leader won. If it has more by now, it only "needed" these."""
    tally = votes_of(leader, view)
    votes = f"it got {tally} votes"
    if not tally.is_quorum:
        return votes
    if not tally.is_joint and tally.among(supporters_of(leader, view)) != tally:
        return f"it needed only {tally} votes, a majority"
    return f"{votes}, {tally.requirement}"


def _became_follower(reason: str, at: NewsContext) -> Statement | None:
    """State that a server gave up its leadership or its election; None if it had neither."""
    if at.role_before is Role.FOLLOWER:
        return None
    if at.role_before is Role.LEADER:
        return at.says("steps down", reason, Weight.TURN)
    weight = Weight.NEWS if at.news.was_winning else Weight.DETAIL
    return at.says("abandons its election", reason, weight)


def of_role_guess(what: ev.RoleGuessed, at: NewsContext) -> Statement | None:
    server = at.server
    is_current = server.is_guessed and (server.role, server.term) == (what.role, what.term)
    if not (server.process.is_running and is_current):
        return None
    if what.role is Role.LEADER:
        return at.says(f"appears to lead term {what.term}", GUESSED, Weight.TURN)
    if what.role is Role.FOLLOWER:
        was_leader = at.role_before is Role.LEADER
        return at.says("appears to have stepped down", GUESSED, Weight.TURN) if was_leader else None
    statement = at.says("appears to start an election", GUESSED, Weight.NEWS)
    return _of_election(statement, server, at.view)


def _of_election(statement: Statement, candidate: ServerView, view: ClusterView) -> Statement:
    """Rank a step of an election. One that cannot succeed repeats forever, so it ranks low."""
    weight = statement.weight if reaches_quorum(candidate, view) else Weight.DETAIL
    if weight > Weight.DETAIL and (split := split_vote(view)):
        return split
    return replace(statement, weight=weight, term=election_term(candidate))


def of_vote_cast(what: core.VoteCast | core.PreVoteCast, at: NewsContext) -> Statement | None:
    """State a vote or pre-vote on another server, as long as that server's election lasts."""
    vote = _vote(what, at)
    if vote is None:
        return None
    candidate = at.view.servers[vote.candidate]
    votes = at.alike(_vote)
    voters = group_of(votes)
    if vote.answer is _Answer.DENIES:
        statement = _denied(what, votes)
    elif vote.answer is _Answer.SYNCS:
        statement = _votes_being_synced(voters, candidate)
    elif isinstance(what, core.PreVoteCast):
        statement = _pre_votes_granted(voters, candidate, at)
    else:
        statement = _votes_granted(voters, candidate, at)
    if vote.answer is not _Answer.DENIES:
        supporters = {candidate.id, *candidate.election.granted, *voters}
        statement = replace(statement, is_decisive=is_quorum(supporters, candidate, at.view))
    return _of_election(statement, candidate, at.view)


def _vote(what: core.VoteCast | core.PreVoteCast, at: NewsContext) -> _Vote | None:
    """Return how a vote on another server stands now; None if it no longer matters."""
    candidate = at.view.servers.get(what.candidate)
    if candidate is None or not _is_current(what, candidate):
        return None
    if what.candidate == at.server.id or not at.server.process.alive:
        return None
    if not isinstance(what.outcome, Granted):
        return _Vote(candidate.id, _Answer.DENIES)
    if isinstance(what, core.PreVoteCast):
        return _Vote(candidate.id, _Answer.GRANTS)
    if (at.server.term, at.server.voted_for) != (what.term, what.candidate):
        return None
    is_waiting = not at.server.is_vote_synced and has_waiting_replies(at.server)
    return _Vote(candidate.id, _Answer.SYNCS if is_waiting else _Answer.GRANTS)


def _is_current(what: core.VoteCast | core.PreVoteCast, candidate: ServerView) -> bool:
    """Return whether a vote answers the election that the candidate is holding now."""
    if isinstance(what, core.PreVoteCast):
        return (candidate.role, candidate.term + 1) == (Role.PRE_CANDIDATE, what.election_term)
    if isinstance(what.outcome, StaleTerm):  # the event has the voter's term
        return candidate.role is Role.CANDIDATE and candidate.term < what.term
    return (candidate.role, candidate.term) == (Role.CANDIDATE, what.term)


def _denied(what: core.VoteCast | core.PreVoteCast, denials: list[NewsContext]) -> Statement:
    voters = group_of(denials)
    verb = voters.agree("denies", "deny")
    if isinstance(what, core.PreVoteCast):
        votes = voters.agree("its pre-vote", "their pre-votes")
    else:
        votes = voters.agree("its vote", "their votes")
    if len(voters) > 1:
        reason = _shared_refusal({_outcome_of(denial) for denial in denials})
    elif isinstance(what.outcome, LogBehind):
        reason = "its own log is more up-to-date (§5.4.1)"
    else:
        reason = vote_refusal(what.outcome, denials[0].server.id)
    return Statement(f"{voters} {verb} S{what.candidate} {votes}", reason, Weight.EVENT)


def _outcome_of(vote: NewsContext) -> VoteOutcome:
    what = vote.news.event.what
    assert isinstance(what, core.VoteCast | core.PreVoteCast)
    return what.outcome


def _shared_refusal(outcomes: set[VoteOutcome]) -> str:
    """Return why several servers denied their votes, in words that fit each of them."""
    kinds = {type(outcome) for outcome in outcomes}
    if len(kinds) > 1:
        return f"each {_grounds_for_denial(kinds)}"
    match list(outcomes):
        case [LogBehind(), *_]:
            return "their logs are more up-to-date"
        case [AlreadyVoted(choice)]:
            return f"they voted for S{choice}"
        case [AlreadyVoted(), *_]:
            return "they voted for other candidates"
        case [StaleTerm()]:
            return "the request has a stale term"
        case [LeaderAlive(leader)] if leader is not None:
            return f"they still have a leader, S{leader}"
        case _:
            return f"each {_grounds_for_denial(kinds)}"


def _grounds_for_denial(kinds: set[type[VoteOutcome]]) -> str:
    grounds = {
        AlreadyVoted: "has already voted",
        LogBehind: "has a newer log",
        StaleTerm: "has a higher term",
        LeaderAlive: "may still have a leader",
    }
    return " or ".join(text for kind, text in grounds.items() if kind in kinds)


def _votes_being_synced(voters: Group, candidate: ServerView) -> Statement:
    action = voters.agree("is syncing its vote", "are syncing their votes")
    reply = voters.agree("its reply", "each reply")
    headline = f"{voters} {action} for S{candidate.id}"
    return Statement(headline, f"{reply} waits for the disk", Weight.EVENT)


def _pre_votes_granted(voters: Group, candidate: ServerView, at: NewsContext) -> Statement:
    name = f"S{candidate.id}"
    action = voters.agree(f"grants {name} its pre-vote", f"grant {name} their pre-votes")
    brief = voters.agree("it hears from no leader", "they hear from no leader")
    reason = at.by_the_rules(f"{brief}, and {name}'s log is up-to-date", voters)
    return Statement(f"{voters} {action}", reason, Weight.EVENT).or_briefly(brief)


def _votes_granted(voters: Group, candidate: ServerView, at: NewsContext) -> Statement:
    name = f"S{candidate.id}"
    action = voters.agree(f"grants {name} its vote", f"grant {name} their votes")
    conditions = f"no other vote in term {candidate.term}, and {name}'s log is up-to-date"
    reason = at.by_the_rules(f"{voters.they} had {conditions}", voters)
    brief = voters.agree(conditions, "it asked first, with an up-to-date log")
    return Statement(f"{voters} {action}", reason, Weight.EVENT).or_briefly(brief)


def of_vote_received(what: core.VoteReceived, at: NewsContext) -> Statement | None:
    server = at.server
    if (server.role, server.term) != (Role.CANDIDATE, what.term) or what.voter == server.id:
        return None
    tally = votes_of(server, at.view)
    if tally.lacking_half is not None:
        short = at.says("has not won", f"it has {tally} votes", Weight.NEWS)
        return short.or_briefly(f"no {tally.shortfall}").adding("it needs both majorities")
    statement = at.says(f"has {tally} votes", f"it needs {tally.requirement} to win", Weight.EVENT)
    return _of_election(statement, server, at.view)


def of_transfer(what: core.TransferChanged, at: NewsContext) -> Statement | None:
    if at.server.transferee != what.target:
        return None
    if what.target is None:
        return _transfer_aborted(at)
    reason = f"it sends TimeoutNow once S{what.target}'s log is complete"
    return at.says(f"hands over to S{what.target}", reason, Weight.NEWS)


def _transfer_aborted(at: NewsContext) -> Statement | None:
    """State that a transfer has ended, although its server still leads."""
    target = at.news.transferee_before
    if target is None or at.server.role is not Role.LEADER:
        return None
    reason = at.if_built_in("it did not hear of a takeover in time")
    return at.says(f"aborts the transfer to S{target}", reason, Weight.NEWS)
