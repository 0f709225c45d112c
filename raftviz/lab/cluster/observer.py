"""What the servers tell, gathered into the one stream (design §7).

Each live server has one observer connection from the lab: its observations come in by it, in
the server's order and with the server's times, and the lab's controls go out by it.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace

from raft.clock import host_time
from raft.core.messages import Index, ServerId
from raft.printable import printable
from raft.transport import Connection, Identity, connect
from raft.wire.frames import (
    Caller,
    Control,
    Frame,
    Observation,
    ServerState,
)
from raftviz.lab.cluster.host import ServerClock
from raftviz.lab.cluster.stream import Stream
from raftviz.model.events import Warned

STATE_SECONDS = 20.0
"""Real seconds that a server has to tell its state."""
LATE_SECONDS = 2.0
"""If events arrive later than this many real seconds after they happened, people are warned."""


class Observer:
    """The lab's connection to one process of one server."""

    def __init__(
        self, server: ServerId, stream: Stream, clock: ServerClock, *, is_held: bool = True
    ) -> None:
        self.closed = asyncio.Event()
        """The connection is over: the server has told all that it will ever tell."""
        self._server = server
        self._stream = stream
        self._clock = clock
        self._is_held = is_held
        self._connection: Connection | None = None
        self._attached = asyncio.Event()
        self.reason = ""
        """Why the connection is over."""
        self.last_received = host_time()
        """When it told anything the last time, by the machine's clock."""
        self._is_late = False

    async def attach(self, address: str, identity: Identity, *settings: Control) -> None:
        """Connect, give the server its settings, and wait until its whole state is in the stream.

        Raises OSError (TimeoutError: it does not tell its state) or HandshakeError.
        """
        try:
            self._connection = await connect(
                address, identity, Caller.OBSERVER, self._server, self._take, self._lost
            )
        except BaseException:
            self.closed.set()
            raise
        for setting in settings:
            self.send(setting)
        try:
            async with asyncio.timeout(STATE_SECONDS):
                await self._attached.wait()
        except TimeoutError:
            raise TimeoutError(f"no word of its state in {STATE_SECONDS:g} s") from None
        if self.closed.is_set():
            raise ConnectionError(f"its observer's connection is over: {self.reason}")

    def send(self, control: Control) -> None:
        """Ask the server for something; in vain if the connection is over.

        One that is not held is asked for nothing: it would close the connection.
        """
        if self._connection is not None and self._is_held:
            self._connection.send(control)

    def _take(self, frame: Frame) -> None:
        assert isinstance(frame, Observation)
        what = frame.event
        if isinstance(what, ServerState) and what.server != self._server:
            self._refuse(f"its serverState is that of S{what.server}, not of S{self._server}")
            return
        self.last_received = self._stream.clock.host_time()
        if self._is_held:
            told = min(frame.monotonic_time, self.last_received)
            self._note_lag(self.last_received - told)
        else:  # its clocks are others: it happened just now
            told = self.last_received
            self._clock.set(frame.virtual_time, self._stream.now)
        # No later than now: it would be that late for everybody.
        at = min(self._clock.to_cluster(frame.virtual_time), self._stream.now)
        if isinstance(what, ServerState):  # a new process tells it before its clock is set
            at = self._stream.now
        what = self._clock.translated(what)
        if isinstance(what, ServerState) and not what.first_index:  # others may leave it out
            what = replace(what, first_index=Index(1))
        self._stream.emit_at(self._server, at, told, what)
        if isinstance(what, ServerState):
            self._attached.set()

    def _note_lag(self, seconds: float) -> None:
        """Warn if events arrive late, and again only after that has ended."""
        if seconds > LATE_SECONDS and not self._is_late:
            self._is_late = True
            text = f"the events of S{self._server} arrive {seconds:.0f} s late: there are too many"
            self._stream.emit(Warned(text))
        elif seconds < LATE_SECONDS / 2:
            self._is_late = False

    def _refuse(self, reason: str) -> None:
        self._lost(reason)
        if self._connection is not None:
            self._connection.close(reason)

    def _lost(self, reason: str) -> None:
        self.reason = self.reason or printable(reason, 300)
        self.closed.set()
        self._attached.set()
