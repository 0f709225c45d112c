"""Replaces the content of an output, whose owner, group and permissions stay as they are.

The new content is complete before the old file is touched, and an atomic rename puts it in place.
A file is instead overwritten if no rename can do that:

- it is mounted by itself, as in a container;
- its folder accepts no new file;
- this user may not give a new file its owner or group.

A full disk still leaves such a file whole, unless its file system copies on write. A crash may not.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from tempfile import SpooledTemporaryFile
from typing import IO

from raft.system import files
from raftviz.environment.text_file import MIB, successor_of, write_durably

_MAX_IN_MEMORY = 64 * MIB
"""The most bytes that wait in memory, and not in the temporary folder, which may be read-only."""
_DENIALS = errno.EACCES, errno.EPERM, errno.EROFS


@contextmanager
def staged_replacement(target: Path, chunks: Iterable[bytes]) -> Iterator[Callable[[], None]]:
    """Store the new content, and yield a function that puts it in place. Raises OSError."""
    with ExitStack() as cleanup:
        try:
            successor = cleanup.enter_context(successor_of(target, private=False))
        except OSError as error:
            if error.errno not in _DENIALS or not target.exists():
                raise
            spool = cleanup.enter_context(SpooledTemporaryFile(_MAX_IN_MEMORY))
            for chunk in chunks:
                spool.write(chunk)
            replace = partial(_overwrite, target, spool)
        else:
            write_durably(successor, chunks)
            replace = partial(_rename_or_overwrite, target, Path(successor.name))
        yield replace


def _rename_or_overwrite(target: Path, staged: Path) -> None:
    if _keeps_ownership(target, staged):
        try:
            files.replace(staged, target)
            return
        except OSError as error:
            if error.errno != errno.EBUSY:  # the target is a mount point
                raise
    with staged.open("rb") as content:
        _overwrite(target, content)


def _keeps_ownership(target: Path, staged: Path) -> bool:
    if not target.exists():
        return True
    old, new = target.stat(), staged.stat()
    return (old.st_uid, old.st_gid) == (new.st_uid, new.st_gid)


def _overwrite(target: Path, content: IO[bytes]) -> None:
    """Overwrite a file in place. It grows first, so that a full disk leaves its old content."""
    old_size = target.stat().st_size
    new_size = content.seek(0, os.SEEK_END)
    try:
        _copy_from(old_size, content, target)
    except BaseException:
        os.truncate(target, old_size)
        raise
    try:
        _copy_from(0, content, target)
    except KeyboardInterrupt:  # the old content is gone, so complete the new
        _copy_from(0, content, target)
        raise
    finally:
        os.truncate(target, new_size)


def _copy_from(offset: int, content: IO[bytes], target: Path) -> None:
    """Copy what follows an offset to the same offset of ``target``."""
    content.seek(offset)
    with target.open("r+b") as stream:
        stream.seek(offset)
        write_durably(stream, iter(partial(content.read, MIB), b""))
