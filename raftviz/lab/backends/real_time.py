"""Support for server programs that cannot run in lockstep and use the real clock and network.

Such a program behaves like a plain ``raft serve``: it listens on a TCP port and dials its peers.
Every listening port of the lab's simulated loop is therefore also a real loopback port, and an
``OuterEnd`` bridges each connection::

    S1, S2 (lockstep) ── BridgedLoop ── OuterEnd ── TCP ── S3 (real time)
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
from raftviz.lab.clock.scheduler import Scheduler, Speed

MAX_LINE = 4096
"""The maximum length in bytes of the line in which a program announces its address."""


def scheduler_for(options: LabOptions, *, paced: bool = True) -> Scheduler:
    """Return the scheduler, with its inner loop, for a lab with these options."""
    assert options.seed is not None, "the seed is chosen before the lab starts"
    if options.real_time:
        return RealTimeScheduler(BridgedLoop(options.seed))
    return Scheduler(DeterministicLoop(options.seed), paced=paced)


class BridgedLoop(DeterministicLoop):
    """A simulated loop whose listening ports also accept real TCP connections."""

    scheduler: RealTimeScheduler

    async def create_server(  # type: ignore[override]
        self,
        factory: Callable[[], asyncio.BaseProtocol],
        host: str | None = None,
        port: int | None = None,
        **options: Any,
    ) -> Listener:
        """Listen on a port that is free in the loop and on the real host. Raises OSError."""
        return await super().create_server(factory, host, await self.scheduler.open(), **options)


class RealTimeScheduler(Scheduler):
    """A scheduler that advances simulated time with the wall clock, at any requested speed."""

    def __init__(self, loop: BridgedLoop) -> None:
        super().__init__(loop)
        loop.scheduler = self
        self._listeners: list[asyncio.Server] = []
        super().run(1.0)

    def run(self, speed: Speed) -> None:
        """Do nothing: servers that use the wall clock cannot run at another speed."""

    async def open(self) -> int:
        """Open a real loopback port that leads into the inner loop, and return its number."""
        # ``port`` is bound before the first connection calls the factory.
        listener = await self.call_outer(
            self.outer_loop.create_server(lambda: OuterEnd(self, port), HOST, 0)
        )
        self._listeners.append(listener)
        port: int = listener.sockets[0].getsockname()[1]
        return port

    def close(self) -> None:
        for listener in self._listeners:
            listener.close()
        super().close()


class OuterEnd(asyncio.Protocol):
    """Forwards bytes between a real TCP connection and an in-memory one in the deterministic loop.

    ``peer`` is the in-memory end. Without one, the TCP connection is inbound, and an in-memory
    connection to ``port`` is opened for it.
    """

    def __init__(
        self, scheduler: Scheduler, port: int = 0, peer: ConnectionEnd | None = None
    ) -> None:
        self._scheduler = scheduler
        self._port = port
        self._peer = peer
        self._transport: asyncio.Transport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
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
        self._hand_on(data)

    def connection_lost(self, exc: Exception | None) -> None:
        self._hand_on(None)

    def _hand_on(self, data: bytes | None) -> None:
        if self._peer is not None:
            self._scheduler.catch_up()
            self._peer.arrive(data)
            self._scheduler.wake()

    @property
    def unread(self) -> int:
        """The number of bytes waiting to be written to the real connection."""
        return 0 if self._transport is None else self._transport.get_write_buffer_size()

    def arrive(self, data: bytes | None) -> None:
        """Write data from the inner loop to the real connection. None closes it."""
        assert self._transport is not None
        if data is None:
            self._transport.close()
        else:
            self._transport.write(data)


class RealTimeServer(ServerProcess):
    """A server process that uses the wall clock and a real TCP port instead of lockstep."""

    _output = b""
    _endpoint: tuple[str, int] | None = None
    """The host and TCP port at which the process listens; None until it has announced them."""

    def data_received(self, data: bytes) -> None:
        """Read the server's address from its first line of output, and ignore the rest."""
        if self._endpoint is not None:
            return
        self._output += data
        line, end, _ = self._output.partition(b"\n")
        if not end and len(line) < MAX_LINE:
            return
        try:
            host, port = parse_address(json.loads(line)["address"])
            self._endpoint = require_loopback(host), port
        except (ValueError, LookupError, TypeError, AttributeError):
            found = printable(line[:MAX_LINE].decode(errors="replace"), 60)
            example = '{"address": "127.0.0.1:7001"}'
            problem = f"its first line must say where it listens, as {example}, not {found!r}"
            self._kill_for(problem + self._protocol_hint)
        else:
            self._outbox.append(Resting(0.0))
            self._end_turn()

    async def begin(self) -> None:
        """Wait until the server listens and simulated time has caught up with the wall clock.

        Simulated time does not advance during the start. Without the second wait, the time that
        the start took would count against the first handshake.
        """
        await super().begin()
        assert self._endpoint is not None
        _, self.host_port = self._endpoint
        await asyncio.sleep(self._scheduler.clock.now() - self._scheduler.inner_loop.time())

    def _ask_to_stop(self) -> None:
        self._signal("SIGTERM")

    def _send(self, items: Sequence[WireItem]) -> None:
        if self._endpoint is None:
            self._begin_turn()
        else:
            self._outbox.append(Resting(0.0))

    async def meet(self, loop: DeterministicLoop, caller: ConnectionEnd) -> ConnectionEnd:
        assert self._endpoint is not None
        end, outer = OuterEnd(self._scheduler, peer=caller), self._scheduler.outer_loop
        await self._scheduler.call_outer(outer.create_connection(lambda: end, *self._endpoint))
        return end
