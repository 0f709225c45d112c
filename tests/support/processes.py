"""Finds the processes that a test has left running."""

from __future__ import annotations

import time
from pathlib import Path

import psutil

from tests.support.deadline import DEADLINE

POLL_SECONDS = 0.05


def of_run(temporary: Path) -> list[psutil.Process]:
    """Return the processes of a run, identified by the TMPDIR that they all inherit."""
    return [process for process in psutil.process_iter() if _belongs(process, str(temporary))]


def _belongs(process: psutil.Process, temporary: str) -> bool:
    try:
        named = temporary in " ".join(process.cmdline())
        inherited = process.environ().get("TMPDIR") == temporary
        return (named or inherited) and process.status() != psutil.STATUS_ZOMBIE
    except psutil.Error:
        return False  # it has exited, or belongs to another user


def assert_all_exit(temporary: Path) -> None:
    """Fail unless every process of a run exits."""
    end = time.monotonic() + DEADLINE
    while (left := of_run(temporary)) and time.monotonic() < end:
        time.sleep(POLL_SECONDS)  # psutil.wait_procs would take a child's exit status from Popen
    for process in left:
        process.kill()
    assert left == []
