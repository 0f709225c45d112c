"""Damages the files of a dead server: flips a bit, or wipes the disk."""

from __future__ import annotations

import shutil
from contextlib import suppress
from pathlib import Path

from raft.storage.disk import Disk, put_file, read_file
from raft.storage.formats.log_file import written_size
from raft.storage.reading import LOG_NAME, SNAPSHOT_NAME, VOTE_NAME, numbers
from raftviz.commands.targets import CommandRefused

_PREFIXES = {"log": LOG_NAME, "vote": VOTE_NAME, "snapshot": SNAPSHOT_NAME}
"""The kinds of file that a server stores, each recognised by the prefix of its name."""


def flip(disk: Disk, directory: Path, file: str, offset: int | None) -> str:
    """Flip the lowest bit of the byte at ``offset``, by default the middle of the written data.

    Return a description. Raises CommandRefused if there is no such file or byte.
    """
    path = _newest(disk, directory, file)
    content = bytearray(read_file(disk, path))
    written = written_size(content) if file == "log" else len(content.rstrip(b"\0"))
    if not written:
        raise CommandRefused(f"{path.name} is empty")
    position = written // 2 if offset is None else offset
    if position >= len(content):
        raise CommandRefused(f"{path.name} has {len(content)} bytes, numbered from 0")
    content[position] ^= 1
    # A ``Disk`` opens existing files read-only, so the whole file is replaced.
    disk.close(put_file(disk, path, bytes(content)))
    return f"a bit of byte {position} of {path.name} ({written} bytes) is flipped"


def _newest(disk: Disk, directory: Path, file: str) -> Path:
    names, prefix = _names(disk, directory), _PREFIXES[file]
    if prefix in names:
        return directory / prefix
    if not (found := numbers(names, prefix)):
        raise CommandRefused(f"there is no {file} on its disk")
    return directory / f"{prefix}{found[-1]}"


def wipe(disk: Disk, directory: Path) -> str:
    """Remove all of a server's files, and return a description."""
    for name in _names(disk, directory):
        disk.remove(directory / name)
        disk.sync_directory(directory)
    return "everything is wiped"


def wipe_tree(disk: Disk, directory: Path) -> str:
    """Like ``wipe``, for a program's real directory, which may have directories in it."""
    with suppress(FileNotFoundError):
        shutil.rmtree(directory)
    return "everything is wiped"


def _names(disk: Disk, directory: Path) -> list[str]:
    try:
        return disk.names(directory)
    except FileNotFoundError:
        return []
