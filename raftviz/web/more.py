"""Downloads the page's second archive, which holds the rarely used modules, on first import."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from importlib.resources import files
from pathlib import Path
from types import ModuleType
from typing import Any

ARCHIVE = "more.zip"
NAMES = "more.txt"
"""The file in this package that lists the modules of ``ARCHIVE``."""


class ArchiveFinder:
    """A ``sys.meta_path`` finder that installs the archive when one of its modules is imported."""

    def __init__(self, names: Sequence[str], fetch: Callable[[str], Any]) -> None:
        self._names = frozenset(names)
        self._fetch = fetch

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Find a module that no earlier finder has found."""
        if name not in self._names:
            return None
        sys.meta_path.remove(self)
        archive = Path.home() / ARCHIVE
        archive.parent.mkdir(parents=True, exist_ok=True)
        archive.write_bytes(bytes(self._fetch(ARCHIVE)))
        first = next(entry for entry in sys.path if entry.endswith(".zip"))
        sys.path.append(str(archive))
        for module in list(sys.modules.values()):  # Packages have modules in both archives.
            entries = getattr(module, "__path__", None)
            if isinstance(entries, list):
                entries += [entry.replace(first, str(archive)) for entry in entries]
        importlib.invalidate_caches()
        return PathFinder.find_spec(name, path)


def _nowhere(name: str) -> Any:
    raise FileNotFoundError(name)


_fetch: Callable[[str], Any] = _nowhere


def file_of_page(name: str) -> bytes:
    """Download a file from the page's folder. Return empty bytes if it does not exist."""
    return bytes(_fetch(name))


def find_in(fetch: Callable[[str], Any]) -> None:
    """Install the finder. ``fetch`` synchronously returns the bytes of a file of the page."""
    global _fetch
    _fetch = fetch
    names = (files(__package__) / NAMES).read_text(encoding="utf-8").split()
    sys.meta_path.append(ArchiveFinder(names, fetch))
