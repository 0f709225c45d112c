"""Keeps a file's readers with it when raftviz replaces it, so that they see later writes."""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

_DESCRIPTORS = Path("/dev/fd")


@contextmanager
def keeping_readers(file: Path) -> Iterator[None]:
    """Move this process's readers of a file to the one that replaces it within this context."""
    readers = readers_of(file)
    yield
    for descriptor in readers:
        with suppress(OSError):  # nothing has replaced the file, or the reader has closed it
            _reopen(descriptor, file)


def readers_of(file: Path) -> list[int]:
    """Return the descriptors by which this process has a file open only for reading."""
    return [descriptor for descriptor in _descriptors() if _only_reads(descriptor, file)]


def _descriptors() -> list[int]:
    return [int(name) for name in os.listdir(_DESCRIPTORS)] if _DESCRIPTORS.is_dir() else []


def _only_reads(descriptor: int, file: Path) -> bool:
    try:
        return os.path.samestat(os.fstat(descriptor), file.stat()) and _is_read_only(descriptor)
    except OSError:
        return False


def _is_read_only(descriptor: int) -> bool:
    try:
        os.write(descriptor, b"")  # this changes nothing
    except OSError as error:
        return error.errno == errno.EBADF
    return False


def _reopen(descriptor: int, file: Path) -> None:
    position = os.lseek(descriptor, 0, os.SEEK_CUR)
    with file.open("rb", buffering=0) as replacement:
        replacement.seek(position)
        os.dup2(replacement.fileno(), descriptor, os.get_inheritable(descriptor))
