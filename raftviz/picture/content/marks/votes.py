"""Chooses the ballots that a subject names by their messages (§5.2)."""

from __future__ import annotations

from raft.core.messages import ServerId
from raftviz.explain.ballots import BallotStage, BallotState, ballots_of, candidates_of
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView
from raftviz.script.subject import Subject
from raftviz.viewer.screen import ScreenState

_WITH_REPLY = BallotStage.REPLY_IN_FLIGHT, BallotStage.ANSWERED, BallotStage.LATE


def named_ballots(state: ScreenState) -> dict[ServerId, BallotState]:
    """Return the ballots of the newest election whose messages are the subject, by voter."""
    subject = state.lesson.subject
    if not subject.messages:
        return {}
    for candidate in _contenders(state.view):
        ballots = ballots_of(candidate, state.view)
        if named := {ballot.voter: ballot for ballot in ballots if _is_subject(ballot, subject)}:
            return named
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


def _is_subject(ballot: BallotState, subject: Subject) -> bool:
    """Return whether a ballot is drawn. A subject that names a reply also gets its request."""
    names_reply = subject.has_link(ballot.voter, ballot.candidate)
    if ballot.stage is BallotStage.REQUEST_IN_FLIGHT:
        return names_reply or subject.has_link(ballot.candidate, ballot.voter)
    return names_reply and ballot.stage in _WITH_REPLY
