"""No command gives a check mark to a property for which a program's reports were missing."""

import json
import re
from unittest.mock import patch

import pytest
from click.testing import CliRunner

from raftviz.api.lab import LabError
from raftviz.cli.main import main
from raftviz.cli.seed_search.run import NOTHING_CHECKED
from raftviz.model.checkers import linearizability
from raftviz.model.checkers.linearizability import NO_ANSWER, OVER_LIMIT, UNKNOWN_WRITES
from raftviz.staged_check.course import STAGES
from tests.programs import ELECTION, FOLDER, kv_raft, python_program

pytestmark = [pytest.mark.processes, pytest.mark.usefixtures("forked_programs")]

WORK = "wait 1s\nput 1 1\nget 1\n"
IDLE = "wait 1s\n"
NO_STATE = "safety not checked: the program reports no state"


@pytest.fixture(autouse=True)
def _own_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def variant(name):
    return python_program(FOLDER / "variants.py", name)


def raftviz(program, *words, script=None):
    flags = ["--maelstrom", "--program", f"all={program}"]
    return CliRunner().invoke(main, [*words, *flags], input=script, catch_exceptions=False)


def last_line(program, script, *flags):
    """Return the verdict of a run that passes, without its time."""
    result = raftviz(program, "run", "-", "--seed", "1", "--servers", "3", *flags, script=script)
    assert result.exit_code == 0, result.output
    return result.stdout.splitlines()[-1].partition("  ")[2]


def safety(marks):
    words = "election", "append-only", "matching", "completeness", "machine"
    return "passed · safety " + " ".join(map(" ".join, zip(marks, words, strict=True)))


@pytest.mark.parametrize(
    ("name", "marks", "missing"),
    [
        ("ReportsNoLog", "✓????", ["log entry"]),
        ("ReportsNoCommit", "✓✓✓??", ["commit"]),
        ("ReportsNoRole", "??✓?✓", ["election"]),
        ("ReportsOnlyRole", "?????", ["term", "log entry"]),
    ],
)
def test_a_run_marks_what_a_program_has_not_reported(name, marks, missing):
    reasons = [f"the program has reported no {what}" for what in missing]
    assert last_line(variant(name), WORK) == " · ".join((safety(marks), *reasons))


@pytest.mark.parametrize("ending", ["", "kill all\n", "kill all\nrestart all\n"])
def test_a_program_that_reports_everything_gets_every_mark(ending):
    assert last_line(kv_raft(), WORK + ending) == safety("✓✓✓✓✓")


def test_the_reports_of_one_program_do_not_count_for_another():
    verdict = last_line(kv_raft(), WORK, "--program", f"3={variant('ReportsNoLog')}")
    assert verdict == f"{safety('✓????')} · the program of S3 has reported no log entry"


def test_a_server_without_reports_counts_after_it_has_crashed():
    silent = f"3={variant('HidesItsLosses')}"
    verdict = last_line(kv_raft(), f"{WORK}kill 3\n", "--program", silent)
    assert verdict.endswith("safety not checked: the program of S3 reports no state")


@pytest.mark.parametrize(
    ("script", "mark"), [(WORK, "✓ linearizability"), (IDLE, f"? linearizability ({NO_ANSWER})")]
)
def test_linearizability_needs_an_answer(script, mark):
    assert last_line(variant("HidesItsLosses"), script) == f"passed · {mark} · {NO_STATE}"


def test_a_run_says_that_a_first_report_with_entries_has_ended_the_check_of_answers():
    assert f"? linearizability ({UNKNOWN_WRITES})" in last_line(variant("ReportsFirstEntry"), WORK)


def test_a_stage_says_so_too_and_still_passes(monkeypatch):
    first_scenario, *_ = STAGES["replication"]
    monkeypatch.setitem(STAGES, "replication", (first_scenario,))
    result = raftviz(variant("ReportsFirstEntry"), "check", "replication", "--jobs=1", "--json")
    doubt = f"linearizability ({UNKNOWN_WRITES})"
    assert f"replication         passed  ? {doubt}\n" in result.stderr
    report = json.loads(result.stdout)
    assert (result.exit_code, report["passed"]) == (0, True)
    assert report["stages"][0]["runs"][0]["unchecked"] == [doubt]


def test_a_stage_says_that_a_limit_has_ended_the_check_of_answers():
    with patch.object(linearizability, "MAX_KEPT", 1):
        result = CliRunner().invoke(main, ["check", "replication", "--jobs=1"])
    line = f"replication         passed  ? linearizability ({OVER_LIMIT})\n"
    assert (result.exit_code, result.stdout) == (0, line)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("program", "flags", "unchecked"),
    [
        (variant("ReportsNoLog"), [], "the safety of logs (the program has reported no log entry)"),
        (variant("ReportsFirstEntry"), [], f"linearizability ({UNKNOWN_WRITES})"),
        (ELECTION, ["--safety-only"], f"linearizability ({NO_ANSWER})"),
    ],
    ids=["no log", "first entry", "no answer"],
)
def test_seeds_list_what_they_have_not_checked(program, flags, unchecked, monkeypatch):
    monkeypatch.setattr("raftviz.seeds.run.EPISODES_PER_RUN", 1)
    result = raftviz(program, "seeds", "1", "--jobs=1", "--json", *flags)
    assert result.exit_code == 0
    assert result.stderr.splitlines()[-1].startswith("all seeds passed; not checked: ")
    assert result.stderr.endswith(f"{unchecked}\n")
    assert json.loads(result.stdout)["unchecked"][-1] == unchecked


@pytest.mark.thorough
def test_a_lab_that_fails_after_the_seeds_have_passed_changes_no_status():
    with patch("raftviz.cli.seed_search.unchecked.play", side_effect=LabError("no lab")):
        result = raftviz(kv_raft(), "seeds", "1", "--jobs=1", "--safety-only")
    assert result.exit_code == 0
    assert "whether the program reports its state (no lab)" in result.stderr.splitlines()[-1]


@pytest.mark.thorough
def test_seeds_without_a_leader_or_an_answer_say_that_nothing_was_checked(tmp_path):
    (tmp_path / "idle.py").write_text(
        f"import sys\nsys.path.insert(0, {str(FOLDER)!r})\nfrom kv_raft import Raft\n"
        "class Idle(Raft):\n    def start_election(self): pass\nIdle().run()\n"
    )
    idle = python_program(tmp_path / "idle.py")
    result = raftviz(idle, "seeds", "1", "--jobs=1", "--safety-only")
    assert (result.exit_code, result.stderr.splitlines()[-1]) == (3, NOTHING_CHECKED)


def test_a_comparison_does_not_vouch_for_unreported_logs():
    last_line(variant("ReportsNoLog"), WORK, "--record", "run.raftviz")
    result = CliRunner().invoke(main, ["compare", "run.raftviz", "run.raftviz"])
    assert result.exit_code == 0
    assert re.search(r"committed writes lost +unknown +unknown\n", result.stdout)
    assert re.search(r"invariants violated +\? not all checked ", result.stdout)
