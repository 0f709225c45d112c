"""Chooses how server processes are started, and defines what the lab needs of a launcher."""

from __future__ import annotations

import asyncio
import signal
from collections.abc import Callable, Sequence
from typing import Protocol


class LaunchedProcess(Protocol):
    """A server process. It implements ``raftviz.api.subprocess.Child``."""

    pid: int
    stderr: asyncio.StreamReader

    async def wait(self) -> int:
        """Wait for the exit. Return the exit status, or the negated number of the signal."""

    def send_signal(self, number: signal.Signals, sent: Callable[[], object]) -> None:
        """Send a signal if the process still exists, then call ``sent``."""


class Launcher(Protocol):
    """Starts server processes, none of which outlives the lab."""

    gone: bool
    """Whether the launcher has died and must be replaced."""

    async def spawn(
        self, arguments: Sequence[str], stdin: int, program: Sequence[str] = ()
    ) -> LaunchedProcess:
        """Start ``raft serve``, or ``program`` if given, with these arguments. Raises OSError."""

    def close(self) -> None:
        """Kill all processes that the launcher has started."""


def start_launcher() -> Launcher:
    """Start a launcher. Raises OSError.

    Call this early: before a thread or an event loop exists, and before slow imports.
    """
    from raftviz.lab.backends.zygote import Zygote

    return Zygote.start()
