"""One of the laboratories that take each other's place, as it is handled from outside."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable
from dataclasses import dataclass

from raft.deterministic.loop import DeterministicLoop
from raftviz.api.lab import Answer
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import Backend
from raftviz.lab.backends.in_process import InProcessBackend
from raftviz.lab.clock.scheduler import Scheduler, SimulatedTask
from raftviz.lab.laboratory import LabHandle, Laboratory
from raftviz.recording.replay_plan import ReplayPlan


@dataclass(frozen=True, slots=True, eq=False)
class LabEnvironment:
    """Where a laboratory can be: a machine, and what starts its servers."""

    scheduler: Scheduler
    processes: Backend
    clear: Callable[[], None] = lambda: None
    """Removes what the servers left behind, once they have ended."""

    @classmethod
    def in_process(cls, options: LabOptions, secret: bytes) -> LabEnvironment:
        """Return an environment for the in-process backend. ``options`` have a seed."""
        assert options.seed is not None
        scheduler = Scheduler(DeterministicLoop(options.seed))
        return cls(
            scheduler, InProcessBackend(options, secret, scheduler), scheduler.inner_loop.close
        )

    async def vacate(self, life: SimulatedTask[None]) -> None:
        """End the laboratory that is here and leave nothing behind, also if this is cancelled."""
        life.cancel()
        try:
            await asyncio.shield(life.over)
        finally:
            await life.over
            self.scheduler.close()
            self.clear()


@dataclass(frozen=True, slots=True, eq=False)
class LabInstance:
    """A laboratory that runs."""

    environment: LabEnvironment
    laboratory: Laboratory
    life: SimulatedTask[None]
    handle: LabHandle

    async def approach(self, past: ReplayPlan, moment: float) -> None:
        """Let a past happen up to a moment of the machine's time, and wait there."""
        self.environment.scheduler.horizon = moment
        await self.environment.scheduler.call(self.laboratory.approach(past, moment))

    async def repeat(self, past: ReplayPlan) -> Answer:
        """Let the rest of a past happen; then the cluster's time stands still."""
        self.environment.scheduler.horizon = math.inf
        return await self.environment.scheduler.call(self.laboratory.repeat(past))

    async def end(self) -> None:
        """Stop all its servers; return when nothing is left of it."""
        await self.environment.vacate(self.life)
