"""A server's own version of the file system, and its form on a system that allows no links."""

from __future__ import annotations

import os
import shutil
from abc import ABC, abstractmethod
from contextlib import suppress
from pathlib import Path

from raftviz.own_machine.accesses import FileAccess, Use


class FileMirror(ABC):
    """Holds the server's version of ``/a/b`` as ``root/a/b``. It outlasts the server's restarts."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.is_partial = False
        """Whether ``start`` has left a link to one of the project's files or folders."""

    @abstractmethod
    def start(self, machine_file: Path) -> None:
        """Choose the working directory in which the machine's file is imported."""

    @abstractmethod
    def for_import(self, original: Path) -> Path:
        """Return the path by which the server imports one of the project's files or folders."""

    @abstractmethod
    def prepare(self, access: FileAccess) -> None:
        """Copy into the mirror what an access needs."""

    def mirrored(self, original: Path) -> Path:
        return self.root / original.relative_to(original.anchor)

    def original(self, mirrored: Path) -> Path:
        return mirrored.anchor / mirrored.relative_to(self.root)

    def is_link_to_original(self, path: Path) -> bool:
        """Return whether a path is one of the mirror's links, and not the user's or a machine's."""
        if not os.path.islink(path):
            return False
        link = path.parent.resolve() / path.name
        return link.is_relative_to(self.root) and link.readlink() == self.original(link)

    def without_root(self, value: object) -> object:
        """Return a path or a text without the mirror's root, in which all servers differ."""
        if isinstance(value, str) and str(self.root) in value:
            return value.replace(str(self.root), "")
        if isinstance(value, Path) and value.is_relative_to(self.root):
            return self.original(value)
        return value


class MirrorWithoutLinks(FileMirror):
    """Has only the files used so far, so a server moves there at its first relative write."""

    def start(self, machine_file: Path) -> None:
        if self.root.exists():
            self._enter()

    def for_import(self, original: Path) -> Path:
        return original

    def prepare(self, access: FileAccess) -> None:
        if access.use in (Use.LISTING, Use.TEMPORARY):
            return
        needs_copy = access.writes or access.use is Use.READ_ONLY_DATABASE
        needs_mirror = not access.path.is_absolute() and (needs_copy or self.root.exists())
        if needs_mirror and not Path.cwd().is_relative_to(self.root):
            self._enter()
        path = Path(os.path.abspath(access.path))
        if path.is_relative_to(self.root):
            with suppress(OSError):  # the user's own call then fails with the right error
                self._fetch(path)

    def _enter(self) -> None:
        directory = self.mirrored(Path.cwd())
        directory.mkdir(parents=True, exist_ok=True)
        os.chdir(directory)

    def _fetch(self, path: Path) -> None:
        original = self.original(path)
        if original.parent.is_dir():
            path.parent.mkdir(parents=True, exist_ok=True)
        if original.is_dir():
            path.mkdir(exist_ok=True)
        elif not path.exists():
            shutil.copy(original, path)
