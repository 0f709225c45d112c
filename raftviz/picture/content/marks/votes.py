"""Words each voter's part in an election, if the subject names those messages (§5.2)."""

from __future__ import annotations

from raft.core.events import Role
from raft.core.messages import Granted, ServerId
from raftviz.explain.ballots import BallotStage, BallotState, ballots_of, candidates_of
from raftviz.model.server_view import ServerView
from raftviz.model.text.denials import short_denial
from raftviz.model.view import ClusterView
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.marks.text import MarkText
from raftviz.script.subject import Subject
from raftviz.viewer.screen import ScreenState


def vote_marks(state: ScreenState) -> dict[ServerId, MarkText]:
    """Return the marks of the newest election whose messages are the subject, by voter."""
    if not state.lesson.subject.messages:
        return {}
    for candidate in _contenders(state.view):
        marks = {
            ballot.voter: _mark(ballot, candidate, state)
            for ballot in _ballots(candidate, state.view)
            if _is_subject(ballot, candidate.id, state.lesson.subject)
        }
        if marks:
            return marks
    return {}


def _contenders(view: ClusterView) -> list[ServerView]:
    """Return the candidates, after a leader so new that no server has heard from it."""
    candidates = candidates_of(view)
    if not view.leader:
        return candidates
    leader = view.servers[view.leader]
    others = (server for server in view.servers.values() if server is not leader)
    is_known = any((server.leader, server.term) == (leader.id, leader.term) for server in others)
    if is_known or leader.term < view.term:
        return candidates
    return [leader, *candidates]


def _ballots(candidate: ServerView, view: ClusterView) -> list[BallotState]:
    """Return a candidate's ballots, including the votes that arrived after it had won."""
    late = candidate.election.late_votes
    in_time = [ballot for ballot in ballots_of(candidate, view) if ballot.voter not in late]
    return in_time + [BallotState(voter, BallotStage.ANSWERED, Granted()) for voter in late]


def _is_subject(ballot: BallotState, candidate: ServerId, subject: Subject) -> bool:
    """Return whether a ballot is drawn. A subject that names a reply also gets its request."""
    names_reply = subject.has_link(ballot.voter, candidate)
    if ballot.stage is BallotStage.REQUEST_IN_FLIGHT:
        return names_reply or subject.has_link(candidate, ballot.voter)
    return names_reply and ballot.stage in (BallotStage.REPLY_IN_FLIGHT, BallotStage.ANSWERED)


def _mark(ballot: BallotState, candidate: ServerView, state: ScreenState) -> MarkText:
    """Describe a request in flight, a reply in flight, or a reply that has arrived."""
    vote = "pre-vote" if candidate.role is Role.PRE_CANDIDATE else "vote"
    if ballot.outcome is None:
        name = state.lesson.example.name(candidate.id)
        return MarkText((f"{vote} for {name}?", f"{vote}?", "?"))
    if not isinstance(ballot.outcome, Granted):
        reason = short_denial(ballot.outcome, ballot.voter)
        if ballot.stage is BallotStage.REPLY_IN_FLIGHT:
            wordings = f"× denial in flight: {reason}", "× denial in flight", "× sent", "×…"
            return MarkText(wordings, Emphasis.BAD)
        return MarkText((f"× denied: {reason}", "× denied", "×"), Emphasis.BAD)
    if ballot.stage is BallotStage.REPLY_IN_FLIGHT:
        return MarkText((f"✓ {vote} in flight", "✓ sent", "✓…"), Emphasis.GOOD)
    if ballot.voter in candidate.election.late_votes:
        return MarkText(("✓ vote, after the win", "✓ late vote", "✓"), Emphasis.GOOD)
    return MarkText((f"✓ {vote}", "✓"), Emphasis.GOOD)
