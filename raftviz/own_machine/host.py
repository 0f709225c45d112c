"""Makes a server's process resemble a host of its own, with its clocks, files and output."""

from __future__ import annotations

import shutil
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path

from raft.core.messages import Index
from raft.system.children import reserve_standard_streams
from raftviz.own_machine import PRINTS_FILE
from raftviz.own_machine.first_versions import FirstVersions
from raftviz.own_machine.guard import Guard
from raftviz.own_machine.own_files import OwnFiles
from raftviz.own_machine.wall_clock import SkewedClocks


class MachineHost:
    """The surroundings of one server's state machine. ``folder`` outlasts the server's restarts."""

    def __init__(self, server: int, folder: Path, guard: Guard) -> None:
        self.server = server
        self.clocks = SkewedClocks(server)
        self._folder = folder
        self._mirror = folder / "files"
        self._store = folder / "first-versions"
        self._first_versions: FirstVersions | None = None
        self._index_file = folder / "applied"
        self._files = OwnFiles(self._mirror, lambda: guard.is_in_call)

    def prepare(self) -> None:
        """Change this process for good. Call this before the user's file is imported."""
        reserve_standard_streams(self._folder / PRINTS_FILE)
        self.clocks.install()
        self._files.watch()

    def keep_first_versions(self) -> None:
        """Keep the files as they are now, for extra instances. Call this after the import."""
        self._first_versions = FirstVersions(self._mirror, self._store)
        self._files.before_write = self._first_versions.keep

    def scratch_files(self) -> AbstractContextManager[None]:
        """Keep an extra instance from reading and changing what the running one has written."""
        return self._first_versions.in_place() if self._first_versions else nullcontext()

    def remove_files(self) -> None:
        """Remove what the machine has written at earlier starts."""
        shutil.rmtree(self._mirror, ignore_errors=True)
        shutil.rmtree(self._store, ignore_errors=True)
        self._index_file.unlink(missing_ok=True)

    @property
    def outside_files(self) -> set[Path]:
        """The files that the machine both writes and reads, but that are not this host's."""
        return self._files.outside_files()

    def note_applied(self, index: Index) -> None:
        """Record how far the machine's own files may have got."""
        if self._files.has_moved and index > self.index_of_files():
            self._index_file.write_text(str(index), encoding="ascii", newline="\n")

    def index_of_files(self) -> Index:
        """Return the last entry that a machine with files of its own has ever applied here."""
        try:
            return Index(int(self._index_file.read_text(encoding="ascii")))
        except (OSError, ValueError):
            return Index(0)
