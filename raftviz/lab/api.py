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
import math
import secrets
import shlex
import signal
import sys
import time
import zlib
from collections.abc import Callable, Iterable, Iterator
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import NoReturn, Protocol

from raft.core.events import EntriesAppended
from raft.core.messages import Entry, ServerId
from raft.core.value import Unbounded, value
from raft.wire.encoding import MAX_OBSERVATION, DecodeError, FrameSplitter, UnionCodec
from raft.wire.frames import ServerState
from raft.wire.schema import load_schema
from raft.wire.templates import FrameCodec
from raftviz.children import LastWords, send_signal
from raftviz.commands.syntax.reader import MAX_LENGTH, MAX_SCRIPT
from raftviz.model import forms
from raftviz.model.events import Event, Program
from raftviz.model.explain.timeline import Mark
from raftviz.model.simulation import SIMULATION_VERSION
from raftviz.trust import Trusted

MAX_SERVERS = 25
MAX_SERVERS_IN_PROCESS = 101
MAX_RATE = 10.0
SLOW_MOTION = 1 / 10
"""The default rate on a screen: in real time an election is over before it can be seen."""
CATCH_UP = 0.1
"""Real seconds that a laboratory may be late and still make up for; what is more, is lost."""
PICTURE_SECONDS = 0.030
"""How often viewers hear how late it is while time runs as fast as it can."""
MIN_HEARTBEAT = 0.001
MAX_UNREAD_EVENTS = 100_000
"""A client whose owner leaves this many events unread stops reading from the laboratory."""
START_SECONDS = 90.0
STOP_SECONDS = 4.0
"""Real seconds that a laboratory may take to end."""
MAX_CHAPTER = 256 * 1024 * 1024
"""Bytes of frames that one chapter of the past may have."""
NOT_FORKING = -1.0
NOT_STARTED = "the laboratory did not start: "


def most_servers(*, in_process: bool) -> int:
    """Return how many servers a laboratory may have."""
    return MAX_SERVERS_IN_PROCESS if in_process else MAX_SERVERS


class LabError(Exception):
    """The laboratory could not be started or reached; the message says why, for a person."""


_PATHS = ("directory", "record")
_EFFECTS = (*_PATHS, "programs")
"""The options that write to a path or start a program."""


@value
class LabOptions:
    """What a laboratory starts with. Durations are in seconds of the cluster's time.

    A ``rate`` of 0 starts frozen, infinity runs unpaced. Without a ``seed`` one is drawn at random.
    ``directory`` keeps the servers' data. Raises ValueError for options that conflict.
    """

    servers: int = 5
    rate: float = 1.0
    delay: float = 0.010
    election_timeout: tuple[float, float] = (0.150, 0.300)
    heartbeat: float = 0.050
    seed: int | None = None
    directory: Trusted[Path] | None = None
    pre_vote: bool = False
    """Servers ask whether they can win an election before they start one (thesis §9.6)."""
    check_quorum: bool = False
    """Leaders that no majority answers step down; who hears from a leader elects no other."""
    one_entry: bool = False
    """An AppendEntries carries one entry at most, as the paper's figures are drawn."""
    in_process: bool = False
    """All servers run in one process, on a simulated machine, and not in a process each."""
    record: Trusted[Path] | None = None
    """The file that gets all that happens; None: only the newest part is kept, in memory."""
    snapshot_entries: int = 10_000
    """A server takes a snapshot after this many entries; 0: never."""
    programs: Trusted[tuple[Program, ...]] | None = None
    """What runs as servers in place of ``raft serve`` (``schemas/README.md``)."""
    broken: tuple[str, ...] = ()
    """Rules of Raft that no server keeps, from the start on."""
    real_time: bool = False
    """These programs cannot be held: they go by the clock on the wall, and so does all else."""
    simulation: int = SIMULATION_VERSION
    """The simulation version for which the seed was chosen."""

    def __post_init__(self) -> None:
        """Check what a person may have chosen."""
        for name in _EFFECTS:
            if not isinstance(getattr(self, name), Trusted | None):
                raise TypeError(f"{name} must be Trusted: only the command line can set it")
        low, high = self.election_timeout
        most = most_servers(in_process=self.in_process)
        if not 1 <= self.servers <= most:
            raise ValueError(f"a lab has 1 to {most} servers, not {self.servers}")
        if not (0 <= self.rate <= MAX_RATE or self.rate == math.inf):
            raise ValueError(f"time can run at rates from 0 to {MAX_RATE:g}, not {self.rate:g}")
        if not 0 <= self.delay < math.inf:
            raise ValueError(f"a message cannot take {self.delay:g} s")
        if self.programs and self.in_process:
            raise ValueError(
                "a program of your own is a process of its own: it cannot run in a laboratory "
                "that has all servers in one process (--program, --in-process)"
            )
        if self.real_time and not self.programs:
            raise ValueError("--real-time is for servers of your own that --program names")
        if self.real_time and self.rate != 1:
            raise ValueError(f"in real time a laboratory cannot run at a rate of {self.rate:g}")
        if self.snapshot_entries < 0:
            raise ValueError(f"a snapshot cannot come after {self.snapshot_entries} entries")
        if not self.heartbeat >= MIN_HEARTBEAT:
            raise ValueError(
                f"heartbeats must be {MIN_HEARTBEAT * 1000:g} ms apart or more, "
                f"not {self.heartbeat * 1000:g} ms"
            )
        if not self.heartbeat < low <= high < math.inf:
            raise ValueError(
                f"heartbeats every {self.heartbeat:g} s and election timeouts from {low:g} to "
                f"{high:g} s do not fit: heartbeats must come more often than any timeout ends, "
                "and the second timeout must not be shorter than the first"
            )

    @property
    def own_programs(self) -> tuple[Program, ...]:
        """The programs that ``--program`` named."""
        return () if self.programs is None else self.programs.value

    def program_of(self, server: ServerId) -> list[str]:
        """Return the words of the program that runs as this server; none: ``raft serve``."""
        commands = {program.server: program.command for program in self.own_programs}
        return shlex.split(commands.get(server, commands.get(ServerId(0), "")))

    def with_seed(self) -> LabOptions:
        """Return them with a seed: the one that was asked for, or one drawn now."""
        return self if self.seed is not None else replace(self, seed=secrets.randbits(31))

    def to_json(self) -> str:
        """Serialize the options as one line, for the lab process that this viewer starts."""
        plain = asdict(self)
        for name in _PATHS:
            plain[name] = plain[name] and str(plain[name]["value"].absolute())
        plain["programs"] = [asdict(program) for program in self.own_programs]
        return json.dumps(plain)

    @classmethod
    def from_json(cls, line: str | bytes) -> LabOptions:
        """Parse ``to_json``'s line, which the parent process sent. Raises ValueError."""
        try:
            plain = json.loads(line)
            for name in _PATHS:
                plain[name] = None if plain[name] is None else Trusted(Path(plain[name]))
            programs = tuple(Program(**program) for program in plain["programs"])
            plain["programs"] = Trusted(programs) if programs else None
            for name in ("election_timeout", "broken"):
                plain[name] = tuple(plain[name])
            return cls(**plain)
        except (KeyError, TypeError, AttributeError) as error:
            raise ValueError(f"not the options of a laboratory: {error}") from None


@value
class Answer:
    """How a command went, in words. Not ``ok``: it was refused and changed nothing.

    The events up to number ``sequence`` contain all that the command caused.
    """

    ok: bool
    text: str
    sequence: int = 0


@value
class Past:
    """Part of what a laboratory remembers."""

    oldest: int
    """The number of the oldest event that it still does."""
    events: tuple[Event, ...]
    """First such as tell how things were, then what happened."""
    marks: tuple[Mark, ...] = ()
    """What is worth going to in all that is remembered, oldest first."""
    size: int = 0
    """Bytes of all that is remembered."""


class Lab(Protocol):
    """A laboratory as its viewers see it."""

    @property
    def name(self) -> str:
        """By which ``raftviz do --lab`` finds it; empty if nobody else can."""

    @property
    def watching(self) -> bool:
        """Whether this viewer only watches: its commands are refused."""

    @property
    def recorded(self) -> bool:
        """Whether it is a recording: all that can be done is to begin again from the past."""

    @property
    def forking(self) -> float:
        """How much is done of the cluster of a past moment, from 0 to 1; else ``NOT_FORKING``."""

    async def command(self, text: str) -> Answer:
        """Carry out one command; return when its effect and its events are there.

        A text with line breaks is a script. Its lines are carried out up to the first that fails,
        while time runs as fast as it can. It ends a script that is under way.
        """

    async def next_events(self) -> list[Event]:
        """Return all events since the last call, at least one; none: the laboratory ended."""

    async def recall(self, event: int) -> Past:
        """Return the chapter of the past that tells of an event. Raises LabError."""

    def now(self) -> float:
        """Return what the clock shows by which the events go (``monotonic_time``)."""

    async def close(self) -> None:
        """Leave; the laboratory that was started for this viewer ends with all its servers."""


# --- Frames between viewer and laboratory (schemas/lab.capnp: ViewerFrame) -------------------


@value
class Attach:
    """A viewer's first frame. The laboratory ends when its last ``owner`` has gone.

    One that is only ``watching`` gives no commands.
    """

    owner: bool
    watching: bool = False


@value
class CommandRequest:
    """A command in the one language; the answer repeats ``id``."""

    id: int
    text: str


@value
class CommandAnswer:
    """The answer to the CommandRequest with the same ``id``."""

    id: int
    ok: bool
    text: str


@dataclass(frozen=True, slots=True)
class MachineClock:
    """How the time of a laboratory's machine follows from the real one, from now on.

    While it runs as fast as it can (``speed`` infinite), this is set anew for every picture.
    """

    machine: float
    """What the machine's clock shows ..."""
    monotonic: float
    """... when this is what the monotonic clock shows, in seconds."""
    speed: Unbounded
    """How much faster the machine's time runs than that."""

    def now(self) -> float:
        """Return the machine's time at this moment, if it did not have to wait."""
        if self.speed == math.inf:
            return self.machine
        return self.machine + self.speed * (time.monotonic() - self.monotonic)

    def wait(self, machine: float) -> float:
        """Return in how many real seconds the machine's time is this; 0 if it should be already."""
        if self.speed == math.inf:
            return 0.0
        return max(0.0, self.monotonic + (machine - self.machine) / self.speed - time.monotonic())

    def is_old(self, machine: float) -> bool:
        """Tell whether the machine is too late, at this moment of it, to make up for it."""
        if self.speed == math.inf:
            return time.monotonic() - self.monotonic > PICTURE_SECONDS
        return self.now() - machine > CATCH_UP * self.speed


@value
class Recall:
    """A viewer wants to see the past: the chapter of the recording that tells of this ``event``."""

    id: int
    event: int


@value
class LogPart:
    """Entries that one or more servers have in their logs when a chapter begins."""

    servers: tuple[ServerId, ...]
    packed: bytes
    """One frame with an event ``EntriesAppended``, packed by zlib."""
    same_as: int = 0
    """In a file only, in place of ``packed``: its place in the chapter before, from 1."""


@value
class Recalled:
    """The answer to the Recall with the same ``id``."""

    id: int
    oldest: int
    """The number of the oldest event that is remembered."""
    chapter: bytes
    """Events as frames, packed by zlib: first the whole state, then what happened."""
    marks: tuple[Mark, ...] = ()
    size: int = 0
    logs: tuple[LogPart, ...] = ()
    """The long logs of that state, lowest indexes first. Its events lack them."""


@value
class Forking:
    """The cluster of a past moment is being made; how much of it is done, from 0 to 1."""

    share: float
    """``NOT_FORKING``: nothing is being made."""


ViewerFrame = (
    Attach | CommandRequest | CommandAnswer | Event | MachineClock | Recall | Recalled | Forking
)

VIEWER_FRAMES = FrameCodec[ViewerFrame](
    UnionCodec(load_schema("lab").ViewerFrame, ViewerFrame), forms.EVENTS
)

encode_frame = VIEWER_FRAMES.encode
decode_frame = VIEWER_FRAMES.decode
_encoded: tuple[Event | None, bytes] = (None, b"")


def encode_event(event: Event) -> bytes:
    """Return an event as a frame; it is encoded once, whoever wants it."""
    global _encoded
    if _encoded[0] is not event:
        _encoded = event, encode_frame(event)
    return _encoded[1]


class RecordingError(Exception):
    """What should be a recording cannot be read as one; the message says why, for a person."""


def events_of(packed: Iterable[bytes]) -> Iterator[Event]:
    """Yield the events of a chapter of the past, as far as its pieces go. Raises RecordingError."""
    unpacker, splitter = zlib.decompressobj(), FrameSplitter(MAX_OBSERVATION)
    size = 0
    try:
        for piece in packed:
            raw = unpacker.decompress(piece, MAX_CHAPTER - size)
            size += len(raw)
            if unpacker.unconsumed_tail:
                raise RecordingError(f"a part of it has more than {MAX_CHAPTER} bytes")
            for frame in splitter.feed(raw):
                event = decode_frame(frame)
                if not isinstance(event, Event):
                    raise RecordingError(f"{type(event).__name__} is not an event")
                yield event
    except (zlib.error, DecodeError) as error:
        raise RecordingError(f"it is damaged: {error}") from None


def with_logs(events: Iterable[Event], parts: Iterable[LogPart]) -> Iterator[Event]:
    """Yield the events of a chapter, with the logs that were kept apart. Raises RecordingError."""
    logs: dict[ServerId, list[Entry]] = {}
    for part in parts:
        match [event.what for event in events_of([part.packed])]:
            case [EntriesAppended(entries=entries)]:
                for server in part.servers:
                    logs.setdefault(server, []).extend(entries)
            case _:
                raise RecordingError("it is damaged: a part of a log has no entries")
    for event in events:
        if logs and isinstance(event.what, ServerState) and (log := logs.pop(event.source, None)):
            yield replace(event, what=replace(event.what, entries=tuple(log)))
        else:
            yield event


def past_of(answer: Recalled) -> Past:
    """Return what a laboratory recalled. Raises RecordingError."""
    events = with_logs(events_of([answer.chapter]), answer.logs)
    return Past(answer.oldest, tuple(events), answer.marks, answer.size)


# --- The client ------------------------------------------------------------------------------


@dataclass(slots=True)
class _LabProcess:
    """The laboratory's process, and what it said last."""

    process: asyncio.subprocess.Process
    last_words: LastWords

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
            reason = await self.last_words.reason() or await self.last_words.ended()
        raise LabError(f"{NOT_STARTED}{reason}")

    async def epitaph(self) -> str:
        """Say why it ended without being asked to, once it has."""
        try:
            async with asyncio.timeout(STOP_SECONDS):
                await self.process.wait()
        except TimeoutError:
            return "the laboratory does not answer"
        reason = await self.last_words.reason() if self.process.returncode else ""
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
        sequel: bytes = b"",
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
                *([str(len(sequel))] if sequel else []),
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
        lab = _LabProcess(process, LastWords(process))
        assert process.stdin is not None
        if forked is None:
            process.stdin.write(line + sequel)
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
        return Answer(False, await process.epitaph() if process else "the laboratory ended")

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
