"""The thread in which a server takes its snapshots.

An executor would refuse work once the main thread has ended. The loop's default executor also
belongs to the application, which may keep it full.
"""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from queue import SimpleQueue
from typing import Generic, TypeVar

_Result = TypeVar("_Result")


class _Daemon(threading.Thread):
    """A daemon whose children inherit its creator's status, or the exit would kill them."""

    def __init__(self, work: Callable[[], None]) -> None:
        self.idle = threading.Event()
        self.idle.set()
        self._is_creator_daemon = threading.current_thread().daemon
        self._has_begun = False
        super().__init__(target=work, name="snapshot", daemon=True)

    def run(self) -> None:
        self._has_begun = True  # before this, Python decides whether the exit joins the thread
        super().run()

    @property
    def daemon(self) -> bool:
        """A new thread copies this from the thread that creates it."""
        is_read_by_work = self._has_begun and threading.current_thread() is self
        return self._is_creator_daemon if is_read_by_work else True

    @daemon.setter
    def daemon(self, _: bool) -> None:
        """Ignore the value: some programs set one on every thread that starts."""


def _wait_for_snapshots() -> None:
    """Delay the program's exit, which would kill a machine in the middle of writing its files."""
    for thread in threading.enumerate():
        # In a process that a snapshot has forked, the snapshot's own thread runs this.
        if isinstance(thread, _Daemon) and thread is not threading.current_thread():
            thread.idle.wait()


# Python's executors use this hook too. ``atexit`` would wait only after the program's own cleanup.
with suppress(RuntimeError, AttributeError):  # the main thread has ended, or Python has no hook
    threading._register_atexit(_wait_for_snapshots)  # type: ignore[attr-defined]


class SnapshotThread(Generic[_Result]):
    """Calls ``take`` once for each ``begin``, until ``close``."""

    def __init__(self, take: Callable[[], _Result]) -> None:
        self._take = take
        self._loop = asyncio.get_running_loop()
        self._requests: SimpleQueue[Future[_Result] | None] = SimpleQueue()
        # A daemon, or a program that never stops its server could not exit.
        self._thread = _Daemon(self._work)
        self._thread.start()

    def begin(self) -> asyncio.Future[_Result]:
        """Start a snapshot, and return its future result."""
        request: Future[_Result] = Future()
        request.set_running_or_notify_cancel()  # a snapshot cannot be cancelled
        self._thread.idle.clear()
        self._requests.put(request)
        return asyncio.wrap_future(request)

    def close(self, *, is_busy: bool) -> None:
        """End the thread. If it is taking a snapshot, ``asyncio.run`` waits, and not the caller."""
        self._requests.put(None)
        if not is_busy:
            self._thread.join()
            return
        with suppress(RuntimeError):  # the loop or its default executor has been shut down
            self._loop.run_in_executor(None, self._thread.join)

    def _work(self) -> None:
        while (request := self._requests.get()) is not None:
            try:
                request.set_result(self._take_and_become_idle())
            except BaseException as error:
                request.set_exception(error)
            del request  # or the idle thread would keep the snapshot in memory

    def _take_and_become_idle(self) -> _Result:
        try:
            return self._take()
        finally:
            self._thread.idle.set()
