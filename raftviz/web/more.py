"""Finds the modules that the page does not load at first: they are in an archive of their own."""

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
"""The file with the names of the modules in it, beside this one."""


class ArchiveFinder:
    """Fetches the archive as soon as one of its modules is imported."""

    def __init__(self, names: Sequence[str], fetch: Callable[[str], Any]) -> None:
        self._names = frozenset(names)
        self._fetch = fetch

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Find a module that nobody else has found."""
        if name not in self._names:
            return None
        sys.meta_path.remove(self)
        archive = Path.home() / ARCHIVE
        archive.parent.mkdir(parents=True, exist_ok=True)
        archive.write_bytes(bytes(self._fetch(ARCHIVE)))
        first = next(place for place in sys.path if place.endswith(".zip"))
        sys.path.append(str(archive))
        for module in list(sys.modules.values()):  # Packages have modules in both archives.
            places = getattr(module, "__path__", None)
            if isinstance(places, list):
                places += [place.replace(first, str(archive)) for place in places]
        importlib.invalidate_caches()
        return PathFinder.find_spec(name, path)


def _nowhere(name: str) -> Any:
    raise FileNotFoundError(name)


_fetch: Callable[[str], Any] = _nowhere


def file_of_page(name: str) -> bytes:
    """Return a file that lies beside the page; no bytes if there is none."""
    return bytes(_fetch(name))


def find_in(fetch: Callable[[str], Any]) -> None:
    """Find modules there, too. ``fetch`` returns the bytes of a file of the page, at once."""
    global _fetch
    _fetch = fetch
    names = (files(__package__) / NAMES).read_text().split()
    sys.meta_path.append(ArchiveFinder(names, fetch))
