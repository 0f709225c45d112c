"""What free play and the tour add to the cards about an election: its count, and its denials."""

from __future__ import annotations

from dataclasses import replace

from raftviz.explain.ballots import denied_candidate
from raftviz.model.quorum import votes_of
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Tally
from raftviz.picture.content.faces import CardStatus, Face, winning_votes
from raftviz.viewer.screen import ScreenState


def with_election_notes(face: Face, state: ScreenState) -> Face:
    """Add a new leader's count of votes or, in free play, the vote that a follower has denied."""
    server = state.view.servers[face.id]
    if face.status is CardStatus.LEADER and (votes := _recent_win(server, state)):
        count = f"{votes.brief} votes", f"{len(votes.counted)} votes"
        return replace(face, activities=(*face.activities, count), won_with=count)
    awaits_leader = face.status is CardStatus.FOLLOWER and server.leader is None
    if awaits_leader and not state.lesson.is_guided and (denied := denied_candidate(server)):
        return replace(face, activities=(*face.activities, (f"denied S{denied}",)))
    return face


def _recent_win(leader: ServerView, state: ScreenState) -> Tally | None:
    """Return a leader's votes until a follower acknowledges its log.

    Free play also keeps them while the caption tells the win, and otherwise for one election
    timeout at most, because a leader may never get an acknowledgement.
    """
    view = state.view
    if state.lesson.is_guided:
        return winning_votes(leader, view) if state.lesson.is_touring else None
    if leader.election.granted and leader.id in state.caption.winners:
        return votes_of(leader, view)
    is_recent = view.time - leader.election.won_at < view.settings.election_timeout_min
    return winning_votes(leader, view) if is_recent else None
