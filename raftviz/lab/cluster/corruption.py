"""What can happen to the files of a server while it is dead: a bit flips, or all is gone."""

from __future__ import annotations

import enum
from pathlib import Path

from raft.storage.disk import Disk, put_file
from raft.storage.reading import LOG_NAME, SNAPSHOT_NAME, VOTE_NAME, numbers, read_file
from raftviz.commands.targets import CommandRefused


class File(enum.Enum):
    """The parts of what a server keeps; its files are known by how their names begin."""

    LOG = "log"
    VOTE = "vote"
    SNAPSHOT = "snapshot"


_NAMES = {File.LOG: LOG_NAME, File.VOTE: VOTE_NAME, File.SNAPSHOT: SNAPSHOT_NAME}


def flip(disk: Disk, directory: Path, file: File, offset: int | None) -> str:
    """Flip the lowest bit of a byte: of the middle one that was written, unless one is named.

    Returns in words what was done. Raises CommandRefused if there is no such file or byte.
    """
    path = _newest(disk, directory, file)
    content = bytearray(read_file(disk, path))
    written = len(content.rstrip(b"\0"))
    if not written:
        raise CommandRefused(f"{path.name} is empty")
    place = written // 2 if offset is None else offset
    if place >= len(content):
        raise CommandRefused(f"{path.name} has {len(content)} bytes, numbered from 0")
    content[place] ^= 1
    # A disk opens files that are there only to be read.
    disk.close(put_file(disk, path, bytes(content)))
    return f"a bit of byte {place} of {path.name} ({written} bytes) is flipped"


def _newest(disk: Disk, directory: Path, file: File) -> Path:
    names, prefix = _names(disk, directory), _NAMES[file]
    if prefix in names:
        return directory / prefix
    if not (found := numbers(names, prefix)):
        raise CommandRefused(f"there is no {file.value} on its disk")
    return directory / f"{prefix}{found[-1]}"


def wipe(disk: Disk, directory: Path) -> str:
    """Remove all that a server has stored; return in words what was done."""
    for name in _names(disk, directory):
        disk.remove(directory / name)
        disk.sync_directory(directory)
    return "everything is wiped"


def _names(disk: Disk, directory: Path) -> list[str]:
    try:
        return disk.names(directory)
    except FileNotFoundError:
        return []
