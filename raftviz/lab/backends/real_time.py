"""Servers that a laboratory cannot hold: they have a clock and a network of their own.

Such a program is what ``raft serve`` is to everybody: it listens at a port, and calls others at
theirs. So each port of the laboratory's machine, which is simulated, is a port of this computer,
too, and connections lead from one to the other::

    S1, S2: held ── the laboratory's machine ── Outside ── TCP ── S3: in real time
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Sequence
from typing import Any

from raft.deterministic.lockstep import WireItem
from raft.deterministic.loop import HOST, ConnectionEnd, DeterministicLoop, Listener
from raft.printable import printable
from raft.transport import parse_address
from raft.transport.addresses import require_loopback
from raft.wire.frames import Resting
from raftviz.api.options import LabOptions
from raftviz.lab.backends.process import ServerProcess
from raftviz.lab.clock.scheduler import Scheduler

MAX_LINE = 4096
"""Bytes in which a program must have said where it listens."""


def scheduler_for(options: LabOptions, *, paced: bool = True) -> Scheduler:
    """Return the machine of a laboratory, and what lets its time pass."""
    assert options.seed is not None, "chance is decided before anything begins"
    if options.real_time:
        return RealTimeScheduler(BridgedLoop(options.seed))
    return Scheduler(DeterministicLoop(options.seed), paced=paced)


class BridgedLoop(DeterministicLoop):
    """A machine that can be called from outside, at the ports at which anybody listens in it."""

    scheduler: RealTimeScheduler

    async def create_server(  # type: ignore[override]
        self,
        factory: Callable[[], asyncio.BaseProtocol],
        host: str | None = None,
        port: int | None = None,
        **options: Any,
    ) -> Listener:
        """Listen at a port that is free on both sides. Raises OSError."""
        return await super().create_server(factory, host, await self.scheduler.open(), **options)


class RealTimeScheduler(Scheduler):
    """Lets a machine's time pass as it does on the wall, whatever others would like."""

    def __init__(self, machine: BridgedLoop) -> None:
        super().__init__(machine)
        machine.scheduler = self
        self._doors: list[asyncio.Server] = []
        super().run(1.0)

    def run(self, speed: float) -> None:
        """Do nothing: servers that are not held would not follow."""

    async def open(self) -> int:
        """Let the machine be called at one more port of this computer; return which it is."""
        door = await self.call_outer(
            self.outer_loop.create_server(
                lambda: Outside(self, port), HOST, 0
            )  # known when one calls
        )
        self._doors.append(door)
        port: int = door.sockets[0].getsockname()[1]
        return port

    def close(self) -> None:
        """Let the machine stand still for good."""
        for door in self._doors:
            door.close()
        super().close()


class Outside(asyncio.Protocol):
    """The end of a connection that is outside of the machine; ``peer`` is the one within.

    Without one, somebody calls the machine at ``port``.
    """

    def __init__(
        self, scheduler: Scheduler, port: int = 0, peer: ConnectionEnd | None = None
    ) -> None:
        self._scheduler = scheduler
        self._port = port
        self._peer = peer
        self._transport: asyncio.Transport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Find the other end, if somebody calls."""
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport
        if self._peer is None:
            transport.pause_reading()
            reached = self._scheduler.call(self._scheduler.inner_loop.reach_here(self._port, self))
            reached.add_done_callback(self._reached)

    def _reached(self, reached: asyncio.Future[ConnectionEnd]) -> None:
        assert self._transport is not None
        if reached.cancelled() or reached.exception() is not None:
            self._transport.close()
            return
        self._peer = reached.result()
        if self._transport.is_closing():
            self._hand_on(None)
        else:
            self._transport.resume_reading()

    def data_received(self, data: bytes) -> None:
        """Hand on what was said outside."""
        self._hand_on(data)

    def connection_lost(self, exc: Exception | None) -> None:
        """Hand on that it is over."""
        self._hand_on(None)

    def _hand_on(self, data: bytes | None) -> None:
        if self._peer is not None:
            self._scheduler.catch_up()
            self._peer.arrive(data)
            self._scheduler.wake()

    @property
    def unread(self) -> int:
        """How many bytes nobody outside has read yet."""
        return 0 if self._transport is None else self._transport.get_write_buffer_size()

    def arrive(self, data: bytes | None) -> None:
        """Say outside what was said in the machine; None: it is over."""
        assert self._transport is not None
        if data is None:
            self._transport.close()
        else:
            self._transport.write(data)


class RealTimeServer(ServerProcess):
    """A server with a process, a clock and a port of its own: it has one turn, its start."""

    _said = b""
    _place: tuple[str, int] | None = None
    """Where it listens."""

    def data_received(self, data: bytes) -> None:
        """Learn from its first line where it listens; whatever else it prints is its own affair."""
        if self._place is not None:
            return
        self._said += data
        line, end, _ = self._said.partition(b"\n")
        if not end and len(line) < MAX_LINE:
            return
        try:
            host, port = parse_address(json.loads(line)["address"])
            self._place = require_loopback(host), port
        except (ValueError, LookupError, TypeError, AttributeError):
            said = printable(line[:MAX_LINE].decode(errors="replace"), 60)
            expected = '{"address": "127.0.0.1:7001"}'
            self._give_up(f"its first line must say where it listens, as {expected}, not {said!r}")
        else:
            self._heard.append(Resting(0.0))
            self._rests()

    async def begin(self) -> None:
        """Wait until it listens, and until simulated time, which stood meanwhile, has caught up.

        Otherwise the time that its start took would count against the first handshake with it.
        """
        await super().begin()
        await asyncio.sleep(self._scheduler.clock.now() - self._scheduler.inner_loop.time())

    def _give(self, said: Sequence[WireItem]) -> None:
        if self._place is None:
            self._begin_turn()
        else:
            self._heard.append(Resting(0.0))

    async def meet(self, machine: DeterministicLoop, caller: ConnectionEnd) -> ConnectionEnd:
        """Return the server's end of a new connection to it. Raises OSError."""
        assert self._place is not None
        outside, loop = Outside(self._scheduler, peer=caller), self._scheduler.outer_loop
        await self._scheduler.call_outer(loop.create_connection(lambda: outside, *self._place))
        return outside
