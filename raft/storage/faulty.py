"""Injects disk faults into a server that uses real files.

Only a server in lockstep has a ``FaultyDisk``, and only its observer controls it. Without faults it
behaves like ``RealDisk``, but also keeps an undo log of unsynced changes::

    write_at ──▶ writes to the file and records the overwritten bytes
    sync     ──▶ discards that record: the writes now survive a simulated power cut

No file is really synced: if the host loses power, the lab is gone anyway.

SIGKILL does not simulate a power cut, because the kernel keeps everything that the process wrote.
:meth:`FaultyDisk.cut_power` therefore undoes all unsynced changes before it ends the process, and
the next process finds the files as they would be after a real power failure.

Each fault must act exactly as on the simulated disk of an in-process lab, which replays the runs
of server processes.
"""

from __future__ import annotations

import errno
import os
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Protocol

from raft.clock import VirtualClock, simulated_host
from raft.core.value import value
from raft.storage.disk import RealDisk, write_all
from raft.storage.unsynced import RecordingDisk, UnsyncedRecord
from raft.system import files
from raft.system.errors import describe


@value
class _Write:
    """The undo record of a write of ``length`` bytes at ``offset``.

    ``before`` holds the overwritten bytes. It is shorter than ``length`` if the file grew.
    """

    offset: int
    length: int
    before: bytes

    def undo(self, content: bytearray) -> None:
        """Restore the old bytes within ``content``, and zero those that did not exist."""
        before = self.before.ljust(self.length, b"\0")[: max(0, len(content) - self.offset)]
        content[self.offset : self.offset + len(before)] = before


@dataclass(slots=True)
class _File:
    """A file with unsynced writes. ``handle`` is a duplicated descriptor that this module owns."""

    handle: int
    durable_size: int
    waiting: list[_Write] = field(default_factory=list)
    doomed: list[_Write] = field(default_factory=list)
    """The file's writes whose fsync failed, which a simulated power cut will always undo.

    This imitates the kernel, which marks such pages clean and never writes them again.
    """

    def durable_content(self) -> bytes:
        """Return the content that survives a power cut."""
        content = bytearray(files.read_at(self.handle, self.durable_size, 0))
        for write in reversed(self.doomed + self.waiting):
            write.undo(content)
        return bytes(content)

    def undo(self) -> None:
        """Roll the file back to its durable content."""
        write_all(RealDisk(), self.handle, self.durable_content(), 0)
        os.ftruncate(self.handle, self.durable_size)


def needs_room(before: bytes, length: int) -> bool:
    """Return whether writing ``length`` bytes over ``before`` needs free disk space.

    The log preallocates space by writing zeros. Many file systems store zeros sparsely or copy on
    write, so on a full disk even a write over zeros fails.
    """
    return len(before) < length or not any(before)


class RiggedDisk(Protocol):
    """The interface through which faults are injected into a running server's disk."""

    def rig(self, delay: float, full: bool, fail_sync: bool, tear: bool) -> None:
        """Set the active faults. A zero ``delay`` and all flags False clear them."""

    def follow(self, clock: VirtualClock) -> None:
        """Measure delays on ``clock``. Call this again whenever the clock changes."""

    def cut_power(self) -> None:
        """Lose everything that is not synced, and end the process."""


class FaultyDisk(RecordingDisk):
    """A ``RealDisk`` with injectable faults.

    Delays are measured on the cluster's clock, so a slow sync cannot complete while time is frozen.
    ``turn_off`` ends the process. A power cut also loses what earlier processes have left unsynced
    in the directory ``data``.
    """

    def __init__(self, turn_off: Callable[[], None], data: Path | None = None) -> None:
        super().__init__(data)
        self._clock = VirtualClock(rate=0.0)
        self._turn_off = turn_off
        self._delay = 0.0
        self._full = self._fails = self._tears = False
        self._files: dict[tuple[int, int], _File] = {}
        self._undo_names = defaultdict[Path, list[Callable[[], None]]](list)
        """For each directory, the functions that undo the unsynced changes to its entries."""
        self._slow_syncs: list[Callable[[], None]] = []
        """For each sync that is still taking its time, the function that makes its data durable."""
        if self._record is not None:
            self._inherit(self._record)

    # --- Fault injection, called by the observer ---------------------------------------------

    def rig(self, delay: float, full: bool, fail_sync: bool, tear: bool) -> None:
        """Set the active faults. A zero ``delay`` and all flags False clear them.

        ``delay`` adds that many seconds of cluster time to each sync of a file. ``full`` rejects
        writes that need space (see ``needs_room``). ``fail_sync`` fails the next sync of a file.
        ``tear`` cuts the power in the middle of the next write.
        """
        self._delay, self._full, self._fails, self._tears = delay, full, fail_sync, tear
        if not delay:
            self._end_slow_syncs()
        if (host := simulated_host()) is not None:
            host.reschedule_background(over=not delay)

    def follow(self, clock: VirtualClock) -> None:
        """Measure delays on ``clock``. Call this again whenever the clock changes."""
        self._clock = clock
        if (host := simulated_host()) is not None:
            host.reschedule_background()

    def cut_power(self) -> None:
        """Lose everything that is not synced, and end this process."""
        self._undo()
        self._turn_off()

    # --- The Disk interface, called by the store ---------------------------------------------

    def create(self, path: Path) -> int:
        """Open a new, empty file."""
        file = super().create(path)
        self._undo_names[path.parent].append(lambda: path.unlink(missing_ok=True))
        return file

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write a prefix of ``data`` at ``offset`` and return its length."""
        size = os.fstat(file).st_size
        before = files.read_at(file, len(data), offset)
        if self._full and needs_room(before, len(data)):
            raise OSError(errno.ENOSPC, describe(errno.ENOSPC))
        if self._tears:
            self._undo()
            super().write_at(file, data[: max(1, len(data) // 2)], offset)
            self._turn_off()
        written = super().write_at(file, data, offset)
        self._known(file, size).waiting.append(_Write(offset, written, before[:written]))
        return written

    def sync(self, file: int) -> None:
        """Mark the file's writes as durable, unless the sync is set to fail."""
        identity = _identity(file)
        self._record_sync(file, has_failed=self._fails)
        if not self._fails:
            self._after_delay(lambda: self._settle(identity))
            return
        self._fails = False
        if (known := self._files.get(identity)) is not None:
            known.doomed += known.waiting
            known.waiting.clear()
        self._after_delay(lambda: None)  # the failure takes as long as a success
        raise OSError(errno.EIO, describe(errno.EIO))

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file, replacing ``new`` if it exists."""
        replaced = self._durable_content(new)
        super().rename(old, new)

        def undo() -> None:
            files.replace(new, old)
            if replaced is not None:
                _put_back(new, replaced)

        self._undo_names[new.parent].append(undo)

    def remove(self, path: Path) -> None:
        """Unlink a file."""
        removed = self._durable_content(path) or b""
        super().remove(path)
        self._undo_names[path.parent].append(lambda: _put_back(path, removed))

    def sync_directory(self, path: Path) -> None:
        """Mark the directory's entries as durable, after any slow sync. This adds no delay."""
        self._record_directory_sync()
        changes = self._undo_names[path]
        synced = tuple(changes)

        def settle() -> None:
            changes[:] = [change for change in changes if change not in synced]

        if self._slow_syncs:
            self._slow_syncs.append(settle)
        else:
            settle()

    # --- The undo log ------------------------------------------------------------------------

    def _inherit(self, record: UnsyncedRecord) -> None:
        """Begin the undo log with what earlier processes have left unsynced."""
        for path, content in record.contents().items():
            if path.exists():
                file = files.reopen(path)
                lost = _Write(offset=0, length=len(content), before=content)
                self._files[_identity(file)] = _File(file, len(content), doomed=[lost])
        for path, durable in record.names().items():
            self._undo_names[record.data].append(partial(_restore_name, path, durable))

    def _after_delay(self, settle: Callable[[], None]) -> None:
        """Call ``settle`` once the disk's delay has elapsed."""
        host = simulated_host() if self._delay else None
        if host is None:
            settle()
        else:
            self._slow_syncs.append(settle)
            host.extend_background(self._clock, self._delay, self._end_slow_syncs)

    def _end_slow_syncs(self) -> None:
        """Complete all syncs in progress: a disk cannot finish one before an earlier one."""
        settles, self._slow_syncs = self._slow_syncs, []
        for settle in settles:
            settle()

    def _known(self, file: int, size: int) -> _File:
        identity = _identity(file)
        if identity not in self._files:
            self._files[identity] = _File(os.dup(file), size)
        return self._files[identity]

    def _settle(self, identity: tuple[int, int]) -> None:
        """Discard a file's undo log. Stop tracking the file unless an earlier fsync failed."""
        if (known := self._files.get(identity)) is None:
            return
        known.waiting.clear()
        if known.doomed:
            known.durable_size = os.fstat(known.handle).st_size
        else:
            del self._files[identity]
            os.close(known.handle)

    def _durable_content(self, path: Path) -> bytes | None:
        """Return what a power cut would leave of a file, or None if it does not exist.

        The undo log keeps a copy instead of a descriptor, because Windows may not free the name of
        a file that is still open.
        """
        try:
            file = self.open(path)
        except FileNotFoundError:
            return None
        try:
            known = self._files.get(_identity(file))
            return self.read(file) if known is None else known.durable_content()
        finally:
            os.close(file)

    def _undo(self) -> None:
        for known in self._files.values():
            known.undo()
        for changes in self._undo_names.values():
            for undo in reversed(changes):
                undo()
        if self._record is not None:
            self._record.delete()
            self._record = None


def _identity(file: int) -> tuple[int, int]:
    status = os.fstat(file)
    return status.st_dev, status.st_ino


def _restore_name(path: Path, content: bytes | None) -> None:
    """Give a name its former content, or remove it if it had none."""
    path.unlink(missing_ok=True)
    if content is not None:
        _put_back(path, content)


def _put_back(path: Path, content: bytes) -> None:
    """Recreate an unlinked file."""
    disk = RealDisk()
    copy = disk.create(path)
    write_all(disk, copy, content, 0)
    os.close(copy)
