"""The shrinker, with a function of the plan in place of a lab, so that the minimum is known."""

from collections import Counter
from dataclasses import replace

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands.load import Load
from raftviz.diagnosis.liveness_bugs.activity import LivenessBug, LivenessBugKind
from raftviz.lab.commands.chaos import Fault
from raftviz.model.events import SourcePlace, Topic
from raftviz.script.runner import Failure
from raftviz.seeds.plan import Plan, PlannedFault
from raftviz.seeds.program_plan import RECOVERY_TIMEOUTS, ProgramPlan, TimedStep
from raftviz.seeds.run import NO_RECOVERY, SeedResult
from raftviz.seeds.shrink import MAX_EVENTS, shrink

OPTIONS = LabOptions(servers=5, seed=1)
KILLS = {100 * server: f"kill {server}" for server in range(1, 6)}
"""The faults of both plans, by their time in milliseconds."""
BUILT_IN = Plan(
    OPTIONS,
    Load(clients=5, keys=3, sessions=2),
    tuple(PlannedFault(Fault(command, ()), time) for time, command in KILLS.items()),
    end=1000,
)
PROGRAM = ProgramPlan(
    OPTIONS, tuple(TimedStep(time, command, 0) for time, command in KILLS.items()), end=1000
)


def shrunk(plan, failure_of, events=1, on_limit=pytest.fail):
    """Shrink a plan. ``failure_of`` returns a plan's failure, and each run has ``events``."""

    def run(plan):
        return SeedResult(plan, failure_of(plan), events, 0, 0, 0, frozenset(), Counter())

    return shrink(run(plan), run, on_limit)


def at_the_end(plan, what="Election Safety"):
    return Failure(what, "", plan.end / 1000)


@pytest.mark.parametrize("plan", [BUILT_IN, PROGRAM], ids=["built-in", "program"])
@pytest.mark.parametrize("otherwise", [None, "Log Matching"], ids=["passes", "fails-differently"])
def test_shrinker_keeps_exactly_the_faults_that_the_original_failure_needs(plan, otherwise):
    def failure_of(plan):
        if {"kill 2", "kill 4"} <= set(plan.fault_commands):
            return at_the_end(plan)
        return otherwise and at_the_end(plan, otherwise)

    smallest = shrunk(plan, failure_of)
    assert smallest.failure.what == "Election Safety"
    assert smallest.plan.fault_commands == ["kill 2", "kill 4"]


@pytest.mark.parametrize("clients", [1, 2, 5])
def test_shrinker_keeps_the_fewest_clients_that_the_failure_needs(clients):
    smallest = shrunk(BUILT_IN, lambda p: at_the_end(p) if p.load.clients >= clients else None)
    assert smallest.plan.load.clients == clients


def test_shrinker_stops_when_its_runs_have_used_up_the_events():
    runs = []
    limits = []
    shrunk(
        BUILT_IN, lambda plan: runs.append(plan) or at_the_end(plan), MAX_EVENTS // 2, limits.append
    )
    assert limits == [f"{MAX_EVENTS:,} events"]
    assert len(runs[1:]) == 2


def test_shrinker_keeps_a_step_at_the_instant_of_the_failure():
    def failure_of(plan):
        times = [step.time for step in plan.steps if step.command == "kill 3"]
        return Failure("Election Safety", "", times[0] / 1000) if times else None

    assert shrunk(PROGRAM, failure_of).plan.fault_commands == ["kill 3"]


@pytest.mark.parametrize("needed", [["kill 2"], list(KILLS.values())], ids=["stuck", "only-slow"])
def test_a_shrunk_failure_to_recover_is_confirmed_with_the_full_timeout(needed):
    def failure_of(plan):
        is_stuck = set(needed) <= set(plan.fault_commands)
        is_slow = "kill 2" in plan.fault_commands and plan.recovery_timeouts < RECOVERY_TIMEOUTS
        return Failure(NO_RECOVERY, "", plan.end / 1000 + 1) if is_stuck or is_slow else None

    smallest = shrunk(PROGRAM, failure_of).plan
    assert (smallest.fault_commands, smallest.recovery_timeouts) == (needed, RECOVERY_TIMEOUTS)


def test_shrinker_keeps_only_the_restart_of_a_recovery_that_reveals_a_violation():
    def failure_of(plan):
        if {"kill 2", "restart all"} <= set(plan.commands()):
            return Failure("Stable Storage", "", max(plan.end - (not plan.recovers), 0) / 1000)
        return None

    smallest = shrunk(PROGRAM, failure_of).plan
    commands = [command for command in smallest.commands() if not command.startswith("wait")]
    assert commands == ["kill 2", "restart all"]


@pytest.mark.parametrize("ending", ["release", "drop"])
def test_shrinker_removes_a_release_only_with_its_hold(ending):
    needed = ["hold sent AppendEntries 1 -> 2", f"{ending} AppendEntries 1 -> 2"]
    needless = ["hold sent RequestVote 2 -> 3", f"{ending} RequestVote 2 -> 3"]
    steps = (TimedStep(time, command, 0) for time, command in enumerate(needed + needless))

    def failure_of(plan):
        return at_the_end(plan, NO_RECOVERY) if needed[0] in plan.commands() else None

    smallest = shrunk(replace(PROGRAM, steps=tuple(steps)), failure_of)
    assert [step.command for step in smallest.plan.steps] == needed


@pytest.mark.parametrize(
    ("revealing", "timeouts", "kept"),
    [
        ("kill 4", 0, ["kill 2", "kill 4"]),
        ("kill 2", RECOVERY_TIMEOUTS, ["kill 2"]),
        ("kill 4", RECOVERY_TIMEOUTS, list(KILLS.values())),
    ],
    ids=["needs-a-step", "needs-the-full-wait", "needs-both"],
)
def test_a_shrunk_failure_to_recover_keeps_its_diagnosis(revealing, timeouts, kept):
    loop = (LivenessBug(LivenessBugKind.REPEATED_REJECTION, "S2 rejects the same request", 0.0),)

    def failure_of(plan):
        if "kill 2" not in plan.fault_commands:
            return None
        is_diagnosed = revealing in plan.fault_commands and plan.recovery_timeouts >= timeouts
        return replace(at_the_end(plan, NO_RECOVERY), liveness_bugs=loop if is_diagnosed else ())

    smallest = shrunk(PROGRAM, failure_of)
    assert (smallest.failure.liveness_bugs, smallest.plan.fault_commands) == (loop, kept)


def test_shrinker_rejects_the_same_violation_at_another_line():
    def failure_of(plan):
        line = 10 if "kill 3" in plan.fault_commands else 20
        return replace(at_the_end(plan), about=Topic(lines=(SourcePlace("raft.go", line),)))

    assert shrunk(PROGRAM, failure_of).plan.fault_commands == ["kill 3"]


@pytest.mark.parametrize(
    "change",
    [
        {"about": Topic("lost-write")},
        {"liveness_bugs": (LivenessBug(LivenessBugKind.SILENCE, "", 0.0),)},
    ],
    ids=["kind", "liveness_bug"],
)
def test_shrinker_rejects_the_same_failure_with_another_cause(change):
    split_votes = LivenessBug(LivenessBugKind.SPLIT_VOTES, "", 0.0)

    def failure_of(plan):
        failure = replace(at_the_end(plan), liveness_bugs=(split_votes,))
        return failure if "kill 3" in plan.fault_commands else replace(failure, **change)

    assert shrunk(PROGRAM, failure_of).plan.fault_commands == ["kill 3"]
