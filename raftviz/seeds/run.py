"""Runs a seed's plan on the in-process backend, under the checkers, and totals the results."""

from __future__ import annotations

import asyncio
import io
from collections import Counter
from dataclasses import dataclass, field

from raftviz.api.lab import Lab
from raftviz.lab.launch.batch import run_batch
from raftviz.script.parser import read_script
from raftviz.script.runner import Failure, ScriptRunner, Transcript
from raftviz.seeds.plan import Plan, planned


@dataclass(frozen=True, slots=True)
class SeedResult:
    """The result of one seed's run: its failure, if any, and its statistics."""

    plan: Plan
    failure: Failure | None
    events: int
    operations: int
    answered: int
    undecided: int
    """The number of keys whose history the linearizability checker could not decide."""
    refused: frozenset[int]
    """The line numbers of the commands in the run's script that were refused and had no effect."""
    faults: Counter[str]
    """The number of injected faults of each kind."""

    @property
    def seed(self) -> int:
        return self.plan.seed

    def scenario(self) -> str:
        """Return the scenario file that reproduces the failure."""
        assert self.failure is not None
        return self.plan.scenario(f"seed {self.seed}: {self.failure.text}", self.refused)


def run(plan: Plan) -> SeedResult:
    return asyncio.run(run_batch(plan.options, lambda lab: _play(plan, lab)))


async def _play(plan: Plan, lab: Lab) -> SeedResult:
    script = "\n".join(plan.commands()).encode()
    lines = read_script(script, plan.options.servers)
    play = ScriptRunner(lab, lines, Transcript(io.StringIO()), searching=True)
    await play.play()
    histories = play.histories
    refused = {line.number for line in play.refused}
    faults = {planned.fault.command for planned in plan.faults}
    done = (line for line in lines if play.at and line.number <= play.at.number)
    begun = (line.text for line in done if line.text in faults and line.number not in refused)
    return SeedResult(
        plan,
        play.failure,
        play.view.sequence,
        histories.begun,
        histories.answered,
        histories.undecided,
        frozenset(refused),
        Counter(text.split()[0] for text in begun),
    )


@dataclass(slots=True)
class SeedTotals:
    """The statistics of many seeds' runs, added up for the report of ``raftviz seeds``."""

    seeds: int = 0
    events: int = 0
    operations: int = 0
    answered: int = 0
    undecided: int = 0
    faults: Counter[str] = field(default_factory=Counter)
    failures: list[SeedResult] = field(default_factory=list)

    def add(self, outcome: SeedResult) -> None:
        self.seeds += 1
        self.events += outcome.events
        self.operations += outcome.operations
        self.answered += outcome.answered
        self.undecided += outcome.undecided
        self.faults += outcome.faults
        if outcome.failure is not None:
            self.failures.append(outcome)

    def merge(self, other: SeedTotals) -> None:
        """Add the totals of other runs."""
        self.seeds += other.seeds
        self.events += other.events
        self.operations += other.operations
        self.answered += other.answered
        self.undecided += other.undecided
        self.faults += other.faults
        self.failures += other.failures

    def lines(self, seconds: float) -> list[str]:
        """Return the report, for runs that took ``seconds`` of real time."""
        faults = ", ".join(f"{kind} {count:,}" for kind, count in self.faults.most_common())
        lines = [
            f"{self.seeds:,} seeds, {self.events:,} events "
            f"({self.events / seconds:,.0f} a second), "
            f"{self.answered:,} of {self.operations:,} operations answered",
            f"faults: {faults or 'none'}",
        ]
        if self.undecided:
            lines.append(f"histories too long or too concurrent to check: {self.undecided:,}")
        return lines


@dataclass(frozen=True, slots=True)
class SeedJob:
    """The job that a worker process runs for each seed."""

    broken: str | None = None
    """The name of a Raft rule that all servers break on purpose, or None."""

    def summary(self) -> SeedTotals:
        """Return empty totals."""
        return SeedTotals()

    def run(self, seed: int) -> SeedResult:
        return run(planned(seed, self.broken))
