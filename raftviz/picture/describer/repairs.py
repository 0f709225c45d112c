"""The consistency checks of a scene that repairs logs, as answered by its end (§5.3)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raft.core.messages import AppendEntries, AppendEntriesReply, ServerId
from raft.wire.frames import FollowerProgress
from raftviz.model.screen_parts import LogMark
from raftviz.model.server_view import ServerView
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.notes import verdict_note
from raftviz.picture.figure.diagram import DiagramCheck, DiagramNote
from raftviz.script.subject import Subject


class FollowerRepair(NamedTuple):
    """The check that decided about a follower's log, and the leader's nextIndex now."""

    check: DiagramCheck
    next_index: int

    @property
    def note(self) -> DiagramNote:
        has_passed = bool(self.check.has_passed)
        verb = "accepted" if has_passed else "rejected"
        text = f"{verb} prevLogIndex {self.check.index}"
        return verdict_note(text, is_success=has_passed, short=f"{verb} at {self.check.index}")


Repairs = dict[ServerId, FollowerRepair]


class _AnsweredAppend(NamedTuple):
    """An AppendEntries request, and whether it passed the consistency check."""

    request: AppendEntries
    is_success: bool

    @property
    def is_routine(self) -> bool:
        """Whether the request is a heartbeat that was accepted."""
        return self.is_success and not self.request.entries


def repairs_in(focus: Focus) -> Repairs:
    """Return the decisive check of each follower that a scene repairs, or has as its subject."""
    view = focus.view
    is_wanted = focus.is_sequel and focus.has_mark(LogMark.CHECKS)
    if not is_wanted or view.leader is None:
        return {}
    leader = view.servers[view.leader]
    answered = _answered_appends(focus, leader)
    has_rejection = any(not append.is_success for each in answered.values() for append in each)
    repairs = {}
    for follower, appends in answered.items():
        progress = leader.progress.get(follower)
        if progress is None:
            continue
        is_repaired = has_rejection and _is_reported_repair(appends, progress)
        if is_repaired or _is_about(focus.subject, leader.id, follower):
            request, has_passed = _decisive(appends)
            check = DiagramCheck(request.prev_log_index, request.prev_log_term, has_passed)
            repairs[follower] = FollowerRepair(check, progress.next_index)
    return repairs


def _answered_appends(focus: Focus, leader: ServerView) -> dict[ServerId, list[_AnsweredAppend]]:
    """Return the leader's requests that each follower has answered in the scene, in order."""
    answered: dict[ServerId, list[_AnsweredAppend]] = {}
    for sent, received in focus.view.journal.requests_by_reply().items():
        reply, request = sent.message, received.message
        if not focus.is_news(sent.sent_in) or sent.original is not None:
            continue
        is_from_leader = (request.src, request.term) == (leader.id, leader.term)
        is_checked = isinstance(reply, AppendEntriesReply) and reply.term == leader.term
        if is_from_leader and is_checked and isinstance(request, AppendEntries):
            append = _AnsweredAppend(request, kind_of(reply) is MessageKind.APPEND_OK)
            answered.setdefault(reply.src, []).append(append)
    return answered


def _is_reported_repair(appends: Sequence[_AnsweredAppend], progress: FollowerProgress) -> bool:
    """Return whether a follower got more than heartbeats, and the leader knows what it stored."""
    if all(append.is_routine for append in appends):
        return False
    request, is_success = appends[-1]
    return not is_success or progress.match_index >= request.prev_log_index + len(request.entries)


def _is_about(subject: Subject, leader: ServerId, follower: ServerId) -> bool:
    has_messages = subject.has_link(leader, follower) or subject.has_link(follower, leader)
    return has_messages or {leader, follower} <= subject.servers


def _decisive(appends: Sequence[_AnsweredAppend]) -> _AnsweredAppend:
    """Return the request that found where the logs match or, if none has yet, the last one."""
    decisive = appends[0]
    for append in appends:
        if not append.is_success or not decisive.is_success:
            decisive = append
    return decisive
