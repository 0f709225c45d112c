"""Seeds and the staged check pass the correct Raft of ``tests/programs``, and catch each bug.

The slow tests print what catches each bug (``pytest -m slow -s``). If a change of the plans
outdates ``FAILING_SEEDS``, take the new seeds from there.
"""

import re
from dataclasses import replace

import pytest

from raft.core.messages import ServerId
from raftviz.api.trust import Trusted
from raftviz.model.events import Program
from raftviz.seeds.run import NO_RECOVERY, SeedJob, run
from raftviz.staged_check.course import STAGES
from raftviz.staged_check.run import StageStatus, check_stages
from tests.programs import BUGS, FOLDER, kv_raft
from tests.support import sample

pytestmark = pytest.mark.usefixtures("forked_programs")

SEEDS = range(1, 201)

FAILING_SEEDS = {
    "votes-twice": (4001, "One Vote a Term"),
    "resets-vote": (4002, "One Vote a Term"),
    "no-up-to-date-check": (4001, "Election Restriction"),
    "compares-log-length": (4002, "Election Restriction"),
    "counts-stale-votes": (4004, "Election Safety"),
    "counts-duplicate-votes": (4002, "Majority of Votes"),
    "no-step-down": (4001, "Election Safety"),
    "no-timer-reset": (4001, NO_RECOVERY),
    "fixed-timeout": (4001, NO_RECOVERY),
    "term-not-persisted": (4001, "Stable Storage"),
    "vote-not-persisted": (4001, "Stable Storage"),
    "log-not-persisted": (4001, "Stable Storage"),
    "leader-does-not-persist": (4001, "Stable Storage"),
    "saves-only-longer-log": (4001, "Stable Storage"),
    "accepts-stale-leader": (4001, "True Acknowledgement"),
    "no-prev-log-term-check": (4001, "Log Matching"),
    "always-truncates": (4004, "True Acknowledgement"),
    "match-from-log-length": (4001, "Majority of Copies"),
    "match-from-stale-reply": (4004, "Majority of Copies"),
    "figure-8": (4002, "Commit in Own Term"),
    "commits-without-majority": (4001, "Majority of Copies"),
    "commits-beyond-new-entries": (4001, "State Machine Safety"),
    "changes-entries": (4001, "Log Matching"),
    "stale-reads": (4001, "Linearizability"),
    "answers-before-commit": (4001, "Linearizability"),
    "answers-by-index": (4004, "Linearizability"),
    "zero-is-missing": (4004, "Linearizability"),
    "cas-creates-key": (4005, "Linearizability"),
    "cas-compares-early": (4005, "Linearizability"),
    "old-reply-confirms-read": (4004, "Linearizability"),
    "keeps-old-votes": (4004, "Election Safety"),
    "rolls-back-on-mismatch": (4002, "True Acknowledgement"),
    "stops-retrying": (4002, NO_RECOVERY),
}
"""For each bug, a seed that catches it and the property that fails."""
LEFT_TO_SEEDS = (
    "saves-only-longer-log",
    "zero-is-missing",
    "cas-creates-key",
    "cas-compares-early",
    "old-reply-confirms-read",
    "keeps-old-votes",
    "rolls-back-on-mismatch",
    "stops-retrying",
)
"""The bugs that the staged check need not catch."""


def settings(command):
    return {"programs": Trusted((Program(ServerId(0), command),)), "maelstrom": True}


def job_with(bug=None, *, no_op=True):
    return SeedJob(settings=settings(kv_raft(bug, no_op=no_op)))


def run_briefly(job, seed):
    """Run a seed, but wait only ten election timeouts for the cluster to recover."""
    return run(replace(job.plan(seed), recovery_timeouts=10))


def test_every_bug_has_a_switch_and_a_seed():
    classes = re.findall(r"^class (\w+)", (FOLDER / "bugs.py").read_text(encoding="utf-8"), re.M)
    assert [bug.title().replace("-", "") for bug in BUGS] == classes
    assert tuple(FAILING_SEEDS) == BUGS


@pytest.mark.thorough
def test_the_correct_raft_passes_a_seed_that_catches_many_bugs():
    result = run_briefly(job_with(), 4001)
    assert result.failure is None
    assert result.answered > 10


@pytest.mark.thorough
def test_the_overlapping_writes_of_a_long_outage_can_be_checked():
    result = run_briefly(job_with(), 2)
    assert result.failure is None
    assert result.undecided == 0


@pytest.mark.thorough
@pytest.mark.parametrize("bug", BUGS)
def test_a_known_seed_catches_the_bug(bug):
    seed, violated = FAILING_SEEDS[bug]
    failure = run_briefly(job_with(bug), seed).failure
    assert failure is not None
    assert failure.what == violated, failure.text


@pytest.mark.slow
@pytest.mark.parametrize("no_op", [True, False])
def test_200_seeds_pass_the_correct_raft(no_op):
    job = job_with(no_op=no_op)
    seeds = sample.seeds(SEEDS, one_in=20)
    assert {seed: failure.text for seed in seeds if (failure := job.run(seed).failure)} == {}


@pytest.mark.slow
@pytest.mark.parametrize("bug", BUGS)
def test_200_seeds_catch_the_bug(bug):
    failed = next((result for result in map(job_with(bug).run, SEEDS) if result.failure), None)
    assert failed is not None
    print(f"{bug}: seed {failed.seed}, {failed.failure.what}")


def on_nondeterminism():
    pytest.fail("two runs of the program differ")


@pytest.mark.slow
@pytest.mark.parametrize("no_op", [True, False])
def test_the_staged_check_passes_the_correct_raft(no_op):
    results = check_stages([], settings(kv_raft(no_op=no_op)), on_nondeterminism)
    statuses = {result.name: result.decisive.status for result in results}
    optional = {"snapshots": StageStatus.NOT_APPLICABLE}
    assert statuses == dict.fromkeys(STAGES, StageStatus.PASSED) | optional


@pytest.mark.slow
@pytest.mark.parametrize("bug", [bug for bug in BUGS if bug not in LEFT_TO_SEEDS])
def test_the_staged_check_catches_the_bug(bug):
    results = check_stages([], settings(kv_raft(bug)), on_nondeterminism)
    failed = [result.name for result in results if result.decisive.failure]
    assert failed
    print(f"{bug}: {', '.join(failed)}")
