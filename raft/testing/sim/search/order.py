"""The settings that ``raft sim`` applies to each seed."""

from __future__ import annotations

from dataclasses import dataclass, replace

from raft.testing.mutants.sessions import SESSION_MUTANTS
from raft.testing.mutants.store import STORE_MUTANTS
from raft.testing.sim import SHORT
from raft.testing.sim.run import Outcome, planned, run
from raft.testing.sim.scenario import scenario
from raft.testing.sim.search.report import Summary


@dataclass(frozen=True, slots=True)
class Order:
    """The settings that ``raft sim`` applies to every seed that it runs."""

    servers: int | None = None
    seconds: float = SHORT
    kinds: tuple[str, ...] | None = None
    mutant: str | None = None
    keep: tuple[int, ...] | None = None
    until: float | None = None
    operations: int | None = None
    textbook: bool = False

    def summary(self) -> Summary:
        return Summary()

    def run(self, seed: int) -> Outcome:
        made = scenario(seed, self.servers, self.seconds)
        made = replace(made, mutant=self.mutant or "", textbook=self.textbook)
        if self.mutant in STORE_MUTANTS:
            made = replace(made, durable=True)
        if self.mutant in SESSION_MUTANTS:
            made = replace(made, sessions=made.sessions or 2)
        return run(planned(made, self.kinds, self.keep, self.until, self.operations))
