"""Decides which AppendEntries messages are worth showing, and words them and their replies."""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from raft.core.events import Role
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    InstallSnapshot,
    Mismatch,
    StaleTerm,
)
from raftviz.model.journal import Flight
from raftviz.model.server_view import ServerView
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.marks.text import MarkText
from raftviz.viewer.screen import ScreenState


def is_notable(flight: Flight, state: ScreenState) -> bool:
    """Return whether a message is worth drawing: AppendEntries, its reply, or InstallSnapshot.

    It must be about to reach its receiver. Unless the subject names the message, the receiver must
    also act on it, and a routine heartbeat is notable only if it will fail the consistency check.
    """
    view = state.view
    message = flight.message
    if not isinstance(message, AppendEntries | AppendEntriesReply | InstallSnapshot):
        return False
    link = view.links.get((flight.src, flight.dst))
    if link is not None and link.blocked:
        return False
    receiver = view.servers.get(flight.dst)
    if receiver is None or not receiver.process.alive:
        return False
    if isinstance(message, InstallSnapshot):
        return not message.asks
    if state.lesson.subject.has_message(message):
        return True
    awaits_reply = receiver.role is Role.LEADER and receiver.term <= message.term
    if isinstance(message, AppendEntriesReply) and not awaits_reply:
        return False
    if not state.shown.traffic.look(flight, view).is_routine:
        return True
    return isinstance(message, AppendEntries) and _fails_consistency_check(message, receiver)


def is_repeat(flight: Flight, follower: ServerView) -> bool:
    """Return whether a message carries entries, all of which the follower already has."""
    request = flight.message
    if not isinstance(request, AppendEntries) or not request.entries:
        return False
    return follower.log.entry(request.prev_log_index + len(request.entries)) == request.entries[-1]


def _fails_consistency_check(request: AppendEntries, follower: ServerView) -> bool:
    """Return whether the follower's log lacks an entry with prevLogIndex and prevLogTerm (§5.3)."""
    if request.prev_log_index < follower.log.first_index:
        return False  # the start of the log and compacted entries always match
    previous = follower.log.entry(request.prev_log_index)
    return previous is None or previous.term != request.prev_log_term


def heartbeat_labels(heartbeat: AppendEntries, follower: ServerView) -> Sequence[str]:
    """Return ways to name a heartbeat, with what could surprise its receiver, longest first."""
    if heartbeat.term < follower.term:
        return f"heartbeat from term {heartbeat.term}", "heartbeat"
    if heartbeat.leader_commit > heartbeat.prev_log_index:
        return f"heartbeat, leaderCommit {heartbeat.leader_commit}", "heartbeat"
    return ("heartbeat",)


def reply_mark(reply: AppendEntriesReply, leader: ServerView) -> MarkText:
    """Return a reply's outcome, and its term if that differs from the term of its receiver."""
    outcome = _outcome_mark(reply)
    if reply.term == leader.term:
        return outcome
    with_term = f"{outcome.wordings[0]} in term {reply.term}"
    return outcome._replace(wordings=(with_term, *outcome.wordings))


def _outcome_mark(reply: AppendEntriesReply) -> MarkText:
    """Return a reply's outcome, at the index that it concerns."""
    match reply.outcome:
        case Appended(match_index):
            return MarkText(("✓ ok", "✓"), Emphasis.GOOD, match_index or None, preposition="up to")
        case Mismatch(prev_log_index):
            return MarkText(("× rejected", "×"), Emphasis.BAD, prev_log_index)
        case StaleTerm():
            return MarkText(("× rejected", "×"), Emphasis.BAD)
        case _:
            assert_never(reply.outcome)
