"""Checkpoint clusters: labs that replay the current run at a distance, so that forks are fast.

A running server cannot be copied, because part of its state is in coroutines and connections. But
the same commands bring another server to the same state. So a few extra clusters replay the current
run in the background, in small steps. A fork takes the last checkpoint before its moment and
replays only the rest::

    0 ─────────── checkpoint ─────────── checkpoint ─────────── current lab
                                             ╰───▶ moment of the fork

Some checkpoints *trail* the run at fixed distances. Others are *parked* just before its last
changes, where ``undo`` forks. A checkpoint has no fixed role: at a new change, the nearest one
moves up to it, and the one that was parked at the oldest change goes back to trailing.

A checkpoint records nothing, because the current lab has the same events. A fork borrows those, so
the history is in memory only once.

Distances are measured in events, because the cost of a replay is proportional to them.
"""

from __future__ import annotations

import asyncio
import math
import time
from bisect import bisect_right
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import NamedTuple

from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.fork.instance import LabInstance
from raftviz.lab.replayer import Replayer
from raftviz.recording.replay_plan import ReplayPlan

DISTANCE = 20
"""How far the nearest checkpoint cluster (a background replay from which a fork can start) trails
the current run, in units of ``MARK_EVENTS`` events. That is 10,000 events, or 24 seconds of five
idle servers."""
MAX_WITH_PROCESSES = 2
"""The most trailing checkpoints when servers run as processes. The limit is low because each
cluster needs a process per server."""
MAX_IN_PROCESS, STRIDE = 6, 4
"""The most trailing checkpoints when servers run in the lab's process, and their spacing in units
of ``DISTANCE``. Together with a replay from the start, they cover ten minutes of five idle
servers."""
MAX_PARKED = 2
"""How many of the last changes have a checkpoint parked before them."""
MAX_TOTAL_WITH_PROCESSES = 3
"""The most trailing and parked checkpoints together when servers run as processes. Each takes about
50 MB for five servers."""
MIN_PARKED_MARKS = 8
"""The least replay that a parked checkpoint must save, in units of ``MARK_EVENTS`` events."""
LONG_PAUSE_MARKS = 80
"""How long the older change keeps its checkpoint after the newer one, when servers run as
processes, in units of ``MARK_EVENTS`` events. That checkpoint then trails the run, because it could
no longer catch up in time with two new changes."""
MAX_SERVERS = 9
"""The largest cluster, in servers, that is replayed in the background to speed up forks. A larger
one would need too many processes."""
DUTY_CYCLE = 0.1
"""The fraction of real time that may be spent on the background replays that speed up forks. If
they need more, they fall further behind the current run."""
URGENT_DUTY_CYCLE = 0.5
"""The same while a checkpoint moves up to a change, because an undo tends to follow soon. For
``DISTANCE`` after a change or a fork, it also applies to the nearest trailing checkpoint, which
they use up. It does not apply at full speed, where the current lab has no time to spare."""


@dataclass(slots=True, eq=False)
class _Checkpoint:
    lab: LabInstance
    time: float = 0.0
    """The simulated time up to which this cluster has replayed the run."""
    sequence: int = 0
    """The sequence number of this cluster's last event when its replay paused. Any later event
    means that one of its servers was killed, so a fork cannot start from it."""

    def is_usable_for(self, plan: ReplayPlan) -> bool:
        lab = self.lab
        is_intact = not lab.main.finished.done() and lab.handle.stream.sequence == self.sequence
        return is_intact and lab.is_prefix_of(plan)


class _Assignment(NamedTuple):
    """A simulated time that needs a checkpoint, and the checkpoint that is to go there, if any."""

    time: float
    checkpoint: _Checkpoint | None
    is_urgent: bool


class Checkpoints:
    """A pool of checkpoint clusters: background replays of the current run that speed up forks.

    ``start`` is a function that starts a lab with the options of a replay plan.
    """

    def __init__(self, start: Callable[[ReplayPlan], Awaitable[LabInstance]]) -> None:
        self._start = start
        self._all: list[_Checkpoint] = []
        """The checkpoint clusters, ordered from the one that has replayed most to the least."""
        self._current: LabInstance | None = None
        self._forked_run: Replayer | None = None
        """The run with which the current lab took over. ``begin`` starts another one."""
        self._forked_at = 0.0
        """The simulated time of that run at which the lab took over."""
        self._duty_cycle = DUTY_CYCLE
        """The duty cycle that applies to the latest step."""
        self._has_work = asyncio.Event()
        self._working = asyncio.Lock()
        self._maintainer: asyncio.Task[None] | None = None
        self._abandoned: Replayer | None = None
        """The replayer of a run for which no more checkpoint clusters are kept, if any. A run is
        given up when something other than commands affected it, or its recording is too long."""
        self.caught_up = asyncio.Event()
        """An event that is set while no checkpoint cluster has anything left to replay."""

    def follow(self, current: LabInstance) -> None:
        """Trail the lab ``current`` from now on. Checkpoints that match its run so far are kept."""
        self._current = current
        self._forked_run = current.laboratory.replayer
        self._forked_at = current.scheduler.inner_loop.time()
        current.laboratory.on_advance = self._wake
        self._wake()
        self._maintainer = self._maintainer or asyncio.create_task(self._maintain())

    def _wake(self) -> None:
        self.caught_up.clear()
        self._has_work.set()

    async def take(self, plan: ReplayPlan) -> LabInstance | None:
        """Remove and return the most advanced checkpoint from which ``plan`` can go on, if any."""
        async with self._working:
            if self._current is None or not self._current.laboratory.can_lend_history:
                return None
            current = self._current.laboratory
            for checkpoint in self._all:
                # Just after a fork, a checkpoint may still follow the run that was replaced.
                follows = current.is_followed_by(checkpoint.lab.laboratory)
                if follows and checkpoint.is_usable_for(plan):
                    self._all.remove(checkpoint)
                    return checkpoint.lab
        return None

    async def close(self) -> None:
        async with self._working:
            while self._all:
                await self._all.pop().lab.close()
            maintainer, self._maintainer = self._maintainer, None
            if maintainer is not None and not maintainer.cancel():
                maintainer.result()  # it has crashed: raise its exception

    async def _maintain(self) -> None:
        while await self._has_work.wait():
            self._has_work.clear()
            async with self._working:
                start = time.monotonic()
                has_worked = await self._step()
            if has_worked:
                await asyncio.sleep((time.monotonic() - start) * (1 / self._duty_cycle - 1))
                self._has_work.set()
            else:
                self.caught_up.set()

    async def _step(self) -> bool:
        """Close, start or advance one checkpoint. Return False if there is nothing to do."""
        assert self._current is not None
        scheduler = self._current.scheduler
        if scheduler.is_suspended:  # a fork is in progress, and will change what is needed
            return False
        self._duty_cycle = DUTY_CYCLE
        run = self._current.laboratory.replayer
        if not self._current.laboratory.can_lend_history:
            self._abandoned = run
        plan = None if run is None or run is self._abandoned else run.plan
        if plan is not None and not _gets_checkpoints(plan.options):
            plan = None
        for checkpoint in self._all:
            if plan is None or not checkpoint.is_usable_for(plan):
                await self._discard(checkpoint)
                return True
        if run is None or plan is None:
            return False
        forked_at = self._forked_at if run is self._forked_run else 0.0
        assignments, surplus = _assign(self._all, run, plan.options, forked_at)
        if surplus:
            await self._discard(surplus[-1])
            return True
        for target, assigned, is_urgent in assignments:
            if assigned is not None and assigned.time >= target:
                continue
            if is_urgent and scheduler.speed != math.inf:
                self._duty_cycle = max(DUTY_CYCLE, URGENT_DUTY_CYCLE)
            if assigned is None:
                await self._add(plan, run)
            else:
                await self._advance(assigned, target, plan, run)
            return True
        return False

    async def _discard(self, checkpoint: _Checkpoint) -> None:
        self._all.remove(checkpoint)
        await checkpoint.lab.close()

    async def _add(self, plan: ReplayPlan, run: Replayer) -> None:
        try:
            lab = await self._start(plan)
        except (ServerStartError, OSError):  # a fork reports the error if it fails the same way
            self._abandoned = run
        else:
            self._all.append(_Checkpoint(lab, sequence=lab.handle.stream.sequence))

    async def _advance(
        self, checkpoint: _Checkpoint, target: float, plan: ReplayPlan, run: Replayer
    ) -> None:
        """Replay up to the next progress mark or ``target``. Abandon ``run`` if the two differ."""
        lab = checkpoint.lab
        marks = lab.replayer.progress_marks
        passed = bisect_right(run.progress_marks, checkpoint.time)
        if passed < len(run.progress_marks):
            target = min(target, run.progress_marks[passed])
        await lab.advance(plan, target)
        checkpoint.time = target
        self._all.sort(key=lambda other: other.time, reverse=True)
        if marks == run.progress_marks[: len(marks)] and lab.is_prefix_of(plan):
            checkpoint.sequence = lab.handle.stream.sequence
        else:
            self._abandoned = run


def _assign(
    checkpoints: list[_Checkpoint], run: Replayer, options: LabOptions, forked_at: float
) -> tuple[list[_Assignment], list[_Checkpoint]]:
    """Return where checkpoints are needed, most urgent first, and those that exceed the limit.

    ``checkpoints`` begins with the most advanced one. None of them can go back in time.
    """
    free = list(checkpoints)
    marks = run.progress_marks
    assignments = []
    for point in _parking_times(run, options):
        nearest = next((checkpoint for checkpoint in free if checkpoint.time <= point), None)
        if nearest is not None:
            free.remove(nearest)
        assignments.append(_Assignment(point, nearest, is_urgent=True))
    for distance in _distances(options, parked=len(assignments)):
        nearest = free.pop(0) if free else None
        if distance < len(marks):
            is_urgent = distance == DISTANCE and _has_changed_recently(run, forked_at)
            assignments.append(_Assignment(marks[-1 - distance], nearest, is_urgent))
    return assignments, free


def _parking_times(run: Replayer, options: LabOptions) -> list[float]:
    """Return the simulated times at which checkpoints wait for an undo, newest first."""
    marks = run.progress_marks
    last_points = reversed(run.undo_points[-MAX_PARKED:])
    points = [point for point in last_points if bisect_right(marks, point) >= MIN_PARKED_MARKS]
    if not points or options.in_process:
        return points
    pause = len(marks) - bisect_right(marks, points[0])
    return points[:1] if pause > LONG_PAUSE_MARKS else points


def _has_changed_recently(run: Replayer, forked_at: float) -> bool:
    """Return whether the run has advanced by less than ``DISTANCE`` since a change or its fork."""
    changed_at = max([forked_at, *run.undo_points[-1:]])
    return changed_at > run.progress_marks[-DISTANCE]


def _distances(options: LabOptions, parked: int) -> list[int]:
    """Return how far each trailing checkpoint is behind, in units of ``MARK_EVENTS``."""
    if options.in_process:
        return [(1 + index * STRIDE) * DISTANCE for index in range(MAX_IN_PROCESS)]
    count = min(MAX_WITH_PROCESSES, MAX_TOTAL_WITH_PROCESSES - parked)
    return [(1 + index) * DISTANCE for index in range(count)]


def _gets_checkpoints(options: LabOptions) -> bool:
    # A user's own code is never started unless the user asks for it.
    return options.servers <= MAX_SERVERS and not options.runs_own_code
