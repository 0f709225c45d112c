"""Finds out why a lasting leader does not replicate, commit, apply or answer."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from raft.core.events import Role
from raft.core.messages import Index
from raft.wire.frames import JsonMessage
from raftviz.diagnosis.liveness_bugs.activity import (
    Activity,
    LivenessBug,
    LivenessBugKind,
    RaftState,
    Transition,
)
from raftviz.diagnosis.liveness_bugs.exchange import NOTABLE_REPEATS, Exchange, hint_text
from raftviz.model.maelstrom import previous_index, previous_term
from raftviz.model.server_view import ServerView
from raftviz.model.text.servers import listed
from raftviz.model.text.values import clock_text

IGNORED_ENTRIES = 3
"""The number of promptly committed entries without an answer that is worth a mention."""


class Replication:
    """Examines what a leader and its running followers have done in its term, since any fault."""

    def __init__(self, activity: Activity, leader: ServerView) -> None:
        self._activity = activity
        self._leader = leader
        peers = (server for server in activity.running if server is not leader)
        self._followers = [peer for peer in peers if peer.term <= leader.term]
        wins = (change.time for change in activity.transitions if change.enters(Role.LEADER))
        self._since = max(wins, default=activity.calm_since)
        view = activity.view
        self._knows_logs = not view.has_guessed_logs and leader.log.last_index > 0

    def liveness_bugs(self) -> Iterator[LivenessBug]:
        """Yield what keeps entries from their next stage, the earliest stage first."""
        stuck = list(filter(None, map(self._stuck_follower, self._followers)))
        others = len(self._activity.running) - sum(bug.is_conclusive for bug in stuck)
        if others < self._activity.majority:
            since = max(bug.since for bug in stuck)
            yield from (replace(bug, since=since) for bug in stuck)
        else:  # the leader can do without these followers
            yield from (replace(bug, is_conclusive=False) for bug in stuck)
        if self._knows_logs:
            yield from filter(None, (self._uncommitted(), self._unapplied(), self._unanswered()))
            yield from filter(None, map(self._unlearned_commit, self._followers))
        elif not stuck:
            yield from filter(None, [self._without_logs()])

    def _changes(self, server: ServerView) -> list[Transition]:
        changes = (change for change in self._activity.transitions if change.server == server.id)
        return [change for change in changes if change.time >= self._since]

    def _reached(self, server: ServerView, holds: Callable[[RaftState], bool]) -> Transition | None:
        """Return the change that last made a condition true of a server, if it is on record."""
        changes = reversed(self._changes(server))
        return next(
            (change for change in changes if holds(change.new) and not holds(change.old)), None
        )

    # --- From the leader to a follower -----------------------------------------------------------

    def _stuck_follower(self, follower: ServerView) -> LivenessBug | None:
        """Describe the exchange that has gone on since a follower's log last changed."""
        changes = (change.time for change in self._changes(follower) if change.changes_log)
        exchange = self._exchange(follower, max(changes, default=self._since))
        snapshot = exchange.repeated_snapshot()
        rejection = exchange.repeated_rejection(partial(self._rejection_cause, follower))
        if snapshot and rejection:  # each rejection makes the leader send its snapshot again
            return replace(snapshot, text=f"{rejection.text}; {snapshot.text}")
        return snapshot or rejection or self._missing_entry(follower, exchange.since)

    def _exchange(self, follower: ServerView, since: float) -> Exchange:
        return Exchange(
            since=since,
            requests=self._activity.between(self._leader.id, follower.id, since),
            replies=self._activity.between(follower.id, self._leader.id, since),
        )

    def _rejection_cause(
        self, follower: ServerView, request: JsonMessage, rejection: JsonMessage
    ) -> str:
        """Return a clause that says whose mistake a rejection is, if the logs show that."""
        leader = self._leader
        index = previous_index(request)
        hint = hint_text(rejection)
        if index is None or not self._knows_logs or self._activity.may_count_from_zero:
            return f", with {hint}; is that hint wrong, or the leader's use of it?" if hint else ""
        if index > leader.log.last_index:
            return (
                f"; the leader's own log ends at {leader.log.last_index}, so nextIndex is too high"
            )
        stated = previous_term(request)
        actual = _term_at(leader, Index(index))
        if None not in (stated, actual) and stated != actual:
            return f"; prevLogTerm is {stated}, but the leader's entry {index} has term {actual}"
        if index < follower.log.first_index - 1:
            return f"; that entry is in the snapshot of S{follower.id}"
        if follower.log.snapshot and index == follower.log.snapshot[0] and stated is not None:
            return (
                f"; prevLogTerm is {stated}, and the snapshot of S{follower.id} ends at that index "
                f"with term {follower.log.snapshot[1]}; does it keep the term of the snapshot's "
                "last entry, and compare prevLogTerm with that? (§7)"
            )
        if (
            follower.log.first_index <= index < leader.log.first_index
        ):  # so the terms cannot be compared
            return "; the leader has compacted that entry, so it may need to send its snapshot"
        if _has_entry(follower, leader, Index(index)):
            return ", although its log matches the leader's at that index"
        return self._why_not_lower(follower, index, hint)

    def _why_not_lower(self, follower: ServerView, index: int, hint: str) -> str:
        """Return a clause on what keeps a leader at an index that a follower rightly rejects."""
        if success := self._exchange(follower, self._since).success_up_to(index):
            return (
                f"; at {clock_text(success.sent)} it reported a success with "
                f"{hint_text(success.message)}, but its log does not match up to {index}; a reply "
                "may acknowledge only the entries that its request has verified (§5.3)"
            )
        rule = "the leader must lower nextIndex further (§5.3)"
        if hint:
            return f", with {hint}; that hint must lead to an earlier entry, and {rule}"
        return f"; after a rejection, {rule}"

    def _missing_entry(self, follower: ServerView, unchanged_since: float) -> LivenessBug | None:
        """Describe a follower that lacks an entry, while the messages to it say nothing new."""
        leader = self._leader
        if not self._knows_logs or _has_entry(follower, leader, leader.log.last_index):
            return None
        index = min(follower.log.last_index + 1, leader.log.last_index)
        appended = self._reached(leader, lambda state: state.last_index >= index)
        since = max(unchanged_since, appended.time) if appended else unchanged_since
        exchange = self._exchange(follower, since)
        reports_log = follower.id in self._activity.appenders
        verb = "lacks" if reports_log else "has not reported"
        lack = f"S{follower.id} {verb} entry {index} of the leader S{leader.id}"
        if index < leader.log.first_index:
            lack += " (only InstallSnapshot can still bring it)"
        if not exchange.requests:
            text = f"{lack}, which has sent it nothing since {clock_text(since)}"
            return LivenessBug(
                LivenessBugKind.MISSING_ENTRY, text, since, (appended.origin,) if appended else ()
            )
        return exchange.futile_requests(lack, may_be_conclusive=reports_log)

    def _unlearned_commit(self, follower: ServerView) -> LivenessBug | None:
        """Describe a follower that has a committed entry, but does not apply it."""
        leader = self._leader
        index = Index(follower.machine.last_applied + 1)
        if index > leader.machine.last_applied or not _has_entry(follower, leader, index):
            return None
        committed = self._reached(leader, lambda state: state.commit_index >= index)
        stored = self._reached(follower, lambda state: state.last_index >= index)
        since = max((change.time for change in (committed, stored) if change), default=self._since)
        requests = self._exchange(follower, since).with_leader_commit()
        if len(requests) < NOTABLE_REPEATS:
            return None
        text = f"S{follower.id} has not applied entry {index}, which is committed and in its log"
        told = [request for request, commit in requests if commit >= index]
        if told:
            text += (
                f", although {len(told)} AppendEntries have said so; does it raise commitIndex, "
                "also at a heartbeat, and then wake its applier?"
            )
            return LivenessBug(LivenessBugKind.UNAPPLIED, text, since, (told[0].arrival,))
        first, commit = requests[0]
        text += f": the leader S{leader.id} keeps sending it leaderCommit {commit}"
        return LivenessBug(LivenessBugKind.UNAPPLIED, text, since, (first.sending,))

    def _without_logs(self) -> LivenessBug | None:
        """Describe by the messages alone how far entries get, if no client is answered."""
        is_asked = any(
            operation.invoked >= self._since for operation in self._activity.view.operations
        )
        if not is_asked or self._has_answered(self._since):
            return None
        exchanges = [self._exchange(follower, self._since) for follower in self._followers]
        accepted = [exchange for exchange in exchanges if exchange.has_accepted_entries]
        if not accepted or 1 + len(accepted) < self._activity.majority:
            return None
        requests = accepted[0].with_leader_commit()
        if len(requests) < NOTABLE_REPEATS:
            return None
        first, lowest = requests[0]
        _, highest = requests[-1]
        text = f"a majority accepts the entries of the leader S{self._leader.id}"
        if lowest == highest:
            text += (
                f", but its leaderCommit stays at {lowest}; does it update matchIndex, and then "
                "advance commitIndex? (§5.3)"
            )
            return LivenessBug(LivenessBugKind.UNCOMMITTED, text, first.sent, (first.sending,))
        risen = next(request for request, commit in requests if commit != lowest)
        text += (
            f", and its leaderCommit has risen to {highest}, but no client is answered; does it "
            "apply committed entries, and is its applier woken?"
        )
        return LivenessBug(LivenessBugKind.UNAPPLIED, text, risen.sent, (risen.sending,))

    # --- On the leader ---------------------------------------------------------------------------

    def _uncommitted(self) -> LivenessBug | None:
        """Describe the first entry of the leader's term that a majority has, but is uncommitted."""
        leader = self._leader
        pending = map(Index, range(leader.commit_index + 1, leader.log.last_index + 1))
        index = next(
            (candidate for candidate in pending if _term_at(leader, candidate) == leader.term), None
        )
        shows_commits = any(server.commit_index for server in self._activity.view.servers.values())
        hides_commits = not shows_commits and self._has_answered(0.0)
        if index is None or hides_commits:
            return None
        holders = [follower for follower in self._followers if _has_entry(follower, leader, index)]
        if 1 + len(holders) < self._activity.majority:
            return None

        def has_it(state: RaftState) -> bool:
            return state.last_index >= index and state.last_term == leader.term

        copies = filter(None, (self._reached(server, has_it) for server in (leader, *holders)))
        since = max((copy.time for copy in copies), default=self._since)
        replies = [self._activity.between(holder.id, leader.id, since) for holder in holders]
        servers = listed(sorted(server.id for server in (leader, *holders)))
        text = (
            f"entry {index} is of the leader's term and has been on {servers} since "
            f"{clock_text(since)}, but the leader S{leader.id} leaves its commit index at "
            f"{leader.commit_index}"
        )
        origins = tuple(sorted(answers[0].arrival for answers in replies if answers))
        return LivenessBug(LivenessBugKind.UNCOMMITTED, text, since, origins)

    def _unapplied(self) -> LivenessBug | None:
        """Describe a leader that commits entries, but applies none and answers no client."""
        leader = self._leader
        commits = self._prompt(lambda state: state.commit_index)
        unapplied = [
            commit for commit in commits if commit.new.last_applied == leader.machine.last_applied
        ]
        if leader.machine.last_applied >= leader.commit_index or not unapplied:
            return None
        first = unapplied[0]
        if self._has_answered(first.time):  # so it merely does not report lastApplied
            return None
        text = (
            f"the leader S{leader.id} has committed up to entry {leader.commit_index}, but its "
            f"lastApplied has stayed at {leader.machine.last_applied} "
            f"since {clock_text(first.time)}"
        )
        return LivenessBug(LivenessBugKind.UNAPPLIED, text, first.time, (first.origin,))

    def _unanswered(self) -> LivenessBug | None:
        """Describe a leader that keeps up with its clients' requests, but lets none succeed."""
        applied = self._prompt(lambda state: state.last_applied)
        if len(applied) < IGNORED_ENTRIES or self._has_answered(self._since):
            return None
        first = applied[1]  # the one before may be a no-op, which has no client
        text = (
            f"the leader S{self._leader.id} has committed and applied entries "
            f"{first.new.last_applied} to {self._leader.machine.last_applied}, but no client has "
            "been told of a success"
        )
        return LivenessBug(LivenessBugKind.UNANSWERED, text, first.time, (first.origin,))

    def _prompt(self, index: Callable[[RaftState], Index]) -> list[Transition]:
        """Return the changes in which one of the leader's indexes reached a recent last entry.

        The client of an older entry may have given up.
        """
        timeout = self._activity.view.settings.election_timeout_max
        appended_at = -math.inf
        found = []
        for change in self._changes(self._leader):
            if change.changes_log:
                appended_at = change.time
            catches_up = index(change.old) < index(change.new) == change.new.last_index
            if catches_up and change.time - appended_at < timeout:
                found.append(change)
        return found

    def _has_answered(self, since: float) -> bool:
        return self._activity.last_success >= since


def _term_at(server: ServerView, index: Index) -> int | None:
    """Return the term of an entry; None if it is compacted or beyond the end of the log."""
    entry = server.log.entry(index)
    return None if entry is None else entry.term


def _has_entry(server: ServerView, leader: ServerView, index: Index) -> bool:
    """Return whether a server has the leader's entry at an index, in its log or its snapshot."""
    if index < server.log.first_index:
        return True
    if index < leader.log.first_index:
        return index <= server.log.last_index
    return _term_at(server, index) == _term_at(leader, index)
