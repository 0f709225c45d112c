"""What a laboratory wants of its servers' processes, wherever they run (design §3)."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Protocol

from raft.core.messages import ServerId
from raft.storage.disk import Disk
from raftviz.api.options import LabOptions

KILLED = "killed (SIGKILL)"
"""How a process ended that was killed, or cut off from its power."""


class ServerStartError(Exception):
    """A server process did not come up; ``how`` it failed is for a person to read."""

    def __init__(self, server: ServerId, how: object) -> None:
        super().__init__(f"S{server} did not start: {how}")
        self.server, self.how = server, str(how)


def first_error(error: BaseException) -> BaseException:
    """Return the first error of a group, or the error itself."""
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    return error


class Process(Protocol):
    """One process of one server, from its birth to its end."""

    server: ServerId
    address: str
    """Where it listens."""
    paused: bool
    killed: bool
    """The lab ended it; otherwise its end is news."""

    @property
    def pid(self) -> int:
        """The id of the process."""

    def kill(self) -> None:
        """End it at once, stopped or not (SIGKILL)."""

    def stop(self) -> None:
        """Ask it to end (SIGTERM)."""

    def pause(self) -> None:
        """Stop it (SIGSTOP)."""

    def resume(self) -> None:
        """Let it go on (SIGCONT)."""

    async def ended(self) -> str:
        """Wait until it is gone; return how it ended, in words."""


class Backend(Protocol):
    """Where the servers of a lab run: in processes of the machine, or all in this one."""

    warn: Callable[[str], None]
    """Called with what people should hear of."""

    @property
    def joining(self) -> set[ServerId]:
        """Servers that did not found the cluster: they joined it, or will."""

    async def start(
        self, server: ServerId, peers: Mapping[ServerId, str], broken: Iterable[str] = ()
    ) -> Process:
        """Start a server's process, which breaks these rules, and wait until it listens.

        Raises ServerStartError.
        """

    def renew(self, options: LabOptions) -> None:
        """Forget all servers, which have ended, with their disks: others are to start."""

    def disk_of(self, server: ServerId) -> Disk:
        """Return the disk that a server's machine has."""

    def data_of(self, server: ServerId) -> Path:
        """Return the directory in which a server keeps what it must not forget."""


class Founders:
    """The servers with which a cluster began. One that has lost its disk is told of all of them.

    Also of those that were removed since: else it might take itself for a majority.
    """

    def __init__(self, options: LabOptions) -> None:
        self._servers = options.servers
        self._addresses: dict[ServerId, str] = {}

    def among(self, peers: Mapping[ServerId, str]) -> dict[ServerId, str]:
        """Return where each of them is, or was last; ``peers`` are the servers that there are."""
        self._addresses |= {one: at for one, at in peers.items() if one <= self._servers}
        return dict(sorted(self._addresses.items()))


class Seeds:
    """What decides by chance in each process of each server: the same in every run of a seed."""

    def __init__(self, options: LabOptions) -> None:
        self._seed = options.seed
        self._starts: dict[ServerId, int] = {}

    def draw(self, server: ServerId) -> int:
        """Return the seed of the next process of a server."""
        self._starts[server] = start = self._starts.get(server, 0) + 1
        seed = f"{self._seed} S{server} {start}"
        return random.Random(seed).getrandbits(48)  # noqa: S311 - timeouts need no secrecy
