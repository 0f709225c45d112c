"""Mutants of Raft: each breaks one rule, for the tests to catch and the explorer to show.

A mutant overrides exactly one method of :class:`raft.core.rules.Rules`. Most break safety; the last
ones only slow a cluster down or prevent elections.

Users see the docstrings. The first line is listed on its own, so it states the mistake, the section
that forbids it in parentheses, and the consequence.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from random import Random

from raft.core.log import HardState, InvariantViolation, Log, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import (
    AppendEntries,
    Index,
    LeaderAlive,
    Message,
    Mismatch,
    RequestPreVote,
    RequestVote,
    ServerId,
    Term,
    VoteOutcome,
)
from raft.core.rules import Rules
from raft.testing.mutants.names import mutants_of
from raft.testing.safety import NoProgress, SafetyViolation

# --- Elections ---------------------------------------------------------------------------------


class VoteTwice(Rules):
    """Votes for more than one candidate per term (§5.2), so a term can have two leaders."""

    def may_vote_for(self, candidate: ServerId, voted_for: ServerId | None) -> bool:
        return True


class VoteForgotten(Rules):
    """Does not persist votedFor (Figure 2), so it can vote twice in a term after a restart."""

    def hard_state(self, term: Term, voted_for: ServerId | None) -> HardState:
        return HardState(term, None)


class TermForgotten(Rules):
    """Does not persist currentTerm (Figure 2), so it votes again in old terms after a restart."""

    def hard_state(self, term: Term, voted_for: ServerId | None) -> HardState:
        return HardState(Term(0), voted_for)


class AnsweredBeforeSaved(Rules):
    """Replies before its state is on disk (Figure 2), so a crash can undo a vote or an append.

    After the restart, the server votes a second time or lacks an entry that it acknowledged.
    """

    def waits_for_disk(self, message: Message) -> bool:
        return False


class HalfIsAQuorum(Rules):
    """Treats half of the servers, rounded down, as a majority (§5.2), so two quorums can form."""

    def quorum(self, cluster_size: int) -> int:
        return cluster_size // 2


class EvenHalfIsAQuorum(Rules):
    """Treats exactly half of an even cluster as a majority (§5.2), so quorums may be disjoint."""

    def quorum(self, cluster_size: int) -> int:
        return (cluster_size + 1) // 2


class LogNotCompared(Rules):
    """Votes without checking the candidate's log (§5.4.1), so committed entries can be lost."""

    def is_log_up_to_date(
        self, last_term: Term, last_index: Index, own_last_term: Term, own_last_index: Index
    ) -> bool:
        return True


class LogComparedByLength(Rules):
    """Compares logs by length, ignoring terms (§5.4.1), so a stale log can win an election.

    A partitioned leader can make its log arbitrarily long without committing anything.
    """

    def is_log_up_to_date(
        self, last_term: Term, last_index: Index, own_last_term: Term, own_last_index: Index
    ) -> bool:
        return last_index >= own_last_index


class LogComparedAsVector(Rules):
    """Requires the candidate's log to be both as new and as long (§5.4.1), so elections can stall.

    If one log is longer and another has a later last term, neither server votes for the other.
    """

    def is_log_up_to_date(
        self, last_term: Term, last_index: Index, own_last_term: Term, own_last_index: Index
    ) -> bool:
        return last_term >= own_last_term and last_index >= own_last_index


class TimerResetByAnyRequest(Rules):
    """Resets its election timer even on requests it rejects (§5.2), so elections can starve.

    A candidate that cannot win keeps the other servers from ever timing out.
    """

    def waits_anew(self, *, accepted: bool) -> bool:
        return True


# --- Terms -------------------------------------------------------------------------------------


class StaleRequestsAccepted(Rules):
    """Accepts requests from older terms (§5.1), so a deposed leader can overwrite newer entries."""

    def is_stale_request(self, term: Term, current_term: Term) -> bool:
        return False


class StaleRepliesHonoured(Rules):
    """Counts votes and acknowledgements from older terms (§5.1), so a term can have two leaders."""

    def is_stale_reply(self, reply: Message, current_term: Term) -> bool:
        return False


class HigherTermsIgnored(Rules):
    """Does not adopt a higher term that it sees (§5.1), so no candidate can win an election.

    A voter replies with its own, older term, and the candidate discards the reply.
    """

    def is_newer_term(self, term: Term, current_term: Term) -> bool:
        return False


class TermNotRaised(Rules):
    """Starts an election without incrementing its term (§5.2), so the votes are already taken."""

    def next_term(self, current_term: Term) -> Term:
        return current_term


# --- Replication -------------------------------------------------------------------------------


class GapsAccepted(Rules):
    """Skips the log consistency check (AppendEntries 2), which breaks Log Matching.

    Two logs can then end in the same entry and differ before it.
    """

    def matches(self, log: Log, prev_index: Index, prev_term: Term) -> bool:
        return True


class ConflictKept(Rules):
    """Keeps conflicting entries and appends after them (AppendEntries 3), so logs diverge."""

    def conflicts(self, log: Log, first_new: Index) -> bool:
        return False


class AlwaysTruncates(Rules):
    """Truncates its log even without a conflict (AppendEntries 3), losing acknowledged entries.

    A delayed request removes entries that a later request delivered and the leader has counted.
    """

    def first_new(self, log: Log, request: AppendEntries) -> int:
        return 0


class MatchUpToLastIndex(Rules):
    """Acknowledges its whole log, not the matched prefix (§5.3), so matchIndex is too high.

    The remaining entries may come from another leader, so this leader commits entries that a
    majority does not store.
    """

    def match_index(self, request: AppendEntries, log: Log) -> Index:
        return log.last_index


# --- Commitment --------------------------------------------------------------------------------


class NextTakenForMatch(Rules):
    """Uses nextIndex - 1 as matchIndex (§5.3), so it commits entries that no follower has.

    nextIndex is only a guess: a new leader assumes that every follower has its whole log.
    """

    def copied_up_to(self, match_index: Index, next_index: Index) -> Index:
        return Index(next_index - 1)


class OlderTermsCommitted(Rules):
    """Commits entries of older terms by counting replicas (§5.4.2), though they can be overwritten.

    Figure 8 shows how a later leader overwrites an entry that a majority stores.
    """

    def may_commit(self, entry_term: Term, current_term: Term) -> bool:
        return True


class CommitBeyondMatch(Rules):
    """Follows leaderCommit past the matched prefix (AppendEntries 5), committing stale entries.

    The follower's entries beyond that prefix may differ from the leader's.
    """

    def follower_commit(self, leader_commit: Index, match_index: Index, commit: Index) -> Index:
        return max(commit, leader_commit)


class CommitGoesBack(Rules):
    """Lets a delayed request lower commitIndex (AppendEntries 5), which must only increase."""

    def follower_commit(self, leader_commit: Index, match_index: Index, commit: Index) -> Index:
        return min(leader_commit, match_index)


class AppliedTwice(Rules):
    """Applies an entry to the state machine twice (§5.3), so x += 1 adds 2."""

    def next_to_apply(self, handed_out: Index) -> Index:
        return max(Index(1), handed_out)


# --- Reads -------------------------------------------------------------------------------------


class ReadWithoutQuorum(Rules):
    """Serves reads without confirming its leadership (§8), so a deposed leader returns old data."""

    def confirmed_round(self, configuration: Configuration, rounds: Mapping[ServerId, int]) -> int:
        return max(rounds.values())


class ReadBeforeNoop(Rules):
    """Serves reads before committing an entry of its own term (§8), so reads can be stale.

    Until then, a new leader does not know how much its predecessor committed.
    """

    def may_read(self, commit_term: Term | None, current_term: Term) -> bool:
        return True


class LeaseFromReply(Rules):
    """Starts its lease when the reply arrives (thesis §6.4.1), so the lease lasts too long.

    The follower's election timeout started when it received the request, so it may vote for
    another server before the lease ends.
    """

    def lease_start(self, sent_at: float, received_at: float) -> float:
        return received_at


# --- Members -----------------------------------------------------------------------------------


class JointElectedByNewAlone(Rules):
    """Ignores the old majority in joint consensus elections (§6), so two leaders can be elected.

    The old voters, which may not know of the change, can elect a leader of their own.
    """

    def is_quorum(self, configuration: Configuration, agreeing: Iterable[ServerId]) -> bool:
        return configuration.left_joint().is_quorum(agreeing, self.quorum)


class JointCommittedByNewAlone(Rules):
    """Commits without the old majority in joint consensus (§6), so committed entries can be lost.

    The old voters can elect a leader that lacks those entries.
    """

    def committed_index(
        self, configuration: Configuration, matched: Mapping[ServerId, Index]
    ) -> Index:
        return Index(configuration.left_joint().quorum_value(matched, self.quorum, 0))


class ChangedBeforeNoop(Rules):
    """Changes membership before committing in its term (thesis §4.1), so quorums may be disjoint.

    An earlier leader's uncommitted change can still take effect, and the majorities of the two
    configurations need not overlap.
    """

    def may_change_members(self, commit_term: Term | None, current_term: Term) -> bool:
        return True


class ChangedInOneStep(Rules):
    """Skips joint consensus (§6), so the old and the new majority may be disjoint."""

    def next_configuration(self, now: Configuration, target: Configuration) -> Configuration:
        return target


class JointLeftEarly(Rules):
    """Appends C_new before C_old,new is committed (§6), so quorums may be disjoint.

    Some servers still use C_old while others already use C_new.
    """

    def may_leave_joint(self, configuration_index: Index, commit_index: Index) -> bool:
        return True


# --- Pre-votes, disruption and transfer --------------------------------------------------------


class PreVoteRaisesTerm(Rules):
    """Adopts the term of a pre-vote request (thesis §9.6), so a pre-vote can depose the leader."""

    def term_after_pre_vote(self, asked: Term, current_term: Term) -> Term:
        return max(asked, current_term)


class PreVoteDespiteLeader(Rules):
    """Grants pre-votes despite a live leader (thesis §9.6), so a rejoining server deposes it."""

    def pre_vote(
        self, request: RequestPreVote, term: Term, alive: LeaderAlive | None, log: Log
    ) -> VoteOutcome:
        return super().pre_vote(request, term, None, log)


class DisruptionObeyed(Rules):
    """Grants votes despite a live leader (thesis §4.2.3), so removed servers can depose it.

    They can do so repeatedly, and leases are no longer safe.
    """

    def is_disruptive(self, request: RequestVote) -> bool:
        return False


class LaggingTakesOver(Rules):
    """Transfers leadership to a lagging server (thesis §3.10), which then loses the election."""

    def may_take_over(self, match_index: Index, last_index: Index) -> bool:
        return True


# --- Snapshots ---------------------------------------------------------------------------------


class TermLoweredBySnapshot(Rules):
    """Falls back to the term of an installed snapshot (§7), in which it may already have voted."""

    def term_after_snapshot(self, snapshot: Snapshot, current_term: Term) -> Term:
        return snapshot.term


class RecoveryNotAwaited(Rules):
    """Votes before recovering its damaged log (Figure 2), so committed entries can be lost.

    Its vote can elect a leader that lacks entries which this server helped to commit.
    """

    def has_recovered(self, fresh_term: Term, committed_term: Term | None) -> bool:
        return True


class ForgettingIgnored(Rules):
    """Rejoins with an empty disk as if it were new (Figure 2), so committed entries can be lost.

    It can vote twice in a term, and for candidates that lack entries which it had acknowledged.
    """

    def recovers_from_forgetting(self) -> bool:
        return False


class ForgetfulCounted(Rules):
    """Counts a server that lost its disk toward a commit (Figure 2), so the entry can be lost.

    A vote that the server cast before the loss can still elect a leader without that entry.
    """

    def counts(self, recovery: int) -> bool:
        return True


class ForgivenAtOnce(Rules):
    """Readmits a server that lost its disk too early (Figure 2), so committed entries can be lost.

    One of its earlier votes, still in flight, can elect a leader that lacks the entries which
    the server acknowledges now.
    """

    def has_returned(self, first_new: Index, match_index: Index, commit_index: Index) -> bool:
        return True


class StaleConfigurationKept(Rules):
    """Ignores the configuration in an installed snapshot (§7), so a term can have two leaders.

    The server keeps counting voters that left the cluster long ago.
    """

    def configuration_of(self, snapshot: Snapshot, before: Configuration) -> Configuration:
        return before


# --- Progress ----------------------------------------------------------------------------------


class FixedTimeouts(Rules):
    """Does not randomize its election timeout (§5.2), so split votes repeat indefinitely."""

    def election_timeout(self, random: Random, shortest: float, longest: float) -> float:
        return shortest


class RepeatedVoteRefused(Rules):
    """Refuses to repeat its vote to the same candidate (§5.2), so a lost reply wastes the term."""

    def may_vote_for(self, candidate: ServerId, voted_for: ServerId | None) -> bool:
        return voted_for is None


class ConflictOneByOne(Rules):
    """Sends no conflict hint (end of §5.3), so the leader backs up one entry per round trip."""

    def conflict(self, log: Log, prev_index: Index) -> Mismatch:
        return Mismatch(prev_index, Term(0), prev_index)


class HintNotUsed(Rules):
    """Ignores the follower's conflict hint (end of §5.3) and backs up one entry per round trip."""

    def retry_from(self, log: Log, conflict: Mismatch) -> Index:
        return conflict.prev_log_index


MUTANTS = mutants_of(Rules, __name__)
"""The variants of Raft that each break one rule, keyed by the name that tests and commands use."""

CAUGHT = (AssertionError, SafetyViolation, InvariantViolation, NoProgress)
"""The exceptions that show that a test detected a broken rule. Any other is a bug in the test."""


def fails_with(*names: str) -> Callable[[Callable[[Rules], None]], Callable[[], None]]:
    """Decorate a test that takes ``Rules``: it must pass with Raft and fail with each named mutant.

    A test that still passes when a rule is broken proves nothing about that rule.
    """

    def decorate(body: Callable[[Rules], None]) -> Callable[[], None]:
        def test() -> None:
            body(Rules())
            for name in names:
                try:
                    body(MUTANTS[name]())
                except CAUGHT:
                    continue
                raise AssertionError(f"{body.__name__} does not catch {name}")

        test.__name__ = body.__name__
        test.__doc__ = body.__doc__
        return test

    return decorate
