"""The mirror in which a server works from its start: copies up to a budget, and links to the rest.

A link is replaced by a copy before a write that raftviz sees. The copy of a folder holds links in
turn. A link of the user's own stays a link, and leads to the mirror's version of its target.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from raftviz.own_machine.accesses import FileAccess, Use
from raftviz.own_machine.inventory import Inventory, unfinished_beside, version_of
from raftviz.own_machine.mirror import FileMirror
from raftviz.own_machine.readers import keeping_readers, readers_of

MAX_COPIES = 1000
"""The most files and folders that a server copies at its start."""
MAX_COPIED_BYTES = 64 * 1024**2
"""The most bytes in all those files together."""
_WRITE_VERSION_OFFSET = 18
"""The position of the byte in SQLite's header that gives the kind of journal."""
_WAL_VERSION = b"\x02"
_USES_THAT_NEED_A_COPY = Use.FILE_WITHOUT_LINK, Use.WORKING_DIRECTORY
_TOOL_FOLDERS = ".git", ".mypy_cache", ".ruff_cache", ".tox", "__pycache__", "node_modules"

_EntryCounts = dict[Path, int]
"""Folders in the order in which they were found, each with its number of entries."""


class CopyBudget(NamedTuple):
    """How much a server copies at its start."""

    max_entries: int
    max_bytes: int
    max_nearest_entries: int
    """How many of the entries, from the top down, are searched for small files, which go first."""
    max_small_file_bytes: int


DEFAULT_BUDGET = CopyBudget(
    max_entries=MAX_COPIES,
    max_bytes=MAX_COPIED_BYTES,
    # Machines rely on these two, because they were the whole budget of 0.15.
    max_nearest_entries=200,
    max_small_file_bytes=256 * 1024,
)


class LinkedMirror(FileMirror):
    """Shows the whole file system, so a server never has to move after its start."""

    def __init__(
        self, root: Path, inventory_file: Path, budget: CopyBudget = DEFAULT_BUDGET
    ) -> None:
        super().__init__(root)
        self._budget = budget
        self._inventory = Inventory(inventory_file)
        self._has_new_copies = False
        self._read_directly: set[Path] = set()
        """The user's files whose latest reader named them, and not their links."""

    def start(self, machine_file: Path) -> None:
        self._link_unchanged_copies()
        for folder in map(Path, list(self._inventory.folders)):
            if folder.is_dir() and _real(folder) == folder:
                self._update_links(folder)
        project = self._reach(Path.cwd())
        machine_folder = self._reach(machine_file.parent)
        self._own(machine_folder / machine_file.name)
        self._copy_project([project, machine_folder])
        self._inventory.save()
        os.chdir(project)

    def for_import(self, original: Path) -> Path:
        return self.mirrored(original)

    def prepare(self, access: FileAccess) -> None:
        path = access.path.absolute()
        self._has_new_copies = False
        if path.is_relative_to(self.root):
            if self._needs_copy(access):
                self._own(path)
            elif access.use is Use.LISTING:
                self._own_subfolders(_real(path))
        if access.reads:
            self._separate_readers(path)
        if self._has_new_copies:
            self._inventory.save()

    # --- At the start ------------------------------------------------------------------------

    def _link_unchanged_copies(self) -> None:
        """Discard the copies that the server has not changed, whose originals may be newer."""
        for file in map(Path, list(self._inventory.copies)):
            has_changes_in_log = version_of(Path(f"{file}-wal")).size > 0  # as SQLite keeps them
            is_in_place = _real(file) == file
            if is_in_place and self._inventory.is_unchanged(file) and not has_changes_in_log:
                file.unlink()
                file.symlink_to(self.original(file))
                del self._inventory.copies[str(file)]

    def _reach(self, original: Path) -> Path:
        """Copy the folders down to one of the user's, and return its copy."""
        for step in _steps_to(original):
            folder = self.mirrored(step)
            self._own(folder)
            if not os.path.lexists(folder):  # it is the root, or its parent cannot be listed
                self._copy(step, folder)
        return _real(self.mirrored(original))

    def _copy_project(self, tops: list[Path]) -> None:
        """Copy within the budget. A copy is safe from any writer.

        A machine's own files are usually small and near the top, so those go first. Otherwise a
        tree of sources or images could use up the budget.
        """
        entered = {top: self._candidates_in(top) for top in tops}
        nearest = self._enter_folders(entered, self._budget.max_nearest_entries, _first_found)
        files = self._enter_folders(entered, self._budget.max_entries, _smallest)
        small = [file for file in nearest if _size_of(file) <= self._budget.max_small_file_bytes]
        self._copy_files([*small, *sorted(files, key=_size_of)])
        self.is_partial = any(map(self._has_link_to_project, entered))

    def _has_link_to_project(self, folder: Path) -> bool:
        """Return whether a copied folder still links to a user's file, or to a project's folder."""
        entries = (folder / name for name in self._inventory.folders.get(str(folder), []))
        links = filter(os.path.islink, entries)
        outward = (link for link in links if not _real(link).is_relative_to(self.root))
        return any(os.path.isfile(link) or self._is_project_folder(link) for link in outward)

    def _enter_folders(
        self,
        entered: dict[Path, list[Path]],
        max_entries: int,
        choose: Callable[[_EntryCounts], Path],
    ) -> list[Path]:
        """Copy the subfolders that fit, in the order of ``choose``. Return all folders' files.

        ``entered`` maps each copied folder to its entries, and receives the new ones.
        """
        entries = [entry for contents in entered.values() for entry in contents][:max_entries]
        waiting = self._folders_among(entries)
        while waiting:
            folder = choose(waiting)
            entry_count = waiting.pop(folder)
            if folder not in entered and len(entries) + entry_count <= max_entries:
                with suppress(OSError):  # what cannot be read stays a link
                    self._own_entry(folder)
                    entered[folder] = self._candidates_in(folder)
                    entries += entered[folder]
                    waiting |= self._folders_among(entered[folder])
        return [entry for entry in entries if os.path.isfile(entry)]

    def _folders_among(self, entries: list[Path]) -> _EntryCounts:
        folders = {}
        for entry in filter(self._is_project_folder, entries):
            with suppress(OSError):  # what cannot be read stays a link
                folders[entry] = len(os.listdir(entry))
        return folders

    def _copy_files(self, files: list[Path]) -> None:
        """Copy each file in turn, if the budget still has room for it."""
        room = self._budget.max_bytes
        for file in files:
            size = _size_of(file)
            is_copied = _real(file).is_relative_to(self.root)
            if size <= room and not is_copied:
                with suppress(OSError):  # what cannot be read stays a link
                    self._own_entry(file)
                    room -= size

    def _candidates_in(self, folder: Path) -> list[Path]:
        """Return a folder's entries. Of a home folder, which is no project, only visible files."""
        original = self.original(folder)
        names = self._inventory.folders.get(str(folder), [])
        if _real(Path(os.path.expanduser("~"))).is_relative_to(original):
            visible = (name for name in names if not name.startswith("."))
            names = [name for name in visible if os.path.isfile(original / name)]
        return [folder / name for name in names[: self._budget.max_entries]]

    def _is_project_folder(self, path: Path) -> bool:
        """Return whether a path is a folder, and neither a tool's nor one that holds the mirror."""
        if not os.path.isdir(path) or self.root.is_relative_to(_real(path)):
            return False
        return path.name not in _TOOL_FOLDERS and not os.path.exists(path / "pyvenv.cfg")

    # --- From links to copies ----------------------------------------------------------------

    def _own(self, path: Path) -> None:
        """Replace each link on the way to a path by a copy, if it leads out of the mirror."""
        for step in _steps_to(path):
            if os.path.islink(step) and _real(step.parent).is_relative_to(self.root):
                self._own_entry(_real(step.parent) / step.name)

    def _own_entry(self, entry: Path) -> None:
        """Do the same for an entry of a folder that is already a copy."""
        if not entry.is_symlink():
            return
        target = entry.parent / entry.readlink()
        if not target.is_relative_to(self.root):
            if target == self.original(entry):  # otherwise the machine has made this link
                self._copy(target, entry)
        elif not _real(target).is_relative_to(self.root):
            self._own(target)

    def _own_subfolders(self, folder: Path) -> None:
        """Prepare a search, because ``rglob`` and ``os.walk`` do not enter links."""
        if folder.is_relative_to(self.root) and folder.is_dir():
            for entry in list(folder.iterdir()):
                if entry.is_symlink() and self._is_project_folder(entry):
                    self._own_entry(entry)

    def _separate_readers(self, path: Path) -> None:
        """Copy a user's file before it is open both directly and through its link.

        Only a link's readers move to a later copy, and a descriptor does not show which it is.
        """
        file = _real(path)
        if file.is_relative_to(self.root) or not os.path.isfile(file):
            return
        is_direct = not path.is_relative_to(self.root)
        was_direct = file in self._read_directly
        if is_direct != was_direct and readers_of(file):
            self._own(self.mirrored(file))
        if is_direct:
            self._read_directly.add(file)
        else:
            self._read_directly.discard(file)

    def _needs_copy(self, access: FileAccess) -> bool:
        """Return whether an access cannot go through a link.

        A database's reader can move to a later copy, unless it looks for a write-ahead log beside
        the file that it opened.
        """
        if access.use is not Use.READ_ONLY_DATABASE or access.database is None:
            return access.writes or access.use in _USES_THAT_NEED_A_COPY
        database = _real(access.database)
        if database.is_relative_to(self.root):
            return True  # without a look inside: closing the file would release SQLite's locks
        return version_of(database).size <= self._budget.max_bytes or _is_in_wal_mode(database)

    def _copy(self, original: Path, path: Path) -> None:
        """Put a copy of a file or a folder in place of its link. A device keeps its link."""
        if original.is_file():
            unfinished = unfinished_beside(self.root)
            shutil.copy2(original, unfinished)
            if original in self._read_directly:
                unfinished.replace(path)
            else:
                with keeping_readers(path):
                    unfinished.replace(path)
            self._inventory.copies[str(path)] = version_of(path)
        elif original.is_dir():
            path.unlink(missing_ok=True)
            path.mkdir(parents=True)
            self._inventory.folders.pop(str(path), None)
            self._update_links(path)
        elif not original.exists():
            path.unlink(missing_ok=True)
        self._has_new_copies = True

    def _update_links(self, folder: Path) -> None:
        """Follow the user's additions and removals. What the server has removed stays away."""
        known = set(self._inventory.folders.get(str(folder), []))
        entries = _entries_of(self.original(folder))
        for name in known - entries.keys():
            if (folder / name).is_symlink():
                (folder / name).unlink()
        for name in sorted(entries.keys() - known):
            entry = entries[name]
            target = self.mirrored(_real(Path(entry))) if entry.is_symlink() else entry.path
            with suppress(FileExistsError):  # the server has created a file of that name
                os.symlink(target, os.path.join(folder, name))
        self._inventory.folders[str(folder)] = sorted(entries)


def _entries_of(folder: Path) -> dict[str, os.DirEntry[str]]:
    try:
        return {entry.name: entry for entry in os.scandir(folder)}
    except OSError:
        return {}


def _first_found(folders: _EntryCounts) -> Path:
    return next(iter(folders))


def _smallest(folders: _EntryCounts) -> Path:
    return min(folders, key=lambda folder: folders[folder])


def _size_of(file: Path) -> int:
    return version_of(file).size


def _steps_to(path: Path) -> list[Path]:
    return [*reversed(path.parents), path]


def _real(path: Path) -> Path:
    """Resolve a path. Unlike ``Path.resolve``, this accepts a cycle of links."""
    return Path(os.path.realpath(path))


def _is_in_wal_mode(database: Path) -> bool:
    try:
        with database.open("rb") as file:
            file.seek(_WRITE_VERSION_OFFSET)
            return file.read(1) == _WAL_VERSION
    except OSError:  # SQLite reports it
        return False
