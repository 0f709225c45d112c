"""The interface between a store and the file system.

It lets the same store run on a real disk and on ``raft.testing.disk.SimulatedDisk``, which
simulates data loss from power cuts.
"""

from __future__ import annotations

import errno
import os
import secrets
from pathlib import Path, PurePath
from typing import Protocol, runtime_checkable

from raft.system import files, fingerprints, locks, private

UNFINISHED = ".tmp"
"""The suffix of a file that is still being written. After a crash, such a file is garbage."""

_GONE = (errno.ENOENT, errno.ESTALE)
"""How WSL and NFS report that an open file was moved or deleted."""


class Disk(Protocol):
    """A file system. Handles identify open files and locks. Any call may raise OSError.

    Written data is durable once ``sync`` returns. Creating, renaming or removing a file is durable
    once ``sync_directory`` returns.
    """

    def make_directory(self, path: Path) -> None:
        """Durably create a directory that only its owner can access, unless it exists."""

    def lock(self, directory: Path) -> int:
        """Lock the directory until this process closes the returned handle or exits.

        Raises BlockingIOError if another process holds the lock.
        """

    def names(self, directory: Path) -> list[str]:
        """Return the names in a directory, in arbitrary order."""

    def open(self, path: Path) -> int:
        """Open an existing file for reading."""

    def create(self, path: Path) -> int:
        """Open a new, empty file that only its owner may read. Raises FileExistsError."""

    def read(self, file: int) -> bytes:
        """Return the whole file."""

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write a non-empty prefix of ``data`` at ``offset`` and return its length."""

    def sync(self, file: int) -> None:
        """Make everything written to the file durable.

        After an error, data may be lost even if a second call succeeds.
        """

    def close(self, handle: int) -> None:
        """Close a file, or release a lock."""

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file within its directory, replacing ``new`` if it exists."""

    def remove(self, path: Path) -> None:
        """Unlink a file."""

    def sync_directory(self, path: Path) -> None:
        """Make the directory's entries durable."""

    def salt(self) -> int:
        """Return 64 unpredictable bits."""


@runtime_checkable
class TracksLinks(Protocol):
    """An optional interface of a ``Disk``, with which a store notices a deleted or moved file."""

    def is_linked(self, file: int, path: Path) -> bool:
        """Return whether an open file is still the one at ``path``, and not a copy of it."""


@runtime_checkable
class Fingerprints(Protocol):
    """An optional interface of a ``Disk``, with which a directory knows that it is a copy."""

    def fingerprint(self, path: Path) -> tuple[str, ...]:
        """Return the lines by which ``are_of_one_file`` tells a file from its copies."""


class RealDisk:
    """A ``Disk`` backed by the host's file system."""

    def make_directory(self, path: Path) -> None:
        """Durably create a directory and any missing parents."""
        missing = [level for level in (path, *path.parents) if not level.exists()]
        private.make_directory(path)
        for level in reversed(missing):
            self.sync_directory(level.parent)

    def lock(self, directory: Path) -> int:
        """Take an exclusive lock on the directory, without blocking."""
        return locks.lock_directory(directory)

    def names(self, directory: Path) -> list[str]:
        """Return the names in a directory."""
        return [name for name in os.listdir(directory) if name != locks.LOCK_FILE]

    def open(self, path: Path) -> int:
        """Open an existing file for reading."""
        return files.open_existing(path)

    def create(self, path: Path) -> int:
        """Open a new, empty file."""
        return private.create(path)

    def read(self, file: int) -> bytes:
        """Return the whole file."""
        with open(file, "rb", closefd=False) as reader:
            reader.seek(0)
            return reader.read()

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write a prefix of ``data`` at ``offset`` and return its length."""
        return files.write_at(file, data, offset)

    def sync(self, file: int) -> None:
        """Make everything written to the file durable."""
        files.sync_data(file)

    def is_linked(self, file: int, path: Path) -> bool:
        """Return whether an open file is still the one at ``path``. In doubt, it is."""
        try:
            status = os.fstat(file)
        except OSError as error:
            return error.errno not in _GONE
        try:
            at_path = os.stat(path)
        except (FileNotFoundError, NotADirectoryError):
            return False
        except OSError:  # the path cannot be searched now, which is no sign of a loss
            return status.st_nlink > 0
        # Wine reports no device for a file that was renamed while it was open.
        is_on_same_device = status.st_dev in (0, at_path.st_dev)
        return is_on_same_device and status.st_ino == at_path.st_ino

    def fingerprint(self, path: Path) -> tuple[str, ...]:
        """Return the facts that tell a file from its copies."""
        return fingerprints.fingerprint(path)

    def close(self, handle: int) -> None:
        """Close a file, or release a lock."""
        os.close(handle)

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file, replacing ``new`` if it exists."""
        files.replace(old, new)

    def remove(self, path: Path) -> None:
        """Unlink a file."""
        files.remove(path)

    def sync_directory(self, path: Path) -> None:
        """Make the directory's entries durable."""
        files.sync_directory(path)

    def salt(self) -> int:
        """Return 64 bits from the system's secure random source."""
        return secrets.randbits(64)


def anchored(disk: Disk, path: Path | str) -> Path:
    """Return the path in a form that does not depend on the current directory.

    Only the host's file system has drives. On another disk, a path object that begins at the root
    stays as it is, so a ``PurePosixPath`` reads the same in messages on every platform.
    """
    if isinstance(path, PurePath) and path.root and not isinstance(disk, RealDisk):
        return path
    return files.absolute(path)


def write_all(disk: Disk, file: int, data: bytes, offset: int) -> None:
    """Write all of ``data`` at ``offset``. Raises OSError, possibly after a partial write."""
    rest = memoryview(data)
    while rest:
        written = disk.write_at(file, rest, offset)
        rest = rest[written:]
        offset += written


def read_file(disk: Disk, path: Path, count: int | None = None) -> bytes:
    """Return a file, or its first ``count`` bytes. Raises OSError with ``filename`` set."""
    file = disk.open(path)
    try:
        # ``Disk`` reads only whole files, and a real one may not fit into memory.
        if count is not None and isinstance(disk, RealDisk):
            return files.read_at(file, count, 0)
        return disk.read(file)[:count]
    except OSError as error:
        error.filename = str(path)  # ``disk.read`` only knows the handle
        raise
    finally:
        disk.close(file)


class NoRoomError(OSError):
    """Raised if a file cannot be created because the disk is full."""


_NO_ROOM = (errno.ENOSPC, errno.EDQUOT)


def put_file(disk: Disk, path: Path, content: bytes) -> int:
    """Write a file atomically and durably, and return its open handle.

    The data is synced under a temporary name and then renamed, so after a crash the file has either
    ``content`` or its old content. Raises NoRoomError if the disk is full, otherwise OSError.
    """
    file = _unfinished_file(disk, path, content)
    if isinstance(disk, RealDisk):
        # On a Windows drive under WSL, a descriptor does not survive the renaming of its file.
        try:
            disk.sync(file)
        finally:
            disk.close(file)
        _publish(disk, path)
        return files.reopen(path)
    try:
        disk.sync(file)
        _publish(disk, path)
    except OSError:
        disk.close(file)
        raise
    return file  # ``Disk`` cannot open an existing file for writing


def _publish(disk: Disk, path: Path) -> None:
    """Durably give an unfinished file its final name."""
    disk.rename(_unfinished(path), path)
    disk.sync_directory(path.parent)


def _unfinished(path: Path) -> Path:
    return path.with_name(path.name + UNFINISHED)


def _unfinished_file(disk: Disk, path: Path, content: bytes) -> int:
    file = -1
    try:
        file = disk.create(_unfinished(path))
        write_all(disk, file, content, 0)
    except OSError as error:
        if file >= 0:
            disk.close(file)
        if error.errno not in _NO_ROOM:
            raise
        if file >= 0:
            disk.remove(_unfinished(path))
        raise NoRoomError(error.errno, error.strerror, str(path)) from error
    return file
