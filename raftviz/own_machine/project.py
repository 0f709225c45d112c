"""Finds the files of the user's project, of which each server gets a copy."""

from __future__ import annotations

import os
import shutil
from collections import Counter, deque
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from raftviz.own_machine.inventory import version_of

MAX_COPIES = 5000
"""The most files and folders in a project."""
MAX_COPIED_BYTES = 256 * 1024**2
"""The most bytes in all those files together."""
MAX_SEARCHED = 4 * MAX_COPIES
"""The most entries that are searched for the largest part of a project that is refused."""
CACHE_TAG = "CACHEDIR.TAG"
"""The file by which tools mark a folder that they can create again."""

_TOOL_FOLDERS = frozenset(
    {
        *(".git", ".hg", ".jj", ".svn"),
        *(".mypy_cache", ".nox", ".pytest_cache", ".ruff_cache", ".tox", "__pycache__"),
        "node_modules",
    }
)
_MARKS_OF_ENVIRONMENTS = "pyvenv.cfg", "conda-meta"


class ProjectTooLargeError(Exception):
    """A project exceeds a limit. The message has no subject: "cannot run in …"."""


class PathKind(Enum):
    """What a path of the project names."""

    FOLDER = auto()
    FILE = auto()
    LINK = auto()


class ProjectEntry(NamedTuple):
    """A file, folder or symbolic link of the user's. No link leads to its folder."""

    path: Path
    kind: PathKind
    part: Path
    """The file or folder at the project's top to which it belongs."""
    size: int = 0


def real_path(path: Path) -> Path:
    """Resolve a path. Unlike ``Path.resolve``, this accepts a cycle of links."""
    return Path(os.path.realpath(path))


def copy_file(original: Path, copy: Path) -> None:
    """Copy a file with its mode and times. ``shutil.copy2`` needs a call that Wine lacks."""
    shutil.copyfile(original, copy)
    shutil.copystat(original, copy)


def project_entries(tops: Sequence[Path], servers_folder: Path) -> list[ProjectEntry]:
    """Return all that is copied, each folder before its contents. Raises ProjectTooLargeError."""
    entries = list(islice(_Search(tops, servers_folder).entries(), MAX_SEARCHED))
    counts = Counter(entry.part for entry in entries)
    sizes: Counter[Path] = Counter()
    for entry in entries:
        sizes[entry.part] += entry.size
    if sizes.total() > MAX_COPIED_BYTES:
        raise _too_large(f"{MAX_COPIED_BYTES // 1024**2} MiB", sizes)
    if counts.total() > MAX_COPIES:
        raise _too_large(f"{MAX_COPIES:,} files and folders", counts)
    return entries


def _too_large(limit: str, amounts: Counter[Path]) -> ProjectTooLargeError:
    [(largest, _)] = amounts.most_common(1)
    return ProjectTooLargeError(
        f"cannot run in a project of over {limit}, because each server needs a copy. "
        f"The largest part is {largest}. Move it out of the project, "
        "or run raftviz in a folder with only the files that the machine needs"
    )


class _Search:
    """Lists the folders ``tops``, and the targets of the links in them."""

    def __init__(self, tops: Sequence[Path], servers_folder: Path) -> None:
        self._tops = tops
        self._servers_folder = servers_folder
        self._home = real_path(Path(os.path.expanduser("~")))
        self._found = set(tops)
        self._unlisted = deque(
            ProjectEntry(top, PathKind.FOLDER, top) for top in dict.fromkeys(tops)
        )

    def entries(self) -> Iterator[ProjectEntry]:
        yield from list(self._unlisted)
        while self._unlisted:
            folder = self._unlisted.popleft()
            for path in self._contents(folder.path):
                part = path if folder.path in self._tops else folder.part
                if not _belongs_to_tool(path):
                    yield from self._visit(path, part)

    def _contents(self, folder: Path) -> list[Path]:
        """Return a folder's entries. Of a home folder, which is no project, only visible ones.

        Its subfolders count only if a link has asked for them.
        """
        try:
            paths = [folder / name for name in sorted(os.listdir(folder))]
        except OSError:
            return []
        if folder != self._home:
            return paths
        visible = [path for path in paths if not path.name.startswith(".")]
        return list(filter(os.path.isfile, visible)) if folder in self._tops else visible

    def _visit(self, path: Path, part: Path) -> Iterator[ProjectEntry]:
        if path in self._found:
            return
        self._found.add(path)
        if os.path.islink(path):
            yield ProjectEntry(path, PathKind.LINK, part)
            yield from self._visit(real_path(path), part)
        elif not os.access(path, os.R_OK):
            return
        elif os.path.isfile(path):
            yield ProjectEntry(path, PathKind.FILE, part, version_of(path).size)
        elif os.path.isdir(path) and not self._is_left_out(path):
            folder = ProjectEntry(path, PathKind.FOLDER, part)
            self._unlisted.append(folder)
            yield folder

    def _is_left_out(self, folder: Path) -> bool:
        """Return whether a folder is not copied even as the target of a link."""
        is_environment = any(os.path.exists(folder / mark) for mark in _MARKS_OF_ENVIRONMENTS)
        return is_environment or folder == self._servers_folder


def _belongs_to_tool(path: Path) -> bool:
    """Return whether a path is copied only as the target of a link."""
    is_cache = os.path.exists(os.path.join(path, CACHE_TAG)) and not os.path.islink(path)
    return is_cache or path.name in _TOOL_FOLDERS
