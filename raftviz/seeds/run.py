"""One run of a plan, in one process, with its judges."""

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
    """What came of a run."""

    plan: Plan
    failure: Failure | None
    events: int
    operations: int
    answered: int
    undecided: int
    """Keys whose history nobody could judge."""
    refused: frozenset[int]
    """The lines whose commands were refused: they changed nothing."""
    faults: Counter[str]
    """How often each kind began."""

    @property
    def seed(self) -> int:
        """The seed of the run."""
        return self.plan.seed

    def scenario(self) -> str:
        """Return the file that repeats the run."""
        assert self.failure is not None
        return self.plan.scenario(f"seed {self.seed}: {self.failure.text}", self.refused)


def run(plan: Plan) -> SeedResult:
    """Let a plan happen, and tell what came of it."""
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
    """Many outcomes, added up."""

    seeds: int = 0
    events: int = 0
    operations: int = 0
    answered: int = 0
    undecided: int = 0
    faults: Counter[str] = field(default_factory=Counter)
    failures: list[SeedResult] = field(default_factory=list)

    def add(self, outcome: SeedResult) -> None:
        """Count one run."""
        self.seeds += 1
        self.events += outcome.events
        self.operations += outcome.operations
        self.answered += outcome.answered
        self.undecided += outcome.undecided
        self.faults += outcome.faults
        if outcome.failure is not None:
            self.failures.append(outcome)

    def merge(self, other: SeedTotals) -> None:
        """Count all runs of another summary."""
        self.seeds += other.seeds
        self.events += other.events
        self.operations += other.operations
        self.answered += other.answered
        self.undecided += other.undecided
        self.faults += other.faults
        self.failures += other.failures

    def lines(self, seconds: float) -> list[str]:
        """Tell what was covered, in ``seconds`` of real time."""
        faults = ", ".join(f"{kind} {count:,}" for kind, count in self.faults.most_common())
        told = [
            f"{self.seeds:,} seeds, {self.events:,} events "
            f"({self.events / seconds:,.0f} a second), "
            f"{self.answered:,} of {self.operations:,} operations answered",
            f"faults: {faults or 'none'}",
        ]
        if self.undecided:
            told.append(f"histories too long or too concurrent to be judged: {self.undecided:,}")
        return told


@dataclass(frozen=True, slots=True)
class SeedJob:
    """What is done with each seed."""

    broken: str | None = None
    """A rule that all servers break."""

    def summary(self) -> SeedTotals:
        """Return a summary of nothing yet."""
        return SeedTotals()

    def run(self, seed: int) -> SeedResult:
        """Run one seed."""
        return run(planned(seed, self.broken))
