"""The stored data of one server, which outlives its processes."""

from __future__ import annotations

import enum
from copy import deepcopy
from pathlib import Path

from raft.clock import VirtualClock
from raft.core.messages import ServerId
from raft.deterministic.loop import DeterministicLoop
from raft.storage.base import LogStore
from raft.storage.memory import MemoryStore
from raft.storage.original import MARK_NAME
from raft.storage.reading import REPLACED_NAME
from raft.testing.disk import SimulatedDisk
from tests.random_operator.releases import CURRENT, Release

CLUSTER = "demo"
DATA = Path("/data")
SEGMENT_BYTES = 8 * 1024
SYNC_SECONDS = (0.001, 0.008)


class StoreKind(enum.Enum):
    WAL = enum.auto()
    OWN = enum.auto()
    OWN_WITH_DISK_IDS = enum.auto()


class StoreWithDiskIds(MemoryStore):
    """A user's own store that has the optional methods of ``KeepsDiskIds``."""

    _disk_ids = b""

    def load_disk_ids(self) -> bytes:
        return self._disk_ids

    def save_disk_ids(self, data: bytes) -> None:
        self._disk_ids = data


class SlowDisk(SimulatedDisk):
    def __init__(self, loop: DeterministicLoop) -> None:
        super().__init__(loop.rng.getrandbits(64))
        self._loop = loop

    def sync(self, file: int) -> None:
        seconds = self._loop.rng.uniform(*SYNC_SECONDS)
        self._loop.extend_background(VirtualClock(), seconds, lambda: None)
        super().sync(file)

    def remove_directory(self, directory: Path) -> None:
        """Delete a directory with its files. Open files stay writable, as on POSIX."""
        for name in self.names(directory):
            self.remove(directory / name)
        self._directories.remove(directory)


class Directory:
    """A data directory, and the members that its server's usual command names."""

    def __init__(
        self,
        loop: DeterministicLoop,
        kind: StoreKind,
        server: ServerId,
        members: tuple[ServerId, ...],
    ) -> None:
        self.server = server
        self.members = members
        self.disk = SlowDisk(loop)
        self.ever_applied: list[bytes] = []
        self.machine_file: list[bytes] = []
        """The state of a machine that is kept in a file."""
        self.is_intact = False
        """Whether it is known to hold all that its server has promised."""
        self._loop = loop
        self._kind = kind
        self._own_store = MemoryStore() if kind is StoreKind.OWN else StoreWithDiskIds()

    @property
    def history(self) -> bytes | None:
        """The first record that was applied from this directory, if any."""
        return self.ever_applied[0] if self.ever_applied else None

    @property
    def has_files(self) -> bool:
        return self._kind is StoreKind.WAL

    def states_set_aside(self) -> list[bytes]:
        """Return the machine's own states that a leader's snapshot has replaced."""
        paths = (path for path in self.disk.paths() if path.name.startswith(REPLACED_NAME))
        return [self.disk.content(path) for path in paths]

    def copy(self) -> Directory:
        """Return a directory with the files that this one has now."""
        copy = Directory(self._loop, self._kind, self.server, self.members)
        copy.disk.replace_all({path: self.disk.content(path) for path in self.disk.paths()})
        copy.ever_applied = self.ever_applied.copy()
        copy.machine_file = self.machine_file.copy()
        return copy

    def disk_image(self) -> Directory:
        """Return a copy whose mark stays true, like a snapshot of the volume."""
        image = self.copy()
        image.disk = deepcopy(self.disk, {id(self._loop): self._loop})
        image.disk.kill()
        return image

    def unmarked_copy(self) -> Directory:
        """Return a copy that does not know that it is one, like a backup of release 0.18."""
        copy = self.copy()
        copy.confirm_move()
        return copy

    def confirm_move(self) -> None:
        """Delete the mark, unless a mutant has written none."""
        if DATA / MARK_NAME in self.disk.paths():
            self.disk.remove(DATA / MARK_NAME)

    def open(self, members: tuple[ServerId, ...], release: Release = CURRENT) -> LogStore:
        if self._kind is not StoreKind.WAL:
            return self._own_store
        return release.Wal(
            DATA, CLUSTER, self.server, self.disk, members=members, segment_bytes=SEGMENT_BYTES
        )
