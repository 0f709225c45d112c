"""Every rule can be broken, every mutant breaks one rule, and every one is caught."""

from __future__ import annotations

import inspect
import re

import pytest

from raft.core.events import Role
from raft.core.log import InvariantViolation
from raft.core.messages import RequestPreVote
from raft.core.rules import Rules
from raft.testing.mutants.rules import (
    MUTANTS,
    PreVoteRaisesTerm,
    TimerResetByAnyRequest,
    fails_with,
)
from raft.testing.safety import Safety, SafetyViolation
from tests.raft.core import driver
from tests.raft.core.test_figure2 import append
from tests.raft.core.test_figure13 import piece
from tests.support.paths import ROOT
from tests.support.transcripts.transcript import TranscriptMismatch, check, play

TRANSCRIPTS = ROOT / "tests" / "raft" / "transcripts"

BREAKS_A_PROMISE = {
    "vote-twice": ("5.2-split-vote", "one vote a term"),
    "vote-forgotten": ("5.2-vote-survives-a-crash", "one vote a term"),
    "term-forgotten": ("5.2-vote-survives-a-crash", "one vote a term"),
    "answered-before-saved": ("figure-2-disk-first", "one vote a term"),
    "half-is-a-quorum": ("5.2-split-vote", "Election Safety: S1 and S2 both lead term 1"),
    "even-half-is-a-quorum": ("5.2-split-vote", "Election Safety: S1 and S2 both lead term 1"),
    "log-not-compared": ("figure-8-committed", "Leader Completeness"),
    "stale-requests-accepted": ("8-reads", "S2 also leads term 3"),
    "stale-replies-honoured": ("5.1-late-vote", "Election Safety: S3 and S1 both lead term 2"),
    "term-not-raised": ("5.2-election", "terms only grow"),
    "recovery-not-awaited": (
        "a-damaged-disk",
        "Leader Completeness: S3 leads term 2 without 2/1",
    ),
    "forgetting-ignored": ("a-lost-disk", "Leader Completeness: S2 leads term 2 without 2/1"),
    "forgetful-counted": ("a-lost-disk", "quorum durability"),
    "forgiven-at-once": ("a-forgotten-vote", "Leader Completeness: S5 leads term 2 without"),
    "gaps-accepted": ("figure-7", "quorum durability"),
    "conflict-kept": ("figure-7", "quorum durability"),
    "always-truncates": ("5.3-delayed-append", "entry 2 is committed and would be removed"),
    "match-up-to-last-index": ("5.3-commit-only-what-matches", "State Machine Safety"),
    "next-taken-for-match": ("5.3-replication", "quorum durability"),
    "older-terms-committed": ("figure-8-overwritten", "Leader Completeness"),
    "commit-beyond-match": ("5.3-commit-only-what-matches", "State Machine Safety"),
    "commit-goes-back": ("5.3-delayed-append", "commitIndex cannot go from 2 to 1"),
    "applied-twice": ("5.3-replication", "S1 applies entry 1 after entry 1"),
    "read-without-quorum": ("8-reads", "linearizable reads: S2 answers a read from index 3"),
    "read-before-noop": ("8-reads", "linearizable reads: S2 answers a read from index 1"),
    "lease-from-reply": (
        "thesis-6.4.1-leases",
        "linearizable reads: S1 answers a read from index 1",
    ),
    "joint-elected-by-new-alone": ("6-joint-consensus", "Election Safety: S4 and S2 both lead"),
    "joint-committed-by-new-alone": ("6-joint-consensus", "quorum durability"),
    "changed-before-noop": (
        "thesis-4.1-one-server-at-a-time",
        "Leader Completeness: S1 leads term 3 without 2/2",
    ),
    "changed-in-one-step": ("6-joint-consensus", "Election Safety: S4 and S2 both lead term 2"),
    "pre-vote-raises-term": ("thesis-9.6-pre-vote", "pre-vote: S2 changes its term"),
}
"""Mutants that violate an invariant: the transcript in which they do, and the invariant."""

GOES_ANOTHER_WAY = {
    "timer-reset-by-any-request": ("5.2-refused-request", "S2 follower    1"),
    "log-compared-by-length": ("5.4.1-election-restriction", "S2 → S1  .* granted"),
    "log-compared-as-vector": ("5.4.1-election-restriction", "S1 → S2  .*ends at 4/1"),
    "higher-terms-ignored": ("5.2-election", "S1 → S3  RequestVoteReply  term 0"),
    "joint-left-early": ("6-joint-consensus", "S1 uses the configuration of entry 4"),
    "pre-vote-despite-leader": ("thesis-9.6-pre-vote", "S2 → S3  .* it would vote in term 2"),
    "disruption-obeyed": (
        "thesis-4.2.3-disruptive-servers",
        "S1 becomes a follower",
    ),
    "lagging-takes-over": ("thesis-3.10-transfer", "S3 → S2  TimeoutNow  term 2"),
    "term-lowered-by-snapshot": (
        "7-configuration-in-a-snapshot",
        "S4 follower: currentTerm 1, votedFor none",
    ),
    "stale-configuration-kept": ("7-configuration-in-a-snapshot", "voters S1 S2 S3 S4"),
    "fixed-timeouts": ("5.2-split-vote", "S3 starts an election in term 2"),
    "repeated-vote-refused": ("5.2-vote-survives-a-crash", "denied: it voted for S1"),
    "conflict-one-by-one": ("5.3-conflict", "rejected after 8: its log ends at 7"),
    "hint-not-used": ("figure-7", "S1 → S3  AppendEntries  term 8, after 9/6"),
}
"""Mutants that change a transcript: the transcript, and what happens instead."""


def methods(rules: type[Rules]) -> set[str]:
    return {name for name, value in vars(rules).items() if inspect.isfunction(value)}


@pytest.mark.parametrize("name", MUTANTS)
def test_a_mutant_overrides_exactly_one_rule_and_says_which_it_breaks(name: str) -> None:
    mutant = MUTANTS[name]
    assert mutant.__bases__ == (Rules,)
    assert len(methods(mutant)) == 1
    assert methods(mutant) < methods(Rules)
    assert re.search(
        r"\(((thesis )?§[0-9.]+|end of §5\.3|AppendEntries \d|Figure 2)\)", mutant.__doc__ or ""
    )


def test_every_rule_has_a_mutant() -> None:
    broken = {rule for mutant in MUTANTS.values() for rule in methods(mutant)}
    assert methods(Rules) - broken == {"vote"}, "vote only asks the other rules in their order"


def test_every_mutant_is_caught_in_a_transcript() -> None:
    assert BREAKS_A_PROMISE.keys() | GOES_ANOTHER_WAY.keys() == MUTANTS.keys()


@pytest.mark.parametrize("name", BREAKS_A_PROMISE)
def test_the_mutant_violates_an_invariant(name: str) -> None:
    transcript, promise = BREAKS_A_PROMISE[name]
    path = TRANSCRIPTS / f"{transcript}.txt"
    check(path, Rules())
    with pytest.raises((SafetyViolation, InvariantViolation), match=promise):
        list(play(path, MUTANTS[name](), Safety))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", GOES_ANOTHER_WAY)
def test_the_mutant_changes_the_transcript(name: str) -> None:
    transcript, instead = GOES_ANOTHER_WAY[name]
    path = TRANSCRIPTS / f"{transcript}.txt"
    check(path, Rules())
    with pytest.raises(TranscriptMismatch, match=rf"(?m)^\+ .*{instead}"):
        check(path, MUTANTS[name](), Safety)


def test_a_test_that_does_not_catch_its_mutant_fails() -> None:
    def notices_nothing(rules: Rules) -> None:
        pass

    with pytest.raises(AssertionError, match="notices_nothing does not catch vote-twice"):
        fails_with("vote-twice")(notices_nothing)()


def test_a_mistake_in_a_test_is_not_taken_for_a_catch() -> None:
    def mistaken(rules: Rules) -> None:
        if type(rules) is not Rules:
            raise KeyError("a typing error")

    with pytest.raises(KeyError):
        fails_with("vote-twice")(mistaken)()


@pytest.mark.parametrize("stale", [append(1, 0, 0), piece(term=1)], ids=["entries", "snapshot"])
@pytest.mark.parametrize(("rules", "is_reset"), [(Rules, False), (TimerResetByAnyRequest, True)])
def test_only_a_mutant_resets_its_timer_for_a_stale_leader(rules, is_reset, stale):
    core = driver.follower(rules=rules())
    deadline = core.deadline
    driver.step(core, stale, now=deadline)
    assert (core.deadline > deadline) == is_reset


def test_a_leader_that_adopts_the_term_of_a_pre_vote_steps_down():
    core = driver.leader(rules=PreVoteRaisesTerm())
    driver.step(core, RequestPreVote(2, 1, core.term + 1, 0, 0))
    assert core.role is Role.FOLLOWER
