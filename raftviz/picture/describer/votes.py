"""The votes that a figure notes beside the voters and the candidates (§5.2).

The explorer marks a vote while it is in flight. A page mostly shows a moment after that, so the
votes come from its events.
"""

from __future__ import annotations

from raft.core.events import Role
from raft.core.messages import AlreadyVoted, Granted, LogBehind, ServerId, StaleTerm, VoteOutcome
from raftviz.explain.ballots import BallotStage, BallotState, ballots_cast
from raftviz.model.screen_parts import FigureMark, LogMark, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Half
from raftviz.model.text.denials import short_denial
from raftviz.model.view import ClusterView
from raftviz.picture.content.faces import Face, tally_of, winning_votes
from raftviz.picture.content.majorities import name_of_half
from raftviz.picture.content.marks.votes import named_ballots
from raftviz.picture.describer.focus import Focus, has_working_leader
from raftviz.picture.describer.notes import verdict_note
from raftviz.picture.figure.diagram import DiagramNote

Votes = dict[ServerId, DiagramNote]
_UNCOUNTED = {
    BallotStage.LATE: " (late)",
    BallotStage.REPLY_IN_FLIGHT: " (in flight)",
    BallotStage.REPLY_LOST: " (reply lost)",
}


def votes_in(focus: Focus) -> Votes:
    """Return how each voter has answered in the latest election, if the page is about that."""
    if not focus.may_show(ScreenPart.ROLES):
        return {}
    if focus.state.lesson.example.invents_votes(focus.view.term):
        return {}
    named = named_ballots(focus.state).values()
    if not (named or focus.has_mark(FigureMark.VOTES, LogMark.VOTED_FOR)):
        return {}
    answered = {}
    for ballot in named:
        is_pre_vote = focus.view.servers[ballot.candidate].role is Role.PRE_CANDIDATE
        if ballot.outcome is not None:
            grant = "would vote" if is_pre_vote else "voted"
            answered[ballot.voter] = _vote_note(ballot, focus, grant)
    return answered | _votes_cast(focus)


def shows_own_vote(server: ServerView, focus: Focus) -> bool:
    """Return whether to show votedFor: if it is marked, or else while the vote can count."""
    if focus.has_mark(LogMark.VOTED_FOR):
        return True
    chosen = focus.view.servers.get(server.voted_for) if server.voted_for else None
    is_open = chosen is not None and (chosen.role, chosen.term) == (Role.CANDIDATE, server.term)
    return is_open and focus.has_mark(FigureMark.VOTES)


def count_of_votes(face: Face, focus: Focus, votes: Votes) -> DiagramNote | None:
    """Return a candidate's count or, while the page shows the votes that elected it, a leader's."""
    halves = face.tally
    server = focus.view.servers[face.id]
    if votes and server.term == focus.view.term and (won := winning_votes(server, focus.view)):
        halves = won.halves
    if not halves:
        return None
    counts = (_count_in(half, is_joint=len(halves) > 1) for half in halves)
    return DiagramNote(f"{face.count_noun}s: {', '.join(counts)}")


def _count_in(half: Half, *, is_joint: bool) -> str:
    return f"{half.share} in {name_of_half(half)}" if is_joint else half.share


def _votes_cast(focus: Focus) -> Votes:
    """Return the followers' votes that are news."""
    view = focus.view
    if _is_settled(view):
        return {}
    followers = {server.id for server in view.servers.values() if server.role is Role.FOLLOWER}
    ballots = (ballot for ballot in ballots_cast(focus.news, view) if ballot.voter in followers)
    return {ballot.voter: _vote_note(ballot, focus) for ballot in ballots}


def _is_settled(view: ClusterView) -> bool:
    """Return whether a leader won every vote and has committed since, so the votes are no news."""
    is_unanimous = all(server.voted_for == view.leader for server in view.servers.values())
    return is_unanimous and has_working_leader(view)


def _vote_note(ballot: BallotState, focus: Focus, grant: str = "voted") -> DiagramNote:
    """Return a vote. One that its candidate's count lacks says why, so that the figure adds up."""
    assert ballot.outcome is not None
    name = focus.name(ballot.candidate)
    if not isinstance(ballot.outcome, Granted):
        reason = focus.state.lesson.example.relabel(_reason_for(ballot.outcome, ballot.voter))
        return verdict_note(f"denied {name}: {reason}", is_success=False, short=f"denied {name}")
    candidate = focus.view.servers.get(ballot.candidate)
    has_count = candidate is not None and _shows_count(candidate, focus.view)
    fate = _UNCOUNTED.get(ballot.stage, "") if has_count else ""
    return verdict_note(f"{grant} for {name}{fate}", is_success=True)


def _shows_count(candidate: ServerView, view: ClusterView) -> bool:
    return bool(tally_of(candidate, view) or winning_votes(candidate, view))


def _reason_for(denial: VoteOutcome, voter: ServerId) -> str:
    """Return a reason that is clearly about the voter, although it follows the candidate's name."""
    match denial:
        case AlreadyVoted(rival):
            return f"voted for S{rival}"
        case LogBehind():
            return "own log is newer"
        case StaleTerm():
            return "own term is higher"
        case _:
            return short_denial(denial, voter)
