"""The releases that a server can run: this checkout's, and the real code of the previous one."""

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
from tests.compatibility.releases import extract_library, is_available

PREVIOUS_COMMIT = "ba288a88"
PREVIOUS_PACKAGE = f"raft_{PREVIOUS_COMMIT}"
_IMPORT = re.compile(r"^(?P<indent> *)from raft\b", re.MULTILINE)

Release = ModuleType
"""The package ``raft`` of a release."""
CURRENT: Release = raft


@functools.cache
def previous() -> Release:
    """Return the previous release, or the current one if the checkout lacks the history.

    It is imported under another name. It finds the simulated clock through the running loop.
    """
    if not is_available(PREVIOUS_COMMIT):
        return CURRENT
    folder = Path(tempfile.mkdtemp())
    atexit.register(shutil.rmtree, folder)
    extract_library(PREVIOUS_COMMIT, folder)
    _rename(folder / "raft")
    return _import_from(folder)


def _rename(package: Path) -> None:
    for path in package.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        renamed = _IMPORT.sub(rf"\g<indent>from {PREVIOUS_PACKAGE}", source)
        path.write_text(renamed, encoding="utf-8")
    package.rename(package.with_name(PREVIOUS_PACKAGE))


def _import_from(folder: Path) -> Release:
    """Import the package without its import hook, which would answer for the current release."""
    hooks = sys.meta_path.copy()
    sys.path.append(str(folder))
    try:
        return importlib.import_module(PREVIOUS_PACKAGE)
    finally:
        sys.path.remove(str(folder))
        sys.meta_path[:] = hooks
