"""Stores long logs once per recording, rather than once per server and chapter.

All logs are split at the same indexes, so most parts are equal across servers and unchanged from
one chapter to the next. A chapter is then cheap however long the logs are, and can be short.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

from raft.core.events import EntriesAppended
from raft.core.messages import Index, ServerId
from raft.wire.frames import ServerState
from raftviz.api.frames import LogPart, encode_frame
from raftviz.api.lab import RecordingError
from raftviz.model.events import Event

PART_ENTRIES = 250
"""The most entries in each of the ranges into which a recording splits a long Raft log. A log with
fewer entries is not split, and stays in the event that describes its server's state."""


@dataclass(slots=True)
class _Part:
    entries: EntriesAppended
    packed: bytes
    servers: list[ServerId] = field(default_factory=list)


_Parts = dict[Index, list[_Part]]
"""The type of a map from a log index to the ranges of entries that start at that index. An index
has several ranges where the servers' logs differ."""


class LogPacker:
    """A compressor for the servers' long Raft logs in successive recorded cluster states.

    It splits the logs into ranges of entries, and compresses only the ranges that the previous
    state did not have.
    """

    def __init__(self) -> None:
        self._before: _Parts = {}

    def extract(self, state: Iterable[Event]) -> tuple[list[Event], tuple[LogPart, ...], int]:
        """Move the long server logs out of the events that describe a cluster's state.

        Return the stripped events, the logs in parts, and the uncompressed size in bytes of the
        parts that the previous state did not have.
        """
        events, encoded = [], 0
        parts: _Parts = {}
        for event in state:
            if not isinstance(event.what, ServerState) or len(event.what.entries) < PART_ENTRIES:
                events.append(event)
                continue
            events.append(replace(event, what=replace(event.what, entries=())))
            for entries in _cut(event.what):
                if (part := _find(entries, parts)) is None:
                    part, size = self._part_of(entries)
                    encoded += size
                    parts.setdefault(entries.first_index, []).append(part)
                part.servers.append(event.source)
        self._before = parts
        ordered = (part for index in sorted(parts) for part in parts[index])
        return events, tuple(LogPart(tuple(part.servers), part.packed) for part in ordered), encoded

    def _part_of(self, entries: EntriesAppended) -> tuple[_Part, int]:
        """Compress a range of entries, or reuse the previous state's result for the same range.

        Return a ``_Part`` with no servers yet, and the number of bytes encoded (0 if reused).
        """
        if (old := _find(entries, self._before)) is not None:
            return _Part(entries, old.packed), 0
        frame = encode_frame(Event(0, 0.0, 0.0, ServerId(0), entries))
        return _Part(entries, zlib.compress(frame, 1)), len(frame)


def _cut(state: ServerState) -> Iterator[EntriesAppended]:
    """Yield a log in parts, each of which ends before a multiple of ``PART_ENTRIES``."""
    first, begin = state.first_index, 0
    while begin < len(state.entries):
        end = begin + PART_ENTRIES - (first + begin) % PART_ENTRIES
        yield EntriesAppended(Index(first + begin), state.entries[begin:end])
        begin = end


def _find(entries: EntriesAppended, parts: _Parts) -> _Part | None:
    candidates = parts.get(entries.first_index, ())
    return next((part for part in candidates if part.entries == entries), None)


def deduplicated(parts: Iterable[LogPart], before: Iterable[LogPart]) -> tuple[LogPart, ...]:
    """Replace each ``LogPart`` that is also in ``before``, the previous chapter, by a reference."""
    numbers = {part.packed: number for number, part in enumerate(before, 1)}
    return tuple(
        LogPart(part.servers, b"", numbers[part.packed]) if part.packed in numbers else part
        for part in parts
    )


def resolved(parts: Iterable[LogPart], before: tuple[LogPart, ...]) -> tuple[LogPart, ...]:
    """Resolve the references made by ``deduplicated``. Raises RecordingError."""
    try:
        return tuple(
            LogPart(part.servers, before[part.same_as - 1].packed) if part.same_as else part
            for part in parts
        )
    except IndexError:
        raise RecordingError("it is damaged: a part of a log is missing") from None
