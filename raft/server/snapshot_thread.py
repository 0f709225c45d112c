"""The thread in which a server takes its snapshots.

An executor would refuse work once the main thread has ended. The loop's default executor also
belongs to the application, which may keep it full.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from queue import SimpleQueue
from threading import Thread, current_thread
from typing import Generic, TypeVar

_Result = TypeVar("_Result")


class SnapshotThread(Generic[_Result]):
    """Calls ``take`` once for each ``begin``, until ``close``."""

    def __init__(self, take: Callable[[], _Result]) -> None:
        self._take = take
        self._loop = asyncio.get_running_loop()
        self._is_creator_daemon = current_thread().daemon
        self._requests: SimpleQueue[Future[_Result] | None] = SimpleQueue()
        # A daemon, or a program that never stops its server could not exit.
        self._thread = Thread(target=self._work, name="snapshot", daemon=True)
        self._thread.start()

    def begin(self) -> asyncio.Future[_Result]:
        """Start a snapshot, and return its future result."""
        request: Future[_Result] = Future()
        request.set_running_or_notify_cancel()  # a snapshot cannot be cancelled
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
                request.set_result(self._take_as_creator())
            except BaseException as error:
                request.set_exception(error)
            del request  # or the idle thread would keep the snapshot in memory

    def _take_as_creator(self) -> _Result:
        """Keep a thread that the machine starts from inheriting this one's status as a daemon.

        The exit would kill it. ``Thread.daemon`` cannot be set once a thread runs.
        """
        self._thread._daemonic = self._is_creator_daemon  # type: ignore[attr-defined]
        try:
            return self._take()
        finally:
            self._thread._daemonic = True  # type: ignore[attr-defined]
