"""Deadlocks, held locks and busy loops are reported at the student's lines."""

import re
from itertools import pairwise

import pytest

from raftviz.lab.backends import process
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import passes, run
from tests.raftviz.golab.trees import place
from tests.support.deadline import DEADLINE

pytestmark = pytest.mark.thorough

ACTS_AT = 0.1
"""The time at which the locker uses its locks."""


def pattern(text):
    """Return a pattern for a text in which ``<NAME>`` stands for a marked line and its frames."""
    frames = r" \([\w.]+\)( from \S+ \([\w.]+\))?"
    return re.sub(r"<(.*?)>", lambda found: place(found[1]) + frames, text)


def first_exit(result):
    """Return the time and the description of the first exit in a failed run."""
    assert result.status == 1, result.transcript
    exited = result.of_type("ServerExited")[0]
    return exited["time"], exited["event"]["how"]


@pytest.mark.parametrize(
    ("variant", "reason"),
    [
        ("ends", "<leak>, and has ended without unlocking"),
        ("returns", "<leak>, returned from leak without unlocking, .* waits at <sleep>"),
        ("resets", "<clock>, returned from resetClock without unlocking, .*"),
        ("hoards", "<hoard>, and has ended without unlocking"),
        ("upgrades", "<read>, and locks it again at <upgrade>"),
        ("crosses", "<first>, .* another lock at <second>; .* <other first>, .* <other second>"),
        ("sends", "<before send>, and holds it while it waits at <send>"),
    ],
)
def test_a_deadlock_names_the_holder_when_it_arises(variant, reason, lab):
    time, how = first_exit(run(lab(f"locker {variant}"), "wait 12s", servers=2))
    assert re.search(pattern(f"deadlock: a goroutine took a lock at {reason}$"), how), how
    assert time == pytest.approx(ACTS_AT, abs=0.06)


@pytest.mark.parametrize(("variant", "wait"), [("sends", "send"), ("awaits", "await")])
def test_a_holder_that_no_timer_signals_is_named_after_a_second(variant, wait, lab):
    time, how = first_exit(run(lab(f"locker {variant} ticks"), "wait 12s", servers=2))
    assert re.search(pattern(f"<before {wait}>, and holds it while it waits at <{wait}>$"), how)
    assert 1 < time < 2.5


def test_a_holder_that_sleeps_is_named_after_ten_seconds(lab):
    _, how = first_exit(run(lab("locker naps"), "wait 12s", servers=2))
    assert re.search(pattern("has not returned for 10s; .* <before nap>, .* at <nap>"), how), how


def test_a_pause_while_get_state_blocks_is_no_deadlock(lab):
    passes(lab("locker dozes"), "wait 200ms\npause 1\nwait 11s\nresume 1\nwait 1s", servers=2)


def test_log_fatal_names_its_caller(lab):
    _, how = first_exit(run(lab("locker quits"), "wait 1s", servers=2))
    assert re.match(pattern("exit status 1: log.Fatalf at <fatal>: .*no entry 7$"), how), how


def test_a_holder_may_wait_for_a_goroutine_that_sleeps(lab):
    """The server's clock must not be run ahead meanwhile, which would change the run."""
    prints = passes(lab("locker meets"), "wait 12s", servers=2).of_type("Printed")
    time = next(record["time"] for record in prints if record["event"]["text"] == "received")
    assert time == pytest.approx(ACTS_AT + 1, abs=0.06)


@pytest.mark.parametrize(
    ("variant", "script", "reason"),
    [
        ("asks-in-turn", "isolate 1\nwait 3s", "RequestVote .* at <ask>"),
        (
            "beats-in-turn",
            "timeout 2\nwait 100ms\nisolate 1\nwait 3s",
            "AppendEntries .* at <beat in turn>",
        ),
    ],
)
def test_a_call_that_waits_for_another_peer_names_its_line(variant, script, reason, lab):
    result = run(lab(variant), script)
    assert result.status == 1
    expected = f"(?m)  S. sends serial RPCs: {reason}$"
    assert re.search(pattern(expected), result.transcript), result.transcript


def test_a_candidate_may_wait_for_an_unreachable_peer_only_briefly(lab):
    script = "isolate 1\n" + "timeout 2\nwait 1s\ntimeout 3\nwait 1s\n" * 8
    passes(lab("awaits-all briefly"), script)
    result = run(lab("awaits-all"), script)
    expected = "ignores a majority of the votes: .* unreachable S1; .* from <await all>"
    assert re.search(pattern(expected), result.transcript), result.transcript


def test_a_candidate_that_asks_itself_has_only_one_vote_from_itself(lab):
    passes(lab("asks-itself"), "isolate 1\nwait 5s")


@pytest.mark.parametrize("variant", ["confirms", "confirms counts-from-zero"])
def test_a_follower_that_does_not_apply_a_committed_entry_is_named(variant, lab):
    result = run(lab(f"dictator {variant} applies-alone"), "wait 100ms\nput x 1\nwait 3s")
    assert result.status == 1
    assert "S2 does not apply a committed entry: it has had entry 1 for 2s" in result.transcript
    assert 1 not in [record["event"]["server"] for record in result.of_type("ServerExited")]


def test_a_slow_applier_is_timed_by_its_own_clock(lab):
    passes(lab("dictator confirms applies-slowly"), "clock 2 x0.25\nwait 100ms\nput x 1\nwait 5s")


def test_a_follower_may_apply_late_after_a_pause(lab):
    passes(
        lab("dictator confirms"),
        "wait 100ms\nput x 1\npause 2\nwait 3s\nresume 2\nput x 2\nwait 3s",
    )


def test_a_flood_of_requests_is_one_warning_and_no_failure(lab):
    (warning,) = passes(lab("floods"), "timeout 1\nwait 200ms").of_type("Warned")
    expected = "S1 sends the same AppendEntries to one peer 20 times within 450ms, at <ask>"
    assert re.search(pattern(expected), warning["event"]["text"])


def test_a_request_at_every_start_is_no_flood(lab):
    script = "timeout 1\nwait 50ms\n" + "put x 1 @1\nwait 1ms\n" * 25
    result = run(lab("beats-at-start"), script)
    assert len(result.of_type("OperationInvoked")) == 25, result.transcript
    assert result.of_type("Warned") == []


def test_seeds_print_a_warning_once_although_all_pass(lab):
    result = raftviz("seeds", "1..2", "--jobs=1", "--safety-only", lab("beats-locked"))
    assert result.exit_code == 0, result.stderr
    warnings = re.findall(r"(?m)^warning in seed \d: S. (is blocked: .*)", result.stderr)
    assert warnings
    assert len(warnings) == len(set(warnings))


def test_a_send_on_apply_ch_under_the_lock_blocks_the_snapshot(lab):
    script = "put x 1\nput x 2\nput x 3\nwait 1s"
    _, how = first_exit(run(lab("dictator applies-locked"), script, "--snapshot-entries=1"))
    expected = (
        "deadlock: .* <before apply>, and holds it across a blocked send on applyCh at <apply>"
    )
    assert re.search(pattern(expected), how), how


def test_a_lock_across_a_call_is_one_warning_and_no_failure(lab):
    (warning,) = passes(lab("locker calls"), "kill 2\nwait 3s", servers=2).of_type("Warned")
    expected = "a lock at <before call>, and holds it across a Call at <call>"
    assert re.search(pattern(expected), warning["event"]["text"])


def test_a_lock_across_a_call_is_named_in_a_failure_of_progress(lab):
    result = raftviz("check", "election", lab("calls-locked"))
    assert result.exit_code == 1, result.output
    expected = "warning in check/.*: S. is blocked: .* at <before ask>, and holds it across a Call"
    assert re.search(pattern(expected), " ".join(result.output.split())), result.output


def test_a_leader_that_stepped_down_while_get_state_blocked_was_a_follower(lab):
    """Otherwise a report would ask whether the leader's election timer still ran."""
    result = passes(lab("beats-locked"), "timeout 1\nwait 100ms\nkill 3\nwait 6s")
    roles = [
        record["event"]["role"] for record in result.of_type("RoleChanged") if record["source"] == 1
    ]
    assert roles.count("leader") > 1
    assert ("leader", "candidate") not in pairwise(roles)


def test_a_vote_while_get_state_blocks_does_not_count_in_the_previous_term(lab):
    """S3 leads a term. Between two blocked calls of GetState, it votes in the next."""
    script = """
        timeout 1
        wait until 729ms
        timeout 2
        wait until 750ms
        partition 2
        preempt all 85ms
        wait until 771ms
        timeout 3
        wait until 816ms
        timeout 3
        wait until 901ms
        partition 3
        wait until 918ms
        preempt 3 35ms
        wait until 989ms
        heal
        wait until 1.823s
    """
    passes(lab("beats-locked"), script)


def test_a_lock_that_nothing_else_needs_may_be_held_across_a_call(lab):
    result = passes(lab("locker serializes"), "wait 1s", servers=2)
    assert (result.of_type("Warned"), result.printed()) == ([], [])


def test_a_holder_that_the_harness_stalls_is_not_called_blocked(lab):
    script = "wait 100ms\n" + "".join(f"preempt 1 {ms}ms\nwait 50ms\n" for ms in range(40, 45))
    result = passes(lab("locker nests"), script, servers=2)
    assert any("[raftviz] stalls a goroutine" in line for line in result.printed())
    assert result.of_type("Warned") == []


def test_a_lock_that_another_goroutine_unlocks_is_no_deadlock(lab):
    assert "unlocked" in passes(lab("locker hands-over"), "wait 12s", servers=2).printed()


@pytest.mark.parametrize("variant", ["lends", "lends dawdles", "lends twice"])
def test_a_handler_may_wait_for_a_lock_that_is_unlocked_after_a_call(variant, lab):
    assert "borrowed" in passes(lab(f"locker {variant}"), "wait 12s", servers=2).printed()


@pytest.mark.usefixtures("patient_lab")
def test_a_long_computation_is_no_busy_loop(lab):
    assert "computed" in passes(lab("locker computes"), "wait 1s", servers=2).printed()


@pytest.mark.usefixtures("patient_lab")
def test_a_sleep_without_a_unit_is_one_warning_and_no_failure(lab):
    warning = passes(lab("locker lacks-unit"), "wait 1s", servers=2).of_type("Warned")[0]
    assert re.search(pattern("sleeps only 30ns in the loop at <poll>"), warning["event"]["text"])


def test_a_busy_loop_names_its_line(lab, monkeypatch):
    # The harness counts CPU time, so on a busy host the lab's limit on real time could come first.
    monkeypatch.setattr(process, "HANG_SECONDS", DEADLINE)
    _, how = first_exit(run(lab("locker spins"), "wait 1s", servers=2))
    assert re.search(pattern("has a busy loop: .* at <spin>"), how), how
