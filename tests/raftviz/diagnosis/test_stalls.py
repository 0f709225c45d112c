"""A stalled cluster gets the cause that matters, soon, and remedies that work. Others get none."""

import asyncio
import re
from dataclasses import replace

import pytest

from raft.system.loop import run_loop
from raftviz.api.options import LabOptions
from raftviz.cli.attach import narrate
from raftviz.diagnosis.liveness_bugs.activity import LivenessBugKind
from raftviz.diagnosis.liveness_bugs.advice import ADVICE
from raftviz.diagnosis.stalls.announcer import STALL_ENDED, StallAnnouncer
from raftviz.diagnosis.stalls.prospects import ClusterProspects
from raftviz.diagnosis.stalls.stall import StallFactor, StallKind
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import LabStarted, StepTaught
from tests.programs import kv_raft, liveness_bug
from tests.raftviz.diagnosis.stall_cases import CASES, LED_BY_S1, LOAD
from tests.raftviz.diagnosis.stall_runs import Viewer, watch
from tests.raftviz.kits.test_bugs import settings as program_settings
from tests.support.cases import covering

REAL_SECONDS = 15
TWO_LINES, PHONE_CAPTION = 156, 94
NO_MAJORITY = f"{LED_BY_S1}; kill 1 2 3; wait 1s"
EXTENDED = {"pre_vote": True, "check_quorum": True}


def stage(name, afterwards="wait 1ms"):
    case = CASES[name]
    return watch(f"{case.script}; wait until 2s; {afterwards}", **case.settings)


@pytest.mark.thorough
@pytest.mark.parametrize("name", CASES)
def test_stall_soon_gets_its_cause_and_never_another(name):
    explained = stage(name).explained
    assert explained[0].real_seconds <= REAL_SECONDS
    for _, _, stall in explained:
        assert stall.cause.factors - {StallFactor.DISRUPTION} == CASES[name].factors
        assert len(stall.sentence) <= TWO_LINES
        assert len(f"{stall.headline}: {stall.cause.brief}.") <= PHONE_CAPTION


def factors_and_faults(case):
    """Return a stall's factors, and the words of its script that name a kind of fault."""
    (name,) = case
    return {*CASES[name].factors, *re.findall(r"\b[a-z]{3,}\b", CASES[name].script)}


@pytest.mark.thorough
@pytest.mark.parametrize("name", covering(zip(CASES), factors_and_faults))
def test_each_remedy_ends_its_stall(name):
    stall = stage(name).explained[-1].stall
    assert stall.remedies or StallFactor.LOST_STATE in stall.cause.factors
    for remedy in stall.remedies:
        commands = "; ".join(remedy.commands)
        lasts = "wait servers.exists(s, s.tenure > 1.0 && s.commit == s.last_index)"
        viewer = stage(name, f"{commands}; rate max; wait 500ms; {lasts}; put y 1")
        [put] = [operation for operation in viewer.view.operations if operation.key == b"y"]
        assert put.outcome.name == "OK", remedy
        assert viewer.detector.stall(viewer.view, viewer.view.time) is None, remedy


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "kind"),
    [
        ("majority down", StallKind.NO_LEADER),
        ("heartbeats cut", StallKind.CHANGING_LEADERS),
        ("deaf leader", StallKind.NO_COMMIT),
        ("answers cut", StallKind.NO_ANSWER),
    ],
)
def test_stall_says_which_progress_is_missing(name, kind):
    assert stage(name).stall.kind is kind


@pytest.mark.thorough
def test_slow_links_are_explained_with_their_numbers():
    cause = stage("slow links").stall.cause
    assert cause.seconds == pytest.approx(0.8)
    assert cause.text.endswith("a vote takes 800 ms, but candidates wait only 150 to 300 ms")


def test_evidence_adds_up_the_time_of_a_vote():
    evidence = " ".join(stage("slow disks").stall.evidence)
    assert "candidate's save 800 ms + round trip 20 ms + voter's save 800 ms = 1.62 s" in evidence
    assert "2 syncs of 400 ms" in evidence


@pytest.mark.thorough
def test_cause_and_remedies_keep_their_words_while_leaders_change():
    stalls = [seen.stall for seen in stage("replies cut, check-quorum").explained]
    assert len(stalls) > 1
    assert len({(stall.cause, stall.remedies) for stall in stalls}) == 1


@pytest.mark.thorough
def test_harmless_cut_is_not_blamed_with_a_harmful_one():
    stall = watch(f"{LED_BY_S1}; cut followers -> 1; cut 4 5; put x 1; wait until 1s").stall
    assert stall.cause.links == {(2, 1), (3, 1), (4, 1), (5, 1)}


HARMLESS = [
    "wait 1ms",
    "freeze",
    "kill 1",
    "stop 1",
    f"{LOAD}; kill 1",
    f"{LOAD}; pause 1",
    f"{LOAD}; isolate 1",
    "isolate 1; wait 1s; heal",
    "kill 1; timeout followers",
    "kill followers",
    f"{LOAD}; isolate 3",
    f"{LOAD}; disk 3 slow 2s",
    "timeout 2; wait 100ms; timeout 3; wait 100ms; transfer 2; wait 100ms; timeout 3",
]


@pytest.mark.thorough
@pytest.mark.parametrize("faults", HARMLESS)
def test_ordinary_cluster_is_never_stalled(faults):
    viewer = watch(f"{LED_BY_S1}; {faults}; wait 2.5s")
    assert not viewer.refused
    assert viewer.sightings == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2, 26))
def test_ordinary_cluster_is_never_stalled_with_any_seed(seed):
    settings = {"seed": seed, "servers": (3, 5, 7)[seed % 3], **(EXTENDED if seed % 2 else {})}
    for faults in HARMLESS:
        if faults == "kill followers" and seed % 2:
            continue  # CheckQuorum leaves that cluster without a leader
        assert watch(f"{LED_BY_S1}; {faults}; wait 2.5s", **settings).sightings == [], faults


@pytest.mark.thorough
def test_cause_goes_with_its_fault_and_the_stall_with_the_next_leader():
    viewer = watch(f"{NO_MAJORITY}; restart 1; wait leader != 0; wait 5ms")
    restarted = viewer.explained[-1].time
    later = [seen.stall for seen in viewer.sightings if seen.time > restarted]
    assert restarted < 1.21
    assert later[0].cause is None
    assert later[-1] is None


def test_late_viewer_counts_from_its_arrival():
    early, late = watch(NO_MAJORITY), Viewer()
    for event in early.view.as_events():
        late.apply(event)
    assert late.detector.stall(late.view, early.view.time) is None
    stall = late.detector.stall(late.view, early.view.time + 1)
    assert stall.cause == early.stall.cause
    assert "for at least 1" in stall.headline
    assert "at least" not in early.stall.headline


@pytest.mark.thorough
def test_new_cluster_is_not_stalled():
    assert watch(f"{NO_MAJORITY}; begin; wait 50ms").stall is None


@pytest.mark.thorough_variants
@pytest.mark.parametrize("wait", ["expect", "wait", "run until"])
def test_script_that_times_out_explains_the_stall(wait):
    viewer = watch(f"{NO_MAJORITY}; {wait} leader != 0 within 1s")
    assert viewer.stall.cause.text in viewer.output.getvalue()
    assert "restart 1 2 3" in viewer.output.getvalue()


def test_announcer_names_no_cause_in_a_lesson():
    viewer = watch(NO_MAJORITY)
    view = replace(viewer.view, lesson_step=StepTaught("Challenges", "1", ""))
    assert StallAnnouncer().news(viewer.stall, view) == f"{viewer.stall.headline}."


@pytest.mark.thorough
def test_plain_watch_announces_a_stall_once_and_then_its_end():
    said = []

    async def listen(lab):
        narrating = asyncio.create_task(narrate(lab, said.append))
        for command in ("kill all", "wait 60s", "restart all", "wait 10s"):
            await lab.command(command)
        narrating.cancel()

    run_loop(run_batch(LabOptions(servers=3, seed=1, in_process=True, rate=float("inf")), listen))
    [stalled] = [sentence for sentence in said if "S1, S2 and S3 are down" in sentence]
    assert said.index(stalled) < said.index(STALL_ENDED)


@pytest.mark.thorough
@pytest.mark.usefixtures("forked_programs")
@pytest.mark.parametrize(
    ("bug", "faults", "factor"),
    [
        (None, "wait leader != 0; kill leader", None),
        (None, "wait leader != 0; delay 400ms", StallFactor.DELAY),
        (None, "cut RequestVoteReply all -> all; kill 3", StallFactor.BLOCKED_LINKS),
        (None, "wait 1s; kill followers; put 1 1", StallFactor.DOWN),
        ("RefusesEqualLog", "wait 1ms", StallFactor.PROGRAM),
    ],
)
def test_program_shares_the_diagnosis(bug, faults, factor):
    program = liveness_bug(bug) if bug else kv_raft()
    viewer = watch(f"{faults}; wait until 3s", servers=3, **program_settings(program))
    blamed = {found for seen in viewer.explained for found in seen.stall.cause.factors}
    assert blamed == ({factor} if factor else set())
    assert factor or not viewer.sightings
    assert not any("…" in seen.stall.sentence for seen in viewer.explained), "no cause is cut"


def test_the_advice_for_each_liveness_bug_fits_one_row_of_80_columns():
    assert set(ADVICE) == set(LivenessBugKind)
    for advice in ADVICE.values():
        assert len(f" ▌ No leader for 100 terms: {advice}.") <= 80


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("faults", "words"),
    [
        ("delay 20s; kill 1", "a message takes 20 s on every link, so a vote takes 40 s,"),
        ("cut followers -> 1; put x 1", "the links S2 S3 S4 S5 → S1 are cut"),
        ("kill 1 2 3", "at most 2 of 5 servers can vote, not a majority"),
    ],
)
def test_cause_is_in_plain_words(faults, words):
    assert words in watch(f"{LED_BY_S1}; {faults}; wait until 1s").stall.sentence


def test_recording_without_a_heartbeat_interval_is_explained():
    viewer = Viewer()
    for event in watch(f"{LED_BY_S1}; cut followers -> 1; put x 1; wait until 1s").events:
        if isinstance(event.what, LabStarted):
            viewer.apply(replace(event, what=replace(event.what, heartbeat_interval=0.0)))
        else:
            viewer.apply(event)
    assert viewer.stall.cause.factors == {StallFactor.BLOCKED_LINKS}


@pytest.mark.thorough
def test_votes_are_predicted_once_for_servers_with_the_same_faults(monkeypatch):
    candidates = set()
    ballot_seconds = ClusterProspects.ballot_seconds

    def noting(prospects, candidate, voter):
        candidates.add(candidate)
        return ballot_seconds(prospects, candidate, voter)

    monkeypatch.setattr(ClusterProspects, "ballot_seconds", noting)
    assert watch("partition 1 2 3 | 4 5 6 | 7; wait 1s", servers=7).stall.cause
    assert candidates == {1, 4, 7}


@pytest.mark.thorough
def test_joint_configuration_counts_both_majorities():
    learners = "add 4 as learner; add 5 as learner; wait 300ms"
    faults = "kill 3 4 5; promote 4 5 by force; wait 1s"
    viewer = watch(f"{LED_BY_S1}; {learners}; {faults}", servers=3)
    assert "2 of 3 old and 2 of 5 new" in viewer.stall.sentence


@pytest.mark.thorough
def test_a_server_that_has_not_joined_is_not_taken_for_a_candidate():
    faults = "kill 3 4; isolate 1; add 5 as learner; kill 1; heal; restart 1; wait 3s"
    stall = watch(f"{LED_BY_S1}; {faults}", servers=4).stall
    assert stall.cause.text.endswith("at most 2 of 4 servers can vote, not a majority")
