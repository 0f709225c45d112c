"""Notes the files that a machine uses outside its server's mirror, which servers may share."""

from __future__ import annotations

from pathlib import Path

from raft.printable import printable
from raftviz.own_machine.accesses import FileAccess, Use
from raftviz.own_machine.inventory import FileVersion, version_of

_DEVICES = Path("/dev")


class OutsideFiles:
    """Adds a line to ``list_file`` before the first write to each of the user's files."""

    def __init__(self, list_file: Path) -> None:
        self._list_file = list_file
        self._listed: set[Path] = set()
        self._temporary: set[Path] = set()
        self._read: set[Path] = set()
        self._written: set[Path] = set()
        self._databases: dict[Path, FileVersion] = {}
        """Each database as this server first found it."""

    def read_and_written(self) -> set[Path]:
        """Return the files through which servers may change each other's state."""
        databases = self._databases.items()
        changed = {path for path, first_version in databases if version_of(path) != first_version}
        return self._read & (self._written | changed)

    def note(self, access: FileAccess, *, is_users_file: bool) -> None:
        """Note an access by an absolute path, to a file of the user's or of another server's."""
        path = access.path
        if access.use is Use.TEMPORARY:
            self._temporary.add(path)
        if not self._may_hold_state(access):
            return
        if access.reads:
            self._read.add(path)
        if access.use in (Use.DATABASE, Use.DATABASE_LOG):
            self._databases.setdefault(path, version_of(path))
        elif access.writes:
            self._written.add(path)
        if is_users_file and access.writes and access.use is not Use.DATABASE_LOG:
            self.announce(path)

    def _may_hold_state(self, access: FileAccess) -> bool:
        path = access.path
        is_temporary = not self._temporary.isdisjoint([path, *path.parents])
        is_device = path.parent == _DEVICES or path.is_char_device()
        if is_temporary or is_device or access.use is Use.DATABASE_SCRATCH:
            return False
        return access.use is Use.TREE or not path.is_dir()

    def announce(self, path: Path) -> None:
        """Have the lab warn that the machine may change one of the user's files."""
        if path not in self._listed:
            self._listed.add(path)
            with self._list_file.open("a", encoding="utf-8", newline="\n") as file:
                print(printable(str(path)), file=file)
