"""A running lab with its own deterministic loop, as the outer event loop controls it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any

from raft.deterministic.loop import DeterministicLoop, until_idle
from raftviz.api.lab import Answer
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import Backend
from raftviz.lab.backends.in_process import InProcessBackend
from raftviz.lab.clock.scheduler import Scheduler, SimulatedTask
from raftviz.lab.laboratory import LabHandle, Laboratory
from raftviz.lab.replayer import Replayer
from raftviz.recording.replay_plan import ReplayPlan


@dataclass(frozen=True, slots=True, eq=False)
class LabEnvironment:
    """What a lab needs to run: a scheduler and a backend."""

    scheduler: Scheduler
    backend: Backend
    clean_up: Callable[[], None] = lambda: None
    """A function that removes the files and processes left after the servers have exited."""
    warning: Callable[[], str] = lambda: ""
    """A function that returns a warning about the host, if starting the servers has caused one."""

    @classmethod
    def in_process(cls, options: LabOptions, *, paced: bool = True) -> LabEnvironment:
        """Return an environment with the in-process backend. ``options`` must have a seed."""
        assert options.seed is not None
        scheduler = Scheduler(DeterministicLoop(options.seed), paced=paced)
        return cls(scheduler, InProcessBackend(options, scheduler))

    async def close(self, main: SimulatedTask[None]) -> None:
        """Stop the lab's ``main`` task and release all resources, even if this is cancelled."""
        main.cancel()
        try:
            await asyncio.shield(main.finished)
        finally:
            await main.finished
            self.scheduler.close()
            self.scheduler.inner_loop.close()
            self.clean_up()


@dataclass(frozen=True, slots=True, eq=False)
class LabInstance:
    """A handle on a started lab, for use from the ordinary (not the simulated) event loop.

    Simulated time is on hold when its methods return. It advances again after
    ``scheduler.release()``.
    """

    environment: LabEnvironment
    laboratory: Laboratory
    main: SimulatedTask[None]
    """The lab's main task, which runs ``Laboratory.run`` on the simulated event loop."""
    handle: LabHandle

    @property
    def scheduler(self) -> Scheduler:
        return self.environment.scheduler

    def is_prefix_of(self, plan: ReplayPlan) -> bool:
        """Return whether this lab can reach the end of ``plan`` from its current state."""
        replayer = self.laboratory.replayer
        return replayer is not None and replayer.is_prefix_of(plan)

    @property
    def replayer(self) -> Replayer:
        """The replayer of the lab's cluster, which must be running."""
        assert self.laboratory.replayer is not None
        return self.laboratory.replayer

    async def advance(self, plan: ReplayPlan, until: float) -> None:
        """Replay ``plan`` up to the simulated time ``until``."""
        self.scheduler.release(until)
        await self.scheduler.call(self.replayer.advance(plan, until))

    async def replay(self, plan: ReplayPlan, on_progress: Callable[[float], object]) -> Answer:
        """Replay the part of ``plan`` that this lab has not run yet, then freeze the cluster.

        The answer says whether the plan's target was reached, and if not, why.
        """
        return await self._run_then_hold(self.replayer.replay(plan, on_progress))

    async def run_script(self, script: str) -> Answer:
        return await self._run_then_hold(self.handle.execute(script))

    async def _run_then_hold(self, work: Coroutine[Any, Any, Answer]) -> Answer:
        async def run() -> Answer:
            answer = await work
            if not self.main.is_cancelled:  # a shutdown may need time to advance
                self.scheduler.hold()
            return answer

        self.scheduler.release()
        return await self.scheduler.call(run())

    async def until_idle(self) -> None:
        """Wait until the lab has finished all work of the current instant."""
        await self.scheduler.call(until_idle())

    async def close(self) -> None:
        """Stop all servers and release the environment."""
        await self.environment.close(self.main)
