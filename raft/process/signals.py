"""Handles termination signals so that a program exits even if it hangs."""

from __future__ import annotations

import asyncio
import signal
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager

SECONDS_TO_END = 4.5
"""The time allowed for a graceful shutdown after a termination signal, in real seconds.

On an idle host, a shutdown takes about a tenth of this time.
"""


def end_within(seconds: float = SECONDS_TO_END) -> None:
    """Have the kernel kill this process (SIGALRM) if it still runs after ``seconds`` real seconds.

    The event loop can block forever on a terminal or pipe that is not being read, so this does not
    depend on the loop. Each call restarts the countdown.
    """
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    signal.setitimer(signal.ITIMER_REAL, seconds)


def interruptible() -> None:
    """Make Ctrl-C raise KeyboardInterrupt, for code that must clean up or report first.

    By default, ``raft`` and ``raftviz`` let SIGINT kill the process immediately.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_DFL:
        signal.signal(signal.SIGINT, signal.default_int_handler)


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
    loop = asyncio.get_running_loop()

    def handle(number: int, frame: object) -> None:
        end_within(seconds)
        loop.call_soon_threadsafe(leave)

    before = {number: signal.signal(number, handle) for number in numbers}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
        if signal.getitimer(signal.ITIMER_REAL)[0]:
            end_within(seconds)


def die_with_parent(by: signal.Signals = signal.SIGKILL) -> None:
    """On Linux, have the kernel send signal ``by`` to this process when its parent dies.

    Watching for EOF on standard input is not enough: a process cannot notice it while it is still
    loading or is stopped.
    """
    if sys.platform == "linux":
        import ctypes

        set_parent_death_signal = 1
        ctypes.CDLL(None).prctl(set_parent_death_signal, by)
