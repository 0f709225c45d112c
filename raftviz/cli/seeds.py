"""What ``raftviz seeds`` does and prints: the scenario of a failure alone goes to the output."""

from __future__ import annotations

import sys

from raft.testing.sim.campaign import campaign
from raft.testing.sim.progress import VIOLATED, Progress, tell_what_is_missing
from raftviz.seeds.run import SeedJob, SeedResult
from raftviz.seeds.shrink import shrink


def run_seeds(seeds: range, jobs: int, broken: str | None) -> int:
    """Run seeds until one fails, and print that as a scenario; return the exit status."""
    progress = Progress(len(seeds))
    result = campaign(SeedJob(broken), seeds, jobs, progress.show)
    progress.end()
    for line in result.summary.lines(progress.seconds):
        _say(line)
    status = tell_what_is_missing(result)
    if not result.summary.failures:
        return status
    _tell(result.summary.failures[0])
    return VIOLATED


def _tell(outcome: SeedResult) -> None:
    """Shrink a failure, and print how to repeat it."""
    assert outcome.failure is not None
    _say(f"\nseed {outcome.seed}: {outcome.failure.text}\n")
    _say("shrinking ...")
    smallest = shrink(outcome)
    _say(
        f"shrunk from {len(outcome.plan.faults)} faults to {len(smallest.plan.faults)}, "
        f"{smallest.operations} operations, {smallest.plan.end / 1000:g} s; "
        "`raftviz run FILE` repeats it:\n"
    )
    print(smallest.scenario(), end="")


def _say(text: str) -> None:
    print(text, file=sys.stderr)
