"""The votes that a figure notes beside the voters and the candidates (§5.2).

The explorer marks a vote while it is in flight. A page mostly shows a moment after that, so the
votes come from its events.
"""

from __future__ import annotations

from raft.core.events import Role, VoteCast
from raft.core.messages import AlreadyVoted, Granted, LogBehind, ServerId, StaleTerm, VoteOutcome
from raftviz.model.screen_parts import FigureMark, LogMark, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Half
from raftviz.model.text.denials import short_denial
from raftviz.model.view import ClusterView
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.faces import Face, winning_votes
from raftviz.picture.content.majorities import name_of_half
from raftviz.picture.content.marks.votes import vote_marks
from raftviz.picture.describer.focus import Focus, has_working_leader
from raftviz.picture.describer.notes import note_of, verdict_note
from raftviz.picture.figure.diagram import DiagramNote

Votes = dict[ServerId, DiagramNote]


def votes_in(focus: Focus) -> Votes:
    """Return how each voter has answered in the latest election, if the page is about that."""
    if not focus.may_show(ScreenPart.ROLES):
        return {}
    if focus.state.lesson.example.invents_votes(focus.view.term):
        return {}
    named = vote_marks(focus.state)
    answered = {
        voter: note_of(
            mark.wordings[0], short=mark.wordings[1] if mark.emphasis is Emphasis.BAD else ""
        )
        for voter, mark in named.items()
        if mark.emphasis in (Emphasis.GOOD, Emphasis.BAD)
    }
    if not (named or focus.has_mark(FigureMark.VOTES, LogMark.VOTED_FOR)):
        return {}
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
    """Return the votes of the latest term that are news. A grant outranks a denial."""
    view = focus.view
    if _is_settled(view):
        return {}
    votes: dict[ServerId, VoteCast] = {}
    for event in focus.news:
        if isinstance(event.what, VoteCast) and event.what.term == view.term:
            earlier = votes.get(event.source)
            if earlier is None or not isinstance(earlier.outcome, Granted):
                votes[event.source] = event.what
    return {
        voter: _vote_note(voter, vote, focus)
        for voter, vote in votes.items()
        if voter in view.servers and view.servers[voter].role is Role.FOLLOWER
    }


def _is_settled(view: ClusterView) -> bool:
    """Return whether a leader won every vote and has committed since, so the votes are no news."""
    is_unanimous = all(server.voted_for == view.leader for server in view.servers.values())
    return is_unanimous and has_working_leader(view)


def _vote_note(voter: ServerId, vote: VoteCast, focus: Focus) -> DiagramNote:
    """Return a vote. One that the winner's count lacks says so, or the figure would not add up."""
    candidate = focus.name(vote.candidate)
    if isinstance(vote.outcome, Granted):
        winner = focus.view.servers.get(vote.candidate)
        won = winner and winning_votes(winner, focus.view)
        late = " (late)" if won and voter in won.voters and voter not in won.counted else ""
        return verdict_note(f"voted for {candidate}{late}", is_success=True)
    reason = focus.state.lesson.example.relabel(_reason_for(vote.outcome, voter))
    denial = f"denied {candidate}"
    return verdict_note(f"{denial}: {reason}", is_success=False, short=denial)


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
