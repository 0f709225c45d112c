"""``raftviz seeds --program``: its plans, its verdicts, its report and its clean-up."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import psutil
import pytest
from click.testing import CliRunner

from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.cli.seed_search.job import OWN_TIMEOUTS
from raftviz.cli.seed_search.output import NOT_DETERMINISTIC, NOT_REPEATED
from raftviz.cli.seed_search.run import NO_LEADER
from raftviz.diagnosis.liveness_bugs.watch import PUT_SUCCEEDS
from raftviz.model.events import Program
from raftviz.script.parser import read_script
from raftviz.script.runner import SERVER_EXITED, Failure
from raftviz.seeds import shrink as shrinking
from raftviz.seeds.blocks.layout import SCREEN_ROWS, height
from raftviz.seeds.program_plan import TimedStep
from raftviz.seeds.run import NO_RECOVERY, SeedJob, SeedResult, run, serves
from raftviz.seeds.workload import CAS, EXTRAS
from tests.programs import ELECTION, FOLDER, kv_raft, python_program
from tests.raftviz.tui.harness import WIDE
from tests.raftviz.tui.output.test_terminal import Terminal
from tests.support import sample
from tests.support.cases import slow
from tests.support.deadline import DEADLINE
from tests.support.systems import needs_zygote

pytestmark = pytest.mark.usefixtures("forked_programs")

BIN = Path(sys.executable).parent


@pytest.fixture(autouse=True)
def _own_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def one_episode(monkeypatch):
    """Shorten each seed's run, for a test of the warnings around the search."""
    monkeypatch.setattr("raftviz.seeds.run.EPISODES_PER_RUN", 1)


def job(program, **settings):
    programs = Trusted((Program(0, program),))
    return SeedJob(settings={"programs": programs, "maelstrom": True, **settings})


def seeds(program, *arguments):
    flags = ["--maelstrom", "--program", f"all={program}"]
    return CliRunner().invoke(main, ["seeds", "--jobs", "1", *arguments, *flags])


def search(program, *arguments):
    """Run seeds without the two runs that only decide whether to warn of nondeterminism."""
    with patch("raftviz.seeds.run.is_deterministic", return_value=True):
        return seeds(program, *arguments)


def variant(body):
    """Return the command line of the correct Raft with some methods replaced."""
    path = Path("my raft.py").absolute()
    imports = f"import os, random, sys\nsys.path[0] = {str(FOLDER)!r}\nfrom kv_raft import Raft"
    path.write_text(f"{imports}\nclass Variant(Raft):{body}\nVariant().run()\n")
    return python_program(path)


CRASHES = """
    def become_leader(self):
        print("my own print")
        raise KeyError("no such peer")
"""
FORWARDS = """
    appends_no_op = False
    def submit(self, request):
        if self.role == "leader":
            super().submit(request)
        elif self.leader:
            self.forward(request, self.leader)
    def _state_changes(self):
        return {}
"""
NATIVE_HANGS = """
import runpy, sys, time
from raft.core.core import Core
Core.campaign = lambda *arguments: time.sleep(600)
sys.argv.insert(1, "serve")
runpy.run_module("raft", run_name="__main__")
"""
IS_SLOW = """
    def start(self):
        self.election_timeout, self.heartbeat_interval = (2, 4), 1
        super().start()
    def _dispatch(self, msg):
        if msg["type"] != "timeout":
            super()._dispatch(msg)
"""


@pytest.mark.processes
@pytest.mark.thorough
@pytest.mark.parametrize("servers", [1, 2, 3, slow(4), slow(5)])
def test_the_recorded_plan_repeats_the_run_and_names_no_program(servers):
    driven = job(kv_raft(), servers=servers).run(1)
    assert driven.failure is None
    assert run(driven.plan) == driven
    assert "server.py" not in driven.plan.scenario("nothing")


def test_some_seeds_have_four_or_five_servers_unless_the_command_line_decides():
    def sizes(job):
        return [job.plan(seed).options.servers for seed in range(3, 7)]

    assert sizes(job("./my-raft")) == [3, 5, 3, 4]
    assert sizes(job("./my-raft", servers=3)) == [3, 3, 3, 3]
    one_each = Trusted(tuple(Program(server, "./my-raft") for server in (1, 2, 3)))
    assert sizes(job("unused", programs=one_each)) == [3, 3, 3, 3]


def test_two_seeds_of_three_ask_for_snapshots_unless_the_command_line_decides():
    def intervals(job):
        return [job.plan(seed).options.snapshot_entries for seed in range(1, 4)]

    assert intervals(job("./my-raft")) == [2, 5, 10_000]
    assert intervals(job("./my-raft", snapshot_entries=0)) == [0, 0, 0]


@pytest.mark.processes
@pytest.mark.thorough
def test_a_correct_program_passes():
    result = seeds(kv_raft(), "1")
    assert (result.exit_code, result.stdout) == (0, "")
    assert re.fullmatch(
        r"1 seed, .* [1-9]\d+ of \d+ operations answered\nfaults: .*\nplan version: 8\n"
        r"all seeds passed .*\n",
        result.stderr,
    )
    assert list(Path().iterdir()) == []


@pytest.mark.processes
@pytest.mark.parametrize("count", [pytest.param(2, marks=pytest.mark.thorough), slow(100)])
@pytest.mark.parametrize("body", [FORWARDS, IS_SLOW], ids=["forwards-silently", "slow"])
def test_the_checks_are_fair_to_other_correct_designs(body, count):
    chosen = sample.seeds(range(1, count + 1), one_in=20)
    result = search(variant(body), f"{chosen[0]}..{chosen[-1]}")
    assert result.exit_code == 0, result.output
    assert ("ignores `timeout`" in result.stderr) == (body == IS_SLOW)
    assert (OWN_TIMEOUTS in result.stderr) == (body == IS_SLOW)


@pytest.mark.thorough
@pytest.mark.processes
def test_operations_that_a_program_does_not_implement_are_left_out():
    knows_only_integers = """
    def on_cas(self, msg):
        raise NotImplementedError
    def on_write(self, msg):
        msg["value"] = msg["value"] or 0
        self.submit(msg)
"""
    result = search(variant(knows_only_integers), "1", "--json")
    assert result.exit_code == 0, result.output
    assert all(f"`{operation}` did not work" in result.stderr for operation in EXTRAS)
    assert json.loads(result.stdout)["left_out"] == list(EXTRAS)


REDIRECTS_NO_CLIENT = """
    def submit(self, request):
        if self.role == "leader":
            super().submit(request)
        else:
            self.reply(request, "error")
"""
IGNORES_CAS = """
    def on_cas(self, msg):
        self.reply(msg, "error", code=10)
"""
REFUSES_WRITES = """
    def on_write(self, msg):
        self.reply(msg, "error", code=14)
"""


@pytest.mark.processes
@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("body", "lacking"),
    [(REDIRECTS_NO_CLIENT, []), (REDIRECTS_NO_CLIENT + IGNORES_CAS, [CAS]), (REFUSES_WRITES, [])],
    ids=["no redirection", "no redirection and no cas", "no put succeeds"],
)
def test_an_operation_is_left_out_only_if_it_fails_where_a_put_succeeds(body, lacking):
    options = job(variant(body)).plan(1).options
    assert [extra for extra in EXTRAS if not serves(options, extra)] == lacking


@pytest.mark.thorough
@pytest.mark.processes
def test_json_holds_the_failure_and_its_saved_script():
    result = seeds(variant(CRASHES), "1", "--json", "--safety-only")
    report = json.loads(result.stdout)
    assert (result.exit_code, report["passed"], report["status"]) == (1, False, "failed")
    failure = report["failure"]
    assert (failure["seed"], failure["reason"]) == (1, SERVER_EXITED)
    assert Path(failure["file"]).read_text() == failure["script"]
    assert f"seed 1 (plan version {report['plan_version']})" in failure["script"]


@pytest.mark.thorough
@pytest.mark.processes
@pytest.mark.parametrize("jobs", ["1", slow("2")])
def test_the_time_limit_gives_no_verdict_and_leaves_no_process(jobs):
    marker = str(Path.cwd())
    flags = ["--jobs", jobs, "--maelstrom", "--program", f"all={variant(' pass')}"]
    command = [BIN / "raftviz", "seeds", "1..9999", "--json", "--time-limit", "3", *flags]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (result.returncode, json.loads(result.stdout)["status"]) == (3, "incomplete")
    assert result.stderr.endswith("stopped at the time limit of 3 s\n")
    left = [p for p in psutil.process_iter(["cmdline"]) if marker in str(p.info["cmdline"])]
    assert psutil.wait_procs(left, timeout=DEADLINE)[1] == []


@pytest.mark.thorough
@pytest.mark.processes
def test_a_violation_is_shrunk_and_its_scenario_repeats_it():
    program = kv_raft("vote-not-persisted")
    found = search(program, "1..20", "--jobs", "2", "--delay", "5ms")
    assert found.exit_code == 1
    seed = re.search(r"seed (\d+): Stable Storage is violated.*\n  │ ", found.stderr)[1]
    assert search(program, "1..20", "--delay", "5ms").stdout == found.stdout
    assert "raftviz lesson stable-storage\n" in found.stderr
    assert f"raftviz seeds {seed}..20 --delay 5ms --program " in found.stderr
    assert len(read_script(found.stdout.encode(), 3)) <= 8
    flags = ["--maelstrom", "--program", f"all={program}"]
    again = CliRunner().invoke(main, ["run", f"seed-{seed}.txt", *flags])
    assert again.exit_code == 1
    assert "Stable Storage is violated" in again.stdout
    assert again.stderr == ""
    built_in = CliRunner().invoke(main, ["run", "--in-process", f"seed-{seed}.txt"])
    assert "without --program or --go-lab, it tests the built-in servers" in built_in.stderr


@pytest.mark.thorough
@pytest.mark.processes
@pytest.mark.skipif(shutil.which("tmux") is None, reason="there is no tmux")
def test_a_crash_is_reported_and_the_printed_command_opens_it():
    report = seeds(variant(CRASHES), "1").stderr
    assert re.search(r"seed 1: S\d has an uncaught exception: KeyError", report)
    assert '--> my raft.py:7  raise KeyError("no such peer")' in report
    assert "prints: my own print" in report
    assert "arrived: " in report
    assert "Traceback" not in report
    assert "Traceback" in Path("seed-1.log").read_text()
    assert height(report.splitlines()) <= SCREEN_ROWS
    moment = re.search(r"to open it at (\S+ s)", report)[1]
    command = re.search(r"(raftviz play .*)", report)[1]
    explorer = f"{shlex.quote(str(BIN))}/{command}; sleep 600"
    with closing(Terminal(WIDE, command=explorer)) as terminal:
        screen = terminal.until(lambda s: "▌ S" in s and re.search(rf"{moment} +frozen", s))
        assert "2 of 3 up" in screen
        terminal.press(":", "find my own", "Enter")
        terminal.until(lambda screen: "my own print" in screen)
        terminal.press(",")
        terminal.until(lambda screen: "THE PAST" in screen)


@pytest.mark.processes
def test_a_crash_during_a_restart_is_a_failure():
    cannot_load_its_log = """
    def start(self):
        super().start()
        assert not self.log, "a saved log"
"""
    result = job(variant(cannot_load_its_log)).run(1)
    assert result.failure.what == SERVER_EXITED
    assert result.failure.proof[-1].endswith("AssertionError: a saved log")


@pytest.mark.slow
@pytest.mark.processes
@pytest.mark.parametrize("maelstrom", [True, False])
def test_a_hang_is_a_failure(maelstrom):
    if maelstrom:
        program = variant("\n    def become_leader(self):\n        while True: pass")
    else:
        Path("hangs.py").write_text(NATIVE_HANGS)
        program = python_program("hangs.py")
    assert re.search(r"S\d .* 10 s", job(program, maelstrom=maelstrom).run(1).failure.text)


@pytest.mark.thorough
@pytest.mark.processes
def test_a_failure_that_does_not_repeat_is_blamed_on_the_program():
    first_long_run_fails = """
    def become_leader(self):
        if self.term > 3 and not os.path.exists("ran"):
            os.mkdir("ran")
            os.write(self._output.fileno(), b"debugging\\n")
        super().become_leader()
"""
    result = seeds(variant(first_long_run_fails), "1")
    assert result.exit_code == 1
    assert re.search(r"seed 1: S\d was terminated: .*debugging", result.stderr)
    assert NOT_REPEATED.replace("\n", " ") in result.stderr
    assert (result.stdout, list(Path().glob("seed*"))) == ("", [])


@pytest.mark.thorough
@pytest.mark.processes
def test_a_program_that_is_not_deterministic_is_warned_before_the_search(one_episode):
    ignores_its_seed = """
    def start(self):
        random.seed()
        super().start()
"""
    result = seeds(variant(ignores_its_seed), "1", "--safety-only")
    assert result.stderr.startswith(NOT_DETERMINISTIC)


NO_DISK = """
    def load(self, name, default=None):
        return default"""
SNAPSHOT_STUB = """
    def reply(self, *arguments, **fields):
        super().reply(*arguments, **fields)
        if 0 < self.snapshot_entries <= self.last_applied:
            raise NotImplementedError"""


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("body", "part", "failure"),
    [
        (NO_DISK, "restarts", "Stable Storage"),
        (SNAPSHOT_STUB, "snapshots", "NotImplementedError"),
    ],
)
def test_a_part_that_is_not_begun_fails_only_after_the_earlier_parts_have_passed(
    body, part, failure, monkeypatch
):
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    result = search(variant(body), "1..2")
    assert result.exit_code == 1
    _, _, later = result.stderr.partition(f"2 seeds passed without {part}")
    assert failure in later, result.stderr


@pytest.mark.thorough
@pytest.mark.processes
def test_a_setting_that_the_program_never_gets_is_warned_of(one_episode):
    result = search(kv_raft(), "1", "--pre-vote", "--safety-only")
    assert "--pre-vote has no effect" in result.stderr


@pytest.mark.thorough
@pytest.mark.processes
def test_a_search_that_could_check_nothing_does_not_pass(one_episode):
    silent = "\n    def _state_changes(self): return {}"
    result = search(variant(silent), "1", "--safety-only")
    assert (result.exit_code, NO_LEADER in result.stderr) == (0, True)
    result = search(variant("\n    def start_election(self): pass"), "1", "--safety-only")
    assert (result.exit_code, NO_LEADER in result.stderr) == (3, True)


@pytest.mark.thorough
@pytest.mark.processes
def test_a_program_that_serves_no_clients_passes_only_the_safety_checks():
    failed = run(replace(job(ELECTION).plan(1), episodes=0, recovery_timeouts=3))
    assert failed.failure.what == NO_RECOVERY
    assert PUT_SUCCEEDS in failed.unmet
    assert search(ELECTION, "1", "--safety-only").exit_code == 0


@pytest.mark.parametrize(("servers", "is_checked"), [(1, False), (2, True)])
def test_only_a_leader_with_followers_must_show_that_it_keeps_its_term(servers, is_checked):
    plan = replace(job(ELECTION).plan(1), elects=True)
    plan = replace(plan, options=replace(plan.options, servers=servers))
    assert any("tenure" in command for command in plan.commands()) == is_checked


def test_short_election_timeouts_leave_a_client_the_time_for_two_operations():
    settings = {**job(ELECTION).settings, "election_timeout": (0.01, 0.02), "heartbeat": 0.002}
    commands = SeedJob(settings=settings).plan(1).commands()
    assert f"expect {PUT_SUCCEEDS} within 10s" in commands


@pytest.mark.processes
def test_a_program_without_lockstep_is_told_what_it_needs():
    result = seeds(kv_raft(level=2))
    assert result.exit_code == 2
    assert "answer each tick with idle" in result.stderr


@pytest.mark.thorough
def test_shrinking_ends_in_time_although_every_run_hangs(monkeypatch):
    clock = []

    def hangs(plan):
        clock.append(10)
        failure = Failure("a hang", "", plan.end / 1000)
        return SeedResult(plan, failure, 1, 0, 0, 0, frozenset(), {})

    monkeypatch.setattr(shrinking.time, "monotonic", lambda: sum(clock))
    steps = tuple(TimedStep(time, "timeout 1", time // 100) for time in range(0, 600, 10))
    repeated = hangs(replace(job("./my-raft").plan(1), steps=steps, end=600, episodes=0))
    smallest = shrinking.shrink(repeated, hangs)
    assert sum(clock) < 60
    assert len(smallest.plan.steps) < len(repeated.plan.steps) / 3


@pytest.mark.thorough
@pytest.mark.processes
@pytest.mark.parametrize(
    ("jobs", "method", "term"),
    [
        pytest.param("1", "fork", 1, marks=needs_zygote),
        pytest.param("1", "fork", 3, marks=needs_zygote),
        ("2", "spawn", 3),
    ],
    ids=["before-the-search", "in-the-search", "in-workers"],
)
def test_ctrl_c_leaves_no_process_and_no_directory(jobs, method, term, tmp_path_factory):
    folder = tmp_path_factory.mktemp("labs")
    environment = {**os.environ, "TMPDIR": str(folder), "RAFTVIZ_START_METHOD": method}
    marks_its_election = f"""
    def become_leader(self):
        if self.term >= {term}:
            open("elected", "w").close()
        super().become_leader()
"""
    flags = ["--jobs", jobs, "--maelstrom", "--program", f"all={variant(marks_its_election)}"]
    command = [BIN / "raftviz", "seeds", "--safety-only", *flags]  # which needs fewer probes
    with subprocess.Popen(command, env=environment, stderr=subprocess.PIPE, text=True) as search:
        while not Path("elected").exists() and search.poll() is None:
            time.sleep(0.01)
        children = psutil.Process(search.pid).children(recursive=True)
        search.send_signal(signal.SIGINT)
        output = search.communicate()[1]
    assert search.returncode == 130
    assert "interrupted: seeds " in output
    assert "Traceback" not in output
    assert psutil.wait_procs(children, timeout=DEADLINE)[1] == []
    assert list(folder.iterdir()) == []
