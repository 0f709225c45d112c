"""A real disk that fails when it is told to: the one place where a server does (design §6).

Only a held server has it, and only its observer commands it. Until then it does what
``RealDisk`` does, and besides remembers how to undo what is not synced yet::

    write_at ──▶ the file, and the bytes that were there before
    sync     ──▶ these are forgotten: a power cut loses nothing of the file any more

No file is really synced: should this machine lose its power, the laboratory is gone anyway.

The end of a process loses nothing that it wrote: the system has it. A power cut does, and
SIGKILL is none. So :meth:`FaultyDisk.cut_power` first undoes all that was not synced, and then
ends the process; what the next one finds is what a machine would find whose power failed.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

from raft.clock import VirtualClock, simulated_host
from raft.storage.disk import RealDisk, write_all


@dataclass(frozen=True, slots=True)
class _Write:
    """``length`` bytes that were written at ``offset``, over ``before`` and the file's end."""

    offset: int
    length: int
    before: bytes

    def undo(self, file: int, end: int) -> None:
        """Let be there what was there before, up to ``end``; nothing reads as zeros."""
        bytes_before = self.before.ljust(self.length, b"\0")[: max(0, end - self.offset)]
        os.pwrite(file, bytes_before, self.offset)


@dataclass(slots=True)
class _File:
    """A file of which something is not durable. ``handle`` is a handle of our own."""

    handle: int
    durable_size: int
    waiting: list[_Write] = field(default_factory=list)
    doomed: list[_Write] = field(default_factory=list)
    """An fsync failed with these: the system takes them for written, and they never will be."""

    def undo(self) -> None:
        """Leave what a power cut leaves."""
        for write in reversed(self.waiting):
            write.undo(self.handle, write.offset + write.length)
        os.ftruncate(self.handle, self.durable_size)
        for write in reversed(self.doomed):
            write.undo(self.handle, self.durable_size)


@dataclass(frozen=True, slots=True)
class _Naming:
    """A change of names in a directory, and how to undo it."""

    directory: Path
    undo: Callable[[], None]
    replaced: int = -1
    """A handle of the file that lost its name by it; -1: none did."""


def needs_room(before: bytes, length: int) -> bool:
    """Tell whether a write of ``length`` bytes where ``before`` was adds something to a disk.

    A log sets room aside by zeros. Many file systems keep no room for those, or write every change
    elsewhere: when they are full, what is put over zeros has no place either.
    """
    return len(before) < length or not any(before)


class RiggedDisk(Protocol):
    """What an observer can do to the disk of a held server."""

    def rig(self, delay: float, full: bool, fail_sync: bool, tear: bool) -> None:
        """Fail like this from here on; all False and 0: the disk is in order."""

    def follow(self, clock: VirtualClock) -> None:
        """Be slow by this clock; called again whenever it runs otherwise."""

    def cut_power(self) -> None:
        """Lose everything that is not synced, and end the process."""


class FaultyDisk(RealDisk):
    """The file system of the machine, and what may befall it.

    ``clock`` is the cluster's, in whose time the disk is slow: while that stands still, no sync
    ends. ``turn_off`` ends the process.
    """

    def __init__(self, turn_off: Callable[[], None]) -> None:
        self._clock = VirtualClock(rate=0.0)
        self._turn_off = turn_off
        self._delay = 0.0
        self._full = self._fails = self._tears = False
        self._files: dict[tuple[int, int], _File] = {}
        self._namings: list[_Naming] = []

    # --- What an observer commands ----------------------------------------------------------

    def rig(self, delay: float, full: bool, fail_sync: bool, tear: bool) -> None:
        """Fail like this from here on.

        Each sync takes ``delay`` more (seconds of the cluster's time); a ``full`` disk takes
        nothing new, also where a file has only zeros; ``fail_sync`` lets the next sync fail, and
        ``tear`` lets the power fail in the middle of the next write. All False and 0: the disk is
        in order.
        """
        self._delay, self._full, self._fails, self._tears = delay, full, fail_sync, tear
        if (machine := simulated_host()) is not None:
            machine.reschedule_background(over=not delay)

    def follow(self, clock: VirtualClock) -> None:
        """Go by this clock; called again whenever it runs otherwise."""
        self._clock = clock
        if (machine := simulated_host()) is not None:
            machine.reschedule_background()

    def cut_power(self) -> None:
        """Lose everything that is not synced, and end this process."""
        self._undo()
        self._turn_off()

    # --- What the store does --------------------------------------------------------------

    def create(self, path: Path) -> int:
        """Open a new, empty file."""
        file = super().create(path)
        self._namings.append(_Naming(path.parent, lambda: _unlink(path)))
        return file

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write at least the first bytes of ``data``."""
        size = os.fstat(file).st_size
        before = os.pread(file, len(data), offset)
        if self._full and needs_room(before, len(data)):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        if self._tears:
            self._undo()
            super().write_at(file, data[: max(1, len(data) // 2)], offset)
            self._turn_off()
        written = super().write_at(file, data, offset)
        self._known(file, size).waiting.append(_Write(offset, written, before[:written]))
        return written

    def sync(self, file: int) -> None:
        """Return when everything written survives a power cut."""
        identity = _identity(file)
        try:
            self._sync(lambda: self._settle(identity))
        except OSError:
            if (known := self._files.get(identity)) is not None:
                known.doomed += known.waiting
                known.waiting.clear()
            raise

    def rename(self, old: Path, new: Path) -> None:
        """Give a file another name."""
        replaced = _open_if_there(new)
        super().rename(old, new)

        def undo() -> None:
            os.rename(new, old)
            if replaced >= 0:
                _put_back(new, replaced)

        self._namings.append(_Naming(new.parent, undo, replaced))

    def remove(self, path: Path) -> None:
        """Remove a name."""
        removed = _open_if_there(path)
        try:
            super().remove(path)
        except OSError:
            os.close(removed)
            raise
        undo = _Naming(path.parent, lambda: _put_back(path, removed), removed)
        self._namings.append(undo)

    def sync_directory(self, path: Path) -> None:
        """Return when the names in a directory survive a power cut."""
        self._sync(lambda: self._settle_names(path))

    # --- Inside ------------------------------------------------------------------------------

    def _sync(self, settle: Callable[[], None]) -> None:
        """Fail, or forget how to undo what is durable: when a slow disk is done, not before."""
        machine = simulated_host() if self._delay else None
        if self._fails:
            self._fails = False
            raise OSError(errno.EIO, os.strerror(errno.EIO))
        if machine is None:
            settle()
        else:
            machine.extend_background(self._clock, self._delay, settle)

    def _known(self, file: int, size: int) -> _File:
        identity = _identity(file)
        if identity not in self._files:
            self._files[identity] = _File(os.dup(file), size)
        return self._files[identity]

    def _settle(self, identity: tuple[int, int]) -> None:
        """Forget how to undo what was written to a file, and the file if that was all."""
        if (known := self._files.get(identity)) is None:
            return
        known.waiting.clear()
        known.durable_size = os.fstat(known.handle).st_size
        if not known.doomed:
            del self._files[identity]
            os.close(known.handle)

    def _settle_names(self, directory: Path) -> None:
        """Forget how to undo the changes of names in a directory."""
        synced = [naming for naming in self._namings if naming.directory == directory]
        self._namings = [naming for naming in self._namings if naming.directory != directory]
        for naming in synced:
            if naming.replaced >= 0:
                os.close(naming.replaced)

    def _undo(self) -> None:
        for known in self._files.values():
            known.undo()
        for naming in reversed(self._namings):
            naming.undo()


def _identity(file: int) -> tuple[int, int]:
    status = os.fstat(file)
    return status.st_dev, status.st_ino


def _open_if_there(path: Path) -> int:
    try:
        return os.open(path, os.O_RDONLY)
    except FileNotFoundError:
        return -1


def _unlink(path: Path) -> None:
    with suppress(FileNotFoundError):
        path.unlink()


def _put_back(path: Path, file: int) -> None:
    """Give a name back to a file that lost it. Another file gets the same bytes under it."""
    disk = RealDisk()
    copy = disk.create(path)
    write_all(disk, copy, disk.read(file), 0)
    os.close(copy)
