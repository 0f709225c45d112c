"""Remembers what was put in a mirror, to tell at a restart what the server has changed."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import NamedTuple


class FileVersion(NamedTuple):
    """What shows that a file has changed. An empty file counts as a missing one."""

    size: int = 0
    modified_ns: int = 0


def version_of(path: Path) -> FileVersion:
    try:
        status = path.stat()
    except OSError:
        return FileVersion()
    return FileVersion(status.st_size, status.st_mtime_ns) if status.st_size else FileVersion()


def unfinished_beside(path: Path) -> Path:
    """Return a name for a file that is being written. Two servers may work in one mirror."""
    return path.with_suffix(f".{os.getpid()}.new")


class Inventory:
    """The folders and copies in a mirror, by their paths there. ``file`` outlasts the process."""

    def __init__(self, file: Path) -> None:
        self._file = file
        folders, copies = json.loads(file.read_bytes()) if file.exists() else ({}, {})
        self.folders: dict[str, list[str]] = folders
        """The names that each folder's original had."""
        self.copies = {path: FileVersion(*version) for path, version in copies.items()}
        """The version of each file just after it was copied."""

    def is_unchanged(self, file: Path) -> bool:
        """Return whether a file is still the copy that was put there."""
        is_copy = file.is_file() and not file.is_symlink()
        return is_copy and self.copies.get(str(file)) == version_of(file)

    def save(self) -> None:
        unfinished = unfinished_beside(self._file)
        unfinished.write_bytes(json.dumps([self.folders, self.copies]).encode())
        unfinished.replace(self._file)
