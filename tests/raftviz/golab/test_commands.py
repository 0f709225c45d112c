"""``--go-lab`` in each command that runs programs: timeouts, unfinished parts and repeated runs."""

import asyncio
import math
from unittest.mock import patch

import pytest

from raft.system.children.streams import DirectReader
from raftviz.api.client import LabClient
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lab.maelstrom.adapter import Adapter
from raftviz.lab.maelstrom.process import MaelstromProcess
from raftviz.seeds.blocks.layout import SCREEN_ROWS, height
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings, passes
from tests.raftviz.tui.harness import explorer, show, text_of
from tests.support.deadline import DEADLINE

pytestmark = pytest.mark.thorough

FAULTS = """
    wait leader != 0
    preempt leader 80ms
    loss all 20%
    wait 200ms
    kill leader
    wait leader != 0
    restart all
    wait 1s
"""


def test_a_seed_repeats_exactly_even_with_a_print_that_ranges_over_a_map(lab):
    def messages(result):
        return [(record["time"], record["event"]) for record in result.of_type("MessageSent")]

    option = lab()
    first, again, other = (passes(option, FAULTS, seed=seed) for seed in (1, 1, 2))
    assert first.events == again.events
    assert first.of_type("RoleChanged") != other.of_type("RoleChanged")

    printing = passes(lab("prints"), FAULTS)
    assert "key 3" in printing.printed()
    assert len(messages(first)) > 20
    assert messages(printing) == messages(first)


@pytest.mark.parametrize("variant", ["spins-on-lock", "spins-on-gosched"])
def test_time_passes_despite_a_busy_loop(variant, lab):
    passes(lab(variant), "wait 50ms\ntimeout 1\nexpect leader == 1 within 100ms")


def timing(result):
    started = result.of_type("LabStarted")[0]["event"]
    names = "election_timeout_min", "election_timeout_max", "heartbeat_interval"
    return [started[name] for name in names]


def test_the_timeouts_are_measured_unless_they_are_stated(lab):
    option = lab("slow")
    low, high, heartbeat = timing(passes(option, "wait 1ms"))
    assert 1.2 <= low < 1.4
    assert 1.8 < high <= 2.0
    assert heartbeat == 0.4
    assert timing(passes(option, "wait 1ms", "--election-timeout=3s..4s"))[:2] == [3, 4]


@pytest.mark.parametrize(
    ("variant", "working"), [("saves-nothing", "A"), ("", "AC"), ("dictator", "ABCD")]
)
def test_go_lab_lists_the_parts_that_work(variant, working, lab):
    rows = [text for subject, text in findings(lab(variant)).items() if subject.startswith("part")]
    parts = [part for part, text in zip("ABCD", rows, strict=True) if not text.startswith("no")]
    assert "".join(parts) == working


@pytest.mark.parametrize(("variant", "persists"), [("saves-nothing", False), ("", True)])
def test_seeds_leave_out_the_parts_that_are_missing(variant, persists, lab):
    result = raftviz("seeds", "1..2", "--jobs=1", lab(variant))
    assert result.exit_code == 0, result.stderr
    assert "(part B), so the seeds check only elections" in result.stderr
    assert ("(part C), so the seeds crash no server" in result.stderr) != persists
    (faults,) = (line for line in result.stderr.splitlines() if line.startswith("faults:"))
    assert ("kill" in faults) == persists
    last_line = result.stderr.splitlines()[-1]
    assert last_line.startswith("all seeds passed; not checked: the log (part B), ")
    assert ("(part C)" in last_line) != persists


@pytest.mark.parametrize(
    ("variant", "reason"),
    [
        ("sends-no-heartbeats", "without a heartbeat from the leader"),
        ("campaigns-once", "does not recover"),
        ("never-campaigns", "no leader was elected (part A)"),
    ],
)
def test_seeds_check_the_progress_of_part_a(variant, reason, lab, monkeypatch):
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    result = raftviz("seeds", "1", "--jobs=1", lab(variant))
    assert result.exit_code == 1, result.stderr
    assert reason in result.stderr
    assert height(result.stderr.splitlines()) <= SCREEN_ROWS
    assert "shrinking stopped at its limit of 0 runs" in result.stderr
    for advice in ("in a kit", "`cas", "--safety-only"):
        assert advice not in result.stderr


def test_seeds_check_a_part_b_that_appends_but_applies_nothing(lab, monkeypatch):
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    result = raftviz("seeds", "1", "--jobs=1", lab("dictator never-applies"))
    assert result.exit_code == 1, result.stderr
    assert "no put succeeds" in result.stderr


def test_a_panic_in_part_d_does_not_hide_the_earlier_parts(lab, monkeypatch):
    monkeypatch.setattr("raftviz.seeds.shrink.MAX_RUNS", 0)
    command = "seeds", "1", "--jobs=1", "--safety-only", lab("dictator panics-in-snapshot")
    result = raftviz(*command)
    assert result.exit_code == 1
    _, _, later = result.stderr.partition("1 seed passed without snapshots")
    assert "error in seed 1: S" in later, result.stderr

    result = raftviz(*command, "--snapshot-entries=0")
    assert result.exit_code == 0, result.stderr


def test_safety_only_checks_no_progress_and_says_so(lab):
    result = raftviz("seeds", "1", "--jobs=1", "--safety-only", lab("sends-no-heartbeats"))
    assert result.exit_code == 0, result.stderr
    assert "not checked: progress" in result.stderr.splitlines()[-1]


def test_check_passes_the_election_stage(lab):
    result = raftviz("check", "election", lab())
    assert (result.exit_code, result.stdout.split()) == (0, ["election", "passed"])


def test_check_tells_a_lab_without_elections_that_no_leader_was_elected(lab):
    result = raftviz("check", "election", lab("sleeper"))
    assert result.exit_code == 1
    assert "(part A): no server sent an RPC" in result.stdout.splitlines()[-1]
    assert result.stderr.splitlines()[-1].startswith("not checked: replication, ")


def test_check_skips_a_stage_in_the_terms_of_the_course(lab):
    result = raftviz("check", "snapshots", lab())
    assert "skipped  no snapshot was saved in the Persister (part D)" in result.stdout


def test_check_explains_a_failure_with_a_command_for_the_lab(lab):
    option = lab("panics")
    result = raftviz("check", "election", option)
    assert result.exit_code == 1
    assert option.replace("=", " ", 1) in result.output
    assert "--program" not in result.output


def test_a_recording_forks_only_with_the_lab_on_the_command_line(lab):
    option = lab()
    passes(option, "wait leader != 0\nkill leader\nwait 1s", "--record=run.raftviz")
    fork = "compare", "run.raftviz", "--if", "without kill leader"
    assert raftviz(*fork).exit_code == 2
    result = raftviz(*fork, option)
    assert result.exit_code == 1, result.output
    assert "kill" in result.stdout


def test_the_explorer_shows_the_lab(lab, monkeypatch):
    async def first_screen_with_a_leader(options):
        running = await LabClient.spawn(options)
        try:
            async with explorer(running) as pilot, asyncio.timeout(DEADLINE):
                assert (await running.command("advance 50ms")).ok
                while "LEADER" not in text_of(pilot):
                    await show(pilot)
                return text_of(pilot)
        finally:
            await running.close()

    opened = []
    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    monkeypatch.setattr("raftviz.tui.app.run", lambda options, *_, **__: opened.append(options))
    raftviz("--servers=3", "--rate=0", lab("dictator"))
    assert "term 7" in asyncio.run(first_screen_with_a_leader(*opened))


def test_polls_bypass_the_adapter_and_change_no_event(lab, monkeypatch):
    script = "wait 1s\npause 2\nclock 3 x2\nwait 1s\nresume 2\nkill leader\nwait 2s"
    option = lab("prints")
    with patch.object(Adapter, "handle", autospec=True, side_effect=Adapter.handle) as handle:
        quick = passes(option, script)
        quick_turns = handle.call_count
        handle.reset_mock()
        monkeypatch.setattr(MaelstromProcess, "_begin_poll", lambda *_: False)
        monkeypatch.setattr(MaelstromProcess, "_read_prompt_answer", lambda _: False)
        monkeypatch.setattr(Scheduler, "_run_quiet_turns", lambda *_: None)
        assert passes(option, script).events == quick.events
    assert quick_turns < handle.call_count


def test_no_answer_is_awaited_outside_the_event_loop_once_a_slice_is_over(lab, monkeypatch):
    run_instant = Scheduler._run_instant

    def run_late(scheduler):
        scheduler._slice_end = 0.0
        finished = run_instant(scheduler)
        scheduler._slice_end = math.inf  # so that time advances
        return finished

    monkeypatch.setattr(Scheduler, "_run_instant", run_late)
    monkeypatch.setattr(Scheduler, "_run_quiet_turns", lambda _: None)
    with patch.object(DirectReader, "read", return_value=b"") as read:
        passes(lab(), "expect leader != 0 within 5s")
    read.assert_not_called()
