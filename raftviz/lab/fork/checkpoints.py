"""States to begin again from: laboratories that follow the present at a distance, and wait there.

A running server cannot be copied: its state is also in its coroutines and connections. But the
same commands lead another one to the same state. So while people watch, a few more clusters go the
same way behind them, a little at a time. A fork takes the last one before its moment, and only the
rest has to happen once more::

    0 ──────────── standby ──────────── standby ──────────── the present
                                            ╰───▶ the moment of a fork

Distances are counted in events, for the work goes by them.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.fork.instance import LabInstance
from raftviz.recording.replay_plan import ReplayPlan

DISTANCE = 20
"""Milestones between two states: 10,000 events, which five idle servers have in 24 seconds."""
MAX_STANDBYS = 2
"""Of a cluster of processes: each standby has as many processes again."""
MAX_IN_PROCESS, STRIDE = 6, 4
"""Without processes there are more, and they are quicker: so many distances lie between two. With
the beginning, one is near each moment of ten minutes of five idle servers."""
MAX_SERVERS = 9
"""Larger clusters have none: they would take too many processes."""
SHARE = 0.1
"""Of real time, in which they may work. If that is too little, they fall behind."""


@dataclass(slots=True, eq=False)
class _Checkpoint:
    generation: LabInstance
    milestone: int = 0
    """How many milestones of the present it was led to."""
    events: int = 0
    """How many there had been then. If there are more, somebody has killed one of its servers."""

    @property
    def is_sound(self) -> bool:
        there = self.generation
        return not there.life.over.done() and there.handle.stream.sequence == self.events


class Checkpoints:
    """Keeps them behind the present. ``start`` starts one, as a past began."""

    def __init__(self, start: Callable[[ReplayPlan], Awaitable[LabInstance]]) -> None:
        self._start = start
        self._all: list[_Checkpoint] = []
        """The one that is nearest to the present first."""
        self._present: LabInstance | None = None
        self._moved = asyncio.Event()
        self._working = asyncio.Lock()
        self._keeping: asyncio.Task[None] | None = None
        self._hopeless: list[float] | None = None
        """The milestones of a cluster that cannot be followed: more befell it than commands, or
        its recording is too long."""
        self.rested = asyncio.Event()
        """All of them are where they should be."""

    def follow(self, present: LabInstance) -> None:
        """Follow this laboratory from now on, with those who have come the same way so far."""
        self._present = present
        present.laboratory.passed = self._wake
        self._wake()
        self._keeping = self._keeping or asyncio.create_task(self._keep())

    def _wake(self) -> None:
        self.rested.clear()
        self._moved.set()

    async def take(self, past: ReplayPlan) -> LabInstance | None:
        """Give away the one that is nearest before a moment; None: all have gone beyond it."""
        async with self._working:
            for one in self._all:
                if one.is_sound and one.generation.laboratory.is_before(past):
                    self._all.remove(one)
                    return one.generation
        return None

    async def close(self) -> None:
        """End all of them."""
        async with self._working:
            while self._all:
                await self._all.pop().generation.end()
            keeping, self._keeping = self._keeping, None
            if keeping is not None and not keeping.cancel():
                keeping.result()  # it has failed, which must not go unnoticed

    async def _keep(self) -> None:
        while await self._moved.wait():
            self._moved.clear()
            if (took := await self._work()) is None:
                self.rested.set()
            else:
                await asyncio.sleep(took * (1 / SHARE - 1))
                self._moved.set()

    async def _work(self) -> float | None:
        """Do one small thing; return how many seconds that took, None if nothing is to do."""
        async with self._working:
            begun = time.monotonic()
            return time.monotonic() - begun if await self._step() else None

    async def _step(self) -> bool:
        assert self._present is not None
        past, milestones = self._present.laboratory.past, self._present.laboratory.milestones
        if milestones is self._hopeless or (past and not _can_be_followed(past)):
            past = None
        for one in self._all:
            if past is None or not one.is_sound or not one.generation.laboratory.is_before(past):
                self._all.remove(one)
                await one.generation.end()
                return True
        if past is None:
            return False
        for place, distance in enumerate(_distances(past.options)):
            if (wanted := len(milestones) - distance) <= 0:
                break
            if place == len(self._all):
                await self._add(past, milestones)
                return True
            if self._all[place].milestone < wanted:
                await self._lead(self._all[place], past, milestones)
                return True
        return False

    async def _add(self, past: ReplayPlan, milestones: list[float]) -> None:
        try:
            made = await self._start(past)
        except (ServerStartError, OSError):  # a fork will say why, if it fails, too
            self._hopeless = milestones
        else:
            self._all.append(_Checkpoint(made, events=made.handle.stream.sequence))

    async def _lead(self, one: _Checkpoint, past: ReplayPlan, milestones: list[float]) -> None:
        """Lead it to its next milestone, and see that it got there as the present did."""
        there = one.generation
        await there.approach(past, milestones[one.milestone])
        one.milestone += 1
        own = there.laboratory.milestones
        if own == milestones[: len(own)] and there.laboratory.is_before(past):
            one.events = there.handle.stream.sequence
        else:
            self._hopeless = milestones


def _distances(options: LabOptions) -> list[int]:
    """Return how many milestones each standby stays behind the present."""
    count, stride = (MAX_IN_PROCESS, STRIDE) if options.in_process else (MAX_STANDBYS, 1)
    return [(1 + place * stride) * DISTANCE for place in range(count)]


def _can_be_followed(past: ReplayPlan) -> bool:
    """Tell whether a cluster gets standbys. Nobody's own program is started without being asked."""
    return past.options.servers <= MAX_SERVERS and not past.options.programs
