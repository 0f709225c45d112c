"""Signals that end a program, even if the program hangs."""

from __future__ import annotations

import asyncio
import signal
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager

SECONDS_TO_END = 4.5
"""Real seconds that a program may take to end in order. A tenth is enough on an idle machine."""


def end_within(seconds: float = SECONDS_TO_END) -> None:
    """Let the kernel end this process (SIGALRM) if it still runs after ``seconds`` of real time.

    If nobody reads the terminal or the pipe that the program writes to, the event loop may hang for
    ever. This works without the loop. Every call starts the time again.
    """
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    signal.setitimer(signal.ITIMER_REAL, seconds)


def interruptible() -> None:
    """Let Ctrl-C raise KeyboardInterrupt: there is something to put in order, or to report.

    Else our programs let it end them at once.
    """
    if signal.getsignal(signal.SIGINT) is signal.SIG_DFL:
        signal.signal(signal.SIGINT, signal.default_int_handler)


@contextmanager
def ended_by(
    numbers: Iterable[signal.Signals],
    leave: Callable[[], object],
    seconds: float = SECONDS_TO_END,
) -> Iterator[None]:
    """Have the running event loop call ``leave`` for each of these signals.

    After the signal, the process has ``seconds`` to leave this context, and the same time again to
    end. The event loop's own signal handlers would not run while the loop hangs.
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
    """Ask Linux for a signal when our parent dies.

    Its end would also be seen in our standard input, but not while we load, or are stopped.
    """
    if sys.platform == "linux":
        import ctypes

        set_parent_death_signal = 1
        ctypes.CDLL(None).prctl(set_parent_death_signal, by)
