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
"""Real seconds that a laboratory may be late and still make up for; what is more, is lost."""
FRAME_SECONDS = 0.030
"""How often viewers hear how late it is while time runs as fast as it can."""
MAX_CHAPTER = 256 * 1024 * 1024
"""Bytes of frames that one chapter of the past may have."""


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

    def seconds_until(self, machine: float) -> float:
        """Return in how many real seconds the machine's time is this; 0 if it should be already."""
        if self.speed == math.inf:
            return 0.0
        return max(0.0, self.monotonic + (machine - self.machine) / self.speed - time.monotonic())

    def is_lagging(self, machine: float) -> bool:
        """Tell whether the machine is too late, at this moment of it, to make up for it."""
        if self.speed == math.inf:
            return time.monotonic() - self.monotonic > FRAME_SECONDS
        return self.now() - machine > MAX_LAG * self.speed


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
    UnionCodec(load_schema("lab").ViewerFrame, ViewerFrame), templates.EVENTS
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
