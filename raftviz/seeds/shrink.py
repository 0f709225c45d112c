"""From a run that fails to the smallest one found that fails alike.

First goes whatever comes after the failure, then faults (Zeller's ddmin), then time, then clients.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from raft.testing.sim.search.shrink import drop_needless
from raftviz.commands.load import Load
from raftviz.script.parser import ScriptError
from raftviz.seeds.plan import Plan
from raftviz.seeds.run import SeedResult, run

MOST_RUNS, MOST_EVENTS = 150, 500_000
"""Of all runs together. Then what has been reached is good enough."""
SHORTEST = 50
"""Milliseconds: a run is not made shorter by less."""


def shrink(outcome: SeedResult, again: Callable[[Plan], SeedResult] = run) -> SeedResult:
    """Return the outcome of a smaller plan that fails for the same reason."""
    return _Shrinker(outcome, again).shrink()


class _Shrinker:
    def __init__(self, outcome: SeedResult, again: Callable[[Plan], SeedResult]) -> None:
        assert outcome.failure is not None
        self._best = outcome
        self._what = outcome.failure.what
        self._again = again
        self._runs_left, self._events_left = MOST_RUNS, MOST_EVENTS

    def shrink(self) -> SeedResult:
        self._fails(replace(self._best.plan, recovers=False))
        self._shorten()
        self._drop_faults()
        self._shorten()
        self._ask_less()
        return self._best

    def _fails(self, plan: Plan) -> bool:
        """Run a smaller plan; if it fails alike, it is the best one from now on."""
        if self._runs_left <= 0 or self._events_left <= 0:
            return False
        self._runs_left -= 1
        try:
            outcome = self._again(plan)
        except ScriptError:
            return False  # what is left of it names a server that is no longer added
        self._events_left -= outcome.events
        if outcome.failure is None or outcome.failure.what != self._what:
            return False
        self._best = outcome
        return True

    def _shorten(self) -> None:
        """End the faults sooner, by halves."""
        step = self._best.plan.end // 2
        while step >= SHORTEST:
            end = self._best.plan.end - step
            if end <= 0 or not self._fails(self._best.plan.until(end)):
                step //= 2

    def _drop_faults(self) -> None:
        drop_needless(
            self._best.plan.faults,
            lambda kept: self._fails(replace(self._best.plan, faults=tuple(kept))),
        )

    def _ask_less(self) -> None:
        """Let clients do less, as long as it is enough."""
        load = self._best.plan.load
        for smaller in (replace(load, sessions=0), replace(load, keys=1)):
            self._loads(smaller)
        for clients in range(1, self._best.plan.load.clients):
            if self._loads(replace(self._best.plan.load, clients=clients)):
                return

    def _loads(self, load: Load) -> bool:
        return load != self._best.plan.load and self._fails(replace(self._best.plan, load=load))
