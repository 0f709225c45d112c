"""Reads from Python's audit events which files are about to be used.

The events miss what native code does by itself, other than SQLite when it connects.
"""

from __future__ import annotations

import os
from enum import Enum, auto
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import unquote

from raft.system.files import CAN_LINK, NO_FOLLOW_FLAG
from raftviz.own_machine.inventory import version_of

MAX_COPIED_BYTES = 256 * 1024
"""The size of the largest file that a server copies in case it is written."""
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


_WRITING_FLAGS = os.O_WRONLY | os.O_RDWR
_NO_DESCRIPTOR = -1
_WRITE_VERSION_OFFSET = 18
"""The position of the byte in SQLite's header that gives the kind of journal."""
_WAL_VERSION = b"\x02"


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
        use = Use.READ_ONLY_DATABASE if _is_copied_for_reader(Path(name)) else Use.FILE
        return _accesses(use, name, log, *scratch_files, reads=True)
    return [
        *_accesses(Use.DATABASE, name, reads=True, writes=True),
        *_accesses(Use.DATABASE_LOG, log, reads=True, writes=True),
        *_accesses(Use.DATABASE_SCRATCH, *scratch_files, writes=True),
    ]


def _is_copied_for_reader(database: Path) -> bool:
    """Return whether a ``mode=ro`` connection opens a copy, instead of moving to a later one.

    A reader in WAL mode cannot move, because it looks for the log beside the file that it opened.
    """
    size = version_of(database).size
    if size > MAX_READ_ONLY_DATABASE:
        return False
    return size <= MAX_COPIED_BYTES or not CAN_LINK or _is_in_wal_mode(database)


def _is_in_wal_mode(database: Path) -> bool:
    try:
        with database.open("rb") as file:
            file.seek(_WRITE_VERSION_OFFSET)
            return file.read(1) == _WAL_VERSION
    except OSError:  # SQLite reports it
        return False
