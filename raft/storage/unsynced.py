"""Records what a power cut would lose of a server's files, so that it outlives the process.

The kernel keeps a killed process's unsynced writes, but a later power cut still loses them. Only a
log store that breaks a rule on purpose leaves such writes behind, so only it starts a record. The
record is a directory beside the data directory::

    contents/NAME   the durable content of a file that has unsynced writes
    bound/NAME      the durable content under a name that has changed since the directory's sync
    unbound/NAME    an empty file, if such a name did not exist then
"""

from __future__ import annotations

import os
import shutil
from collections import defaultdict
from pathlib import Path

from raft.storage.disk import RealDisk, anchored, read_file, write_all


class RecordingDisk(RealDisk):
    """A ``RealDisk`` that keeps the record of the directory ``data`` current, if there is one."""

    def __init__(self, data: Path | None = None) -> None:
        self._record = None if data is None else UnsyncedRecord.of(data)
        self._written = defaultdict[str, list[tuple[int, bytes]]](list)
        """For each file's name, the offset and the bytes of each write since its last sync."""
        self._has_failed: set[str] = set()
        """The names of the files that have lost writes to a failed sync."""

    def create(self, path: Path) -> int:
        """Open a new, empty file."""
        if self._record is not None:
            self._record.before_naming(path.name)
        return super().create(path)

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write a prefix of ``data`` at ``offset`` and return its length."""
        if self._record is None or (name := self._record.name_of(file)) is None:
            return super().write_at(file, data, offset)
        self._record.before_writing(name)
        written = super().write_at(file, data, offset)
        self._written[name].append((offset, bytes(data[:written])))
        return written

    def sync(self, file: int) -> None:
        """Make a file durable."""
        super().sync(file)
        self._record_sync(file)

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file, replacing ``new`` if it exists."""
        if self._record is not None:
            self._record.before_renaming(old.name, new.name)
            self._forget_writes(old.name, new.name)
        super().rename(old, new)

    def remove(self, path: Path) -> None:
        """Unlink a file."""
        if self._record is not None:
            self._record.before_naming(path.name)
            self._record.forget_content(path.name)
            self._forget_writes(path.name)
        super().remove(path)

    def sync_directory(self, path: Path) -> None:
        """Make a directory's entries durable."""
        super().sync_directory(path)
        self._record_directory_sync()

    def _record_sync(self, file: int, *, has_failed: bool = False) -> None:
        if self._record is None or (name := self._record.name_of(file)) is None:
            return
        writes = self._written.pop(name, [])
        if has_failed:
            self._has_failed.add(name)
        elif name in self._has_failed:
            self._record.add_to_content(name, writes)
        else:
            self._record.forget_content(name)

    def _record_directory_sync(self) -> None:
        if self._record is not None:
            self._record.forget_names()

    def _forget_writes(self, *names: str) -> None:
        for name in names:
            self._written.pop(name, None)
            self._has_failed.discard(name)


class UnsyncedRecord:
    """The record of one data directory."""

    def __init__(self, data: Path) -> None:
        self.data = anchored(RealDisk(), data)
        self._home = Path(f"{self.data}.unsynced")
        self._contents = self._home / "contents"
        self._bound = self._home / "bound"
        self._unbound = self._home / "unbound"

    @classmethod
    def of(cls, data: Path) -> UnsyncedRecord | None:
        """Return the record of a data directory, if it has one."""
        record = cls(data)
        return record if record._home.exists() else None

    def start(self) -> None:
        """Create an empty record, unless there is one. Raises OSError."""
        for part in (self._contents, self._bound, self._unbound):
            RealDisk().make_directory(part)

    def delete(self) -> None:
        """Delete the record, because nothing is unsynced any more."""
        shutil.rmtree(self._home)

    def contents(self) -> dict[Path, bytes]:
        """Return the durable content of each file that has unsynced writes."""
        return {self.data / copy.name: copy.read_bytes() for copy in self._contents.iterdir()}

    def names(self) -> dict[Path, bytes | None]:
        """Return the durable content under each name that has changed; None if there is none."""
        names: dict[Path, bytes | None] = {}
        for copy in self._bound.iterdir():
            names[self.data / copy.name] = copy.read_bytes()
        for mark in self._unbound.iterdir():
            names[self.data / mark.name] = None
        return names

    def name_of(self, file: int) -> str | None:
        """Return the name of an open file, or None if it has none."""
        status = os.fstat(file)
        paths = self.data.iterdir()
        return next((path.name for path in paths if path.stat().st_ino == status.st_ino), None)

    def before_writing(self, name: str) -> None:
        """Keep a file's durable content, which a write is about to change."""
        if not (self._contents / name).exists():
            (self._contents / name).write_bytes(self._durable_content(name))

    def add_to_content(self, name: str, writes: list[tuple[int, bytes]]) -> None:
        """Apply synced writes, each an offset and its bytes, to a file's durable content."""
        self.before_writing(name)
        with (self._contents / name).open("r+b", buffering=0) as copy:
            for offset, data in writes:
                write_all(RealDisk(), copy.fileno(), data, offset)

    def forget_content(self, name: str) -> None:
        """Record that a file has no unsynced writes."""
        (self._contents / name).unlink(missing_ok=True)

    def before_naming(self, name: str) -> None:
        """Keep what a name durably refers to, which is about to change."""
        if (self._bound / name).exists() or (self._unbound / name).exists():
            return
        if (self.data / name).exists():
            (self._bound / name).write_bytes(self._durable_content(name))
        else:
            (self._unbound / name).touch()

    def before_renaming(self, old: str, new: str) -> None:
        """Keep what both names durably refer to, and move the file's durable content."""
        self.before_naming(old)
        self.before_naming(new)
        self.forget_content(new)
        if (self._contents / old).exists():
            (self._contents / old).rename(self._contents / new)

    def forget_names(self) -> None:
        """Record that the directory has been synced."""
        for path in (*self._bound.iterdir(), *self._unbound.iterdir()):
            path.unlink()

    def _durable_content(self, name: str) -> bytes:
        copy = self._contents / name
        return read_file(RealDisk(), copy if copy.exists() else self.data / name)
