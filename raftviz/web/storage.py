"""The files that the page keeps in the browser's storage, which all of its tabs share.

Python runs in a worker, and cannot read that storage. It works on a copy, which
``page/storage.js`` keeps up to date. If a save rests on an outdated copy all the same, that script
refuses it, and the save is repeated on the present text.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import partial
from pathlib import Path

from raftviz.lesson.saved_progress import LEGACY_FILE, LessonProgress, ProgressStore
from raftviz.viewer.preferences.store import PreferenceStore

PROGRESS, LEGACY_PROGRESS, SETTINGS = "progress", "lessons", "settings"
"""The names of stored files."""


class BrowserStorage:
    """The copy of the storage. ``kept`` is a JSON object, and ``keep`` stores a name and text."""

    def __init__(self, kept: str, keep: Callable[[str, str], object]) -> None:
        self._files: dict[str, str] = json.loads(kept)
        self._keep = keep
        self.on_change: dict[str, Callable[[], object]] = {}
        """What to call when another tab has changed a file, by the file's name."""
        self.on_refusal: dict[str, Callable[[], object]] = {}
        """What repeats the latest save of a file, by the file's name."""

    def read(self, name: str) -> str:
        """Return a file's text, which is empty if there is no such file."""
        return self._files.get(name, "")

    def write(self, name: str, text: str) -> None:
        """Store a file's text, if it is new."""
        if text != self.read(name):
            self._files[name] = text
            self._keep(name, text)

    def update(self, name: str, text: str, *, is_refusal: bool) -> None:
        """Take the text that the browser has stored for another tab."""
        self._files[name] = text
        if name in self.on_change:
            self.on_change[name]()
        if is_refusal and name in self.on_refusal:
            self.on_refusal[name]()


class StoredProgress(ProgressStore):
    """Mirrors the progress file in the browser's storage, which may also hold legacy progress."""

    def __init__(self, file: Path | None, storage: BrowserStorage) -> None:
        super().__init__(file)
        self._storage = storage
        storage.on_change[PROGRESS] = self._copy_to_file
        if storage.read(PROGRESS):
            self._copy_to_file()
        if legacy := storage.read(LEGACY_PROGRESS):
            self._path.parent.mkdir(parents=True, exist_ok=True)
            self._path.with_name(LEGACY_FILE).write_text(legacy, encoding="utf-8", newline="\n")

    def save(
        self, lesson: str, reading: LessonProgress, since: LessonProgress | None = None
    ) -> None:
        self._storage.on_refusal[PROGRESS] = partial(self.save, lesson, reading, since)
        super().save(lesson, reading, since)

    def _copy_to_file(self) -> None:
        super()._write(self._storage.read(PROGRESS))

    def _write(self, text: str) -> None:
        super()._write(text)
        self._storage.write(PROGRESS, text)


class StoredSettings(PreferenceStore):
    """The settings in the browser's storage."""

    def __init__(self, storage: BrowserStorage) -> None:
        self._storage = storage

    def _read(self) -> str:
        return self._storage.read(SETTINGS)

    def _edit(self, change: Callable[[str], str]) -> None:
        self._storage.write(SETTINGS, change(self._read()))
