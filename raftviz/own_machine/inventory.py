"""Remembers what was put in a mirror, to tell at a restart what the server has changed."""

from __future__ import annotations

import json
import os
import stat
from pathlib import Path
from typing import NamedTuple


class FileVersion(NamedTuple):
    """What shows that a file has changed."""

    size: int = 0
    modified_ns: int = 0


def version_of(path: Path | str) -> FileVersion:
    """Return a file's version. An empty file counts as a missing one."""
    try:
        status = os.stat(path)
    except OSError:
        return FileVersion()
    return FileVersion(status.st_size, status.st_mtime_ns) if status.st_size else FileVersion()


class Inventory:
    """The paths that were put in a mirror, each with its version then. ``file`` outlasts us."""

    def __init__(self, file: Path) -> None:
        self._file = file
        stored = json.loads(file.read_bytes()) if file.exists() else {}
        self._versions = {name: FileVersion(*version) for name, version in stored.items()}

    def __contains__(self, path: Path) -> bool:
        return str(path) in self._versions

    def add(self, path: Path) -> None:
        status = path.lstat()
        self._versions[str(path)] = FileVersion(status.st_size, status.st_mtime_ns)

    def forget(self, path: Path) -> None:
        del self._versions[str(path)]

    def unchanged_files(self) -> list[Path]:
        """Return the files and links that are still as they were put there."""
        return [path for path in map(Path, self._versions) if self._is_unchanged_file(path)]

    def save(self) -> None:
        unfinished = self._file.with_suffix(".new")
        unfinished.write_bytes(json.dumps(self._versions).encode())
        unfinished.replace(self._file)

    def _is_unchanged_file(self, path: Path) -> bool:
        try:
            status = path.lstat()
        except OSError:
            return False
        version = FileVersion(status.st_size, status.st_mtime_ns)
        return version == self._versions[str(path)] and not stat.S_ISDIR(status.st_mode)
