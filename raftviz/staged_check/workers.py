"""Plays several stages at once. A worker plays a whole stage, up to its first failure."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import ExitStack, contextmanager, suppress
from typing import TypeVar

from raft.system.children.pool import POLL_SECONDS, starting_workers, worker_pool
from raft.system.limits import ProcessLimitError
from raftviz.staged_check.course import LONGEST_STAGE

_Result = TypeVar("_Result")


@contextmanager
def started_stages(
    play: Callable[[str], _Result], names: Sequence[str], jobs: int
) -> Iterator[Callable[[str], _Result]]:
    """Start the stages in up to ``jobs`` workers. Yield a function that awaits a stage's result.

    That function plays the stage itself if no worker does: because one process is enough, because
    the system allows no pool, or because a worker was killed. Raises ProcessLimitError.
    """
    tasks: dict[str, Future[_Result]] = {}

    def result_of(name: str) -> _Result:
        if name in tasks:
            with suppress(BrokenProcessPool):
                return _awaited(tasks[name])
        return play(name)

    workers = min(jobs, len(names))
    # If the longest stage started in its turn, the other workers would be idle at the end.
    longest_first = sorted(names, key=lambda name: name != LONGEST_STAGE)
    with ExitStack() as stack:
        if workers > 1:
            try:
                pool = stack.enter_context(worker_pool(workers))
                with starting_workers(pool):
                    for name in longest_first:
                        tasks[name] = pool.submit(play, name)
            except ProcessLimitError:
                raise  # the workers that have started leave no room for servers
            except (OSError, RuntimeError):
                pass  # the pool is unsupported, or already broken
        yield result_of


def _awaited(task: Future[_Result]) -> _Result:
    while not task.done():
        wait([task], timeout=POLL_SECONDS)
    return task.result()
