"""Handles termination signals so that a program exits even if it hangs.

Windows has console events instead: Ctrl-C counts as SIGINT, and Ctrl-Break and closing the console
count as SIGBREAK. No other process can send SIGTERM there.
"""

from __future__ import annotations

import os
import signal
import sys
import threading
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import cache

SECONDS_TO_END = 4.5
"""The time allowed for a graceful shutdown after a termination signal, in real seconds.

On an idle host, a shutdown takes about a tenth of this time. Windows allows 5 seconds after the
console is closed.
"""

STOP_SIGNALS: tuple[signal.Signals, ...]
"""The signals that ask a server to stop."""
EXIT_SIGNALS: tuple[signal.Signals, ...]
"""The signals that end an interactive program: ``STOP_SIGNALS``, and the loss of its terminal."""

if sys.platform == "win32":
    import faulthandler

    from raft.system import win32

    STOP_SIGNALS = EXIT_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGBREAK)

    @cache
    def _null_device() -> int:
        return os.open(os.devnull, os.O_WRONLY)

    def _start_watchdog(seconds: float) -> None:
        # Unlike a Python thread, this one needs no GIL and runs while the interpreter shuts down.
        faulthandler.dump_traceback_later(seconds, exit=True, file=_null_device())

    _console_events = win32.console_handler

else:
    STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)
    EXIT_SIGNALS = (*STOP_SIGNALS, signal.SIGHUP)

    def _start_watchdog(seconds: float) -> None:
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_REAL, seconds)

    def _console_events(
        numbers: Collection[int], handle: Callable[[], None]
    ) -> AbstractContextManager[None]:
        return nullcontext()


_ending = False


def end_within(seconds: float = SECONDS_TO_END) -> None:
    """End this process if it still runs after ``seconds`` real seconds; 0 cancels the countdown.

    The kernel kills it with SIGALRM. On Windows, a watchdog thread exits with status 1.

    The event loop can block forever on a terminal or pipe that is not being read, so this does not
    depend on the loop. Each call restarts the countdown.
    """
    global _ending
    _ending = seconds > 0
    if sys.platform == "win32" and not _ending:
        faulthandler.cancel_dump_traceback_later()
    else:
        _start_watchdog(seconds)


def interruptible() -> None:
    """Make Ctrl-C raise KeyboardInterrupt, for code that must clean up or report first.

    By default, ``raft`` and ``raftviz`` let SIGINT kill the process immediately. On Windows,
    Ctrl-Break gets the same effect.
    """
    numbers = [signal.SIGINT]
    if sys.platform == "win32":
        numbers.append(signal.SIGBREAK)
    for number in numbers:
        if signal.getsignal(number) is signal.SIG_DFL:
            signal.signal(number, signal.default_int_handler)


def interrupt_main_thread(number: signal.Signals = signal.SIGINT) -> None:
    """Send a signal to the main thread. Except on Windows, that also ends a blocking call."""
    if sys.platform == "win32":
        signal.raise_signal(number)
    else:
        signal.pthread_kill(threading.main_thread().ident or 0, number)


@contextmanager
def ended_by(
    numbers: Iterable[signal.Signals],
    leave: Callable[[], object],
    seconds: float = SECONDS_TO_END,
) -> Iterator[None]:
    """While the block runs, have the event loop call ``leave`` when one of the signals arrives.

    After a signal, the process has ``seconds`` to exit this context, and the same time again to
    terminate. The loop's own signal handlers are not used, because they do not run while it hangs.
    """
    import asyncio

    loop = asyncio.get_running_loop()

    def handle(*_: object) -> None:
        end_within(seconds)
        loop.call_soon_threadsafe(leave)

    before = {number: signal.signal(number, handle) for number in numbers}
    try:
        with _console_events(before.keys(), handle):
            yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
        if _ending:
            end_within(seconds)


def die_with_parent(by: signal.Signals | None = None) -> None:
    """On Linux, have the kernel send signal ``by`` (SIGKILL) to this process when its parent dies.

    Watching for EOF on standard input is not enough: a process cannot notice it while it is still
    loading or is stopped.
    """
    if sys.platform == "linux":
        import ctypes

        set_parent_death_signal = 1
        ctypes.CDLL(None).prctl(set_parent_death_signal, by or signal.SIGKILL)


KILLED_STATUS = 128 + 9
"""The exit status of ``kill_self`` on Windows. A POSIX shell reports SIGKILL with this status."""


def kill_self() -> None:
    """End this process at once, without any cleanup: with SIGKILL, or with ``KILLED_STATUS``."""
    if sys.platform == "win32":
        os.kill(os.getpid(), KILLED_STATUS)  # calls TerminateProcess with this status
    else:
        os.kill(os.getpid(), signal.SIGKILL)


@contextmanager
def interrupts_withheld() -> Iterator[None]:
    """Make the child processes that the block starts ignore Ctrl-C, so only this one handles it.

    A Ctrl-C during the block is delivered after it, except on Windows, which discards it.
    """
    if sys.platform == "win32":
        win32.ignore_ctrl_c(True)
        try:
            yield
        finally:
            win32.ignore_ctrl_c(False)
    else:
        before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
        try:
            yield
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, before)
