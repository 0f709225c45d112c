"""Shrinks a failing plan to a smaller one that fails for the same reason.

It removes, in order: everything after the failure, faults (Zeller's ddmin), time, and client load.
From the plan of a program it removes whole episodes, then single steps and pauses.
The smaller run keeps the line that the failure names, and a diagnosis of why nothing progresses.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Generic, NamedTuple, TypeVar

from raft.testing.sim.search.shrink import drop_needless
from raftviz.commands.load import Load
from raftviz.script.parser import ScriptError
from raftviz.script.runner import Failure
from raftviz.seeds.plan import BasePlan, Plan, PlannedFault
from raftviz.seeds.program_plan import REPAIRS, ProgramPlan, TimedStep
from raftviz.seeds.run import NO_RECOVERY, SeedResult, run

MAX_RUNS = 150
MAX_EVENTS = 500_000
"""The limits on the number of runs, and on their total events, spent on shrinking a failure.

When either is reached, the smallest failing run found so far is returned.
"""
MAX_SECONDS = 40.0
"""The limit on the real time spent on a program's failure. A run that hangs has few events."""
MIN_STEP_MS = 50
"""The smallest amount, in milliseconds, by which the shrinker tries to shorten a failing run."""
TRIAL_RECOVERY_TIMEOUTS = 10
"""The election timeouts for which trial runs wait for a recovery. The last run waits in full."""
ELECTION_DELAYS = 6
"""The network delays after ``timeout`` by which a new leader has committed its first entry."""
NO_EPISODE = -1
"""The episode number of a step that the shrinker adds."""

_Plan = TypeVar("_Plan", bound=BasePlan)
_Run = Callable[[BasePlan], SeedResult]


def shrink(
    outcome: SeedResult, run_plan: _Run = run, on_limit: Callable[[str], None] = lambda limit: None
) -> SeedResult:
    """Return the outcome of a smaller plan that fails for the same reason.

    If a limit left some plans untried, ``on_limit`` is called with it, as in "150 runs".
    """
    shrinker: _ProgramShrinker | _BuiltInShrinker
    if isinstance(outcome.plan, ProgramPlan):
        shrinker = _ProgramShrinker(outcome.plan, outcome, run_plan)
    else:
        assert isinstance(outcome.plan, Plan)
        shrinker = _BuiltInShrinker(outcome.plan, outcome, run_plan)
    smallest = shrinker.shrink()
    if shrinker.reached_limit is not None:
        on_limit(shrinker.reached_limit)
    return smallest


class _Interval(NamedTuple):
    """A part of a run, in milliseconds. It includes ``start`` and excludes ``end``."""

    start: int
    end: int


def _intervals_between(times: Iterable[int]) -> list[_Interval]:
    """Return the intervals between consecutive distinct times, the latest first.

    Removing them in this order leaves the times of the remaining ones unchanged.
    """
    intervals = [_Interval(start, end) for start, end in pairwise(sorted(set(times)))]
    return intervals[::-1]


def _keeps_cause(failure: Failure, earlier: Failure) -> bool:
    """Return whether a failure has the reason of an earlier one, and says as much of its cause."""
    if (failure.what, failure.about.kind) != (earlier.what, earlier.about.kind):
        return False
    kinds = [bug.kind for bug in failure.liveness_bugs]
    if earlier.liveness_bugs and earlier.liveness_bugs[0].kind not in kinds:
        return False
    return earlier.about.location in (None, failure.about.location)


def _held_in_recovery(plan: ProgramPlan) -> set[str]:
    """Return the links on which ``hold sent`` still holds messages, as no repair releases those."""
    if not plan.recovers:
        return set()
    held: set[str] = set()
    for step in plan.steps:
        match step.command.split():
            case ["hold", "sent", *links]:
                held.add(" ".join(links))
            case ["release" | "drop", *links]:
                held.discard(" ".join(links))
    return held


class _Shrinker(Generic[_Plan]):
    """Keeps the smallest failing plan, and the budget for trying others."""

    SECONDS = math.inf
    """The limit on the real time spent on shrinking."""

    def __init__(self, plan: _Plan, outcome: SeedResult, run_plan: _Run) -> None:
        assert outcome.failure is not None
        self._plan = plan
        self._best = outcome
        self._what = outcome.failure.what
        self._wanted = outcome.failure
        """The failure whose cause each smaller run must keep."""
        self._run_plan = run_plan
        self._runs_left = MAX_RUNS
        self._events_left = MAX_EVENTS
        self._deadline = time.monotonic() + self.SECONDS
        self._longest = 0.0
        """The real time of the slowest run so far, in seconds. The next may take as long."""
        self.reached_limit: str | None = None
        """The limit that has kept a plan from being tried, if any has."""

    def _exhausted_limit(self, now: float) -> str | None:
        """Return the limit that forbids another run, or None."""
        if self._runs_left <= 0:
            return f"{MAX_RUNS} runs"
        if self._events_left <= 0:
            return f"{MAX_EVENTS:,} events"
        if now + self._longest >= self._deadline:
            return f"{self.SECONDS:g} seconds"
        return None

    def _fails(self, plan: _Plan) -> bool:
        """Run a plan. If it fails for the same reason, keep it as the best and return True."""
        start = time.monotonic()
        self.reached_limit = self._exhausted_limit(start)
        if self.reached_limit is not None:
            return False
        self._runs_left -= 1
        try:
            outcome = self._run_plan(plan)
        except ScriptError:
            return False  # the plan names a server whose ``add`` was removed
        self._events_left -= outcome.events
        self._longest = max(self._longest, time.monotonic() - start)
        if outcome.failure is None or not _keeps_cause(outcome.failure, self._wanted):
            return False
        self._wanted = outcome.failure
        self._plan = plan
        self._best = outcome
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
        """Remove episodes, and then steps and pauses for as long as that removes a step."""
        original = self._best
        cause = self._wanted
        full_timeouts = self._plan.recovery_timeouts
        if self._what == NO_RECOVERY:
            self._shorten_recovery()
        self._cut_at_failure()
        self._drop_episodes()
        size = math.inf
        while len(self._plan.steps) < size:
            size = len(self._plan.steps)
            self._drop_steps()
            self._drop_pauses()
        if self._what != NO_RECOVERY:
            return self._best
        full_plan = replace(self._plan, recovers=True, recovery_timeouts=full_timeouts)
        confirmed = self._run_plan(full_plan)
        if confirmed.failure and _keeps_cause(confirmed.failure, cause):
            return confirmed
        return original

    def _shorten_recovery(self) -> None:
        """Make trial runs wait briefly. They need a diagnosis only if that wait can yield one."""
        self._plan = replace(self._plan, recovery_timeouts=TRIAL_RECOVERY_TIMEOUTS)
        if self._wanted.liveness_bugs and not self._fails(self._plan):
            self._wanted = replace(self._wanted, liveness_bugs=())

    def _cut_at_failure(self) -> None:
        """Remove what follows the failure, or the check of recovery if it is needless."""
        assert self._best.failure is not None
        failure_ms = round(self._best.failure.time * 1000, 6)  # without floating-point error
        end = math.floor(failure_ms) + 1
        if end <= self._plan.end:
            self._plan = self._plan.until(end)
            self._best = replace(self._best, plan=self._plan)
        elif self._plan.recovers and self._what != NO_RECOVERY:  # the repairs alone may suffice
            repairs = (TimedStep(self._plan.end, command, NO_EPISODE) for command in REPAIRS)
            self._fails(replace(self._plan, steps=(*self._plan.steps, *repairs)).until(end))

    def _drop_episodes(self) -> None:
        """Remove whole episodes with their time: first all but the last, then any others."""
        whole = self._plan
        starts: dict[int, int] = {}
        for step in whole.steps:
            starts.setdefault(step.episode, step.time)
        episodes = _intervals_between([*starts.values(), whole.end])

        def fails_with(kept: Sequence[_Interval]) -> bool:
            plan = whole
            for episode in episodes:
                if episode not in kept:
                    plan = plan.with_pause(episode.start, episode.end, 0)
            return self._fails(plan)

        if len(episodes) > 1:
            last = episodes[0]
            last_suffices = fails_with([last]) or self._fails_after_election(last.start)
            if not last_suffices:
                drop_needless(episodes, fails_with)
        self._cut_at_failure()

    def _fails_after_election(self, start: int) -> bool:
        """Replace all steps before ``start`` by the election of one server, trying each in turn."""
        options = self._plan.options
        election_ms = round(ELECTION_DELAYS * options.delay * 1000)
        rest = self._plan.with_pause(0, start, election_ms)
        for server in range(1, options.servers + 1):
            timeout = TimedStep(0, f"timeout {server}", NO_EPISODE)
            if self._fails(replace(rest, steps=(timeout, *rest.steps))):
                return True
        return False

    def _drop_steps(self) -> None:
        """Try the plan without its final crashes, without any operation, and without each step."""
        if self._plan.recovers and self._plan.down:
            self._fails(replace(self._plan, down=()))
        self._fails_without({step for step in self._plan.steps if step.is_operation})
        for step in reversed(self._plan.steps):  # an episode is too short to gain from ddmin
            self._fails_without({step})
        self._cut_at_failure()

    def _fails_without(self, steps: set[TimedStep]) -> bool:
        kept = tuple(step for step in self._plan.steps if step not in steps)
        plan = replace(self._plan, steps=kept)
        if _held_in_recovery(plan) - _held_in_recovery(self._plan):
            return False  # a release can go only after its hold
        return kept != self._plan.steps and self._fails(plan)

    def _drop_pauses(self) -> None:
        """Remove each long pause between two steps, or else half of it."""
        times = [0, *(step.time for step in self._plan.steps), self._plan.end]
        for start, end in _intervals_between(times):
            length = end - start
            if length < MIN_STEP_MS:
                continue
            for shorter in (0, length // 2):
                # The steps at ``start`` stay, so the pause begins a millisecond later.
                if self._fails(self._plan.with_pause(start + 1, end, shorter)):
                    break
        self._cut_at_failure()
