"""Many runs, on as many processor cores as are wanted."""

from __future__ import annotations

import contextlib
import enum
import multiprocessing
import signal
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from dataclasses import dataclass, field
from typing import Any, Generic, Protocol, TypeVar

from raft.process.signals import interruptible

CHUNK = 10
"""Seeds that a process runs before it reports."""


class Ending(enum.Enum):
    """Why a campaign ended."""

    DONE = enum.auto()
    """All seeds were judged, or one failed."""
    INTERRUPTED = enum.auto()
    """The person at the keyboard wants no more."""
    WORKER_LOST = enum.auto()
    """A process ended without a result: somebody, or the system, killed it."""


class Summary(Protocol):
    """What came of some seeds, added up."""

    failures: list[Any]
    """What came of those that failed; each has its ``seed``."""

    def add(self, outcome: Any) -> None:
        """Count what came of one seed."""

    def merge(self, other: Any) -> None:
        """Count all seeds of another summary."""


_Summary = TypeVar("_Summary", bound=Summary)
_Empty = TypeVar("_Empty", bound=Summary, covariant=True)


class Order(Protocol[_Empty]):
    """What is done with each seed."""

    def run(self, seed: int) -> Any:
        """Run one seed, and return what came of it."""

    def summary(self) -> _Empty:
        """Return a summary of nothing yet."""


@dataclass(slots=True)
class Campaign(Generic[_Summary]):
    """What came of many seeds."""

    summary: _Summary
    ending: Ending = Ending.DONE
    unjudged: list[range] = field(default_factory=list)
    """Of which seeds nothing is known, in order, if it was cut short."""


def run_seeds(order: Order[_Summary], seeds: Sequence[int]) -> _Summary:
    """Run some seeds, here and now; stop at the first that fails."""
    summary = order.summary()
    for seed in seeds:
        summary.add(order.run(seed))
        if summary.failures:
            break
    return summary


def campaign(
    order: Order[_Summary], seeds: range, jobs: int, progress: Callable[[_Summary], None]
) -> Campaign[_Summary]:
    """Run all seeds until one fails; the failure that stands first is that of the lowest seed."""
    interruptible()  # or Ctrl-C would lose what is done
    if jobs == 1:
        return _run_here(order, seeds, progress)
    return _Crew(order, seeds, jobs, progress).run()


def _run_here(
    order: Order[_Summary], seeds: range, progress: Callable[[_Summary], None]
) -> Campaign[_Summary]:
    result = Campaign(order.summary())
    for number, seed in enumerate(seeds):
        try:
            result.summary.add(order.run(seed))
        except KeyboardInterrupt:
            result.ending, result.unjudged = Ending.INTERRUPTED, [seeds[number:]]
            break
        progress(result.summary)
        if result.summary.failures:
            break
    return result


class _Crew(Generic[_Summary]):
    """Runs seeds in processes of their own."""

    def __init__(
        self,
        order: Order[_Summary],
        seeds: range,
        jobs: int,
        progress: Callable[[_Summary], None],
    ) -> None:
        self._order = order
        self._left = seeds
        self._jobs = jobs
        self._progress = progress
        self._given: dict[Future[_Summary], range] = {}
        self._strangers = set(multiprocessing.active_children())
        self._result = Campaign(order.summary())

    def run(self) -> Campaign[_Summary]:
        """Run all seeds until one fails, a process is lost, or the person interrupts."""
        result = self._result
        try:
            # A fresh interpreter for each: threads of the parent must not be forked.
            with ProcessPoolExecutor(self._jobs, multiprocessing.get_context("spawn")) as pool:
                self._collect(pool)
        except (BrokenProcessPool, KeyboardInterrupt) as cut:
            broken = isinstance(cut, BrokenProcessPool)
            result.ending = Ending.WORKER_LOST if broken else Ending.INTERRUPTED
            self._take_results()
            result.unjudged = _joined([*self._given.values(), self._left])
        result.summary.failures.sort(key=lambda outcome: outcome.seed)
        return result

    def _collect(self, pool: ProcessPoolExecutor) -> None:
        try:
            self._feed(pool)
            while self._given:
                wait(self._given, return_when=FIRST_COMPLETED)
                self._take_results()
                for lost in (future for future in self._given if future.done()):
                    lost.result()
                if not self._result.summary.failures:
                    self._feed(pool)
        except KeyboardInterrupt:
            for worker in set(multiprocessing.active_children()) - self._strangers:
                worker.terminate()
            raise

    def _feed(self, pool: ProcessPoolExecutor) -> None:
        """Give the processes enough to do."""
        while self._left and len(self._given) < 2 * self._jobs:
            chunk = self._left[:CHUNK]
            with _interrupts_wait():
                self._given[pool.submit(run_seeds, self._order, chunk)] = chunk
                self._left = self._left[CHUNK:]

    def _take_results(self) -> None:
        for future in [future for future in self._given if future.done()]:
            if future.exception() is None:
                del self._given[future]
                self._result.summary.merge(future.result())
                self._progress(self._result.summary)


@contextlib.contextmanager
def _interrupts_wait() -> Iterator[None]:
    """Let Ctrl-C wait for a moment. A process that begins in it leaves Ctrl-C to this one."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def _joined(ranges: Iterable[range]) -> list[range]:
    """Return the same seeds in as few ranges as they make."""
    joined: list[range] = []
    for seeds in sorted(filter(None, ranges), key=lambda seeds: seeds.start):
        if joined and joined[-1].stop == seeds.start:
            joined[-1] = range(joined[-1].start, seeds.stop)
        else:
            joined.append(seeds)
    return joined
