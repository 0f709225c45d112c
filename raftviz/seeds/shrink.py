"""Shrinks a failing plan to a smaller one that fails for the same reason.

It removes, in order: everything after the failure, faults (Zeller's ddmin), time, and client load.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from raft.testing.sim.search.shrink import drop_needless
from raftviz.commands.load import Load
from raftviz.script.parser import ScriptError
from raftviz.seeds.plan import Plan
from raftviz.seeds.run import SeedResult, run

MAX_RUNS, MAX_EVENTS = 150, 500_000
"""The limits on the number of runs, and on their total events, spent on shrinking a failure.

When either is reached, the smallest failing run found so far is returned.
"""
MIN_STEP_MS = 50
"""The smallest amount, in milliseconds, by which the shrinker tries to shorten a failing run."""


def shrink(outcome: SeedResult, run_plan: Callable[[Plan], SeedResult] = run) -> SeedResult:
    """Return the outcome of a smaller plan that fails for the same reason."""
    return _Shrinker(outcome, run_plan).shrink()


class _Shrinker:
    def __init__(self, outcome: SeedResult, run_plan: Callable[[Plan], SeedResult]) -> None:
        assert outcome.failure is not None
        self._best = outcome
        self._what = outcome.failure.what
        self._run_plan = run_plan
        self._runs_left, self._events_left = MAX_RUNS, MAX_EVENTS

    def shrink(self) -> SeedResult:
        self._fails(replace(self._best.plan, recovers=False))
        self._shorten()
        self._drop_faults()
        self._shorten()
        self._reduce_load()
        return self._best

    def _fails(self, plan: Plan) -> bool:
        """Run a plan. If it fails for the same reason, keep it as the best and return True."""
        if self._runs_left <= 0 or self._events_left <= 0:
            return False
        self._runs_left -= 1
        try:
            outcome = self._run_plan(plan)
        except ScriptError:
            return False  # the plan names a server whose ``add`` was removed
        self._events_left -= outcome.events
        if outcome.failure is None or outcome.failure.what != self._what:
            return False
        self._best = outcome
        return True

    def _shorten(self) -> None:
        """Move the plan's end earlier, halving the step each time the failure disappears."""
        step = self._best.plan.end // 2
        while step >= MIN_STEP_MS:
            end = self._best.plan.end - step
            if end <= 0 or not self._fails(self._best.plan.until(end)):
                step //= 2

    def _drop_faults(self) -> None:
        drop_needless(
            self._best.plan.faults,
            lambda kept: self._fails(replace(self._best.plan, faults=tuple(kept))),
        )

    def _reduce_load(self) -> None:
        """Reduce the sessions, keys and clients of the workload as long as the run still fails."""
        load = self._best.plan.load
        for smaller in (replace(load, sessions=0), replace(load, keys=1)):
            self._fails_under(smaller)
        for clients in range(1, self._best.plan.load.clients):
            if self._fails_under(replace(self._best.plan.load, clients=clients)):
                return

    def _fails_under(self, load: Load) -> bool:
        return load != self._best.plan.load and self._fails(replace(self._best.plan, load=load))
