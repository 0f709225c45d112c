"""The shrinker, with a function of the plan in place of a run, so that the minimum is known."""

from itertools import combinations

import pytest

from raft.testing.sim.faults import Fault
from raft.testing.sim.run import Failure, Outcome, Plan
from raft.testing.sim.scenario import scenario
from raft.testing.sim.search import shrink as shrinking

OPERATIONS = 100
PLAN = Plan(
    scenario(1, seconds=10.0),
    tuple(Fault(number, at=number, kind="crash", lasts=0.5) for number in range(1, 9)),
    operations=OPERATIONS,
)


@pytest.fixture
def shrunk(monkeypatch):
    """Return a function that shrinks ``PLAN``, given which invariant each plan violates."""

    def shrunk(invariant_of):
        def run(plan):
            invariant = invariant_of(plan)
            failure = invariant and Failure(invariant, "", plan.end)
            return Outcome(plan, failure, 0, 0, 0, plan.operations, 0, 0)

        monkeypatch.setattr(shrinking, "run", run)
        return shrinking.shrink(run(PLAN))

    return shrunk


def faults_of(plan):
    return {fault.number for fault in plan.faults if fault.at < plan.end}


@pytest.mark.parametrize("otherwise", [None, "another"], ids=["passes", "fails-differently"])
def test_shrinker_keeps_exactly_the_faults_that_the_original_failure_needs(shrunk, otherwise):
    smallest = shrunk(lambda plan: "original" if {2, 5} <= faults_of(plan) else otherwise)
    assert smallest.failure.invariant == "original"
    assert faults_of(smallest.plan) == {2, 5}
    assert 5 < smallest.plan.end < 5.2


@pytest.mark.parametrize("needed", [0, 1, 37, 99, OPERATIONS])
def test_shrinker_keeps_the_fewest_operations_that_the_failure_needs(shrunk, needed):
    smallest = shrunk(lambda plan: "original" if plan.operations >= needed else None)
    assert smallest.plan.operations == needed


@pytest.mark.parametrize("size", range(4))
def test_ddmin_removes_every_needless_part(size):
    def smallest_with(needed):
        failing = [range(7)]

        def still_fails(kept):
            if fails := set(needed) <= set(kept):
                failing.append(kept)
            return fails

        shrinking.drop_needless(range(7), still_fails)
        return tuple(failing[-1])

    subsets = list(combinations(range(7), size))
    assert list(map(smallest_with, subsets)) == subsets
