"""A simulated network with latency and partitions."""

from __future__ import annotations

import errno
from collections.abc import Iterable
from contextvars import ContextVar

from raft.deterministic.loop import HOST, ConnectionEnd, DeterministicLoop

CLIENT = 0
RUNNING_ON = ContextVar("RUNNING_ON", default=CLIENT)
"""The port of the server whose code is running. A server's usual port is its id."""
LATENCY = (0.001, 0.012)


def address(server: int) -> str:
    return f"{HOST}:{server}"


class Wire:
    """One direction of a connection."""

    unread = 0

    def __init__(self, loop: DeterministicLoop, receiver: ConnectionEnd, hosts: set[int]) -> None:
        self.hosts = hosts
        self.is_open = True
        self.is_dead = False
        """Whether a host at one end has vanished, so that not even a close arrives."""
        self._loop = loop
        self._receiver = receiver
        self._latency = loop.rng.uniform(*LATENCY)

    def arrive(self, data: bytes | None) -> None:
        self._loop.call_later(self._latency, self._deliver, data)

    def cut(self) -> None:
        """Close the connection, and lose what is in flight."""
        self._deliver(None)

    def _deliver(self, data: bytes | None) -> None:
        if self.is_open and not self.is_dead:
            self.is_open = data is not None
            self._receiver.arrive(data)


class Network(DeterministicLoop):
    """The event loop of all servers and clients. Clients reach both sides of a partition."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._wires: list[Wire] = []
        self._side: set[int] = set()
        self.dials: set[tuple[int, int]] = set()
        """The caller's port and the dialed port of every attempt to connect."""

    async def reach(self, port: int, caller: ConnectionEnd) -> ConnectionEnd:
        self.dials.add((RUNNING_ON.get(), port))
        hosts = {RUNNING_ON.get(), port}
        if self._separates(hosts):
            raise OSError(errno.EHOSTUNREACH, "no route to host")
        back = Wire(self, caller, hosts)
        forth = Wire(self, await self.reach_here(port, back), hosts)
        self._wires = [wire for wire in (*self._wires, back, forth) if wire.is_open]
        return forth

    def partition(self, side: Iterable[int]) -> None:
        """Separate these servers from the others. An empty side heals the network."""
        self._side = set(side)
        for wire in self._wires:
            if self._separates(wire.hosts):
                wire.cut()

    def disconnect(self, server: int) -> None:
        for wire in self._wires:
            if server in wire.hosts:
                wire.cut()

    def vanish(self, server: int) -> None:
        """Silence a host's connections for ever. No system here gives up on a connection."""
        for wire in self._wires:
            if server in wire.hosts:
                wire.is_dead = True

    def _separates(self, hosts: set[int]) -> bool:
        return CLIENT not in hosts and len(hosts & self._side) == 1
