"""An in-memory disk that simulates power cuts and IO errors.

As on a real host, writes go to a cache and become durable only when their file is synced. Directory
entries become durable when their directory is synced. :meth:`SimulatedDisk.crash` decides what
happens to unsynced data: all, none, a prefix or any subset of its sectors survives, some possibly
garbled. The same seed and the same calls give the same result::

    disk = SimulatedDisk(seed=7)
    wal = Wal("/s1", "demo", 1, disk)
    …
    disk.crash()                          # a power cut; disk.kill() only ends the process
    wal = Wal("/s1", "demo", 1, disk)     # must recover every completed save

The model assumes that an interrupted write can leave anything in the bytes that it covers, but
does not change the other bytes of the sector.
"""

from __future__ import annotations

import enum
import errno
import functools
import itertools
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from raft.system.errors import describe

SECTOR = 512
"""The size of a sector in bytes: the unit in which the disk writes."""


class PowerCut(Exception):  # noqa: N818 - not an error of the store
    """Raised by each call to a ``SimulatedDisk`` after its simulated power has failed.

    The power fails when the countdown :attr:`SimulatedDisk.calls_left` reaches 0.
    """


class Fate(enum.Enum):
    """What a simulated power cut does to one change that was not yet synced to disk.

    A change is either a run of contiguous writes within one sector, or an update of a directory's
    entries. A directory update can only be kept or lost.
    """

    KEPT = enum.auto()
    LOST = enum.auto()
    CUT = enum.auto()
    """The power cut tears the write: only a prefix of random length reaches the disk."""
    GARBLED = enum.auto()
    """The power cut corrupts the write: random bytes reach the disk in place of its data."""
    ZEROED = enum.auto()
    """The power cut blanks the write: zeros reach the disk in place of its data."""


@dataclass(eq=False, slots=True)
class _File:
    durable: bytearray = field(default_factory=bytearray)
    cached: bytearray = field(default_factory=bytearray)
    inode: int = 0
    """A number that no other created file has; 0 for a file that was copied onto the disk."""


@dataclass(eq=False, slots=True)
class _Write:
    """An unsynced write within one sector."""

    file: _File
    offset: int
    data: bytes


@dataclass(eq=False, slots=True)
class _Naming:
    """An unsynced, atomic change to a directory's entries. A name bound to None is removed."""

    directory: Path
    names: tuple[tuple[Path, _File | None], ...]


_Piece = _Write | _Naming


class SimulatedDisk:
    """A ``Disk`` for tests and simulations. One seed determines all of its random choices.

    Its methods and attributes inject faults at any time, and count calls:

    ``calls``          the number of calls of each method
    ``capacity``       the total size of all files beyond which writes get ENOSPC (None: unlimited)
    ``longest_write``  the most bytes that one call writes (None: unlimited)
    ``calls_left``     the number of modifying calls before the power fails; every call then raises
                       PowerCut until ``crash`` or ``kill`` (None: the power stays on)
    ``read_only``      modifying calls fail with EROFS until ``crash``
    ``refusals``       the number of calls that failed with an injected OSError
    """

    def __init__(self, seed: int | Random = 0, files: Mapping[Path, bytes] | None = None) -> None:
        """Create a disk that durably holds ``files``, by default none."""
        self._random = seed if isinstance(seed, Random) else Random(seed)  # noqa: S311
        self.calls: Counter[str] = Counter()
        self.refusals = 0
        self.capacity: int | None = None
        self.longest_write: int | None = None
        self.calls_left: int | None = None
        self._failures: dict[str, list[int]] = {}
        self.read_only = False
        self._directories: set[Path] = set()
        self._durable_names: dict[Path, _File] = {}
        self._names: dict[Path, _File] = {}
        self._pending: list[_Piece] = []
        self._open: dict[int, _File] = {}
        self._locks: dict[int, Path] = {}
        self._last_handle = 0
        self._put_files(files or {})

    # --- The Disk interface ------------------------------------------------------------------

    def make_directory(self, path: Path) -> None:
        """Durably create a directory and any missing parents."""
        self._begin("make_directory")
        self._directories |= _with_parents(path)

    def lock(self, directory: Path) -> int:
        """Take an exclusive lock on the directory, without blocking."""
        self._begin("lock")
        self._require_directory(directory)
        if directory in self._locks.values():
            raise _error(errno.EAGAIN, directory)
        handle = self._new_handle()
        self._locks[handle] = directory
        return handle

    def names(self, directory: Path) -> list[str]:
        """Return the names in a directory."""
        self._begin("names")
        self._require_directory(directory)
        parts = directory.parts  # comparing these is cheaper than creating each path's parent
        return [path.name for path in self._names if path.parts[:-1] == parts]

    def is_linked(self, file: int, path: Path) -> bool:
        """Return whether an open file is still the one at ``path``. No fault affects this."""
        return self._names.get(path) is self._opened(file)

    def fingerprint(self, path: Path) -> tuple[str, ...]:
        """Return what tells a created file from its copies. No fault affects this."""
        return (f"inode {self._named(path).inode}",)

    def open(self, path: Path) -> int:
        """Open an existing file."""
        self._begin("open")
        handle = self._new_handle()
        self._open[handle] = self._named(path)
        return handle

    def create(self, path: Path) -> int:
        """Open a new, empty file."""
        self._begin_change("create")
        self._require_directory(path.parent)
        if path in self._names:
            raise _error(errno.EEXIST, path)
        handle = self._new_handle()
        self._open[handle] = _File(inode=handle)
        self._name(path.parent, (path, self._open[handle]))
        return handle

    def read(self, file: int) -> bytes:
        """Return the whole file, as it is in the cache."""
        self._begin("read")
        return bytes(self._opened(file).cached)

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write to the cache, up to ``longest_write`` and ``capacity``; return the byte count."""
        self._begin_change("write_at")
        target = self._opened(file)
        written = bytes(data[: self.longest_write])
        if self.capacity is not None:
            room = max(0, self.capacity - self._used() + len(target.cached) - offset)
            written = written[:room]
        if data and not written:
            self.refusals += 1
            raise _error(errno.ENOSPC)
        _write(target.cached, offset, written)
        end = offset + len(written)
        edges = [offset, *range(offset - offset % SECTOR + SECTOR, end, SECTOR), end]
        for start, after in itertools.pairwise(edges):
            self._queue_write(target, start, written[start - offset : after - offset])
        return len(written)

    def sync(self, file: int) -> None:
        """Make a file durable.

        On failure, a random part of the data reaches the disk and the rest is marked clean, as on
        Linux: reads still return it, but no later sync writes it.
        """
        synced = self._opened(file)
        try:
            self._begin_change("sync")
        except OSError:
            for piece in self._take_pending(synced):
                if self._random.random() < 0.5:
                    _write(synced.durable, piece.offset, piece.data)
            raise
        for piece in self._take_pending(synced):
            _write(synced.durable, piece.offset, piece.data)

    def close(self, handle: int) -> None:
        """Close a file, or release a lock."""
        self._begin("close")
        if handle in self._locks:
            del self._locks[handle]
        else:
            self._opened(handle)
            del self._open[handle]

    def rename(self, old: Path, new: Path) -> None:
        """Rename a file, replacing ``new`` if it exists."""
        self._begin_change("rename")
        self._name(old.parent, (old, None), (new, self._named(old)))

    def remove(self, path: Path) -> None:
        """Unlink a file."""
        self._begin_change("remove")
        self._named(path)
        self._name(path.parent, (path, None))

    def sync_directory(self, path: Path) -> None:
        """Make a directory's entries durable.

        A failure makes the disk read-only until ``crash``, like a file system that cannot write
        its journal.
        """
        self._require_directory(path)
        try:
            self._begin_change("sync_directory")
        except OSError:
            self.read_only = True
            raise
        waiting, self._pending = self._pending, []
        for piece in waiting:
            if isinstance(piece, _Naming) and piece.directory == path:
                _bind(self._durable_names, piece)
            else:
                self._pending.append(piece)

    def salt(self) -> int:
        """Return 64 pseudorandom bits, determined by the disk's seed."""
        return self._random.getrandbits(64)

    # --- Fault injection and inspection ------------------------------------------------------

    def kill(self) -> None:
        """Simulate a process crash. Its writes stay in the page cache, synced or not."""
        self._open.clear()
        self._locks.clear()
        self.calls_left = None

    def crash(self, fates: Sequence[Fate] | None = None) -> None:
        """Simulate a power cut, which keeps, loses or corrupts each unsynced change.

        ``fates`` has one ``Fate`` for each of the ``pieces`` changes. By default they are random.
        """
        fates = self._draw_fates() if fates is None else fates
        before = self._surviving_names(fates)
        self.replace_all(self.survivors(fates))
        for path, file in before.items():
            self._names[path].inode = file.inode
        self.read_only = False

    @property
    def pieces(self) -> int:
        """The number of unsynced sector writes and directory changes; each gets a ``Fate``."""
        return len(self._pending)

    def survivors(self, fates: Sequence[Fate]) -> dict[Path, bytes]:
        """Return the files that a power cut with these ``fates`` would leave, changing nothing."""
        images: dict[_File, bytearray] = {}
        for piece, fate in zip(self._pending, fates, strict=True):
            if isinstance(piece, _Naming):
                continue
            if piece.file not in images:
                images[piece.file] = bytearray(piece.file.durable)
            _write(images[piece.file], piece.offset, self._after(fate, piece.data))
        names = self._surviving_names(fates)
        return {path: bytes(images.get(file, file.durable)) for path, file in names.items()}

    def _surviving_names(self, fates: Sequence[Fate]) -> dict[Path, _File]:
        names = dict(self._durable_names)
        for piece, fate in zip(self._pending, fates, strict=True):
            if isinstance(piece, _Naming) and fate is Fate.KEPT:
                _bind(names, piece)
        return names

    def fail(self, call: str, error: int = errno.EIO, after: int = 0) -> None:
        """Make the method named ``call`` fail once, after ``after`` more successful calls."""
        planned = self._failures.setdefault(call, [])
        planned.extend([0] * (after + 1 - len(planned)))
        planned[after] = error

    def flip(self, path: Path, bit: int) -> None:
        """Flip one bit of a file, simulating bit rot."""
        for content in (self._named(path).durable, self._named(path).cached):
            if bit < len(content) * 8:
                content[bit // 8] ^= 1 << bit % 8

    def put(self, path: Path, content: bytes) -> None:
        """Durably replace a file's content, simulating corruption."""
        file = self._named(path)
        self._take_pending(file)
        file.durable[:] = file.cached[:] = content

    def replace_all(self, files: Mapping[Path, bytes]) -> None:
        """Replace the whole disk with one that holds only copies of ``files``."""
        self.kill()
        self._pending.clear()
        self._names.clear()
        self._durable_names.clear()
        self._put_files(files)

    def content(self, path: Path) -> bytes:
        """Return a file as a process would read it."""
        return bytes(self._named(path).cached)

    def paths(self) -> list[Path]:
        """Return the paths of all files, in order."""
        return sorted(self._names)

    # --- Internals ---------------------------------------------------------------------------

    def _begin(self, call: str) -> None:
        if self.calls_left is not None and self.calls_left < 0:
            raise PowerCut
        self.calls[call] += 1
        if self._failures and (planned := self._failures.get(call)) and (error := planned.pop(0)):
            self.refusals += 1
            raise _error(error)

    def _begin_change(self, call: str) -> None:
        if self.calls_left is not None:
            self.calls_left -= 1
        self._begin(call)
        if self.read_only:
            self.refusals += 1
            raise _error(errno.EROFS)

    def _put_files(self, files: Mapping[Path, bytes]) -> None:
        for path, content in files.items():
            self._directories |= _with_parents(path.parent)
            self._durable_names[path] = _File(bytearray(content), bytearray(content))
        self._names.update(self._durable_names)

    def _new_handle(self) -> int:
        self._last_handle += 1
        return self._last_handle

    def _opened(self, handle: int) -> _File:
        if handle not in self._open:
            raise _error(errno.EBADF)
        return self._open[handle]

    def _named(self, path: Path) -> _File:
        if path not in self._names:
            raise _error(errno.ENOENT, path)
        return self._names[path]

    def _require_directory(self, path: Path) -> None:
        if path not in self._directories:
            raise _error(errno.ENOENT, path)

    def _used(self) -> int:
        return sum(len(file.cached) for file in self._names.values())

    def _name(self, directory: Path, *names: tuple[Path, _File | None]) -> None:
        naming = _Naming(directory, names)
        _bind(self._names, naming)
        self._pending.append(naming)

    def _queue_write(self, file: _File, offset: int, data: bytes) -> None:
        """Queue an unsynced write, merging it with a directly preceding write to the same sector.

        The two share a cached sector, so the later bytes never reach the disk without the earlier.
        """
        last = self._pending[-1] if self._pending else None
        follows = isinstance(last, _Write) and last.offset + len(last.data) == offset
        if isinstance(last, _Write) and last.file is file and follows and offset % SECTOR:
            last.data += data
        else:
            self._pending.append(_Write(file, offset, data))

    def _take_pending(self, file: _File) -> list[_Write]:
        """Remove and return the unsynced writes of a file."""
        mine: list[_Write] = []
        others: list[_Piece] = []
        for piece in self._pending:
            if isinstance(piece, _Write) and piece.file is file:
                mine.append(piece)
            else:
                others.append(piece)
        self._pending = others
        return mine

    def _draw_fates(self) -> list[Fate]:
        pieces, random = self.pieces, self._random
        match random.randrange(5):
            case 0:
                return [Fate.LOST] * pieces
            case 1:
                return [Fate.KEPT] * pieces
            case 2:
                kept = random.randint(0, pieces)
                cut = [Fate.KEPT] * kept + [Fate.CUT] + [Fate.LOST] * (pieces - kept)
                return cut[:pieces]
            case 3:
                return random.choices((Fate.KEPT, Fate.LOST), k=pieces)
            case _:
                fates = (Fate.KEPT, Fate.LOST, Fate.GARBLED, Fate.ZEROED)
                return random.choices(fates, k=pieces)

    def _after(self, fate: Fate, data: bytes) -> bytes:
        """Return the bytes that reach the disk when a power cut interrupts a write of ``data``."""
        match fate:
            case Fate.KEPT:
                return data
            case Fate.LOST:
                return b""
            case Fate.CUT:
                return data[: self._random.randint(0, len(data))]
            case Fate.GARBLED:
                return self._random.randbytes(len(data))
            case Fate.ZEROED:
                return bytes(len(data))


@functools.lru_cache
def _with_parents(directory: Path) -> frozenset[Path]:
    """Return a directory and its parents. Cached: crash tests create thousands of disks."""
    return frozenset((directory, *directory.parents))


def _write(content: bytearray, offset: int, data: bytes) -> None:
    """Write ``data`` at ``offset``, filling any gap before it with zeros."""
    if data:
        if offset > len(content):
            content.extend(bytes(offset - len(content)))
        content[offset : offset + len(data)] = data


def _bind(names: dict[Path, _File], naming: _Naming) -> None:
    for path, file in naming.names:
        if file is None:
            names.pop(path, None)
        else:
            names[path] = file


def _error(number: int, path: Path | None = None) -> OSError:
    """Return the OSError, or its matching subclass, for an errno."""
    return OSError(number, describe(number), None if path is None else str(path))
