"""Which processes still run of all that a test set in motion."""

from __future__ import annotations

import time
from pathlib import Path

import psutil

SECONDS = 5.0
"""Real seconds within which nothing may be left: this much is promised."""


def of_run(temporary: Path) -> list[psutil.Process]:
    """Return the processes of a run: each has its temporary directory (TMPDIR) from the first."""
    return [process for process in psutil.process_iter() if _belongs(process, str(temporary))]


def _belongs(process: psutil.Process, temporary: str) -> bool:
    try:
        named = temporary in " ".join(process.cmdline())
        inherited = process.environ().get("TMPDIR") == temporary
        return (named or inherited) and process.status() != psutil.STATUS_ZOMBIE
    except psutil.Error:
        return False  # it is gone, or somebody else's


def assert_all_exit(temporary: Path) -> None:
    """Fail unless every process of a run is gone in time."""
    end = time.monotonic() + SECONDS
    while (left := of_run(temporary)) and time.monotonic() < end:
        psutil.wait_procs(left, timeout=end - time.monotonic())
    for process in left:
        process.kill()
    assert left == []
