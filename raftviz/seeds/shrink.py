"""Shrinks a failing plan to a smaller one that fails for the same reason.

It removes, in order: everything after the failure, faults (Zeller's ddmin), time, and client load.
From the plan of a program it removes whole episodes, then single steps and pauses.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Generic, TypeVar

from raft.testing.sim.search.shrink import drop_needless
from raftviz.commands.load import Load
from raftviz.script.parser import ScriptError
from raftviz.seeds.plan import BasePlan, Plan, PlannedFault
from raftviz.seeds.program_plan import REPAIRS, ProgramPlan, TimedStep
from raftviz.seeds.run import NO_RECOVERY, SeedResult, run

MAX_RUNS, MAX_EVENTS = 150, 500_000
"""The limits on the number of runs, and on their total events, spent on shrinking a failure.

When either is reached, the smallest failing run found so far is returned.
"""
MAX_SECONDS = 40.0
"""The limit on the real time spent on a program's failure. A run that hangs has few events."""
MIN_STEP_MS = 50
"""The smallest amount, in milliseconds, by which the shrinker tries to shorten a failing run."""
SHORT_PATIENCE = 10
"""The patience of trial runs that do not recover. Only the last one waits for the full time."""
ELECTION_DELAYS = 6
"""The network delays after ``timeout`` by which a new leader has committed its first entry."""

_Plan = TypeVar("_Plan", bound=BasePlan)
_Run = Callable[[BasePlan], SeedResult]


def shrink(outcome: SeedResult, run_plan: _Run = run) -> SeedResult:
    """Return the outcome of a smaller plan that fails for the same reason."""
    if isinstance(outcome.plan, ProgramPlan):
        return _ProgramShrinker(outcome.plan, outcome, run_plan).shrink()
    assert isinstance(outcome.plan, Plan)
    return _BuiltInShrinker(outcome.plan, outcome, run_plan).shrink()


class _Shrinker(Generic[_Plan]):
    """Keeps the smallest failing plan, and the budget for trying others."""

    SECONDS = math.inf

    def __init__(self, plan: _Plan, outcome: SeedResult, run_plan: _Run) -> None:
        assert outcome.failure is not None
        self._plan, self._best = plan, outcome
        self._what = outcome.failure.what
        self._run_plan = run_plan
        self._runs_left, self._events_left = MAX_RUNS, MAX_EVENTS
        self._deadline = time.monotonic() + self.SECONDS
        self._longest = 0.0

    def _fails(self, plan: _Plan) -> bool:
        """Run a plan. If it fails for the same reason, keep it as the best and return True."""
        start = time.monotonic()
        if min(self._runs_left, self._events_left, self._deadline - start - self._longest) <= 0:
            return False
        self._runs_left -= 1
        try:
            outcome = self._run_plan(plan)
        except ScriptError:
            return False  # the plan names a server whose ``add`` was removed
        self._events_left -= outcome.events
        self._longest = max(self._longest, time.monotonic() - start)
        if outcome.failure is None or outcome.failure.what != self._what:
            return False
        self._plan, self._best = plan, outcome
        return True


class _BuiltInShrinker(_Shrinker[Plan]):
    def shrink(self) -> SeedResult:
        self._fails(replace(self._plan, recovers=False))
        self._shorten()
        drop_needless(self._plan.faults, self._fails_with)
        self._shorten()
        self._reduce_load()
        return self._best

    def _shorten(self) -> None:
        """Move the plan's end earlier, halving the step each time the failure disappears."""
        step = self._plan.end // 2
        while step >= MIN_STEP_MS:
            end = self._plan.end - step
            if end <= 0 or not self._fails(self._plan.until(end)):
                step //= 2

    def _fails_with(self, faults: Sequence[PlannedFault]) -> bool:
        return self._fails(replace(self._plan, faults=tuple(faults)))

    def _reduce_load(self) -> None:
        """Reduce the sessions, keys and clients of the workload as long as the run still fails."""
        load = self._plan.load
        for smaller in (replace(load, sessions=0), replace(load, keys=1)):
            self._fails_under(smaller)
        for clients in range(1, self._plan.load.clients):
            if self._fails_under(replace(self._plan.load, clients=clients)):
                return

    def _fails_under(self, load: Load) -> bool:
        return load != self._plan.load and self._fails(replace(self._plan, load=load))


class _ProgramShrinker(_Shrinker[ProgramPlan]):
    SECONDS = MAX_SECONDS

    def shrink(self) -> SeedResult:
        original, patience = self._best, self._plan.patience
        if self._what == NO_RECOVERY:
            self._plan = replace(self._plan, patience=SHORT_PATIENCE)
        self._cut_at_failure()
        self._drop_episodes()
        size = math.inf
        while len(self._plan.steps) < size:
            size = len(self._plan.steps)
            self._drop_steps()
            self._drop_pauses()
        if self._what != NO_RECOVERY:
            return self._best
        confirmed = self._run_plan(replace(self._plan, patience=patience))
        return confirmed if confirmed.failure and confirmed.failure.what == self._what else original

    def _cut_at_failure(self) -> None:
        """Remove what follows the failure, or the check of recovery if it is needless."""
        assert self._best.failure is not None
        if (end := math.floor(round(self._best.failure.time * 1000, 6)) + 1) <= self._plan.end:
            self._plan = self._plan.until(end)
            self._best = replace(self._best, plan=self._plan)
        elif self._plan.patience and self._what != NO_RECOVERY:  # the repairs alone may suffice
            repairs = (TimedStep(self._plan.end, command, -1) for command in REPAIRS)
            self._fails(replace(self._plan, steps=(*self._plan.steps, *repairs)).until(end))

    def _drop_episodes(self) -> None:
        """Remove whole episodes with their time: first all but the last, then any others."""
        whole = self._plan
        starts = {step.episode: step.time for step in reversed(whole.steps)}.values()
        bounds = sorted({*starts, whole.end}, reverse=True)
        spans = list(zip(bounds[1:], bounds, strict=False))

        def fails_with(kept: Sequence[tuple[int, int]]) -> bool:
            plan = whole
            for span in spans:  # the latest first, so that the others keep their times
                plan = plan if span in kept else plan.with_pause(*span, 0)
            return self._fails(plan)

        if len(spans) > 1 and not fails_with(spans[:1]) and not self._fails_if_led(spans[0][0]):
            drop_needless(spans, fails_with)
        self._cut_at_failure()

    def _fails_if_led(self, start: int) -> bool:
        """Replace all steps before ``start`` by the election of one server, trying each in turn."""
        options = self._plan.options
        rest = self._plan.with_pause(0, start, round(ELECTION_DELAYS * options.delay * 1000))
        elections = (TimedStep(0, f"timeout {one + 1}", -1) for one in range(options.servers))
        return any(self._fails(replace(rest, steps=(first, *rest.steps))) for first in elections)

    def _drop_steps(self) -> None:
        if self._plan.patience and self._plan.down:
            self._fails(replace(self._plan, down=()))
        self._fails_without({step for step in self._plan.steps if step.is_operation})
        for step in reversed(self._plan.steps):  # an episode is too short to gain from ddmin
            self._fails_without({step})
        self._cut_at_failure()

    def _fails_without(self, steps: set[TimedStep]) -> bool:
        kept = tuple(step for step in self._plan.steps if step not in steps)
        return kept != self._plan.steps and self._fails(replace(self._plan, steps=kept))

    def _drop_pauses(self) -> None:
        """Remove each long pause between two steps, or else half of it."""
        times = sorted({0, *(step.time for step in self._plan.steps), self._plan.end}, reverse=True)
        for start, end in zip(times[1:], times, strict=False):
            for left in (0, (end - start) // 2) if end - start >= MIN_STEP_MS else ():
                if self._fails(self._plan.with_pause(start + 1, end, left)):
                    break
        self._cut_at_failure()
