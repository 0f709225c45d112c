"""The releases that a server can run: this checkout's, and the real code of earlier ones."""

from __future__ import annotations

import atexit
import functools
import importlib
import re
import shutil
import sys
import tempfile
from pathlib import Path
from types import ModuleType

import raft
from tests.compatibility.releases import LATEST_RELEASE, extract_library, is_available

WITHOUT_GENERATIONS = "ba288a88"
WITHOUT_RELOCATIONS = "9e85b536"
"""Releases with known faults, which serve as mutants."""
_IMPORT = re.compile(r"^(?P<indent> *)from raft\b", re.MULTILINE)

Release = ModuleType
"""The package ``raft`` of a release."""
CURRENT: Release = raft


def earlier() -> Release:
    """Return the release with which the current one shares clusters."""
    return release(LATEST_RELEASE)


@functools.cache
def release(commit: str) -> Release:
    """Return an earlier release, or the current one if the checkout lacks the history.

    It is imported under another name. It finds the simulated clock through the running loop.
    """
    if not is_available(commit):
        return CURRENT
    folder = Path(tempfile.mkdtemp())
    atexit.register(shutil.rmtree, folder)
    extract_library(commit, folder)
    name = f"raft_{commit}"
    _rename(folder / "raft", name)
    return _import_from(folder, name)


def _rename(package: Path, name: str) -> None:
    for path in package.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        renamed = _IMPORT.sub(rf"\g<indent>from {name}", source)
        path.write_text(renamed, encoding="utf-8")
    package.rename(package.with_name(name))


def _import_from(folder: Path, name: str) -> Release:
    """Import the package without its import hook, which would answer for the current release."""
    hooks = sys.meta_path.copy()
    sys.path.append(str(folder))
    try:
        return importlib.import_module(name)
    finally:
        sys.path.remove(str(folder))
        sys.meta_path[:] = hooks
