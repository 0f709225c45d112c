"""The state of each voter's vote in a running election, as an outside observer knows it."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator

from raft.core.events import Role, VoteCast
from raft.core.messages import (
    Granted,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
    StaleTerm,
    Term,
    VoteOutcome,
)
from raft.core.value import value
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model.events import Event
from raftviz.model.maelstrom import is_accepted, rpc_of
from raftviz.model.quorum import voters_of
from raftviz.model.reach import is_connected
from raftviz.model.rpc import Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


class BallotStage(enum.Enum):
    """How far the exchange between a candidate and one voter has come."""

    OWN = enum.auto()
    ANSWERED = enum.auto()
    LATE = enum.auto()
    """The vote has arrived after the candidate had won."""
    REPLY_IN_FLIGHT = enum.auto()
    REPLY_LOST = enum.auto()
    REQUEST_IN_FLIGHT = enum.auto()
    CRASHED = enum.auto()
    STOPPED = enum.auto()
    PAUSED = enum.auto()
    CUT_OFF = enum.auto()
    SILENT = enum.auto()
    """No request or reply is in flight, and none is known to wait for a disk."""
    SYNCING = enum.auto()
    """The voter has granted its vote, but has not synced it yet."""
    REPLY_AWAITS_DISK = enum.auto()
    """Any other reply to the candidate waits for the voter's disk."""
    REQUEST_AWAITS_DISK = enum.auto()
    """The request waits for the candidate's disk."""
    DENIED = enum.auto()
    """A Maelstrom program denied its vote. The reason is unknown."""
    REPLIED = enum.auto()
    """A Maelstrom program sent a reply whose outcome is not recognised."""


@value
class BallotState:
    """One voter's part in an election. ``outcome`` is None unless the voter's reply states it."""

    voter: ServerId
    candidate: ServerId
    stage: BallotStage
    outcome: VoteOutcome | None = None

    @property
    def is_counted(self) -> bool:
        """Whether the candidate has received this vote."""
        return self.stage in (BallotStage.OWN, BallotStage.ANSWERED) and isinstance(
            self.outcome, Granted
        )


def candidates_of(view: ClusterView) -> list[ServerView]:
    """Return the candidates and pre-candidates, those of the highest term first."""
    roles = Role.CANDIDATE, Role.PRE_CANDIDATE
    running = (server for server in view.servers.values() if server.role in roles)
    return sorted(running, key=lambda server: (-election_term(server), server.role, server.id))


def election_term(candidate: ServerView) -> Term:
    """Return the term that the server campaigns for. A pre-candidate asks about its next term."""
    return Term(candidate.term + 1) if candidate.role is Role.PRE_CANDIDATE else candidate.term


def ballots_of(candidate: ServerView, view: ClusterView) -> list[BallotState]:
    """Return a ballot for each voter of the candidate's configuration."""
    if not view.settings.supports.raft_messages:
        return _program_ballots(candidate, view)
    in_flight: dict[ServerId, BallotState] = {}
    for flight in view.flights.values():
        ballot = _carried_by(flight.message, candidate)
        if ballot is not None and (ballot.outcome is not None or ballot.voter not in in_flight):
            in_flight[ballot.voter] = ballot
    return [
        _ballot(voter, candidate, view, in_flight.get(voter))
        for voter in voters_of(candidate, view)
    ]


def _program_ballots(candidate: ServerView, view: ClusterView) -> list[BallotState]:
    """Return the ballots that JSON messages show. The candidate's own is omitted if unknown."""
    me = candidate.id
    seen: dict[ServerId, BallotState] = {}
    if candidate.voted_for == me:
        seen[me] = BallotState(me, me, BallotStage.OWN, Granted())
    for message, has_arrived in _recent_messages(view):
        if not isinstance(message, JsonMessage) or message.term < candidate.term:
            continue
        rpc = rpc_of(message)
        if rpc is Rpc.REQUEST_VOTE and message.src == me and not has_arrived:
            seen.setdefault(
                message.dst, BallotState(message.dst, me, BallotStage.REQUEST_IN_FLIGHT)
            )
        elif rpc is Rpc.REQUEST_VOTE_REPLY and message.dst == me:
            seen[message.src] = _ballot_in_reply(message, has_arrived=has_arrived)
    voters = voters_of(candidate, view)
    if me not in seen and me not in candidate.election.votes:
        voters = [voter for voter in voters if voter != me]
    return [_ballot(voter, candidate, view, seen.get(voter)) for voter in voters]


def _recent_messages(view: ClusterView) -> Iterator[tuple[PeerMessage, bool]]:
    """Yield the delivered messages, then those in flight, each with whether it has arrived."""
    for ended in view.journal.recent:
        if ended.is_delivered:
            yield ended.message, True
    for flight in view.flights.values():
        yield flight.message, False


def _ballot_in_reply(reply: JsonMessage, *, has_arrived: bool) -> BallotState:
    """Return the ballot that a program's reply to RequestVote states."""
    is_granted = is_accepted(reply)
    if is_granted is None:
        return BallotState(reply.src, reply.dst, BallotStage.REPLIED)
    if not is_granted:
        return BallotState(reply.src, reply.dst, BallotStage.DENIED)
    stage = BallotStage.ANSWERED if has_arrived else BallotStage.REPLY_IN_FLIGHT
    return BallotState(reply.src, reply.dst, stage, Granted())


def _carried_by(message: PeerMessage, candidate: ServerView) -> BallotState | None:
    """Return the ballot that a message stands for, if it belongs to the candidate's election."""
    me = candidate.id
    term = election_term(candidate)
    is_pre_vote = candidate.role is Role.PRE_CANDIDATE
    match message:
        case RequestVote() | RequestPreVote() if (message.src, message.term) == (me, term):
            if isinstance(message, RequestPreVote) == is_pre_vote:
                return BallotState(message.dst, me, BallotStage.REQUEST_IN_FLIGHT)
        case RequestVoteReply() if message.dst == me and message.term >= term and not is_pre_vote:
            return BallotState(message.src, me, BallotStage.REPLY_IN_FLIGHT, message.outcome)
        case RequestPreVoteReply() if (message.dst, message.election_term) == (me, term):
            if is_pre_vote:
                return BallotState(message.src, me, BallotStage.REPLY_IN_FLIGHT, message.outcome)
    return None


def _ballot(
    voter: ServerId, candidate: ServerView, view: ClusterView, in_flight: BallotState | None
) -> BallotState:
    """Return a voter's ballot: its reply if there is one, or else the reason that there is none."""
    if voter in candidate.election.late_votes:
        return BallotState(voter, candidate.id, BallotStage.LATE, Granted())
    if (outcome := candidate.election.votes.get(voter)) is not None:
        stage = BallotStage.OWN if voter == candidate.id else BallotStage.ANSWERED
        return BallotState(voter, candidate.id, stage, outcome)
    if in_flight is not None and in_flight.stage is not BallotStage.REQUEST_IN_FLIGHT:
        return in_flight
    if obstacle := _obstacle(voter, candidate, view):
        return BallotState(voter, candidate.id, obstacle)
    stage = _stage_without_message(view.servers[voter], candidate)
    return in_flight or BallotState(voter, candidate.id, stage)


def _obstacle(voter: ServerId, candidate: ServerView, view: ClusterView) -> BallotStage | None:
    """Return what keeps a voter from answering, if anything does."""
    server = view.servers.get(voter)
    if server is not None and server.process.has_stopped:
        return BallotStage.STOPPED
    if server is None or not server.process.alive:
        return BallotStage.CRASHED
    if server.process.paused:
        return BallotStage.PAUSED
    return None if is_connected(view, candidate.id, voter) else BallotStage.CUT_OFF


def _stage_without_message(voter: ServerView, candidate: ServerView) -> BallotStage:
    """Return which disk, if any, holds up the exchange between a candidate and a voter."""
    has_granted = (voter.term, voter.voted_for) == (election_term(candidate), candidate.id)
    if has_granted and voter.disk.busy_until and not voter.is_vote_synced:
        return BallotStage.SYNCING
    if candidate.disk.synced is not None and voter.id in candidate.disk.synced.requests_to:
        return BallotStage.REQUEST_AWAITS_DISK
    if voter.disk.synced is not None and candidate.id in voter.disk.synced.replies_to:
        return BallotStage.REPLY_AWAITS_DISK
    return BallotStage.SILENT


def ballots_cast(events: Iterable[Event], view: ClusterView) -> list[BallotState]:
    """Return each voter's latest ballot of the current term. A grant outranks a denial."""
    votes: dict[ServerId, VoteCast] = {}
    for event in events:
        if isinstance(event.what, VoteCast) and event.what.term == view.term:
            earlier = votes.get(event.source)
            if earlier is None or not isinstance(earlier.outcome, Granted):
                votes[event.source] = event.what
    return [
        BallotState(voter, vote.candidate, _stage_of_reply(voter, vote, view), vote.outcome)
        for voter, vote in votes.items()
    ]


def _stage_of_reply(voter: ServerId, vote: VoteCast, view: ClusterView) -> BallotStage:
    """Return how far the replies that state a vote have come."""
    candidate = view.servers.get(vote.candidate)
    if candidate and candidate.term == vote.term and voter in candidate.election.late_votes:
        return BallotStage.LATE
    reply = RequestVoteReply(voter, vote.candidate, vote.term, vote.outcome)
    copies = [sent for sent in view.journal.messages if sent.message == reply]
    if any(sent.is_delivered for sent in copies):
        return BallotStage.ANSWERED
    if any(sent.ending is None for sent in copies):
        return BallotStage.REPLY_IN_FLIGHT
    return BallotStage.REPLY_LOST if copies else BallotStage.SILENT


def denied_candidate(voter: ServerView) -> ServerId | None:
    """Return the candidate to which a server has last denied its vote in its current term."""
    refusal = voter.election.refused
    if refusal is None or refusal.term != voter.term or isinstance(refusal.outcome, StaleTerm):
        return None
    return None if refusal.candidate == voter.voted_for else refusal.candidate


def supporters_of(winner: ServerView, view: ClusterView) -> set[ServerId]:
    """Return the servers that have voted for a server in its term, even if the vote is in flight.

    A vote counts once it is on disk. A server that exited by itself may have failed to store it,
    so only its reply counts.
    """
    stored = {
        server.id
        for server in view.servers.values()
        if (server.term, server.voted_for) == (winner.term, winner.id)
        and server.is_vote_synced
        and not server.process.exited_unexpectedly
    }
    in_flight = [flight.message for flight in view.flights.values()]
    replied = voters_in(in_flight, winner, winner.term)
    return {*winner.election.granted, *winner.election.late_votes, *stored, *replied}


def voters_in(messages: list[PeerMessage], candidate: ServerView, term: int) -> set[ServerId]:
    """Return the servers that grant a candidate their votes for a term in these messages."""
    replies = (message for message in messages if isinstance(message, RequestVoteReply))
    return {
        reply.src
        for reply in replies
        if (reply.dst, reply.term) == (candidate.id, term) and isinstance(reply.outcome, Granted)
    }
