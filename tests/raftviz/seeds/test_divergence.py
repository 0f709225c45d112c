"""The seeds that time an agreement after long divergent logs, and their warning."""

import json
import re
from dataclasses import replace

import pytest

from raftviz.seeds.run import SeedJob, run
from tests.programs import kv_raft
from tests.raftviz.seeds.test_program_seeds import CRASHES, job, search, variant

pytestmark = pytest.mark.usefixtures("forked_programs")

GO_LAB = {"program_flags": ("--go-lab", "raft")}
TIMEOUTS = {"election_timeout": (0.5, 0.8), "heartbeat": 0.1}
RESTARTS_TIMER = """
    def observe_term(self, term):
        if term > self.term:
            self.reset_election_timer()
        super().observe_term(term)
"""
BACKS_UP_BY_ONE = """
    def retry_index(self, refused):
        return refused
    def on_append_entries_ok(self, msg):
        if self.role == "leader" and self.is_current(msg) and not msg["success"]:
            self.next_index[msg.src] = min(self.next_index[msg.src], msg["retry_index"])
        else:
            super().on_append_entries_ok(msg)
"""
TIMER, BACKUP = "refusing its vote without starting an election", "nextIndex fell by one"


@pytest.fixture(autouse=True)
def _own_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_only_some_seeds_of_a_go_lab_that_must_serve_are_timed():
    def timed(job):
        return [seed for seed in range(1, 60) if job.plan(seed).diverges]

    go_lab = job("./raft", **GO_LAB)
    assert timed(go_lab) == [9, 33, 57]
    assert timed(job("./raft")) == []
    assert timed(replace(go_lab, serves=False)) == []
    assert timed(replace(go_lab, recovers=False)) == []
    for servers in (1, 4):
        assert timed(job("./raft", servers=servers, **GO_LAB)) == []


@pytest.mark.processes
@pytest.mark.thorough
@pytest.mark.parametrize(
    ("body", "cause"), [(RESTARTS_TIMER, TIMER), (BACKS_UP_BY_ONE, BACKUP)], ids=["timer", "backup"]
)
def test_a_slow_program_passes_with_only_its_own_cause_named(body, cause):
    result = job(variant(body), **GO_LAB, **TIMEOUTS).run(9)
    assert result.failure is None
    assert [named for named in (TIMER, BACKUP) if named in result.too_slow] == [cause]
    # The seed's forced timeouts cause the timer's delay, so no time is held against that program.
    assert bool(re.search(r"\d s\b", result.too_slow)) == (cause == BACKUP)


@pytest.mark.processes
@pytest.mark.slow
def test_a_fast_program_gets_no_warning_and_its_recorded_plan_repeats_the_run():
    driven = job(kv_raft(), **GO_LAB, **TIMEOUTS).run(9)
    assert driven.faults["loss"]
    assert (driven.failure, driven.too_slow, driven.undecided) == (None, None, 0)
    assert run(driven.plan) == driven


@pytest.mark.processes
@pytest.mark.thorough
@pytest.mark.parametrize(("body", "status"), [(" pass", 0), (CRASHES, 1)], ids=["passes", "fails"])
def test_slowness_is_a_warning_and_keeps_the_exit_status(body, status, monkeypatch):
    def run_slowly(job, seed):
        return replace(run(job.plan(seed)), too_slow="it took 12 s")

    monkeypatch.setattr(SeedJob, "run", run_slowly)
    monkeypatch.setattr("raftviz.seeds.run.EPISODES_PER_RUN", 1)
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    result = search(variant(body), "1", "--json")
    assert result.exit_code == status
    assert "\nwarning in seed 1: it took 12 s\n" in result.stderr
    assert json.loads(result.stdout)["too_slow"] == {"seed": 1, "text": "it took 12 s"}
