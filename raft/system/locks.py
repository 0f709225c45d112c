"""Exclusive locks that end when their descriptor is closed or their process dies."""

from __future__ import annotations

import errno
import os
import sys
from pathlib import Path

LOCK_FILE = ".raft-lock"
"""The file that exists in a locked directory on Windows, which cannot lock the directory itself."""

if sys.platform == "win32":
    from raft.system import win32

    _LOCKED_BYTE = 2**31 - 2
    """Windows denies reads of a locked range, so the range lies beyond the file's content."""

    def _held() -> BlockingIOError:
        return BlockingIOError(errno.EAGAIN, "another process holds the lock")


def lock_file(file: int) -> None:
    """Lock an open file without waiting. Raises BlockingIOError if it is already locked.

    Other processes can still read and write the file.
    """
    if sys.platform == "win32":
        try:
            win32.lock_byte(file, _LOCKED_BYTE)
        except PermissionError:
            raise _held() from None
    elif sys.platform != "emscripten":  # a page has one process
        import fcntl

        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)


def unlock_for_children(file: int) -> None:
    """End a lock that forked children would keep after this process has closed its descriptor."""
    if sys.platform != "win32" and sys.platform != "emscripten":
        import fcntl

        fcntl.flock(file, fcntl.LOCK_UN)


def lock_directory(path: Path) -> int:
    """Lock a directory without waiting, and return the descriptor that holds the lock.

    Raises BlockingIOError if it is already locked. On Windows the lock is ``LOCK_FILE``, opened
    with a share mode of zero: no process can open it again until it is closed (see "CreateFileW").
    Windows then deletes it. A file that a power failure leaves behind locks nothing.
    """
    if sys.platform == "win32":
        access, flags = win32.GENERIC_WRITE, win32.DELETE_ON_CLOSE
        try:
            return win32.create_file(
                path / LOCK_FILE, access, win32.OPEN_ALWAYS, share=0, flags=flags
            )
        except OSError as error:
            if error.winerror == win32.SHARING_VIOLATION:
                raise _held() from None
            error.filename = str(path)
            raise
    else:
        handle = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            lock_file(handle)
        except OSError:
            os.close(handle)
            raise
        return handle
