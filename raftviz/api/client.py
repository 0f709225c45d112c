"""How a viewer talks to a laboratory: commands in, the one event stream out (design §3).

The laboratory is a process of its own. Whoever starts it holds its standard input; when that
closes, however its holder ended, the laboratory stops every server and leaves. Viewers attach
to its Unix socket and exchange ``ViewerFrame`` messages of ``schemas/lab.capnp``. One ordered
socket carries events and answers, so an answer never overtakes what its command caused.
"""

from __future__ import annotations

import asyncio
import itertools
import json
import signal
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import NoReturn

from raft.wire.encoding import MAX_OBSERVATION, DecodeError, FrameSplitter
from raftviz.api.frames import (
    Attach,
    CommandAnswer,
    CommandRequest,
    Forking,
    MachineClock,
    Recall,
    Recalled,
    ViewerFrame,
    decode_frame,
    encode_frame,
    past_of,
)
from raftviz.api.lab import NOT_FORKING, NOT_STARTED, Answer, LabError, Past, RecordingError
from raftviz.api.options import (
    LabOptions,
)
from raftviz.api.subprocess import StderrTail, send_signal
from raftviz.commands.syntax.reader import MAX_LENGTH, MAX_SCRIPT
from raftviz.model.events import Event

MAX_UNREAD_EVENTS = 100_000
"""A client whose owner leaves this many events unread stops reading from the laboratory."""
START_SECONDS = 90.0
STOP_SECONDS = 4.0
"""Real seconds that a laboratory may take to end."""


@dataclass(slots=True)
class _LabProcess:
    """The laboratory's process, and what it said last."""

    process: asyncio.subprocess.Process
    stderr_tail: StderrTail

    async def address(self, progress: Callable[[float], object]) -> Path:
        """Wait for the line that names the socket; those before are progress. Raises LabError."""
        assert self.process.stdout is not None
        try:
            while True:
                async with asyncio.timeout(START_SECONDS):
                    said = json.loads(await self.process.stdout.readline())
                if "socket" in said:
                    return Path(said["socket"])
                progress(said["done"])
        except TimeoutError:
            reason = f"it said nothing for {START_SECONDS:g} s"
        except (ValueError, KeyError, TypeError):
            reason = await self.stderr_tail.reason() or await self.stderr_tail.ended()
        raise LabError(f"{NOT_STARTED}{reason}")

    async def exit_reason(self) -> str:
        """Say why it ended without being asked to, once it has."""
        try:
            async with asyncio.timeout(STOP_SECONDS):
                await self.process.wait()
        except TimeoutError:
            return "the laboratory does not answer"
        reason = await self.stderr_tail.reason() if self.process.returncode else ""
        return f"the laboratory ended: {reason}" if reason else "the laboratory ended"

    async def stop(self) -> None:
        """Let go of its standard input, which ends it, and wait until it is gone."""
        assert self.process.stdin is not None
        self.process.stdin.close()
        try:
            async with asyncio.timeout(STOP_SECONDS):
                await self.process.wait()
        except TimeoutError:
            # Its servers end by themselves: their standard input closes with it.
            send_signal(self.process, signal.SIGKILL)
            await self.process.wait()


@dataclass(slots=True, eq=False)
class _Connection(asyncio.Protocol):
    """The viewer's end of the socket: sorts what arrives into events and answers."""

    events: list[Event] = field(default_factory=list)
    arrived: asyncio.Event = field(default_factory=asyncio.Event)
    pending: dict[int, asyncio.Future[Answer | Recalled | None]] = field(default_factory=dict)
    """Answers that are awaited; None when the laboratory ended before it gave them."""
    sequence: int = 0
    clock: MachineClock = MachineClock(0.0, 0.0, 1.0)
    """By which the events go."""
    forking: float = NOT_FORKING
    ended: bool = False
    transport: asyncio.Transport | None = None
    splitter: FrameSplitter = field(default_factory=lambda: FrameSplitter(MAX_OBSERVATION))

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        try:
            for raw in self.splitter.feed(data):
                self._take(decode_frame(raw))
        except DecodeError:  # the other end is not a laboratory of this version
            assert self.transport is not None
            self.transport.abort()
        self.arrived.set()
        self.regulate()

    def _take(self, frame: ViewerFrame) -> None:
        if isinstance(frame, Event):
            self.events.append(frame)
            self.sequence = frame.sequence
        elif isinstance(frame, MachineClock):
            self.clock = frame
        elif isinstance(frame, CommandAnswer):
            self._answered(frame.id, Answer(frame.ok, frame.text, self.sequence))
        elif isinstance(frame, Recalled):
            self._answered(frame.id, frame)
        elif isinstance(frame, Forking):
            self.forking = frame.share

    def connection_lost(self, exc: Exception | None) -> None:
        self.ended = True
        self.arrived.set()
        for number in list(self.pending):
            self._answered(number, None)

    def _answered(self, number: int, answer: Answer | Recalled | None) -> None:
        waiting = self.pending.pop(number, None)
        if waiting is not None and not waiting.done():  # done: nobody waits for it any more
            waiting.set_result(answer)

    def send(self, frame: ViewerFrame) -> None:
        assert self.transport is not None
        self.transport.write(encode_frame(frame))

    def regulate(self) -> None:
        """Read no further while too much lies unread, unless an answer is awaited behind it."""
        if self.transport is None or self.ended:
            return
        if len(self.events) < MAX_UNREAD_EVENTS or self.pending:
            self.transport.resume_reading()
        else:
            self.transport.pause_reading()


class LabClient:
    """A laboratory over its socket: the real ``Lab``."""

    # -P: a file named like a module in the user's directory is not ours to import.
    COMMAND = (sys.executable, "-P", "-m", "raftviz.lab")
    recorded = False

    def __init__(
        self,
        socket: Path,
        connection: _Connection,
        process: _LabProcess | None,
        *,
        watching: bool = False,
    ) -> None:
        self.socket = socket
        """Where other viewers can attach, too."""
        self.watching = watching
        self._connection = connection
        self._process = process
        self._ids = itertools.count(1)

    @classmethod
    async def spawn(
        cls,
        options: LabOptions,
        *,
        forked: Callable[[bytes], NoReturn] | None = None,
        fork_request: bytes = b"",
        progress: Callable[[float], object] = lambda share: None,
    ) -> LabClient:
        """Start a laboratory and attach to it as its owner. Raises LabError.

        ``forked`` is what its process does where it would run the laboratory as a new program. It
        gets the options at once, as a line: the viewer may be busy before it can write one.
        With a pickled ``sequel`` it goes on from a recording; ``progress`` hears how far it is.
        """
        line = options.to_json().encode() + b"\n"
        try:
            process = await asyncio.create_subprocess_exec(
                *cls.COMMAND,
                *([str(len(fork_request))] if fork_request else []),
                stdin=asyncio.subprocess.PIPE,
                stdout=asyncio.subprocess.PIPE,
                stderr=asyncio.subprocess.PIPE,
                process_group=0,  # the terminal's Ctrl-C is the viewer's affair
                preexec_fn=None if forked is None else partial(forked, line),
                # As Python has them: or a viewer that leaves while we write to it would end us.
                restore_signals=False,
            )
        except OSError as error:
            reason = error.strerror or error
            raise LabError(f"{NOT_STARTED}{reason}") from error
        lab = _LabProcess(process, StderrTail(process))
        assert process.stdin is not None
        if forked is None:
            process.stdin.write(line + fork_request)
        try:
            return await cls._connect(await lab.address(progress), Attach(owner=True), lab)
        except BaseException:
            await lab.stop()
            raise

    @classmethod
    async def attach(cls, socket: Path, *, watching: bool = False) -> LabClient:
        """Attach to a laboratory that somebody else started. Raises LabError.

        Commands of one that is only ``watching`` are refused.
        """
        return await cls._connect(socket, Attach(owner=False, watching=watching), None)

    @classmethod
    async def _connect(cls, socket: Path, attach: Attach, lab: _LabProcess | None) -> LabClient:
        loop = asyncio.get_running_loop()
        try:
            _, connection = await loop.create_unix_connection(_Connection, str(socket))
        except OSError as error:
            reason = error.strerror or error
            raise LabError(f"no laboratory answers at {socket}: {reason}") from error
        connection.send(attach)
        return cls(socket, connection, lab, watching=attach.watching)

    @property
    def name(self) -> str:
        """By which ``raftviz do --lab`` finds it: its directory is called after it."""
        return self.socket.parent.name.partition("-")[2]

    @property
    def forking(self) -> float:
        """How much is done of the cluster of a past moment, from 0 to 1; else ``NOT_FORKING``."""
        return self._connection.forking

    async def command(self, text: str) -> Answer:
        """Carry out one command; return when its effect and its events are there."""
        connection = self._connection
        if connection.ended:
            return await self._no_answer()
        # What is longer is refused all the same.
        text = text[: (MAX_SCRIPT if "\n" in text else MAX_LENGTH) + 1]
        try:
            text.encode()
        except UnicodeEncodeError as error:
            reason = "this is not UTF-8; in quotes such a byte can be written, as '\\xff'"
            return Answer(False, f"column {error.start + 1}: {reason}")
        answer = await self._ask(lambda number: CommandRequest(number, text))
        return answer if isinstance(answer, Answer) else await self._no_answer()

    async def _ask(self, request: Callable[[int], ViewerFrame]) -> Answer | Recalled | None:
        """Send what this number makes a request; return its answer, None if the lab ends first."""
        connection, number = self._connection, next(self._ids)
        waiting: asyncio.Future[Answer | Recalled | None]
        waiting = asyncio.get_running_loop().create_future()
        connection.pending[number] = waiting
        connection.regulate()
        connection.send(request(number))
        try:
            return await waiting
        finally:
            connection.pending.pop(number, None)

    async def recall(self, event: int) -> Past:
        """Return the chapter of the past that tells of an event. Raises LabError."""
        answer = None
        if not self._connection.ended:
            answer = await self._ask(lambda number: Recall(number, event))
        if not isinstance(answer, Recalled):
            raise LabError((await self._no_answer()).text)
        try:
            return past_of(answer)
        except RecordingError as error:
            raise LabError(f"the past cannot be seen: {error}") from None

    def now(self) -> float:
        """Return what the clock shows by which the events go."""
        return self._connection.clock.now()

    async def _no_answer(self) -> Answer:
        process = self._process
        return Answer(False, await process.exit_reason() if process else "the laboratory ended")

    async def next_events(self) -> list[Event]:
        """Return all events since the last call, at least one; none: the laboratory ended."""
        connection = self._connection
        while not connection.events and not connection.ended:
            connection.arrived.clear()
            await connection.arrived.wait()
        events, connection.events = connection.events, []
        connection.regulate()
        return events

    async def close(self) -> None:
        """Leave. The laboratory that was spawned here is gone, with its servers, on return."""
        if self._connection.transport is not None:
            self._connection.transport.close()
        if self._process is not None:
            process, self._process = self._process, None
            await process.stop()
