"""A pool of worker processes that never outlive their parent."""

from __future__ import annotations

import atexit
import gc
import multiprocessing
import multiprocessing.util
import os
import threading
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from typing import Any

from raft.system.limits import ProcessLimitError, naming_process_limit
from raft.system.signals import interrupts_withheld

POLL_SECONDS = 0.25
"""The timeout of each wait for a result. On Windows, Ctrl-C takes effect only when it returns."""


@contextmanager
def worker_pool(workers: int) -> Iterator[ProcessPoolExecutor]:
    """Yield a pool. If the block raises, terminate the workers instead of awaiting their tasks.

    Submit tasks under ``starting_workers``. Raises ProcessLimitError.
    """
    other_children = set(multiprocessing.active_children())
    with _safe_path(), _new_pool(workers) as pool:
        try:
            yield pool
        except BaseException:
            for worker in set(multiprocessing.active_children()) - other_children:
                worker.terminate()
            raise


def _new_pool(workers: int) -> ProcessPoolExecutor:
    # Spawn rather than fork, because the parent may have threads.
    context = multiprocessing.get_context("spawn")
    with naming_process_limit():  # the resource tracker is a process
        return ProcessPoolExecutor(workers, context, _prepare_worker)


@contextmanager
def starting_workers(pool: ProcessPoolExecutor) -> Iterator[None]:
    """Guard a block that submits tasks, and so may start workers. Raises ProcessLimitError."""
    try:
        with interrupts_withheld(), naming_process_limit():
            yield
    except ProcessLimitError as error:
        if isinstance(error.__cause__, RuntimeError):
            pool.shutdown(wait=False)  # its own thread was refused, and cannot be joined
        raise


@contextmanager
def _safe_path() -> Iterator[None]:
    """Make ``multiprocessing`` start its workers and its resource tracker with ``python -P``.

    They run ``python -c``, which would import from the current directory. No public API sets their
    flags. PYTHONSAFEPATH would reach the user's programs, and has no effect under ``python -E``.
    """
    util: Any = multiprocessing.util
    flags = util._args_from_interpreter_flags
    util._args_from_interpreter_flags = lambda: [*flags(), "-P"]
    try:
        yield
    finally:
        util._args_from_interpreter_flags = flags


def _prepare_worker() -> None:
    """Make this worker collect garbage less often, and exit with its parent."""
    gc.set_threshold(10_000)  # imports and simulations allocate many objects but few cycles
    atexit.register(gc.freeze)  # a collection at exit would visit every loaded module
    _exit_with_parent()


def _exit_with_parent() -> None:
    """Make this worker exit if its parent is killed. It would wait for more tasks forever."""
    parent = multiprocessing.parent_process()
    assert parent is not None

    def watch() -> None:
        parent.join()
        os._exit(1)

    try:
        threading.Thread(target=watch, name="parent", daemon=True).start()
    except RuntimeError:  # the host's limit; the parent reports the lost worker
        os._exit(1)
