"""The votes and the consistency checks of a scene, which a figure marks on its rows.

The explorer marks messages while they are in flight. A page shows the end of a scene, when they
have arrived, so its marks come from the scene's events.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from raft.core.events import VoteCast
from raft.core.messages import (
    AppendEntries,
    AppendEntriesReply,
    Granted,
    ServerId,
)
from raft.core.words import short_vote_refusal
from raft.wire.frames import FollowerProgress
from raftviz.model.events import Event
from raftviz.model.journal import Journal
from raftviz.model.server_view import ServerView
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.view import ClusterView
from raftviz.script.example import Example
from raftviz.script.subject import Subject


@dataclass(frozen=True, slots=True)
class FigureCheck:
    """The entry that a leader has checked in a follower's log, and its nextIndex now (§5.3)."""

    prev_log_index: int
    prev_log_term: int
    next_index: int


@dataclass(frozen=True, slots=True)
class FigureReply:
    """A server's reply to RequestVote or, with a ``check``, to AppendEntries."""

    text: str
    is_success: bool
    check: FigureCheck | None = None


Replies = Mapping[ServerId, FigureReply]


def vote_replies(events: Iterable[Event], view: ClusterView, example: Example) -> Replies:
    """Return how each server voted during the events, in the cluster's latest term."""
    term = view.term
    votes: dict[ServerId, VoteCast] = {}
    for event in events:
        if isinstance(event.what, VoteCast) and event.what.term == term:
            earlier = votes.get(event.source)
            if earlier is None or not isinstance(earlier.outcome, Granted):
                votes[event.source] = event.what
    replies = {voter: _vote_reply(vote, example) for voter, vote in votes.items()}
    candidates = {vote.candidate for vote in votes.values()}
    for server in view.servers.values():
        if server.id in candidates and (server.term, server.voted_for) == (term, server.id):
            replies[server.id] = FigureReply("voted for itself", is_success=True)
    return {} if _is_settled(view) else replies


def _is_settled(view: ClusterView) -> bool:
    """Return whether a leader won every vote and has committed since, so the votes are no news."""
    if view.leader is None:
        return False
    leader = view.servers[view.leader]
    committed = leader.log.entry(leader.commit_index)
    has_committed = committed is not None and committed.term == view.term
    return has_committed and all(server.voted_for == leader.id for server in view.servers.values())


def _vote_reply(vote: VoteCast, example: Example) -> FigureReply:
    candidate = example.name(vote.candidate)
    if isinstance(vote.outcome, Granted):
        return FigureReply(f"voted for {candidate}", is_success=True)
    reason = example.relabel(short_vote_refusal(vote.outcome))
    return FigureReply(f"denied {candidate}: {reason}", is_success=False)


@dataclass(frozen=True, slots=True)
class AnsweredAppend:
    """An AppendEntries request, and whether it passed the consistency check."""

    request: AppendEntries
    is_success: bool

    @property
    def is_routine(self) -> bool:
        """Whether the request is a heartbeat that was accepted."""
        return self.is_success and not self.request.entries


def answered_appends(
    journal: Journal, first_event: int, leader: ServerView
) -> dict[ServerId, list[AnsweredAppend]]:
    """Return the leader's requests that each follower has answered since an event, in order."""
    answered: dict[ServerId, list[AnsweredAppend]] = {}
    for sent, received in journal.requests_by_reply().items():
        reply, request = sent.message, received.message
        if sent.sent_in < first_event or sent.original is not None:
            continue
        is_from_leader = (request.src, request.term) == (leader.id, leader.term)
        is_checked = isinstance(reply, AppendEntriesReply) and reply.term == leader.term
        if is_from_leader and is_checked and isinstance(request, AppendEntries):
            append = AnsweredAppend(request, kind_of(reply) is MessageKind.APPEND_OK)
            answered.setdefault(reply.src, []).append(append)
    return answered


def repair_replies(
    answered: Mapping[ServerId, Sequence[AnsweredAppend]], leader: ServerView, subject: Subject
) -> Replies:
    """Return the decisive reply of each follower that is being repaired or is the subject."""
    has_rejection = any(not append.is_success for each in answered.values() for append in each)
    replies = {}
    for follower, appends in answered.items():
        progress = leader.progress.get(follower)
        if progress is None:
            continue
        is_repaired = has_rejection and _is_reported_repair(appends, progress)
        if not is_repaired and not _is_about(subject, leader.id, follower):
            continue
        decisive = _decisive(appends)
        request = decisive.request
        verb = "accepted" if decisive.is_success else "rejected"
        replies[follower] = FigureReply(
            f"{verb} prevLogIndex {request.prev_log_index}",
            decisive.is_success,
            FigureCheck(request.prev_log_index, request.prev_log_term, progress.next_index),
        )
    return replies


def _is_reported_repair(appends: Sequence[AnsweredAppend], progress: FollowerProgress) -> bool:
    """Return whether a follower got more than heartbeats, and the leader knows what it stored."""
    if all(append.is_routine for append in appends):
        return False
    last = appends[-1]
    return not last.is_success or progress.match_index >= _last_index(last.request)


def _last_index(request: AppendEntries) -> int:
    return request.prev_log_index + len(request.entries)


def _is_about(subject: Subject, leader: ServerId, follower: ServerId) -> bool:
    has_messages = subject.has_link(leader, follower) or subject.has_link(follower, leader)
    return has_messages or {leader, follower} <= subject.servers


def _decisive(appends: Sequence[AnsweredAppend]) -> AnsweredAppend:
    """Return the request that found where the logs match or, if none has yet, the last one."""
    decisive = appends[0]
    for append in appends:
        if not append.is_success or not decisive.is_success:
            decisive = append
    return decisive
