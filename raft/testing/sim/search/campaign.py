"""Runs a range of seeds, in this process or in a pool of worker processes."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from dataclasses import dataclass, field
from typing import Any, Generic, Protocol, TypeVar

from raft.system.children.pool import POLL_SECONDS, starting_workers, worker_pool
from raft.system.limits import MAX_POOL_WORKERS, PROCESS_LIMIT, ProcessLimitError
from raft.system.signals import interruptible

CHUNK = 10
"""The number of seeds that a worker runs per task, by default."""


class Ending(enum.Enum):
    """Why the run of a range of seeds ended."""

    DONE = enum.auto()
    """The search ended normally: either all seeds ran, or it stopped at a seed that failed."""
    INTERRUPTED = enum.auto()
    """The search over the seeds ended early because the user pressed Ctrl-C."""
    WORKER_LOST = enum.auto()
    """The search ended early because a worker process was killed before it returned a result."""
    WORKER_REFUSED = enum.auto()
    """The search ended early because the host refused to start a worker process."""


WORKER_FAULTS = {
    Ending.WORKER_LOST: (
        "a worker process was killed, possibly at the host's limit on memory or on processes "
        "(ulimit -u); try fewer --jobs"
    ),
    Ending.WORKER_REFUSED: PROCESS_LIMIT,
}
"""The cause and the remedy of each ending that the host is responsible for."""


class Summary(Protocol):
    """The accumulated outcomes of a set of seeds."""

    failures: list[Any]
    """The outcomes of the failed seeds. Each has a ``seed`` attribute."""

    def add(self, outcome: Any) -> None:
        """Add the outcome of one seed."""

    def merge(self, other: Any) -> None:
        """Add all outcomes of another summary."""


_Summary = TypeVar("_Summary", bound=Summary)
_Empty = TypeVar("_Empty", bound=Summary, covariant=True)


class Order(Protocol[_Empty]):
    """The interface of a job that runs once for each seed in a range and totals the outcomes."""

    def run(self, seed: int) -> Any:
        """Run one seed and return its outcome."""

    def summary(self) -> _Empty:
        """Return an empty summary."""


@dataclass(slots=True)
class Campaign(Generic[_Summary]):
    """The result of running a range of seeds."""

    summary: _Summary
    ending: Ending = Ending.DONE
    not_run: list[range] = field(default_factory=list)
    """The ranges of seeds, in order, that have no result because the search ended early."""


def run_seeds(
    order: Order[_Summary], seeds: Sequence[int], *, keep_going: bool = False
) -> _Summary:
    """Run seeds in this process, stopping at the first failure unless ``keep_going``."""
    summary = order.summary()
    for seed in seeds:
        summary.add(order.run(seed))
        if summary.failures and not keep_going:
            break
    return summary


def campaign(
    order: Order[_Summary],
    seeds: range,
    jobs: int,
    progress: Callable[[_Summary], None],
    chunk: int = CHUNK,
    *,
    keep_going: bool = False,
) -> Campaign[_Summary]:
    """Run ``seeds`` in ``jobs`` processes until one fails. Failures are sorted by seed.

    A worker runs ``chunk`` seeds per task. With fewer, the search stops sooner after a failure.
    With ``keep_going``, a failure does not stop it.
    """
    interruptible()  # otherwise Ctrl-C would discard the results so far
    if jobs == 1:
        return _run_here(order, seeds, progress, keep_going=keep_going)
    return _WorkerPool(order, seeds, jobs, progress, chunk, keep_going=keep_going).run()


def _run_here(
    order: Order[_Summary], seeds: range, progress: Callable[[_Summary], None], *, keep_going: bool
) -> Campaign[_Summary]:
    result = Campaign(order.summary())
    completed = 0
    try:
        for seed in seeds:
            result.summary.add(order.run(seed))
            completed += 1
            progress(result.summary)
            if result.summary.failures and not keep_going:
                break
    except KeyboardInterrupt:
        result.ending = Ending.INTERRUPTED
        result.not_run = [seeds[completed:]] if seeds[completed:] else []
    return result


class _WorkerPool(Generic[_Summary]):
    """Runs seeds in worker processes."""

    def __init__(
        self,
        order: Order[_Summary],
        seeds: range,
        jobs: int,
        progress: Callable[[_Summary], None],
        chunk: int,
        *,
        keep_going: bool,
    ) -> None:
        self._keep_going = keep_going
        self._chunk = chunk
        self._order = order
        self._left = seeds
        self._jobs = min(jobs, MAX_POOL_WORKERS)
        self._progress = progress
        self._submitted: dict[Future[_Summary], range] = {}
        self._result = Campaign(order.summary())

    def run(self) -> Campaign[_Summary]:
        """Run seeds until the search is done, a worker is killed, or the user interrupts."""
        result = self._result
        try:
            with worker_pool(self._jobs) as pool:
                self._collect(pool)
        except KeyboardInterrupt:
            result.ending = Ending.INTERRUPTED
        except BrokenProcessPool:
            result.ending = Ending.WORKER_LOST
        except ProcessLimitError:
            result.ending = Ending.WORKER_REFUSED
        if result.ending is not Ending.DONE:
            self._take_results()
            result.not_run = _joined([*self._submitted.values(), self._left])
        result.summary.failures.sort(key=lambda outcome: outcome.seed)
        return result

    def _collect(self, pool: ProcessPoolExecutor) -> None:
        self._submit_chunks(pool)
        while self._submitted:
            wait(self._submitted, timeout=POLL_SECONDS, return_when=FIRST_COMPLETED)
            self._take_results()
            for lost in (future for future in self._submitted if future.done()):
                lost.result()
            if self._keep_going or not self._result.summary.failures:
                self._submit_chunks(pool)

    def _submit_chunks(self, pool: ProcessPoolExecutor) -> None:
        """Submit chunks of seeds to the pool until two chunks per worker are outstanding."""
        while self._left and len(self._submitted) < 2 * self._jobs:
            chunk = self._left[: self._chunk]
            with starting_workers(pool):
                task = pool.submit(run_seeds, self._order, chunk, keep_going=self._keep_going)
                self._submitted[task] = chunk
                self._left = self._left[self._chunk :]

    def _take_results(self) -> None:
        for future in [future for future in self._submitted if future.done()]:
            if future.exception() is None:
                del self._submitted[future]
                self._result.summary.merge(future.result())
                self._progress(self._result.summary)


def _joined(ranges: Iterable[range]) -> list[range]:
    """Merge adjacent ranges and drop empty ones."""
    joined: list[range] = []
    for seeds in sorted(filter(None, ranges), key=lambda seeds: seeds.start):
        if joined and joined[-1].stop == seeds.start:
            joined[-1] = range(joined[-1].start, seeds.stop)
        else:
            joined.append(seeds)
    return joined
