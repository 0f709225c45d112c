"""A program that makes no progress is told what it does instead, early. A slow one is not."""

import io
import re
from itertools import product

import pytest

from raft.system.loop import run_loop
from raftviz.api.options import LabOptions
from raftviz.commands.clients import OPERATION_SECONDS
from raftviz.diagnosis.liveness_bugs.watch import GET_SUCCEEDS, PUT_SUCCEEDS, leader_has_lasted
from raftviz.diagnosis.stalls.stall import StallFactor
from raftviz.lab.launch.batch import run_batch
from raftviz.script.parser import read_script
from raftviz.script.runner import OUTDATED_SCRIPT, ScriptRunner, Transcript
from raftviz.seeds.run import play
from tests.programs import kv_raft, liveness_bug
from tests.raftviz.diagnosis.stall_cases import CASES, Case
from tests.raftviz.diagnosis.stall_runs import watch
from tests.raftviz.kits.test_bugs import settings

pytestmark = pytest.mark.usefixtures("forked_programs")

LOAD = "load 1 clients put 50% get 50% keys 1"
SERVES = f"{LOAD}\nexpect {PUT_SUCCEEDS} within 30s\nexpect {GET_SUCCEEDS} within 30s"
LASTS = f"expect {leader_has_lasted(0.3)} within 30s"
ELECTS = "expect leader != 0 within 30s"
WITH_TWO = f"kill 3\n{SERVES}"
SPLITS = "wait 1ms\ntimeout 1\ntimeout 2\ntimeout 3"
REELECTS = "timeout 1\nwait leader == 1\nput 1 1\nwait 100ms\nkill 1"
RESTARTS_LEADER = f"{REELECTS}\nrestart 1\ntimeout 1"
OUTDATES_S1 = "timeout 1\nwait leader == 1\nkill 3\nisolate 2\nwait 1s\nheal"
ONLY_S1_CAN_WIN = "kill 3\ntimeout 1\nwait leader == 1\nisolate 2\nput 1 1 @1\nwait until 1s\nheal"
HOLDS_FOR_DEAD_SERVER = (
    "kill 3\ntimeout 1\nwait leader == 1\nhold sent AppendEntries 1 -> 2\n"
    f"put 1 1\nkill 1\nrestart 3\n{SERVES}"
)
ALL_APPLY = "wait 1s\nput 1 1\nexpect servers.all(s, s.applied > 1) within 30s"


def behind(entries):
    """Return a script in which a new leader needs S3, which lacks some entries."""
    writes = "put 1 1\n" * entries
    return f"kill 3\ntimeout 1\nwait leader == 1\n{writes}kill 1\nrestart 3\n{SERVES}"


def options_of(name):
    return LabOptions(servers=3, seed=1, **settings(liveness_bug(name)))


def failure_of(name, script):
    return play(options_of(name), read_script(script.encode(), 3)).failure


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "script", "reason"),
    [
        ("NeverBacksUp", behind(3), "S2 has sent S3 the same prevLogIndex (4) "),
        ("NeverBacksUp", behind(3), "the leader must lower nextIndex further"),
        ("NeverBacksUp", HOLDS_FOR_DEAD_SERVER, "the leader must lower nextIndex further"),
        ("HintsTooHigh", behind(3), "with retry_index=5; that hint must lead to an earlier entry"),
        ("AcknowledgesTooMuch", behind(3), "a success with match=4, but its log does not match"),
        ("RejectsEndOfSnapshot", f"wait 1s\n{SERVES}", "ends at that index with term 1; does it"),
        ("RejectsLastEntry", SERVES, "although its log matches the leader's at that index"),
        ("WrongPreviousTerm", f"{REELECTS}\n{SERVES}", "but the leader's entry 2 has term 1"),
        ("KeepsVote", f"{SPLITS}\n{ELECTS}", "does it clear votedFor when its term rises"),
        ("ResetsAtRefusal", behind(3), "but starts no election itself"),
        ("ResetsAtRefusal", behind(3), "(S3's log ends at 0 of term 0, S2's at 4 of term 1)"),
        ("NoTimerAfterLeading", f"{ONLY_S1_CAN_WIN}\n{LASTS}", "no timer since it stepped down"),
        ("RepeatsSnapshot", WITH_TWO, "the same snapshot"),
        ("StoresNothing", f"wait 1s\n{SERVES}", "lacks entry 2 of the leader"),
        ("RefusesReads", SERVES, "other operations succeed, but none of the last"),
        ("FixedTimeout", ELECTS, "each of them always times out after 150 ms"),
        ("RefusesEqualLog", ELECTS, "elections in a row have produced no leader: S"),
        ("IgnoresOwnVote", f"kill 3\n{ELECTS}", "but does not become the leader"),
        ("NoHeartbeats", LASTS, "without a heartbeat from the leader"),
        ("NoTimerReset", LASTS, "as if that had not reset its election timer"),
    ],
    ids=lambda value: value if value.isalpha() else "",
)
def test_a_loop_is_named_long_before_the_time_is_up(name, script, reason):
    failure = failure_of(name, script)
    assert reason in failure.proof[0], failure.proof
    assert failure.waited < 20
    assert 0 < failure.origins[0].time < failure.time - 4


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "script", "reason"),
    [
        ("NeverCommits", WITH_TWO, "entry 1 is of the leader's term and has been on S1 and S2"),
        ("StopsAtOldEntry", f"{RESTARTS_LEADER}\n{SERVES}", "leaves its commit index at 0"),
        ("AsksInOldTerm", ELECTS, "has asked for votes in an earlier term than its own"),
        ("NeverApplies", SERVES, "its lastApplied has stayed at 0"),
        ("GuessesAndNeverCommits", SERVES, "its leaderCommit stays at 0"),
        ("GuessesAndNeverApplies", SERVES, "but no client is answered; does it apply"),
        ("NeverAnswers", SERVES, "no client has been told of a success"),
        ("ReportsNoEntry", SERVES, "has not reported entry 1 of the leader"),
        ("OneTimeout", f"wait 1s\nkill leader\n{ELECTS}", "stay followers without a leader"),
        ("CampaignsOnce", f"{SPLITS}\n{ELECTS}", "S1, S2 and S3 stay candidates without a leader"),
        ("IgnoresTermOfReply", f"{OUTDATES_S1}\n{SERVES}", "S1 stays a leader in term 1 after"),
        ("SendsNoCommit", ALL_APPLY, "keeps sending it leaderCommit 0"),
        ("IgnoresCommit", ALL_APPLY, "AppendEntries have said so"),
    ],
    ids=lambda value: value if value.isalpha() else "",
)
def test_an_absence_is_named_only_when_the_time_is_up(name, script, reason):
    failure = failure_of(name, script.replace("within 30s", "within 17s"))
    assert reason in failure.proof[0], failure.proof
    assert failure.waited == pytest.approx(17)
    assert 0 < failure.origins[0].time < failure.time - 4


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "script", "observed", "guess"),
    [
        ("AsksOnlyOneServer", f"kill 3\n{ELECTS}", "to a running server", "without a new"),
        ("RefusesByAnotherName", ELECTS, "have produced no leader", "no reply"),
        ("CampaignsAfterVoting", f"kill 3\n{LASTS}", "is the leader", "without a heartbeat"),
        ("CountsFromZeroAndNeverBacksUp", behind(1), "rejects it each time", "must lead to"),
    ],
    ids=lambda value: value if value.isalpha() else "",
)
def test_a_cause_that_was_not_observed_is_left_out(name, script, observed, guess):
    failure = failure_of(name, script.replace("within 30s", "within 6s"))
    assert observed in failure.proof[0], failure.proof
    assert guess not in failure.proof[0]


@pytest.mark.thorough
def test_a_silence_names_the_servers_without_a_timer():
    failure = failure_of("OneTimeout", "wait 1s\nkill leader\nexpect leader != 0 within 2s")
    assert "no timer is running on" in failure.proof[1], failure.proof


@pytest.mark.thorough
def test_a_refused_fault_says_that_the_script_does_not_fit():
    output = io.StringIO()

    async def run(lab):
        lines = read_script(b"kill 1\ntimeout 1", 3)
        await ScriptRunner(lab, lines, Transcript(output)).play()

    run_loop(run_batch(options_of("GuessesLog"), run))
    assert OUTDATED_SCRIPT in output.getvalue()


@pytest.mark.thorough
def test_a_leader_that_no_client_asks_is_not_blamed_for_answering_none():
    assert failure_of("GuessesLog", "expect term > 9 within 4s").liveness_bugs == ()


@pytest.mark.thorough
def test_a_demand_for_progress_is_recognised_however_it_is_spelled():
    assert failure_of("FixedTimeout", "expect leader > 0 within 30s").waited < 20


LED_BY_S1 = "kill 3\ntimeout 1\nwait leader == 1\nput 1 1"


@pytest.mark.thorough
@pytest.mark.parametrize(
    "loss",
    [
        f"{LED_BY_S1}\nloss 1 2 100%\n{LOAD}\nwait 30ms",
        f"{LED_BY_S1}\n{LOAD}\nwait s2.log.size() > 2\nloss 1 2 100%\nwait 30ms",
        f"{LED_BY_S1}\nkill 1\nrestart 3\ntimeout 2\nwait leader == 2\nloss 2 3 100%\nwait 30ms",
    ],
    ids=["request", "reply", "request-to-a-follower-that-rejects-heartbeats"],
)
def test_a_leader_that_retries_late_recovers_from_a_lost_message(loss):
    script = f"{loss}\nheal\nwait 100ms\n{SERVES}"
    runner = play(options_of("RetriesLate"), read_script(script.encode(), 3))
    assert runner.failure is None
    assert not runner.refused
    assert runner.view.time > 14


@pytest.mark.thorough
def test_a_wait_for_an_answer_outlasts_two_operations_of_a_client():
    assert failure_of("RepeatsSnapshot", WITH_TWO).waited >= 2 * OPERATION_SECONDS


@pytest.mark.thorough
def test_a_script_may_wait_for_a_condition_that_only_begins_like_a_demand_for_progress():
    script = f"expect {leader_has_lasted(0.3)} || term > 45 within 10s"
    assert failure_of("FixedTimeout", script) is None


@pytest.mark.thorough
def test_a_leader_that_backs_up_slowly_gets_all_its_time():
    runner = play(options_of("Crawls"), read_script(behind(40).encode(), 3))
    assert runner.failure is None
    assert runner.view.time > 8


@pytest.mark.thorough
@pytest.mark.parametrize("fault", ["loss all 5%", "isolate 1", "kill 2 3"])
def test_nothing_is_blamed_while_a_fault_lasts(fault):
    failure = failure_of("FixedTimeout", f"{fault}\nloss 2 3 100%\nexpect leader != 0 within 6s")
    assert failure.liveness_bugs == ()
    assert failure.waited == pytest.approx(6)


@pytest.mark.thorough
def test_a_script_may_wait_for_the_loop_itself():
    assert failure_of("FixedTimeout", "expect term > 45 within 10s") is None


@pytest.mark.thorough
def test_run_waits_as_long_as_the_script_says_and_then_explains():
    output = io.StringIO()

    async def run(lab):
        lines = read_script(b"expect leader != 0 within 6s", 3)
        runner = ScriptRunner(lab, lines, Transcript(output))
        await runner.play()
        return runner.failure

    assert run_loop(run_batch(options_of("FixedTimeout"), run)).waited == pytest.approx(6)
    assert "no progress: S1, S2 and S3 have split the vote" in output.getvalue()


@pytest.mark.thorough
def test_the_higher_term_of_a_dead_server_does_not_count_against_the_leader():
    outdates = "timeout 1\nwait leader == 1\nisolate 2\ntimeout 2\nwait s2.term > s1.term\nkill 2"
    options = LabOptions(servers=3, seed=1, **settings(kv_raft()))
    assert play(options, read_script(f"{outdates}\nheal\n{LASTS}".encode(), 3)).failure is None


@pytest.mark.thorough
@pytest.mark.parametrize(
    "fault", ["delay 10ms ±8ms", "reorder all 20%", "duplicate all 20%", "isolate 3\nkill 3"]
)
def test_a_harmless_fault_does_not_excuse_a_program(fault):
    assert failure_of("RefusesEqualLog", f"{fault}\nexpect leader != 0 within 3s").liveness_bugs


CORRECT_PROGRAMS = {
    "kv": kv_raft(),
    "without no-op": kv_raft(no_op=False),
    "guessed log": liveness_bug("GuessesLog"),
}
BUILT_IN_SETTINGS = {"broken", "pre_vote", "check_quorum"}
BUILT_IN_FAULTS = re.compile(r"\b(slow|full|failsync|flip|break|remove|members)\b")
"""The words of the commands that the lab refuses for a program."""
STALLS = {
    name: case
    for name, case in CASES.items()
    if BUILT_IN_SETTINGS.isdisjoint(case.settings) and not BUILT_IN_FAULTS.search(case.script)
} | {
    "majority down": Case("kill 1 2 3", "DOWN"),
    "three sides": Case("partition 1 2 | 3 4 | 5", "BLOCKED_LINKS"),
    "delay that has ended": Case("delay 20s; wait 500ms; delay 10ms", "DELAY"),
}
USUAL_STALLS = "slow links", "short timeouts", "delay that has ended"


def staged_stalls():
    for program, stall in product(CORRECT_PROGRAMS, STALLS):
        is_usual = program == "kv" and stall in USUAL_STALLS
        yield pytest.param(program, stall, marks=() if is_usual else pytest.mark.slow)


@pytest.mark.thorough
@pytest.mark.parametrize(("program", "stall"), list(staged_stalls()))
def test_a_correct_program_is_not_accused_of_a_staged_stall(program, stall):
    case = STALLS[stall]
    script = case.script.replace("wait settled", "wait leader == 1")
    script += "; expect term < 0 within 3s"
    viewer = watch(script, **case.settings, **settings(CORRECT_PROGRAMS[program]))
    report = viewer.output.getvalue()
    assert not viewer.refused, report
    assert "expected within 3s" in report, report
    assert "no progress:" not in report, report
    assert all(StallFactor.PROGRAM not in seen.stall.cause.factors for seen in viewer.explained)
