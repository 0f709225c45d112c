"""Reads from Python's audit events which files are about to be used.

The events miss what native code does by itself, other than SQLite when it connects.
"""

from __future__ import annotations

import os
from enum import Enum, auto
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import unquote

from raft.system.files import NO_FOLLOW_FLAG
from raftviz.own_machine.inventory import version_of

MAX_READ_ONLY_DATABASE = 1024**3
"""The most bytes that are copied for ``mode=ro``. More would outlast a call's time limit."""


class Use(Enum):
    """What a path is used as."""

    FILE = auto()
    FILE_WITHOUT_LINK = auto()
    """A file that is opened with ``O_NOFOLLOW``, which refuses a link."""
    READ_ONLY_DATABASE = auto()
    """A file of a reader that must share its locks and its write-ahead log with a later writer."""
    DATABASE = auto()
    """A file that even a mere reader opens for writing."""
    DATABASE_LOG = auto()
    """The same for its write-ahead log."""
    DATABASE_SCRATCH = auto()
    """A file beside it whose changes show no change of the data."""
    TREE = auto()
    """A file, or a folder with all its contents."""
    LISTING = auto()
    WORKING_DIRECTORY = auto()
    TEMPORARY = auto()
    """A name that ``tempfile`` has chosen."""


class FileAccess(NamedTuple):
    """One use of a path, which may be relative."""

    path: Path
    use: Use
    reads: bool = False
    writes: bool = False
    database: Path | None = None
    """The main file of the ``mode=ro`` database to which the path belongs."""


_WRITING_FLAGS = os.O_WRONLY | os.O_RDWR
_NO_DESCRIPTOR = -1


def accesses_of(event: str, arguments: tuple[Any, ...]) -> list[FileAccess]:
    """Return the accesses that an audit event announces."""
    match event:
        case "open":
            file, _, flags = arguments
            reads = not flags & os.O_WRONLY
            use = Use.FILE_WITHOUT_LINK if flags & NO_FOLLOW_FLAG else Use.FILE
            return _accesses(use, file, reads=reads, writes=bool(flags & _WRITING_FLAGS))
        case "sqlite3.connect":
            return _database_accesses(os.fsdecode(arguments[0]))
        case "os.chmod" | "os.mkdir" | "os.truncate" | "os.utime":
            return _accesses(Use.FILE, arguments[0], writes=True)
        case "os.remove" | "os.rmdir":
            file, folder_descriptor = arguments
            if folder_descriptor != _NO_DESCRIPTOR:  # as in rmtree, which has its own event
                return []
            return _accesses(Use.FILE, file, writes=True)
        case "shutil.rmtree":
            return _accesses(Use.TREE, arguments[0], writes=True)
        case "os.rename":
            source, destination, *_ = arguments
            return _accesses(Use.TREE, source, destination, writes=True)
        case "os.scandir":
            return _accesses(Use.LISTING, arguments[0] or os.curdir)
        case "os.chdir":
            return _accesses(Use.WORKING_DIRECTORY, arguments[0])
        case "tempfile.mkstemp" | "tempfile.mkdtemp":
            return _accesses(Use.TEMPORARY, arguments[0])
        case _:
            return []


def _accesses(
    use: Use, *files: object, reads: bool = False, writes: bool = False
) -> list[FileAccess]:
    """Return an access for each of the files that is a path, and not a descriptor."""
    paths = (file for file in files if isinstance(file, str | bytes | os.PathLike))
    return [FileAccess(_path_of(os.fsdecode(path)), use, reads, writes) for path in paths]


def _path_of(name: str) -> Path:
    """Return a name's path. On POSIX, pathlib alone would take ``//`` for another root."""
    path = Path(name)
    return Path(name.removeprefix("/")) if path.root == "//" else path


def _database_accesses(name: str) -> list[FileAccess]:
    """Return the files that SQLite uses for a name or a URI, unless it stays in memory."""
    options = ""
    if name.startswith("file:"):
        quoted_name, _, options = name.removeprefix("file:").partition("?")
        name = unquote(quoted_name)
    if name in ("", ":memory:") or "mode=memory" in options:
        return []
    log = f"{name}-wal"
    scratch_files = f"{name}-shm", f"{name}-journal"
    if "immutable=1" in options:
        return _accesses(Use.FILE, name, log, reads=True)
    if "mode=ro" in options:
        database = _path_of(name)
        is_too_large = version_of(database).size > MAX_READ_ONLY_DATABASE
        use = Use.FILE if is_too_large else Use.READ_ONLY_DATABASE
        accesses = _accesses(use, name, log, *scratch_files, reads=True)
        return [access._replace(database=database) for access in accesses]
    return [
        *_accesses(Use.DATABASE, name, reads=True, writes=True),
        *_accesses(Use.DATABASE_LOG, log, reads=True, writes=True),
        *_accesses(Use.DATABASE_SCRATCH, *scratch_files, writes=True),
    ]
