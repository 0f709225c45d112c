"""A stage demands only what every Raft does, and passes only if it saw its situation."""

import json

import pytest

from raftviz import scenarios
from raftviz.script.loader import load_script
from raftviz.staged_check import run
from raftviz.staged_check.course import STAGES, StageScenario
from tests.programs import FOLDER, kv_raft, python_program
from tests.raftviz.staged_check.test_check import (
    NO_SNAPSHOTS,
    SCENARIOS,
    changed,
    check,
    is_demand,
    judge,
    variant,
)

LINK_FAULTS = "cut reset partition isolate delay loss reorder duplicate hold stall".split()  # noqa: SIM905
NO_LOG = "the program does not report its log and commit index (level 2), or only guesses them"


@pytest.mark.parametrize("name", SCENARIOS)
def test_progress_is_demanded_only_while_all_links_and_clocks_are_normal(name):
    faults = set()
    for line in load_script(name, {}).lines:
        word = line.text.split()[0]
        if line.text in ("heal", "clock all ok"):
            faults.discard("links" if word == "heal" else "clocks")
        elif word == "clock" or word in LINK_FAULTS:
            faults.add("clocks" if word == "clock" else "links")
        elif is_demand(line) and line.command.within:
            assert not faults, line


@pytest.fixture
def stage_of(tmp_path, monkeypatch):
    """Return a function that checks the built-in servers with one scenario of the given text."""

    def check_with(text):
        (tmp_path / "own.txt").write_text(f"#!raftviz run --servers 3\n# Title\n\n{text}\n")
        monkeypatch.setattr(scenarios, "path", lambda name: tmp_path / "own.txt")
        monkeypatch.setitem(STAGES, "election", (StageScenario("own"),))
        result = check(None, "election", "--json")
        (stage,) = json.loads(result.stdout)["stages"]
        return result.exit_code, stage["runs"][-1]

    return check_with


@pytest.mark.thorough
def test_an_unmet_wait_skips_after_all_attempts_and_says_what_was_not_seen(stage_of):
    status, last = stage_of("# Nine servers run.\nwait alive == 9 within 1ms")
    assert (status, last["status"], last["seed"]) == (3, "skipped", run.ATTEMPTS)
    assert last["reason"] == "line 5 of own waited in vain to see this: Nine servers run."


def test_no_further_seed_is_tried_after_a_long_attempt(stage_of, monkeypatch):
    monkeypatch.setattr(run, "MAX_WASTED_EVENTS", 100)
    status, last = stage_of("# Nine servers run.\nwait alive == 9 within 1s")
    assert (status, last["seed"]) == (3, 1)


@pytest.mark.thorough
def test_a_program_that_answers_no_write_fails_before_the_set_up():
    result = judge(variant("ServesNoWrites DelaysErrors Slow"), "figure-8")
    assert result.exit_code == 1
    assert "With normal clocks, the cluster must answer a write." in result.stdout


def test_the_same_condition_fails_at_once_as_an_expectation(stage_of):
    status, last = stage_of("# Nine servers run.\nexpect alive == 9 within 1ms")
    assert (status, last["status"], last["seed"]) == (1, "failed", 1)


@pytest.mark.thorough
def test_further_seeds_are_tried_until_the_situation_arises(stage_of):
    scene = "# It wins.\nwait leader != 0\nwait leader == {} within 1ms"
    results = [stage_of(scene.format(server)) for server in (1, 2)]
    assert [status for status, _ in results] == [0, 0]
    assert len({last["seed"] for _, last in results}) == 2


@pytest.mark.thorough
def test_figure_8_without_a_reported_log_is_a_wrong_answer():
    result = judge(variant("ReportsNoLog CountsOldEntries WithoutNoOp"), "figure-8")
    assert "FAILED   Linearizability, in check/figure-8-reads" in result.stdout


@pytest.mark.thorough
def test_figure_8_is_not_passed_without_a_reported_log():
    result = judge(variant("ReportsNoLog CountsOldEntries"), "figure-8")
    assert (result.exit_code, result.stdout) == (3, f"figure-8            skipped  {NO_LOG}\n")


@pytest.mark.thorough
def test_figure_8_waits_for_a_leader_that_backs_off_slowly():
    result = judge(variant("BacksOffByOne CountsOldEntries"), "figure-8")
    assert "FAILED   Commit in Own Term, in check/figure-8\n" in result.stdout


@pytest.mark.thorough
def test_figure_8_passes_a_server_whose_timer_restarts_on_any_higher_term(tmp_path):
    method = (
        "observe_term(self, term): "
        "term > self.term and self.reset_election_timer(); super().observe_term(term)"
    )
    assert judge(changed(tmp_path, method), "figure-8").exit_code == 0


@pytest.mark.thorough
def test_snapshots_count_for_a_program_without_them_only_if_they_are_named(monkeypatch):
    named = judge(kv_raft(), "snapshots")
    assert (named.exit_code, named.stdout.split()[:2]) == (3, ["snapshots", "skipped"])
    monkeypatch.setattr(run, "STAGES", {name: STAGES[name] for name in ("election", "snapshots")})
    full = judge(kv_raft(), "--json")
    report = json.loads(full.stdout)
    assert (full.exit_code, report["passed"]) == (0, True)
    assert report["stages"][-1]["status"] == "not-applicable"
    *_, snapshots, last = full.stderr.splitlines()
    assert snapshots == NO_SNAPSHOTS
    assert last.endswith("; snapshots (not applicable)")


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("bug", "status"),
    [
        ([], 0),
        (["keeps-old-store"], 1),
        (["snapshot-not-persisted"], 1),
        (["keeps-conflicting-entry"], 1),
    ],
)
def test_snapshots_are_judged(bug, status):
    assert judge(python_program(FOLDER / "snapshots.py", *bug), "snapshots").exit_code == status


@pytest.mark.thorough
def test_a_program_that_crashes_in_its_first_snapshot_fails(tmp_path):
    method = "commit(self, index): assert index < self.snapshot_entries; super().commit(index)"
    result = check(changed(tmp_path, method), "snapshots")
    assert result.exit_code == 1
    assert "AssertionError" in result.stdout


@pytest.mark.thorough
def test_a_program_that_rejects_the_setting_has_no_snapshots(tmp_path):
    method = "start(self): assert not self.snapshot_entries; super().start()"
    assert "reports no snapshots" in judge(changed(tmp_path, method), "snapshots").stdout
