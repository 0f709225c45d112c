"""Lesson progress, stored as one JSON object in the user's data directory.

Steps are identified by title, so a lesson can gain steps. A save changes one lesson's entry and
keeps all other content, including what another release or an editor put there. If a save cannot
keep everything, the old file stays beside the new one as ``lessons.json.N.bak``.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from itertools import count
from pathlib import Path
from typing import Any

MAX_BYTES = 1024 * 1024
"""The size limit of the progress file, in bytes. One lesson's entry takes less than 1 KiB."""


@dataclass(frozen=True, slots=True)
class LessonProgress:
    """The user's progress in one lesson."""

    at: str = ""
    """The title of the step that the user is on; empty at the beginning of the lesson."""
    done: frozenset[str] = frozenset()
    answers: Mapping[str, int] = field(default_factory=dict)
    """The index, from 0, of the answer that the user chose in each step, by the step's title."""

    def mark(self, steps: Sequence[str]) -> str:
        """Return a few characters that show how many of these steps are done."""
        done = sum(step in self.done for step in steps)
        return "✓" if done == len(steps) else f"{done}/{len(steps)}" if done else ""


@dataclass(slots=True)
class _Document:
    """The content of the file while a save changes it."""

    entries: dict[str, Any] = field(default_factory=dict)
    """The JSON value of each lesson, the most recently saved last."""
    lossy: bool = False
    """Whether the file has content that ``entries`` lacks, and that saving would therefore lose."""

    @classmethod
    def parse(cls, raw: bytes) -> _Document:
        """Parse JSON in UTF-8, UTF-16 or UTF-32, with or without a byte-order mark."""
        document = cls()
        if raw:
            entries = None
            if len(raw) <= MAX_BYTES:
                with suppress(ValueError, RecursionError):
                    entries = json.loads(raw, object_pairs_hook=document._object)
            if not isinstance(entries, dict):
                return cls(lossy=True)
            document.entries = entries
        return document

    def _object(self, pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        members = dict(pairs)
        self.lossy |= len(members) < len(pairs)  # a duplicate key
        return members

    def update(self, lesson: str, reading: LessonProgress) -> None:
        """Store a lesson's progress. The entry keeps its unknown fields and completed steps."""
        entry = self.entries.pop(lesson, {})
        before = _from_json(entry)
        if not isinstance(entry, dict):
            entry, self.lossy = {}, True
        self.lossy |= not _is_understood(entry)
        self.entries[lesson] = entry | {
            "at": reading.at,
            "done": sorted(before.done | reading.done),
            "answers": dict(reading.answers),
        }

    def serialize(self) -> str:
        """Return the JSON text, without the oldest entries if it would exceed ``MAX_BYTES``."""
        if len(text := json.dumps(self.entries)) <= MAX_BYTES:
            return text
        self.lossy = True
        size = len(text)
        for name in list(self.entries):
            if size > MAX_BYTES // 2:  # leave room, or each later save would need a backup
                size -= len(json.dumps({name: self.entries.pop(name)}))
        return json.dumps(self.entries)


class ProgressStore:
    """The progress file: the user's, unless ``file`` names another.

    No method raises for the state of the file: a lesson continues even if it cannot be saved.
    """

    def __init__(self, file: Path | None = None) -> None:
        self._given = file

    @cached_property
    def _file(self) -> Path:
        file = self._given
        if file is None:
            import platformdirs  # slow to import, and only lessons need it

            file = platformdirs.user_data_path("raftviz", appauthor=False) / "lessons.json"
        return Path(os.path.realpath(file))  # a save must not replace a symbolic link

    def load(self, lesson: str) -> LessonProgress:
        """Return the progress in the lesson of this name."""
        try:
            return _from_json(self._read().entries.get(lesson))
        except OSError:
            return LessonProgress()

    def save(self, lesson: str, reading: LessonProgress) -> None:
        """Save the progress in a lesson. A file that cannot be opened is left alone."""
        with suppress(OSError, RecursionError):
            document = self._read()
            document.update(lesson, reading)
            text = document.serialize()
            backup = self._move_to_backup() if document.lossy else None
            try:
                self._write(text)
            except OSError:
                if backup is not None:
                    backup.replace(self._file)

    def _read(self) -> _Document:
        """Parse the file. Raises OSError if it exists and cannot be read."""
        try:
            with self._file.open("rb") as stream:
                return _Document.parse(stream.read(MAX_BYTES + 1))
        except FileNotFoundError:
            return _Document()

    def _move_to_backup(self) -> Path:
        backup = self._create_sibling("bak")
        try:
            return self._file.replace(backup)
        except OSError:
            backup.unlink()
            raise

    def _write(self, text: str) -> None:
        """Replace the file atomically."""
        self._file.parent.mkdir(parents=True, exist_ok=True)
        temporary = self._create_sibling("tmp")
        try:
            with temporary.open("w", encoding="utf-8") as stream:
                stream.write(text)
            temporary.replace(self._file)
        except BaseException:
            temporary.unlink(missing_ok=True)
            raise

    def _create_sibling(self, suffix: str) -> Path:
        """Create an empty file beside the progress file, under a name that was not in use."""
        numbers = count(1)
        while True:
            sibling = self._file.with_name(f"{self._file.name}.{next(numbers)}.{suffix}")
            with suppress(FileExistsError):
                sibling.touch(exist_ok=False)
                return sibling


def _from_json(entry: Any) -> LessonProgress:
    """Return the parts of a lesson's entry that have the expected types."""
    if not isinstance(entry, dict):
        return LessonProgress()
    at, done, answers = entry.get("at"), entry.get("done"), entry.get("answers")
    steps = done if isinstance(done, list) else []
    choices = answers if isinstance(answers, dict) else {}
    return LessonProgress(
        at if isinstance(at, str) else "",
        frozenset(step for step in steps if isinstance(step, str)),
        {step: choice for step, choice in choices.items() if isinstance(choice, int)},
    )


def _is_understood(entry: dict[str, Any]) -> bool:
    """Return whether ``_from_json`` skips nothing in the fields that a save replaces."""
    reading, done = _from_json(entry), entry.get("done", [])
    return (
        entry.get("at", "") == reading.at
        and entry.get("answers", {}) == reading.answers
        and isinstance(done, list)
        and all(isinstance(step, str) for step in done)
    )
