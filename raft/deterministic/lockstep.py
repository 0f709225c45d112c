"""A server that a laboratory holds: it has no time of its own, and no network.

One connection leads to the laboratory: its standard input, a TCP socket. By it come the connections
of all who talk to the server, and the time; nothing else moves in the server's world. So it does in
each run what it did in the one before, however busy the machine is::

    laboratory                              server
    Opened, Carried + bytes, …  ──▶
    Turn: it is 1.234 s         ──▶         works it off, to the last thing that follows
                                ◀──         Opened, Carried + bytes, …
                                ◀──         Resting: wake me at 1.381 s

The server itself is the one that ``raft serve`` always runs: its event loop makes the difference.
"""

from __future__ import annotations

import asyncio
import errno
import itertools
import os
import signal
import socket
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from raft.deterministic.loop import ConnectionEnd, DeterministicLoop
from raft.wire.encoding import MAX_FRAME, FrameSplitter, decode, encode
from raft.wire.frames import Carried, Closed, Frame, Opened, Resting, Turn

READ_SIZE = 64 * 1024
"""Bytes that are read at once. For much more, each read would ask the system for memory."""


WireItem = Frame | tuple[int, bytes]
"""What one side says to the other: a frame, or bytes of the connection with this number."""


def encode_all(said: Iterable[WireItem]) -> bytes:
    """Return what was said as it goes over the socket."""
    parts: list[bytes] = []
    for what in said:
        if isinstance(what, tuple):
            parts += (encode(Carried(what[0], len(what[1]))), what[1])
        else:
            parts.append(encode(what))
    return b"".join(parts)


class LabGoneError(Exception):
    """Nobody holds this server any more."""


class Multiplexer:
    """The connections that lead out of a machine, to one that is held or holds, over one socket.

    What is to be said waits in ``outbox``. ``first`` is the number of the first connection that
    this side opens, one of two neighbours.
    """

    def __init__(self, machine: DeterministicLoop, first: int) -> None:
        self.outbox: list[WireItem] = []
        self._machine = machine
        self._numbers = itertools.count(first, 2)
        self._ends: dict[int, ConnectionEnd] = {}
        self._wanted: dict[int, asyncio.Future[bool]] = {}

    async def reach(self, port: int, caller: ConnectionEnd) -> ConnectionEnd:
        """Open a connection to a port of the other side. Raises OSError."""
        number = next(self._numbers)
        self._wanted[number] = there = self._machine.create_future()
        self._ends[number] = caller
        self.outbox.append(Opened(number, port))
        if not await there:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "nobody listens")
        return _FarEnd(self, number)

    def receive(self, what: WireItem) -> None:
        """Take in what the other side said."""
        match what:
            case (number, data):
                if (end := self._ends.get(number)) is not None:
                    end.arrive(data)
            case Opened(number) if number in self._wanted:
                if not _answer(self._wanted.pop(number), is_there=True):
                    self.send(number, None)
            case Opened(number, port):
                self._machine.create_task(self._accept(number, port))
            case Closed(number):
                end = self._ends.pop(number, None)
                if (wanted := self._wanted.pop(number, None)) is not None:
                    _answer(wanted, is_there=False)
                elif end is not None:
                    end.arrive(None)

    async def _accept(self, number: int, port: int) -> None:
        try:
            self._ends[number] = await self._machine.reach_here(port, _FarEnd(self, number))
        except OSError:
            self.outbox.append(Closed(number))
        else:
            self.outbox.append(Opened(number, port))

    def disconnect_all(self) -> None:
        """Tell everybody on this side that the other one is gone."""
        ends, self._ends = self._ends, {}
        for end in ends.values():
            end.arrive(None)
        wanted, self._wanted = self._wanted, {}
        for there in wanted.values():
            _answer(there, is_there=False)

    def send(self, number: int, data: bytes | None) -> None:
        """Let something reach the other end of a connection; None closes it."""
        if data is None:
            if self._ends.pop(number, None) is not None:
                self.outbox.append(Closed(number))
        elif number in self._ends:
            self.outbox.append((number, data))


def _answer(wanted: asyncio.Future[bool], *, is_there: bool) -> bool:
    """Answer a request for a connection; False if it was given up meanwhile."""
    if wanted.done():
        return False
    wanted.set_result(is_there)
    return True


class _FarEnd:
    """The end of a connection that is on the other side."""

    def __init__(self, lines: Multiplexer, number: int) -> None:
        self._lines = lines
        self._number = number
        self.unread = 0

    def arrive(self, data: bytes | None) -> None:
        """Send it there."""
        self._lines.send(self._number, data)


class ItemDecoder:
    """Cuts what arrives into frames, and the bytes of connections between them."""

    def __init__(self) -> None:
        self._splitter = FrameSplitter(MAX_FRAME)
        self._carried: Carried | None = None

    def feed(self, data: bytes) -> Iterator[WireItem]:
        """Yield what these bytes complete. Raises DecodeError."""
        self._splitter.push(data)
        while True:
            if self._carried is not None:
                carried = self._splitter.take(self._carried.bytes)
                if carried is None:
                    return
                number, self._carried = self._carried.connection, None
                yield number, carried
                continue
            if (raw := self._splitter.next_frame()) is None:
                return
            frame = decode(raw)
            if isinstance(frame, Carried):
                self._carried = frame
            else:
                yield frame


class ServerLoop(DeterministicLoop):
    """The event loop of a held server: all its connections lead to the laboratory."""

    def __init__(self, seed: int, process_id: int) -> None:
        super().__init__(seed, process_id)
        self.multiplexer = Multiplexer(self, first=1)

    async def reach(self, port: int, caller: ConnectionEnd) -> ConnectionEnd:
        """Return the other end of a new connection."""
        return await self.multiplexer.reach(port, caller)

    def idle_frame(self) -> Resting:
        """Say that all is worked off."""
        return Resting(self.next_timer() or 0.0)


class LockstepLoop(ServerLoop):
    """That of one in a process of its own; ``holder`` is the socket that leads to the laboratory.

    Its time begins with the first turn that the laboratory gives it.
    """

    def __init__(self, holder: socket.socket, seed: int = 0) -> None:
        super().__init__(seed, os.getpid())
        self._holder = holder
        self._hearing = ItemDecoder()
        self._heard: list[WireItem] = []
        self._await_turn()

    def _rest(self, timeout: float | None) -> list[Any]:
        if timeout != 0:
            self.multiplexer.outbox.append(self.idle_frame())
            self.flush()
            self._await_turn()
        return []

    def flush(self) -> None:
        """Send what was said so far."""
        data = encode_all(self.multiplexer.outbox)
        self.multiplexer.outbox.clear()
        self._holder.sendall(data)

    def _await_turn(self) -> None:
        """Wait until the laboratory gives this server its next turn, and take in what arrived."""
        while True:
            for at, what in enumerate(self._heard):
                if isinstance(what, Turn):
                    self.advance_to(what.now)
                    del self._heard[: at + 1]
                    return
                self.multiplexer.receive(what)
            self._heard.clear()
            if not (data := self._holder.recv(READ_SIZE)):
                raise LabGoneError
            self._heard += self._hearing.feed(data)

    def add_signal_handler(  # type: ignore[override]
        self, sig: int, callback: Callable[..., object], *args: Any
    ) -> None:
        """Call back in the next turn after a signal: the laboratory gives one behind it."""
        signal.signal(sig, lambda *_: self.call_soon(callback, *args))

    def remove_signal_handler(self, sig: int) -> bool:
        """Let a signal do what it does by itself."""
        signal.signal(sig, signal.SIG_DFL)
        return True

    def close(self) -> None:
        """Say the last words."""
        if not self.is_closed():
            self.flush()
        super().close()
