"""Seeds pass correct programs that take snapshots, relay requests and retry, and catch their bugs.

The slow tests print the first seed that catches each bug (``pytest -m slow -s``). If a change of
the plans outdates ``FAILING_SEEDS``, take the new seeds from there.
"""

import re

import pytest

from raftviz.seeds.late_messages import RAFT_RPCS
from raftviz.seeds.run import SeedJob
from tests.programs import FOLDER, python_program
from tests.raftviz.kits.test_bugs import run_briefly, settings
from tests.support.cases import slow

pytestmark = pytest.mark.usefixtures("forked_programs")

FAILING_SEEDS = {
    ("snapshots.py", "keeps-old-store"): 4007,
    ("snapshots.py", "snapshot-not-persisted"): 4001,
    ("snapshots.py", "install-not-persisted"): 4001,
    ("snapshots.py", "installs-stale-snapshot"): 4004,
    ("snapshots.py", "accepts-older-snapshot"): 4006,
    ("snapshots.py", "keeps-conflicting-suffix"): 4003,
    ("snapshots.py", "keeps-conflicting-entry"): 4001,
    ("snapshots.py", "drops-matching-suffix"): 4001,
    ("snapshots.py", "omits-falsy-values"): 4007,
    ("forwarding.py", "ids-restart"): 4005,
    ("forwarding.py", "retries-on-silence"): 4002,
    ("forwarding.py", "retries-with-new-leader"): 4003,
    ("forwarding.py", "refuses-on-silence"): 4002,
    ("forwarding.py", "refuses-in-new-term"): 4003,
    ("forwarding.py", "answers-oldest-request"): 4005,
    ("sessions.py", "filters-on-arrival"): 4011,
    ("sessions.py", "snapshot-omits-results"): 4009,
    ("sessions.py", "only-leader-remembers"): 4004,
}
"""For each program and bug, a seed that catches it."""


def job_with(program, *bug):
    return SeedJob(settings=settings(python_program(FOLDER / program, *bug)))


def test_every_bug_has_a_seed():
    def bugs_of(program):
        return re.findall(r'^    "([a-z-]+)": [A-Z]', (FOLDER / program).read_text("utf-8"), re.M)

    programs = ("snapshots.py", "forwarding.py", "sessions.py")
    assert list(FAILING_SEEDS) == [
        (program, bug) for program in programs for bug in bugs_of(program)
    ]


@pytest.mark.thorough
@pytest.mark.parametrize("seed", [4003, slow(4004)])
def test_a_correct_program_passes_although_its_own_messages_are_late(seed):
    result = run_briefly(job_with("forwarding.py"), seed)
    assert result.failure is None
    commands = [step.command for step in result.plan.steps]
    held = {command.split()[2] for command in commands if command.startswith("hold sent")}
    assert held & {"'relay'", "'relayed'"}
    assert held & {"InstallSnapshot", "InstallSnapshotReply"}
    assert {
        command.split()[1] for command in commands if command.startswith("duplicate")
    } <= RAFT_RPCS


@pytest.mark.thorough
@pytest.mark.parametrize("bug", [bug for program, bug in FAILING_SEEDS if program == "sessions.py"])
def test_a_correct_program_passes_the_seed_that_catches_a_repeated_write(bug):
    result = run_briefly(job_with("sessions.py"), FAILING_SEEDS["sessions.py", bug])
    assert result.failure is None
    assert any(step.command.startswith("hold 'relay'") for step in result.plan.steps)


@pytest.mark.thorough
@pytest.mark.parametrize(("program", "bug"), FAILING_SEEDS)
def test_a_known_seed_catches_the_bug(program, bug):
    assert run_briefly(job_with(program, bug), FAILING_SEEDS[program, bug]).failure is not None


@pytest.mark.slow
@pytest.mark.parametrize(("program", "bug"), FAILING_SEEDS)
def test_60_seeds_catch_the_bug(program, bug):
    results = map(job_with(program, bug).run, range(1, 61))
    failed = next((result for result in results if result.failure), None)
    assert failed is not None
    print(f"{bug}: seed {failed.seed}, {failed.failure.what}")
