"""What free play and the tour change on the cards in an election: its count, and its votes."""

from __future__ import annotations

from dataclasses import replace

from raftviz.explain.ballots import denied_candidate, voters_in
from raftviz.model.quorum import voters_of, votes_of
from raftviz.model.screen_parts import PictureOption
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Tally
from raftviz.model.view import ClusterView
from raftviz.picture.content.faces import CardStatus, Face, vote_note, winning_votes
from raftviz.picture.content.notes import Note, NoteKind
from raftviz.viewer.screen import ScreenState


def with_election_notes(face: Face, state: ScreenState) -> Face:
    """Add a new leader's count of votes and, in free play, the votes that no count includes."""
    view = state.view
    server = view.servers[face.id]
    if face.status is CardStatus.LEADER and (votes := _recent_win(server, state)):
        count = Note(NoteKind.WON, votes.brief, len(votes.counted))
        return replace(face, activities=(*face.activities, count), won_with=count)
    if state.lesson.is_guided:
        return face
    if face.status is CardStatus.CANDIDATE and (coming := _votes_in_flight(server, view)):
        note = Note(NoteKind.VOTES_IN_FLIGHT, amount=coming)
        return replace(face, activities=(note, *face.activities))
    if face.status is CardStatus.FOLLOWER and server.leader is None:
        return replace(face, activities=_notes_of_voter(face, server, view))
    return face


def _votes_in_flight(candidate: ServerView, view: ClusterView) -> int:
    """Return how many votes a candidate will gain if the replies in flight arrive."""
    messages = [flight.message for flight in view.flights.values()]
    uncounted = set(voters_of(candidate, view)).difference(candidate.election.granted)
    return len(uncounted & voters_in(messages, candidate, candidate.term))


def _notes_of_voter(face: Face, voter: ServerView, view: ClusterView) -> tuple[Note, ...]:
    """Add a denial, and drop a vote for the winner, beside whose count it would be a second."""
    notes = face.activities
    if view.leader is not None and view.servers[view.leader].term == voter.term:
        notes = tuple(note for note in notes if note != vote_note(view.leader))
    if denied := denied_candidate(voter):
        return *notes, Note(NoteKind.DENIED, f"S{denied}")
    return notes


def _recent_win(leader: ServerView, state: ScreenState) -> Tally | None:
    """Return a leader's votes until a follower acknowledges its log.

    Free play also keeps them while the caption tells the win, and otherwise for one election
    timeout at most, because a leader may never get an acknowledgement.
    """
    view = state.view
    if state.lesson.is_guided:
        is_wanted = PictureOption.RESULTS_ON_CARDS in state.lesson.options
        return winning_votes(leader, view) if is_wanted else None
    if leader.election.granted and leader.id in state.caption.winners:
        return votes_of(leader, view)
    is_recent = view.time - leader.election.won_at < view.settings.election_timeout_min
    return winning_votes(leader, view) if is_recent else None
