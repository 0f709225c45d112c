"""Runs the clients that ``load`` asks for, and measures their throughput and latency."""

from __future__ import annotations

import asyncio
import math
import random
from collections.abc import Iterator, Sequence
from contextlib import AsyncExitStack
from functools import partial
from itertools import accumulate, count, cycle, islice
from typing import assert_never

from raft.client.handle import Raft
from raftviz.commands import load as cmd
from raftviz.commands.load import Load
from raftviz.commands.targets import CommandRefused
from raftviz.lab.clock.actors import become_actor
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.context import Context
from raftviz.lab.cluster.operations import Operation
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.commands.cancellation import until_ended
from raftviz.model.events import OperationKind, OperationReturned, Outcome
from raftviz.model.faults import LoadChanged, LoadMeasured

MEASURE_SECONDS = 1.0
"""The interval at which throughput and latency are reported, in seconds of the cluster's time."""
MAX_WAITING = 1000
"""The most client operations in flight under a fixed-rate load. At this limit no more start."""
CLIENT_PAUSE = 0.001
"""The seconds of cluster time that a load client pauses after an operation that took no time.
Without the pause, the client would keep time from advancing."""
BACK_OFF = 0.05
"""The seconds of cluster time that a load client waits after an operation that did not succeed."""


class LoadHandler:
    """Handles ``load`` and ``load off``. It runs one load at a time."""

    def __init__(self, context: Context) -> None:
        self._operations = context.operations
        self._time = context.time
        self._stream = context.stream
        self._tasks = context.tasks
        self._connect = context.connect
        self._work: asyncio.Task[None] | None = None

    async def execute(self, command: cmd.LoadCommand) -> str:
        match command:
            case cmd.Load():
                await self._stop()
                self._stream.emit(LoadChanged(str(command)))
                self._work = self._tasks.create_task(self._run(command))
                return f"load started: {str(command).removeprefix('load ')}"
            case cmd.LoadOff():
                if self._work is None:
                    raise CommandRefused("no load is running")
                await self._stop()
                return "load stopped"

    async def _stop(self) -> None:
        """End the load. A closed loop's operations are cancelled; an open loop's may complete."""
        if (work := self._work) is None:
            return
        self._work = None
        work.cancel()
        await until_ended(work)
        self._operations.end_cancelled("the load ended before the answer")
        self._stream.emit(LoadChanged(""))

    async def _run(self, load: Load) -> None:
        become_actor()
        meter = _Meter(self._time, self._stream)
        settings = self._stream.view.settings
        rng = random.Random(f"{settings.seed} {load}")  # noqa: S311 - no secrecy
        operations = _operations(load, rng, b"k" if settings.supports.text_keys else b"")
        async with AsyncExitStack() as stack, asyncio.TaskGroup() as workers:
            rafts: list[Raft | None] = [None]
            if load.sessions:
                clients = [self._connect() for _ in range(load.sessions)]
                rafts = [await stack.enter_async_context(client) for client in clients]
            workers.create_task(meter.run())
            if load.rate:
                workers.create_task(self._open_loop(load.rate, operations, cycle(rafts), meter))
            for raft in islice(cycle(rafts), load.clients):
                workers.create_task(self._closed_loop(operations, raft, meter))

    async def _open_loop(
        self,
        rate: float,
        operations: Iterator[Operation],
        rafts: Iterator[Raft | None],
        meter: _Meter,
    ) -> None:
        """Start operations at fixed times, whether or not earlier ones have ended."""
        due = self._time.clock.now()
        while True:
            due = max(due + 1 / rate, self._time.clock.now() - MEASURE_SECONDS)
            await self._time.until(due)
            if meter.waiting < MAX_WAITING:
                self._begin(next(operations), next(rafts), meter)

    async def _closed_loop(
        self, operations: Iterator[Operation], raft: Raft | None, meter: _Meter
    ) -> None:
        """Start each operation when the previous one has ended."""
        while True:
            failed, begun = meter.not_ok, self._time.clock.now()
            await self._begin(next(operations), raft, meter)
            if meter.not_ok > failed:
                await self._time.until(self._time.clock.now() + BACK_OFF)
            elif self._time.clock.now() == begun:
                # An answer can take no simulated time; without a pause time would never advance.
                await self._time.until(begun + CLIENT_PAUSE)

    def _begin(self, operation: Operation, raft: Raft | None, meter: _Meter) -> asyncio.Task[str]:
        return self._operations.begin(operation, raft, partial(meter.ended, meter.begun()))


class _Meter:
    """Counts completed operations, and emits ``LoadMeasured`` every second."""

    def __init__(self, time: ClusterTime, stream: Stream) -> None:
        self.waiting = 0
        """The number of operations in flight."""
        self.not_ok = 0
        """The number of operations that failed or had an unknown outcome, since the load began."""
        self._time = time
        self._stream = stream
        self._since = time.clock.now()
        self._latencies: list[float] = []
        self._failed = 0
        self._unknown = 0

    def begun(self) -> float:
        """Count a new operation, and return its start time."""
        self.waiting += 1
        return self._time.clock.now()

    def ended(self, begun: float, returned: OperationReturned) -> None:
        """Record the outcome of the operation that started at ``begun``."""
        self.waiting -= 1
        match returned.outcome:
            case Outcome.OK:
                self._latencies.append(self._time.clock.now() - begun)
            case Outcome.FAILED:
                self._failed += 1
                self.not_ok += 1
            case Outcome.UNKNOWN:
                self._unknown += 1
                self.not_ok += 1
            case _:
                assert_never(returned.outcome)

    async def run(self) -> None:
        """Emit ``LoadMeasured`` every ``MEASURE_SECONDS``, except while time is frozen."""
        while True:
            await self._time.until(self._since + MEASURE_SECONDS)
            await self._time.until_running()
            self._measure()

    def _measure(self) -> None:
        """Emit the results of the interval that ends now, and start the next one."""
        now = self._time.clock.now()
        latencies = sorted(self._latencies)
        self._latencies = []
        measured = LoadMeasured(
            seconds=now - self._since,
            ok=len(latencies),
            failed=self._failed,
            unknown=self._unknown,
            waiting=self.waiting,
            p50=percentile(latencies, 50),
            p90=percentile(latencies, 90),
            p99=percentile(latencies, 99),
        )
        self._stream.emit(measured)
        self._since = now
        self._failed = 0
        self._unknown = 0


def percentile(ordered: Sequence[float], share: int) -> float:
    """Return the nearest-rank percentile ``share`` (0 to 100) of sorted values; 0 if empty."""
    return ordered[max(0, math.ceil(len(ordered) * share / 100) - 1)] if ordered else 0.0


def _operations(load: Load, rng: random.Random, prefix: bytes) -> Iterator[Operation]:
    """Yield operations for ever. A key is ``prefix`` and a number; each put has a unique value."""
    kinds = (OperationKind.PUT, OperationKind.GET, OperationKind.DELETE)
    cumulative = list(accumulate((load.mix.put, load.mix.get, load.mix.delete)))
    for number in count(1):
        (kind,) = rng.choices(kinds, cum_weights=cumulative)
        key = b"%s%d" % (prefix, rng.randint(1, load.keys))
        value = (b"%d" % number).ljust(load.size, b".") if kind is OperationKind.PUT else b""
        yield Operation(kind, key, value)
