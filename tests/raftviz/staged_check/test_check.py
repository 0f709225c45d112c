"""``raftviz check`` passes correct servers, and explains the first failure of others."""

import json
import re
import shlex
import sys
from unittest.mock import patch

import pytest
from click.testing import CliRunner

from raft.system.shell import quote_path
from raftviz import scenarios
from raftviz.cli.main import main
from raftviz.cli.seed_search.output import NOT_DETERMINISTIC
from raftviz.commands.scripts import Expect
from raftviz.lab.backends import process
from raftviz.script.loader import load_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.seeds.blocks.layout import SCREEN_ROWS, height
from raftviz.seeds.run import play
from raftviz.staged_check.course import STAGES, Need
from tests.programs import ELECTION, FOLDER, kv_raft, python_program
from tests.support import sample

LISTED = [scenario for stage in STAGES.values() for scenario in stage]
PLAYED = [*LISTED, *(scenario.substitute for scenario in LISTED if scenario.substitute)]
SCENARIOS = [scenario.name for scenario in PLAYED]
NO_ROLES = "does not report its role and term (level 2; in a kit, set `role` and `term`)"
ALL_PASSED = [f"{name:<18}  passed" for name in STAGES]
NO_SNAPSHOTS = "snapshots           not applicable: the program reports no snapshots"


def check(program, *arguments, jobs=1):
    """By default, check in this process: workers see no patches, and fork no programs."""
    flags = ["--program", f"all={program}", "--maelstrom"] if program else []
    flags += ["--jobs", str(jobs)]
    return CliRunner().invoke(main, ["check", *flags, *arguments], catch_exceptions=False)


def judge(program, *arguments):
    """Check a program without the two runs that only decide whether to warn of nondeterminism."""
    with patch("raftviz.staged_check.run.is_deterministic", return_value=True):
        return check(program, *arguments)


def variant(names):
    return python_program(FOLDER / "variants.py", *names.split())


def changed(folder, method):
    """Return the command of a correct server in which one method is replaced."""
    (folder / "bad.py").write_text(
        f"import sys\nsys.path.insert(0, {str(FOLDER)!r})\nfrom kv_raft import Raft\n"
        f"class Bad(Raft):\n    def {method}\nBad().run()\n"
    )
    return python_program(folder / "bad.py")


def is_demand(line):
    return isinstance(line.command, Expect) and not line.command.is_set_up


def test_the_stages_play_exactly_the_scenarios_that_are_not_listed():
    assert sorted([*SCENARIOS, *scenarios.names()]) == sorted(scenarios.all_names())


def test_the_scenarios_that_use_timeout_need_it():
    for scenario in PLAYED:
        uses_it = "\ntimeout " in load_script(scenario.name, {}).text
        assert uses_it == (Need.TIMEOUT in scenario.needs), scenario.name


@pytest.mark.parametrize("name", SCENARIOS)
def test_every_expectation_has_a_comment_that_says_what_must_happen(name):
    script = load_script(name, {})
    walkthrough = parse_walkthrough(script.text, script.lines)
    assert walkthrough.title == scenarios.title(name)
    assert walkthrough.problems == ()
    for scene in walkthrough.scenes:
        if any(is_demand(line) for line in scene.lines):
            assert " must " in scene.caption or " may " in scene.caption


@pytest.mark.thorough
def test_the_built_in_servers_pass_every_stage():
    result = check(None)
    assert (result.exit_code, result.stdout.splitlines()) == (0, ALL_PASSED)
    assert "checks the built-in servers" in result.stderr
    assert "not checked" not in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize("flags", [[], ["pre_vote", "check_quorum"], ["one_entry"]])
@pytest.mark.parametrize("name", SCENARIOS)
def test_no_seed_or_setting_fails_the_built_in_servers(name, flags):
    for seed in sample.seeds(range(1, 11), one_in=3):
        script = load_script(name, {"in_process": True, "seed": seed, **dict.fromkeys(flags, True)})
        failure = play(script.options, script.lines).failure
        set_ups = {line.text for line in script.lines if line.condition and not is_demand(line)}
        assert failure is None or failure.what in set_ups, f"seed {seed}: {failure}"


@pytest.mark.slow
def test_a_program_that_speaks_capn_proto_passes_every_stage():
    result = check(None, "--program", f"all={quote_path(sys.executable)} -m raft serve")
    assert (result.exit_code, result.stdout.splitlines()) == (0, ALL_PASSED)


@pytest.mark.slow
@pytest.mark.parametrize(
    "names",
    [
        "Forwards WithoutNoOp",
        "Polls OneEntry",
        "CommitIndexFalls",
        "LeaderSavesLate",
        "ClearsVoteInMemory",
        "Slow",
        "Slow Polls",
        "UniqueTerms",
    ],
)
def test_correct_variants_of_raft_pass_every_stage(names):
    result = check(variant(names))
    assert (result.exit_code, result.stdout.splitlines()) == (0, [*ALL_PASSED[:-1], NO_SNAPSHOTS])


@pytest.mark.thorough
def test_a_program_with_nothing_but_elections_passes_the_first_stage(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "check").mkdir()
    (tmp_path / "check/election").write_text("expect false")  # no file replaces a scenario
    result = check(ELECTION, "election")
    assert (result.exit_code, result.stdout) == (0, "election            passed\n")
    others = "replication, partitions, persistence, figure-8, unreliable-network, snapshots"
    assert result.stderr == f"not checked: {others} (not named)\n"


@pytest.mark.thorough
@pytest.mark.parametrize(("bug", "verdict"), [("", "passed"), ("SendsOneHeartbeat", "FAILED")])
def test_elections_are_judged_if_each_server_has_its_own_terms(bug, verdict):
    result = judge(variant(f"UniqueTerms {bug}"), "election")
    assert result.stdout.split()[:2] == ["election", verdict]
    assert ("The term must stop rising" in result.stdout) == bool(bug)


@pytest.mark.thorough
def test_a_program_that_is_not_deterministic_is_warned(tmp_path):
    ignores_its_seed = "start(self): __import__('random').seed(); super().start()"
    assert NOT_DETERMINISTIC in check(changed(tmp_path, ignores_its_seed), "election").stderr


@pytest.mark.thorough
def test_an_unmet_expectation_is_explained_by_its_comment_and_the_last_answer():
    result = judge(variant("ServesNoWrites DelaysErrors Slow"), "persistence")
    assert result.exit_code == 1
    assert result.stdout.splitlines()[:4] == [
        "persistence         FAILED   an unmet expectation, in check/persistence",
        "",
        "error in check/persistence: Three connected servers must answer a write.",
        '  line 6: expect last.outcome == "ok" within 30s',
    ]
    assert "has no method on_write" in result.stdout


@pytest.mark.thorough
@pytest.mark.parametrize(
    "program", [kv_raft("figure-8"), variant("CountsOldEntries")], ids=["without", "with"]
)
def test_figure_8_is_caught_with_or_without_a_no_op_and_its_command_repeats_it(program):
    result = judge(program, "figure-8", "--json")
    report = json.loads(result.stdout)
    ((run,),) = (stage["runs"] for stage in report["stages"])
    assert (result.exit_code, report["passed"], run["reason"]) == (1, False, "Commit in Own Term")
    assert "raftviz lesson figure-8" in result.stderr
    _, _, *words = shlex.split(run["command"])
    words.remove("--to-failure")
    again = CliRunner().invoke(main, ["run", *words])
    assert all(line in again.output for line in (run["text"], *run["proof"]))
    assert not any("│" in line for line in run["proof"])


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("program", "reason"),
    [
        (kv_raft(level=1), NO_ROLES),
        (kv_raft(level=2), "does not run in lockstep (level 3)"),
        (variant("ReportsOnlyRole"), NO_ROLES),
    ],
    ids=["level-1", "level-2", "role-only"],
)
def test_a_skipped_stage_is_not_passed(program, reason):
    result = judge(program, "figure-8")
    assert result.stdout == f"figure-8            skipped  the program {reason}\n"
    assert result.exit_code == 3


@pytest.mark.thorough
def test_a_stage_that_needs_timeout_is_not_passed_by_ignoring_it():
    result = judge(variant("IgnoresTimeout"), "election")
    assert (result.exit_code, result.stdout.split()[:2]) == (3, ["election", "skipped"])
    assert "timeout" in result.stdout
    assert result.stderr.startswith("not checked: election (skipped in part); replication, ")


@pytest.mark.thorough
def test_errors_in_place_of_lost_values_do_not_pass_persistence():
    result = judge(variant("HidesItsLosses DelaysErrors Slow"), "persistence")
    assert result.exit_code == 1
    assert "answer a read with the value that was last written" in result.stdout
    assert "the last operation that ended, get 1" in result.stdout


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("bug", "name", "text"),
    [
        ("leader-does-not-persist", "Stable Storage", "which it committed as leader"),
        ("resets-vote", "One Vote a Term", "forgot its vote"),
        ("changes-entries", "Log Matching", ' to {"done":true,'),
    ],
)
def test_a_verdict_names_the_mistake(bug, name, text):
    result = judge(kv_raft(bug), "persistence")
    assert f"FAILED   {name}" in result.stdout
    assert text in result.stdout
    assert height(result.output.splitlines()) <= SCREEN_ROWS


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("KeepsMatchIndex", "Majority of Copies, in check/second-term"),
        ("NoTimerAfterStepDown", "an unmet expectation, in check/deposed-leader"),
    ],
)
def test_a_former_leader_that_does_not_reset_its_state_fails(name, reason):
    assert f"FAILED   {reason}" in judge(variant(f"{name} DelaysErrors Slow"), "partitions").stdout


@pytest.mark.thorough
@pytest.mark.parametrize("name", ["LeaderSavesLate", "ClearsVoteInMemory"])
def test_a_program_need_not_save_what_no_server_relies_on(name):
    assert judge(variant(name), "persistence").stdout == "persistence         passed\n"


@pytest.mark.slow
def test_a_program_of_level_1_is_judged_by_its_answers():
    correct = check(kv_raft(level=1), "replication", "partitions", "--json")
    assert [stage["status"] for stage in json.loads(correct.stdout)["stages"]] == [
        "passed",
        "skipped",
    ]
    forgetful = check(kv_raft("log-not-persisted", level=1), "persistence")
    assert "FAILED   Linearizability" in forgetful.stdout
    assert "restarted after the write that is missing" in forgetful.stdout


def test_a_fault_of_the_lab_fails_no_program(monkeypatch):
    def refuse(*_):
        raise OSError("no space left")

    monkeypatch.setattr("raftviz.lab.maelstrom.probe.RunDirectory", refuse)
    result = check(kv_raft(), "election")
    assert result.exit_code == 3
    assert "skipped  raftviz itself has failed, not your program: no space left" in result.stdout


@pytest.mark.thorough
def test_a_warning_is_opened_only_by_a_command_that_stops_at_it(tmp_path):
    warn = "self.send('lab', 'warning', kind='{0}', text='is {0}')".format
    method = f"become_leader(self): super().become_leader(); {warn('early')}; {warn('late')}"
    _, early, late = judge(changed(tmp_path, method), "election").stderr.split("warning in")
    assert "from its start" in early
    assert "raftviz play check/election --seed 1" in early
    assert "raftviz play check/election --to-failure --seed 1" in late


@pytest.mark.thorough
def test_a_program_that_cannot_start_fails_every_stage_with_its_error(tmp_path):
    (tmp_path / "broken.py").write_text("1 / 0")
    result = check(python_program(tmp_path / "broken.py"), "--json")
    stages = json.loads(result.stdout)["stages"]
    assert result.exit_code == 1
    assert [(stage["name"], stage["status"]) for stage in stages] == [(n, "failed") for n in STAGES]
    assert "FAILED   a server that does not start," in result.stderr
    assert result.stderr.count("S1 did not start") == 1
    assert "ZeroDivisionError" in stages[0]["runs"][0]["text"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("handler", "kind", "shown"),
    [
        ("raise KeyError('term')", "an uncaught exception", "--> bad.py:5  def on_request_vote"),
        ("self._outbox.append(b'oops\\n')", "S. was terminated", "oops"),
        (
            "__import__('os').write(2, b'is stuck: at 7'); exit(113)",
            "S. is stuck",
            " is stuck: at 7",
        ),
    ],
)
def test_a_program_that_crashes_or_prints_garbage_fails_with_its_line(
    tmp_path, handler, kind, shown
):
    result = check(changed(tmp_path, f"on_request_vote(self, msg): {handler}"), "election")
    assert result.exit_code == 1
    assert re.search(f"FAILED   {kind},", result.stdout)
    assert shown in result.stdout
    assert height(result.output.splitlines()) <= SCREEN_ROWS


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("method", "fact"),
    [
        ("reset_election_timer(self): pass", "commit index 0, reports no timer"),
        ("cancel_timer(self, name): pass", "went from leader straight to candidate"),
    ],
)
def test_an_unmet_expectation_shows_the_facts_that_lead_to_its_cause(tmp_path, method, fact):
    result = judge(changed(tmp_path, method), "election")
    assert "FAILED   an unmet expectation" in result.stdout
    assert fact in result.stdout
    assert height(result.output.splitlines()) <= SCREEN_ROWS


@pytest.mark.thorough
def test_a_program_that_hangs_in_any_election_is_not_awaited_in_every_stage(tmp_path, monkeypatch):
    monkeypatch.setattr(process, "HANG_SECONDS", 1.0)
    result = check(changed(tmp_path, "become_leader(self): __import__('time').sleep(1000)"))
    statuses = [line.split()[1] for line in result.stdout.splitlines()[: len(STAGES)]]
    assert (result.exit_code, statuses) == (1, ["FAILED"] + ["skipped"] * (len(STAGES) - 1))
    assert "FAILED   a server that hangs," in result.stdout
    assert "not run, because the program hangs" in result.stdout


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (["check", "voting"], "'voting' is not one of 'election', "),
        (["check", "--maelstrom"], "--maelstrom requires --program"),
        (["check", "--program", "4=./raft"], "check needs --program all=COMMAND"),
        (["--servers", "3", "check"], "check takes no servers"),
    ],
)
def test_unusable_arguments_run_nothing(arguments, error):
    result = CliRunner().invoke(main, arguments)
    assert (result.exit_code, result.stdout) == (2, "")
    assert error in result.stderr
