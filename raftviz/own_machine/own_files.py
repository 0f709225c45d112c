"""Gives a server its own version of each file that its state machine writes by a relative path.

All servers start in the user's working directory, and one that only reads stays there. At its first
write, a server moves to a mirror of that directory. The mirror consists of links to the user's
files, each of which is replaced by a copy before it is written. So the user's files do not change.

Python's audit events announce these operations before they happen. They miss what native code does
by itself, other than SQLite when it connects. A path that is already absolute is left alone.
"""

from __future__ import annotations

import os
import shutil
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from raft.system.files import CAN_LINK

_WRITING_FLAGS = os.O_WRONLY | os.O_RDWR
_CHANGED_ARGUMENTS = {
    "os.mkdir": 1,
    "os.remove": 1,
    "os.rmdir": 1,
    "os.truncate": 1,
    "shutil.rmtree": 1,
    "os.rename": 2,
}
"""For each of these audit events, how many of its first arguments are paths that it changes."""


class _Access(NamedTuple):
    path: Path
    reads: bool
    writes: bool
    is_database: bool = False
    """Whether it is opened for writing even by a mere reader, as by SQLite."""


class _Version(NamedTuple):
    """What shows that a file has changed. An empty file counts as a missing one."""

    size: int = 0
    modified_ns: int = 0


class OwnFiles:
    """Watches the user's code while ``is_users_code`` returns true. The mirror is in ``root``."""

    def __init__(self, root: Path, is_users_code: Callable[[], bool]) -> None:
        self.has_moved = False
        """Whether this server works in its mirror."""
        self.before_write: Callable[[Path], None] = lambda file: None
        """A callback that gets each path of the mirror that is about to be changed."""
        self._root = root
        self._is_users_code = is_users_code
        self._is_busy = False
        self._read: set[Path] = set()
        self._written: set[Path] = set()
        self._databases: dict[Path, _Version] = {}
        """The databases outside the mirror, each as this server first found it."""

    def outside_files(self) -> set[Path]:
        """Return the files outside the mirror that the machine both writes and reads."""
        for path, first_version in self._databases.items():
            if _version_of(path) != first_version:
                self._written.add(path)
        return self._read & self._written

    def watch(self) -> None:
        """Begin to watch. A server that has a mirror from an earlier start moves there at once."""
        if self._mirrored(Path.cwd()).is_dir():
            self._move()
        sys.addaudithook(self._audit)

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        accesses = _accesses_of(event, arguments)
        if not accesses or self._is_busy or not self._is_users_code():
            return
        self._is_busy = True  # this class causes audit events too
        try:
            for access in accesses:
                self._prepare(access)
            if event == "os.rename":
                self._own_contents(Path(os.path.abspath(accesses[0].path)))
        finally:
            self._is_busy = False

    def _prepare(self, access: _Access) -> None:
        path = access.path
        needs_mirror = not path.is_absolute() and (access.writes or self.has_moved)
        if needs_mirror and not Path.cwd().is_relative_to(self._root):
            self._move()
        target = Path(os.path.abspath(path))
        if target.is_relative_to(self._root):
            self._own(self._original(target), access)
            if access.writes:
                with suppress(OSError):  # the user's own call then fails with the right error
                    self.before_write(target)
        elif path.is_absolute() and not (path.is_char_device() or path.is_dir()):
            if access.reads:
                self._read.add(path)
            if access.is_database:
                self._databases.setdefault(path, _version_of(path))
            elif access.writes:
                self._written.add(path)

    def _move(self) -> None:
        """Go from the working directory to its mirror."""
        directory = Path.cwd()
        self._own_directory(directory)
        os.chdir(self._mirrored(directory))
        if not self.has_moved:
            print(f"raftviz: this server writes its files below {self._root}")
        self.has_moved = True

    def _own_contents(self, directory: Path) -> None:
        """Replace all links in a directory of the mirror. A rename would hide their originals."""
        if not directory.is_relative_to(self._root) or not directory.is_dir():
            return
        for entry in list(directory.iterdir()):
            self._own(self._original(entry), _Access(entry, reads=False, writes=True))
            if not entry.is_symlink():
                self._own_contents(entry)

    def _own(self, original: Path, access: _Access) -> None:
        """Make a file of the mirror writable, or readable on a system that allows no links."""
        mirrored = self._mirrored(original)
        if not access.writes and CAN_LINK:
            return
        with suppress(OSError):  # the user's own call then fails with the right error
            if original.parent.is_dir():
                self._own_directory(original.parent)
            if original.is_dir():
                self._own_directory(original)
            elif mirrored.is_symlink() or not (CAN_LINK or mirrored.exists()):
                mirrored.unlink(missing_ok=True)
                shutil.copy(original, mirrored)

    def _own_directory(self, original: Path) -> None:
        """Make a directory of the mirror a real one, with links to the original's files."""
        mirrored = self._mirrored(original)
        if original.parent != original:
            self._own_directory(original.parent)
        if mirrored.is_symlink():
            mirrored.unlink()
        if mirrored.exists():
            return
        mirrored.mkdir(parents=True)
        with suppress(OSError):  # a directory above the user's may not be readable
            for entry in original.iterdir() if CAN_LINK else ():
                (mirrored / entry.name).symlink_to(entry)

    def _mirrored(self, original: Path) -> Path:
        return self._root / original.relative_to(original.anchor)

    def _original(self, mirrored: Path) -> Path:
        return mirrored.anchor / mirrored.relative_to(self._root)


def _accesses_of(event: str, arguments: tuple[Any, ...]) -> list[_Access]:
    """Return the files that an audit event announces to use."""
    if event == "open":
        file, _, flags = arguments
        reads = not flags & os.O_WRONLY
        return [_Access(path, reads, bool(flags & _WRITING_FLAGS)) for path in _paths([file])]
    if event == "sqlite3.connect":
        return _database_accesses(arguments[0])
    changed = arguments[: _CHANGED_ARGUMENTS.get(event, 0)]
    return [_Access(path, reads=False, writes=True) for path in _paths(changed)]


def _paths(files: Any) -> list[Path]:
    """Return the paths among some arguments, which may be descriptors too."""
    return [
        Path(os.fsdecode(file)) for file in files if isinstance(file, str | bytes | os.PathLike)
    ]


def _database_accesses(database: Any) -> list[_Access]:
    """Return the files that SQLite uses for a name or a URI, unless it stays in memory."""
    name, _, options = os.fsdecode(database).removeprefix("file:").partition("?")
    if name in ("", ":memory:") or "mode=memory" in options:
        return []
    files = Path(name), Path(f"{name}-wal")
    data = [_Access(path, reads=True, writes=True, is_database=True) for path in files]
    # A mere reader changes the index of the write-ahead log, so it shows no shared state.
    others = [_Access(Path(name + end), reads=False, writes=True) for end in ("-shm", "-journal")]
    return data + others


def _version_of(path: Path) -> _Version:
    try:
        status = path.stat()
    except OSError:
        return _Version()
    return _Version(status.st_size, status.st_mtime_ns) if status.st_size else _Version()
