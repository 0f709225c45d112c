"""The frames between a viewer and a lab: ``ViewerFrame`` in ``schemas/lab.capnp``."""

from __future__ import annotations

import math
import time
import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from raft.core.events import EntriesAppended
from raft.core.messages import Entry, ServerId
from raft.core.value import Unbounded, value
from raft.wire.encoding import MAX_OBSERVATION, DecodeError, FrameSplitter, UnionCodec
from raft.wire.frames import ServerState
from raft.wire.schema import load_schema
from raft.wire.templates import FrameCodec
from raftviz.api import templates
from raftviz.api.lab import Past, RecordingError
from raftviz.model.events import Event
from raftviz.model.explain.timeline import Mark

MAX_LAG = 0.1
"""The real seconds that a lab may fall behind schedule and still catch up. Beyond this, it
restarts its schedule from the current time."""
FRAME_SECONDS = 0.030
"""Real seconds between clock updates to viewers while time runs as fast as possible."""
MAX_CHAPTER = 256 * 1024 * 1024
"""The largest uncompressed size of a chapter, in bytes."""


@value
class Attach:
    """A viewer's first frame. The lab exits when its last ``owner`` disconnects.

    The lab refuses the commands of a viewer that is ``watching``.
    """

    owner: bool
    watching: bool = False


@value
class CommandRequest:
    """A command as text. The answer has the same ``id``."""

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
    """Maps real time to the time of the lab's event loop, until the next such frame.

    If ``speed`` is infinite, the lab sends a new clock every ``FRAME_SECONDS``.
    """

    machine: float
    """The time of the lab's event loop when this clock was set, in seconds."""
    monotonic: float
    """``time.monotonic()`` when this clock was set."""
    speed: Unbounded
    """Seconds of loop time per real second."""

    def now(self) -> float:
        """Return the time that the loop has now if it is on schedule."""
        if self.speed == math.inf:
            return self.machine
        return self.machine + self.speed * (time.monotonic() - self.monotonic)

    def seconds_until(self, loop_time: float) -> float:
        """Return the real seconds until ``loop_time`` is due, or 0 if it is overdue."""
        if self.speed == math.inf:
            return 0.0
        return max(0.0, self.monotonic + (loop_time - self.machine) / self.speed - time.monotonic())

    def is_lagging(self, loop_time: float) -> bool:
        """Return whether a loop at ``loop_time`` is so late that its schedule must be reset."""
        if self.speed == math.inf:
            return time.monotonic() - self.monotonic > FRAME_SECONDS
        return self.now() - loop_time > MAX_LAG * self.speed


@value
class Recall:
    """A request for the recording's chapter that contains the event with the number ``event``."""

    id: int
    event: int


@value
class LogPart:
    """A range of log entries that ``servers`` have in common at the start of a chapter."""

    servers: tuple[ServerId, ...]
    packed: bytes
    """One frame with an ``EntriesAppended`` event, compressed with zlib."""
    same_as: int = 0
    """If not 0, ``packed`` is omitted: it equals that of the previous chapter's part with this
    number (from 1). Only files use this."""


@value
class Recalled:
    """The answer to the Recall with the same ``id``."""

    id: int
    oldest: int
    """The sequence number of the oldest event that the lab still has."""
    chapter: bytes
    """Event frames, compressed with zlib: first the full state, then the events after it."""
    marks: tuple[Mark, ...] = ()
    size: int = 0
    logs: tuple[LogPart, ...] = ()
    """The long server logs of the chapter's initial state, lowest indexes first. The events in
    ``chapter`` omit them."""


@value
class Forking:
    """The progress of a fork."""

    share: float
    """From 0 to 1, or ``NOT_FORKING`` if no fork is in progress."""


ViewerFrame = (
    Attach | CommandRequest | CommandAnswer | Event | MachineClock | Recall | Recalled | Forking
)
VIEWER_FRAMES = FrameCodec[ViewerFrame](
    UnionCodec(load_schema("lab").ViewerFrame, ViewerFrame), templates.EVENTS
)
encode_frame = VIEWER_FRAMES.encode
decode_frame = VIEWER_FRAMES.decode
_encoded: tuple[Event | None, bytes] = (None, b"")


def encode_event(event: Event) -> bytes:
    """Encode an event. The last frame is cached, because the recorder and all viewers need it."""
    global _encoded
    if _encoded[0] is not event:
        _encoded = event, encode_frame(event)
    return _encoded[1]


def events_of(packed: Iterable[bytes]) -> Iterator[Event]:
    """Decompress and decode a chapter's events from chunks of a zlib stream.

    The stream may be truncated. Raises RecordingError.
    """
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
    """Yield a chapter's events, with the log entries in ``parts`` put back into each ServerState.

    Raises RecordingError.
    """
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
    """Decode the answer to a ``Recall``. Raises RecordingError."""
    events = with_logs(events_of([answer.chapter]), answer.logs)
    return Past(answer.oldest, tuple(events), answer.marks, answer.size)
