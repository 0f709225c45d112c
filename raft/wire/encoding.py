"""Encodes and decodes frames as the ``Envelope`` of ``schemas/raft.capnp``.

Every frame is a standard stream-framed Cap'n Proto message with one segment, so
``capnp decode schemas/raft.capnp Envelope`` can read a captured connection.
"""

from __future__ import annotations

import struct
from collections.abc import Iterator, Sequence

from raft.core.messages import AppendEntries, Entry, Index, ServerId, Term
from raft.wire import forms
from raft.wire.codec import HEADER_SIZE, DecodeError, RecordCodec, UnionCodec, frame_size
from raft.wire.frames import Frame
from raft.wire.schema import load_schema
from raft.wire.templates import FrameCodec

__all__ = [
    "MAX_FRAME",
    "MAX_OBSERVATION",
    "AppendEncoder",
    "DecodeError",
    "FrameSplitter",
    "RecordCodec",
    "UnionCodec",
    "decode",
    "encode",
    "in_frames",
]

MAX_FRAME = 1024 * 1024
"""The size in bytes of the largest frame that a server accepts. Log entries fill at most half."""

MAX_COLUMN = 256 * 1024
"""The maximum total bytes of the requests or results in one frame. A larger item is sent alone."""

_CELL = 24
"""The bytes that each request or result adds to a frame besides its data: id, pointer, padding."""

MAX_OBSERVATION = 64 * 1024 * 1024
"""The size in bytes of the largest frame that an observer accepts.

It is large because a ServerState frame contains the server's log.
"""

_FRAMES = FrameCodec(UnionCodec[Frame](load_schema("raft").Envelope, Frame), forms.FRAMES)

encode = _FRAMES.encode
decode = _FRAMES.decode


def in_frames(datas: Sequence[bytes]) -> Iterator[slice]:
    """Yield slices of ``datas`` that each fit into one frame."""
    begin = size = 0
    for at, data in enumerate(datas):
        size += len(data) + _CELL
        if size > MAX_COLUMN and at > begin:
            yield slice(begin, at)
            begin, size = at, len(data) + _CELL
    if begin < len(datas):
        yield slice(begin, len(datas))


class AppendEncoder:
    """An encoder for AppendEntries that reuses the previous frame for the next follower.

    A leader sends the same entries to all followers that keep up. If only ``dst``, ``match_index``
    and ``recovered`` differ from the last message, they are replaced in a copy of its frame.
    """

    def __init__(self) -> None:
        self._last: AppendEntries | None = None
        self._frame = b""

    def encode(self, message: AppendEntries) -> bytes:
        """Encode an AppendEntries as one frame, like the module-level function ``encode``."""
        if self._last is None or not _same_for_all(self._last, message):
            self._last, self._frame = message, encode(message)
            return self._frame
        frame = self._frame
        return b"".join(
            (
                frame[:_DST],
                _ID.pack(message.dst),
                frame[_DST + _ID.size : _MATCH],
                _PROGRESS.pack(message.match_index, message.recovered),
                frame[_MATCH + _PROGRESS.size :],
            )
        )


def _same_for_all(request: AppendEntries, other: AppendEntries) -> bool:
    return (
        request.prev_log_index == other.prev_log_index
        and request.term == other.term
        and request.leader_commit == other.leader_commit
        and request.round == other.round
        and request.prev_log_term == other.prev_log_term
        and request.src == other.src
        and request.entries == other.entries
    )


_ID = struct.Struct("<Q")
_PROGRESS = struct.Struct("<QQ")
_EXAMPLE = AppendEntries(
    *(ServerId(1), ServerId(2**64 - 1), Term(1), Index(0), Term(0), (Entry(Term(1)),), Index(0)),
    match_index=Index(2**64 - 2),
    recovered=2**64 - 3,
)
_DST = encode(_EXAMPLE).index(_ID.pack(_EXAMPLE.dst))
_MATCH = encode(_EXAMPLE).index(_PROGRESS.pack(_EXAMPLE.match_index, _EXAMPLE.recovered))
"""The byte offset of ``match_index`` in an encoded AppendEntries. ``recovered`` follows it."""


class FrameSplitter:
    """Splits a byte stream into frames.

    If a frame's 8-byte header declares several segments, or more than ``limit`` bytes, DecodeError
    is raised and the rest of the stream is unreadable. ``limit`` may change between frames.
    """

    def __init__(self, limit: int = MAX_FRAME) -> None:
        self.limit = limit
        self._buffer: bytes | bytearray = b""
        """The latest chunk itself or, while a frame spans several chunks, a copy that can grow."""
        self._at = 0
        """The offset of the first unread byte in ``_buffer``."""

    def feed(self, chunk: bytes) -> list[bytes]:
        """Add bytes, and return every frame that is complete now. Raises DecodeError."""
        size = len(chunk)
        if not self._buffer and size >= HEADER_SIZE and frame_size(chunk, self.limit) == size:
            return [chunk]  # the common case
        self.push(chunk)
        return list(iter(self.next_frame, None))

    def push(self, chunk: bytes | memoryview) -> None:
        """Append received bytes to the buffer from which ``next_frame`` reads."""
        if not self._buffer:
            self._buffer = bytes(chunk)
            return
        if self._at or not isinstance(self._buffer, bytearray):
            self._buffer, self._at = bytearray(self._buffer[self._at :]), 0
        self._buffer += chunk

    def take(self, size: int) -> bytes | None:
        """Return the next ``size`` raw bytes, or None if fewer are buffered."""
        buffer, begin = self._buffer, self._at
        end = begin + size
        if end > len(buffer):
            return None
        if end == len(buffer):
            self._buffer, self._at = b"", 0
        else:
            self._at = end
        if isinstance(buffer, bytes):
            return buffer[begin:end]
        return bytes(memoryview(buffer)[begin:end])

    def next_frame(self) -> bytes | None:
        """Return the next frame if it is complete. Raises DecodeError."""
        if len(self._buffer) - self._at < HEADER_SIZE:
            return None
        return self.take(frame_size(self._buffer, self.limit, self._at))
