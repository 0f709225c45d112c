"""Stores the cluster's initial members until the log contains a configuration.

Before the first configuration entry, only the settings name the members; no entry or snapshot does.
A server restarted with different members would act as if it were in a different cluster. With only
itself as a member, for example, it would elect itself and commit entries that no other server has.

The file is text. Its second line is the CRC-32 of the first::

    1 2 3
    checksum 5c5f2c1e
"""

from __future__ import annotations

import re
import zlib
from collections.abc import Iterable
from pathlib import Path

from raft.core.core import Core
from raft.core.messages import ServerId
from raft.storage.base import StorageDamaged, StorageError
from raft.storage.disk import Disk, RealDisk, put_file
from raft.storage.formats.founding import founding_of, removed_servers
from raft.storage.reading import read_small_file

NAME = "founders"


def check_founders(directory: Path, core: Core, disk: Disk | None = None) -> None:
    """Check the configured members against the stored ones. On first start, store them.

    Raises StorageError if they differ, or if the disk fails, and StorageDamaged if the file is
    damaged.
    """
    disk, path = disk or RealDisk(), directory / NAME
    given, is_new = tuple(sorted(core.config.members)), core.log.last_index == 0
    try:
        written = _read(disk, directory)
        if written == _encode(given):
            return
        if core.configuration_index > 0 or core.snapshot is not None:
            check_logged_founders(core, str(directory))
            return
        known = given if written is None or (is_new and not written) else _decode(written)
        if known is None:
            raise StorageDamaged(
                f"{path}: damaged; it should list the cluster's initial members. If they "
                f"are {_format(given)}, remove the file and start the server again"
            )
        if known != given and not is_new:
            raise _other_founders(str(directory), known, given)
        disk.close(put_file(disk, path, _encode(given)))
    except OSError as error:
        raise StorageError(f"{path}: {error.strerror}") from None


def check_logged_founders(core: Core, store: str) -> None:
    """Raise StorageError if the settings name other members than the founders in the log.

    Once the members have changed, only the log counts. A server that joins names no members.

    ``Wal`` checks its own file from the first log entry on. Another store has only this check,
    which applies once the first leader has written the history id to the log.
    """
    given = tuple(sorted(core.config.members))
    logged = core.configuration.members
    is_founder = core.config.server in logged and has_first_members(core)
    if is_founder and given and given != logged:
        raise _other_founders(store, logged, given)


def has_first_members(core: Core) -> bool:
    """Return whether no server has been added or removed since the founding."""
    configuration = core.configuration
    founding = founding_of(configuration)
    if founding is None:
        return core.configuration_index == 0
    return founding.founders == len(configuration.members) and not removed_servers(configuration)


def _other_founders(
    store: str, known: Iterable[ServerId], given: Iterable[ServerId]
) -> StorageError:
    return StorageError(
        f"{store}: its cluster was founded by {_format(known)}, and now the members "
        f"are {_format(given)}: start it with the original members, then change them "
        "while it runs"
    )


def read_founders(disk: Disk, directory: Path) -> tuple[ServerId, ...] | None:
    """Return the cluster's initial members, or None if the file is missing or damaged.

    Raises OSError, and StorageError if the file is too large.
    """
    written = _read(disk, directory)
    return None if written is None else _decode(written)


def _read(disk: Disk, directory: Path) -> bytes | None:
    if NAME not in disk.names(directory):
        return None
    return read_small_file(disk, directory / NAME)


def _encode(members: Iterable[ServerId]) -> bytes:
    line = " ".join(map(str, members)).encode()
    return line + b"\nchecksum %08x\n" % zlib.crc32(line)


def _decode(data: bytes) -> tuple[ServerId, ...] | None:
    """Return the members, or None if the file is damaged. Older files have no checksum line."""
    match = re.fullmatch(rb"([0-9 ]*)\n(checksum [0-9a-f]{8}\n)?", data)
    if match is None or max(map(len, match[1].split()), default=0) > 19:
        return None
    members = tuple(ServerId(int(number)) for number in match[1].split())
    return members if match[2] is None or data == _encode(members) else None


def _format(members: Iterable[ServerId]) -> str:
    return " ".join(map(str, members)) or "none of its own (it waits to be added)"
