"""Removes the teacher's notes and paths from a recording that is about to be published."""

from __future__ import annotations

import io
import zlib
from collections.abc import Callable, Iterator
from dataclasses import replace

from raftviz.api.frames import LogPart, Recalled, encode_event, encode_frame
from raftviz.model.events import (
    CommandBegun,
    CommandGiven,
    Event,
    LabStarted,
    OperationReturned,
    StepTaught,
)
from raftviz.recording.chapters import BEGINS, LOGS, MAGIC, MARKS, Chapter, read, record
from raftviz.recording.log_parts import deduplicated
from raftviz.recording.path_guard import WITH_FREE_TEXT, PathGuard


def published(recording: bytes) -> bytes:
    """Return a recording without notes and without this computer's paths. Raises RecordingError.

    The notes of a step include its answer and its solution.
    """
    chapters = read(io.BytesIO(recording))
    events = (event for chapter in chapters for event in chapter.events_without_logs())
    changes = _Filter()
    if all(changes.public(event) is event for event in events):
        return recording
    records = [MAGIC]
    public = _Filter().public
    previous_logs: tuple[LogPart, ...] = ()
    for chapter in chapters:
        for kind, payload in _payloads(chapter, previous_logs, public):
            records.append(record(kind, chapter.first, chapter.time, payload))
        previous_logs = chapter.logs
    return b"".join(records)


def _payloads(
    chapter: Chapter, previous_logs: tuple[LogPart, ...], public: Callable[[Event], Event]
) -> Iterator[tuple[int, bytes]]:
    """Yield the kind and the payload of each record of a chapter."""
    if logs := deduplicated(chapter.logs, previous_logs):
        yield LOGS, encode_frame(Recalled(0, 0, b"", logs=logs))
    events = map(public, chapter.events_without_logs())
    yield BEGINS, zlib.compress(b"".join(map(encode_event, events)))
    if not chapter.ends_abruptly:
        yield MARKS, encode_frame(Recalled(0, 0, b"", tuple(chapter.marks)))


class _Filter:
    """Filters a recording's events, in their order, as for the guests of a shared screen.

    The commands and results of the key-value store stay, because a visitor's fork repeats them.
    """

    def __init__(self) -> None:
        self._guard = PathGuard()
        self._can_fork = True

    def public(self, event: Event) -> Event:
        """Return an event as visitors get it: the same object, if it has nothing private."""
        what = event.what
        if isinstance(what, LabStarted):
            self._can_fork = not (what.machine or what.programs)
            self._guard.note_programs(what)
        match what:
            case StepTaught():
                return replace(event, what=replace(what, notes=""))
            case CommandGiven() if self._can_fork and self._guard.has_path(what.answer):
                return replace(event, what=replace(what, answer=self._guard.hide(what.answer)))
            case CommandBegun() | CommandGiven() | OperationReturned() if self._can_fork:
                return event
            case _:
                return self._guard.hide(event) if type(what) in WITH_FREE_TEXT else event
