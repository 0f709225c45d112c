"""What undo and rewind cost in a lecture, beside other checkouts.

    python -m tests.bench.undo [CHECKOUT ...] [--lectures 9 90 load] [--pair] [--profile]

Five server processes run at the default rate for some minutes, or for 90 s under `load 100/s`. A
server is killed halfway, and restarted 15 s before the end. A step of rewind precedes the restart.
At the end, both changes are undone, a second apart. Each CHECKOUT needs a `.venv`.

With --pair, the kill comes only 15 s before the restart, and two early changes have
held checkpoints until then.

The lecture runs at full speed, in slices. After each, the checkpoint clusters may work and rest for
the real time that the slice would have taken. Times are processor seconds, and memory is the
proportional set size, of the viewer's state, the lab and all servers. Nothing is drawn. An undo
lasts until the viewer has its history again.
"""

from __future__ import annotations

import argparse
import asyncio
import cProfile
import gc
import json
import pstats
import subprocess
import sys
import time
from collections.abc import Awaitable
from contextlib import closing, suppress
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import psutil

from raftviz.api.options import LabOptions
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.backends.zygote import start_zygote
from raftviz.lab.fork import checkpoints
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.launch.processes import ProcessEnvironments
from raftviz.model.pace import BUSY_FACTOR, ROUTINE_HOP, waiting_rate
from raftviz.tui.actions.undo import _last_change
from raftviz.tui.explorer import BATCH_SIZE
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

LOAD_SECONDS = 90.0
REGRET_SECONDS = 15.0
"""The real seconds from the last change to its undo."""
SLICES = 10


def family() -> list[psutil.Process]:
    return psutil.Process().children(recursive=True)


def processor_seconds() -> float:
    """Return the processor time of this process and its descendants, ended ones included."""
    total = time.process_time()
    for process in family():
        with suppress(psutil.Error):
            total += sum(process.cpu_times()[:4])
    return total


def megabytes(pid: int | None = None) -> float:
    """Return the proportional set size of a process, by default this one, and its descendants."""
    root = psutil.Process(pid)
    total = 0
    for process in (root, *root.children(recursive=True)):
        with suppress(psutil.Error):
            total += process.memory_full_info().pss
    return total / 1e6


async def cost(work: Awaitable[object]) -> float:
    before = processor_seconds()
    await work
    return processor_seconds() - before


class Allowance:
    """The clock of the checkpoints, on which only their own work and rest take time."""

    def __init__(self) -> None:
        self._left = 0.0
        self._readings = 0.0, 0.0
        self._granted = asyncio.Event()
        self._spent = asyncio.Event()

    def monotonic(self) -> float:
        self._readings = self._readings[1], processor_seconds()
        return self._readings[1]

    async def sleep(self, rest: float) -> None:
        begun, ended = self._readings
        self._left -= ended - begun + rest
        while self._left <= 0:
            self._spent.set()
            self._granted.clear()
            await self._granted.wait()

    async def grant(self, seconds: float, pool: checkpoints.Checkpoints) -> None:
        """Let the pool work until it has caught up or spent these seconds. The rest expires."""
        self._left += seconds
        self._spent.clear()
        self._granted.set()
        ends = [asyncio.create_task(end.wait()) for end in (self._spent, pool.caught_up)]
        await asyncio.wait(ends, return_when=asyncio.FIRST_COMPLETED)
        for end in ends:
            end.cancel()
        self._left = min(self._left, 0.0)


class Lecture:
    """A lab whose simulated time advances only in ``elapse``."""

    def __init__(self, lab: EmbeddedLab, allowance: Allowance, *, is_loaded: bool) -> None:
        self.lab = lab
        self.pool = lab._switchover.checkpoints
        self._allowance = allowance
        lab._current.scheduler.hold()
        self._state = ScreenState()
        self._travel = TimeTravel(self._state)
        self._travel.lab = lab
        settings = lab._current.handle.stream.view.settings
        waiting = waiting_rate(settings)
        gap = settings.heartbeat_interval - 2 * settings.delay
        idle_rate = settings.heartbeat_interval / (2 * ROUTINE_HOP + gap / waiting)
        self._rate = BUSY_FACTOR * waiting if is_loaded else idle_rate

    async def elapse(self, seconds: float) -> None:
        """Do all that the lab does in these real seconds."""
        current = self.lab._current
        for _ in range(SLICES):
            until = current.scheduler.inner_loop.time() + self._rate * seconds / SLICES
            async with self.pool._working:
                await current.advance(current.replayer.plan, until)
            await self._watch()
            await self._allowance.grant(seconds / SLICES, self.pool)

    async def _watch(self) -> None:
        """Fold the lab's new events, as the explorer does."""
        events, self.lab._inbox._events = self.lab._inbox._events, []
        for start in range(0, len(events), BATCH_SIZE):
            batch = events[start : start + BATCH_SIZE]
            self._state.fold(batch, batch[-1].monotonic_time)
            self._travel.add_events(batch)
        if self._travel.has_missed:
            self._travel.has_missed = False
            await self._travel.catch_up()

    async def give(self, command: str, then: float) -> None:
        answer, _ = await asyncio.gather(self.lab.command(command), self.elapse(then))
        assert answer.ok, answer.text

    async def rewind(self, *, profiled: bool = False) -> float:
        """Return the processor time of the first step into the past."""
        state = ScreenState()
        state.live.fold(self.lab._current.handle.stream.view.as_events())
        travel = TimeTravel(state)
        travel.lab = self.lab
        profile = cProfile.Profile()
        if profiled:
            profile.enable()
        before = time.process_time()
        await travel.earlier()
        assert travel.in_past
        if profiled:
            pstats.Stats(profile, stream=sys.stderr).sort_stats("cumulative").print_stats(20)
        return time.process_time() - before

    async def undo(self, command: str) -> None:
        change = await _last_change(self.lab, self.lab._current.handle.stream.sequence)
        assert change is not None
        assert change.text == command
        answer = await self.lab.command(f"fork event {change.begun.sequence - 1}")
        assert answer.ok, answer.text
        await self._watch()


async def measure(
    name: str, lab: EmbeddedLab, *, is_pair: bool, profiled: bool
) -> dict[str, float]:
    allowance = Allowance()
    loop_module = SimpleNamespace(**vars(asyncio) | {"sleep": allowance.sleep})
    patch.multiple(checkpoints, time=allowance, asyncio=loop_module).start()
    is_loaded = name == "load"
    seconds = LOAD_SECONDS if is_loaded else 60 * float(name)
    await lab.start(LabOptions(seed=7))
    try:
        lecture = Lecture(lab, allowance, is_loaded=is_loaded)
        begun = processor_seconds()
        await lecture.give("load 100/s" if is_loaded else "wait settled", then=seconds / 8)
        if is_pair:
            await lecture.give("kill 2", then=seconds / 8)
            await lecture.give("restart 2", then=seconds / 2 - 2 * REGRET_SECONDS)
        else:
            await lecture.elapse(seconds * 3 / 8)
            await lecture.give("kill 1", then=seconds / 4 - REGRET_SECONDS)
        found = {"last quarter, s": await cost(lecture.elapse(seconds / 4))}
        if is_pair:
            await lecture.give("kill 1", then=REGRET_SECONDS)
        found["rewind, s"] = min([await lecture.rewind() for _ in range(3)])
        await lecture.give("restart 1", then=REGRET_SECONDS)
        found["whole lecture, s"] = processor_seconds() - begun
        found["memory, MB"] = megabytes()
        found["checkpoints"] = len(lecture.pool._all)
        if profiled:
            await lecture.rewind(profiled=True)
        found["first undo, s"] = await cost(lecture.undo("restart 1"))
        await asyncio.gather(*lab._switchover._retiring)
        await allowance.grant(1.0, lecture.pool)
        found["second undo, s"] = await cost(lecture.undo("kill 1"))
    finally:
        await lab.close()
    return found


def work(name: str, *, is_pair: bool, profiled: bool) -> None:
    """Measure one lecture with the raftviz of this interpreter, and print JSON."""
    gc.freeze()  # as the program does
    directory = RunDirectory()
    try:
        with closing(start_zygote()) as zygote:
            lab = EmbeddedLab(ProcessEnvironments(directory, zygote).create)
            print(json.dumps(asyncio.run(measure(name, lab, is_pair=is_pair, profiled=profiled))))
    finally:
        directory.remove()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("checkouts", nargs="*", type=Path, metavar="CHECKOUT")
    parser.add_argument("--lectures", nargs="+", default=["9", "90", "load"])
    parser.add_argument("--pair", action="store_true")
    parser.add_argument("--profile", action="store_true", help="of a step of rewind")
    parser.add_argument("--worker", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.worker:
        work(options.worker, is_pair=options.pair, profiled=options.profile)
        return
    pythons = {"this checkout": sys.executable}
    pythons |= {str(path): str(path / ".venv/bin/python") for path in options.checkouts}
    for name in options.lectures:
        arguments = ["-P", __file__, "--worker", name]
        if options.pair:
            arguments.append("--pair")
        if options.profile:
            arguments.append("--profile")
        workers = [
            subprocess.Popen([python, *arguments], stdout=subprocess.PIPE)
            for python in pythons.values()
        ]
        results = [json.loads(worker.communicate()[0]) for worker in workers]
        print(f"lecture: {name:11}", *(f"{title:>14}" for title in pythons))
        for row in results[0]:
            print(f"{row:20}", *(f"{result[row]:14.2f}" for result in results), flush=True)


if __name__ == "__main__":
    main()
