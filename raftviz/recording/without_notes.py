"""Removes the teacher's notes from a recording that is about to be published."""

from __future__ import annotations

import io
import zlib
from collections.abc import Iterator
from dataclasses import replace

from raftviz.api.frames import LogPart, Recalled, encode_event, encode_frame
from raftviz.model.events import Event, StepTaught
from raftviz.recording.chapters import BEGINS, LOGS, MAGIC, MARKS, Chapter, read, record
from raftviz.recording.log_parts import deduplicated


def without_notes(recording: bytes) -> bytes:
    """Return a recording whose lesson steps have no notes. Raises RecordingError.

    The notes of a step include its answer and its solution.
    """
    chapters = read(io.BytesIO(recording))
    events = (event for chapter in chapters for event in chapter.events_without_logs())
    if not any(isinstance(event.what, StepTaught) for event in events):
        return recording
    records = [MAGIC]
    previous_logs: tuple[LogPart, ...] = ()
    for chapter in chapters:
        for kind, payload in _payloads(chapter, previous_logs):
            records.append(record(kind, chapter.first, chapter.time, payload))
        previous_logs = chapter.logs
    return b"".join(records)


def _payloads(chapter: Chapter, previous_logs: tuple[LogPart, ...]) -> Iterator[tuple[int, bytes]]:
    """Yield the kind and the payload of each record of a chapter."""
    if logs := deduplicated(chapter.logs, previous_logs):
        yield LOGS, encode_frame(Recalled(0, 0, b"", logs=logs))
    events = map(_public, chapter.events_without_logs())
    yield BEGINS, zlib.compress(b"".join(map(encode_event, events)))
    if not chapter.ends_abruptly:
        yield MARKS, encode_frame(Recalled(0, 0, b"", tuple(chapter.marks)))


def _public(event: Event) -> Event:
    if isinstance(event.what, StepTaught):
        return replace(event, what=replace(event.what, notes=""))
    return event
