"""The simulator: the same seed is the same run, what is broken is found, and made small."""

import subprocess
import sys
from collections import Counter
from dataclasses import replace

import pytest

from raft.cli import command_line
from raft.testing.mutants.operators import OPERATOR_MUTANTS
from raft.testing.mutants.rules import MUTANTS
from raft.testing.mutants.sessions import SESSION_MUTANTS
from raft.testing.mutants.store import STORE_MUTANTS
from raft.testing.sim.checks.states import STATES
from raft.testing.sim.faults import KINDS, plan
from raft.testing.sim.run import planned, run
from raft.testing.sim.scenario import scenario
from raft.testing.sim.search.command import ALL_MUTANTS
from raft.testing.sim.search.order import Order
from raft.testing.sim.search.report import command, format_replay
from raft.testing.sim.search.shrink import shrink
from raft.testing.sim.world import World
from tests.support.cases import slow

TRACES = """
import sys
from raft.testing.sim.run import planned
from raft.testing.sim.run import run
from raft.testing.sim.scenario import scenario
for seed in range(int(sys.argv[1])):
    outcome = run(planned(scenario(seed)))
    print(seed, outcome.trace, outcome.events, outcome.committed, sorted(outcome.states.items()))
"""


@pytest.mark.thorough
@pytest.mark.parametrize("seeds", [4, slow(12)])
def test_a_seed_is_one_run_in_every_process(seeds: int) -> None:
    """Nothing depends on the order of a set, on an address, or on what hash() makes of bytes."""
    traces = [
        subprocess.run(
            [sys.executable, "-c", TRACES, str(seeds)],
            env={"PYTHONHASHSEED": hash_seed},
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        for hash_seed in ("1", "2")
    ]
    assert traces[0] == traces[1]
    assert len({line.split()[1] for line in traces[0].splitlines()}) == seeds


def test_a_run_may_be_repeated_without_one_of_its_faults() -> None:
    """The rest stays what it was: that is what shrinking rests on."""
    made = scenario(5)
    faults = plan(made)
    fewer = planned(made, keep=[fault.number for fault in faults[1:]]).faults
    assert fewer == faults[1:]


@pytest.mark.thorough
def test_every_kind_of_fault_happens() -> None:
    on_events: Counter[str] = Counter()
    states: Counter[str] = Counter()
    for seed in range(60):
        outcome = run(planned(scenario(seed)))
        assert outcome.failure is None
        on_events += outcome.faults
        states += outcome.states
    assert [k for k in KINDS if not on_events[k] and not KINDS[k].extra] == []
    assert sum(on_events[k] for k in KINDS if KINDS[k].extra) > 100
    assert states.keys() <= set(STATES), "the catalogue knows every state"
    for state in (
        "split vote",
        "log truncated",
        "snapshot installed",
        "joint configuration",
        "lease read",
        "candidate: transfer",
        "follower: quorum_lost",
        "vote refused: LogBehind",
        "pre-vote refused: LeaderAlive",
        "leader with entries of older terms, not committed",
        "stopped by its disk",
        "recovery begun",
        "recovery over",
    ):
        assert states[state], state


@pytest.mark.thorough
def test_a_failure_becomes_small_and_one_command_repeats_it(
    capsys: pytest.CaptureFixture[str],
) -> None:
    order = Order(mutant="older-terms-committed")
    found = next(o for o in map(order.run, range(1, 200)) if o.failure is not None)
    small = shrink(found)
    assert small.failure is not None
    assert found.failure is not None
    assert small.failure.invariant == found.failure.invariant
    assert len(small.plan.faults) <= 8
    tail = format_replay(small)
    assert tail[-1].endswith(small.failure.text.splitlines()[-1])
    line = command(small)
    assert command_line.main(line.split()[1:]) == 1
    shown = capsys.readouterr().out
    assert small.failure.text in shown
    assert line in shown


@pytest.mark.thorough
def test_nothing_wrong_is_exit_status_0(capsys: pytest.CaptureFixture[str]) -> None:
    assert command_line.main(["sim", "--seeds", "1..3", "--servers", "3"]) == 0
    assert "3 seeds" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        (["--seeds", "9..1"], "is not a seed or a range"),
        (["--faults", "crash,earthquake"], "earthquake: unknown name"),
        (["--mutant", "nice"], "nice: unknown name"),
        (["--servers", "8"], "1 to 7 servers"),
        (["--keep", "x"], "numbers of faults"),
        (["--jobs", "0"], "at least one process"),
        (["--seconds", "nan"], "is not a number of seconds"),
        (["--until=-1"], "is not a number of seconds"),
        (["--operations", "x"], "is not a whole number from 0"),
    ],
)
def test_an_invalid_command_line_gets_a_clear_error(
    arguments: list[str], reason: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit):
        command_line.main(["sim", *arguments])
    assert reason in capsys.readouterr().err


@pytest.mark.thorough
@pytest.mark.parametrize("seconds", ["1", slow("4")])
def test_several_workers_find_the_same_as_one(
    seconds: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """The workers' parent is a new process: the pool's last helper ends only with it."""
    sim = ["sim", "--seeds", "1..12", "--seconds", seconds]
    assert command_line.main([*sim, "--jobs", "1"]) == 0
    pooled = subprocess.check_output([sys.executable, "-m", "raft", *sim, "--jobs", "2"], text=True)
    shown = [output.splitlines()[1:] for output in (capsys.readouterr().out, pooled)]
    assert sorted(shown[0][0].split(", ")) == sorted(shown[1][0].split(", "))
    assert shown[0][-1].startswith("trace: ")
    assert shown[0][-1] == shown[1][-1]


@pytest.mark.thorough
def test_the_messages_of_some_seeds_are_encoded() -> None:
    encoded = [seed for seed in range(60) if scenario(seed).codec]
    assert encoded
    plain, wired = (
        run(planned(replace(scenario(encoded[0]), codec=codec))).trace for codec in (False, True)
    )
    assert plain == wired


def test_a_new_member_alone_with_the_old_one_can_elect_it() -> None:
    """Found by seed 84: a pre-vote of a server in an older term counted as a late answer."""
    outcome = run(planned(replace(scenario(84, 1), pre_vote=True), keep=[36, 15]))
    assert outcome.failure is None


def test_a_server_that_learns_of_no_members_takes_no_snapshot() -> None:
    """Found by seed 1889: the snapshot of a new server had an empty configuration."""
    assert run(planned(scenario(1889, 1))).failure is None


def test_mutants_have_distinct_names() -> None:
    world = World(replace(scenario(1), mutant="vote-twice"), [])
    assert isinstance(world.rules, MUTANTS["vote-twice"])
    tables = (MUTANTS, STORE_MUTANTS, SESSION_MUTANTS, OPERATOR_MUTANTS)
    assert len(ALL_MUTANTS) == sum(map(len, tables))
