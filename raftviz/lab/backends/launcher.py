"""Chooses how server processes are started, and defines what the lab needs of a launcher.

The zygote forks them where that is safe. The spawner starts them anywhere. A run has the same
events with either.
"""

from __future__ import annotations

import asyncio
import errno
import os
from collections.abc import Callable, Mapping, Sequence
from typing import Literal, Protocol

from raft.printable import printable
from raft.system.children import CAN_FORK, FORK_IS_SAFE, SignalName
from raft.system.limits import raise_open_file_limit

START_METHOD = "RAFTVIZ_START_METHOD"
"""The environment variable that overrides the platform's start method."""


class LaunchedProcess(Protocol):
    """A server process. It implements ``raftviz.api.subprocess.Child``."""

    pid: int
    stderr: asyncio.StreamReader
    takes_sigterm: bool
    """Whether SIGTERM stops it in lockstep. If not, the lab sends it a frame instead."""

    async def connect(self, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
        """Pass the process's output to ``protocol``, and return the transport to its input."""

    async def wait(self) -> int:
        """Wait for the exit. Return the exit status, or the negated number of the signal."""

    def send_signal(self, name: SignalName, sent: Callable[[], object]) -> None:
        """Send a signal if the process still exists, then call ``sent``."""


class Launcher(Protocol):
    """Starts server processes, none of which outlives the lab."""

    gone: bool
    """Whether the launcher can start no more processes, and must be replaced."""

    @property
    def warning(self) -> str:
        """Why processes might outlive the lab after all; usually empty."""

    async def spawn(
        self,
        arguments: Sequence[str],
        program: Sequence[str] = (),
        environment: Mapping[str, str] | None = None,
        *,
        pipes: bool = False,
    ) -> LaunchedProcess:
        """Start ``raft serve``, or ``program`` if given, with these arguments. Raises OSError.

        A program gets the essential environment variables, and those in ``environment``. With
        ``pipes``, its standard input and output are two pipes on every platform.
        """

    def replenish(self) -> None:
        """Prepare for later starts in the background, now that the servers are up."""

    def close(self) -> None:
        """Kill all processes that the launcher has started."""


def start_method() -> Literal["fork", "spawn"]:
    """Return how processes are started. Raises OSError if the environment's choice is unusable."""
    match os.environ.get(START_METHOD) or ("fork" if FORK_IS_SAFE else "spawn"):
        case "spawn":
            return "spawn"
        case "fork" if CAN_FORK:
            return "fork"
        case "fork":
            reason = "this system has no fork; use 'spawn'"
        case other:
            reason = f"expected 'fork' or 'spawn', found {printable(other, 40)!r}"
    raise OSError(errno.EINVAL, reason, START_METHOD)


def start_launcher(*, spares: bool = True) -> Launcher:
    """Start a launcher. Raises OSError.

    Call this early: before a thread or an event loop exists, and before slow imports. Without
    ``spares``, the spawner does not prepare for ``raft serve``, which programs do not need.
    """
    raise_open_file_limit()  # first, because the servers inherit the launcher's limit
    if start_method() == "spawn":
        from raftviz.lab.backends.spawner import Spawner

        return Spawner() if spares else Spawner(spares=0)
    from raftviz.lab.backends.zygote import start_zygote

    return start_zygote()
