"""A background process that lives as long as its parent holds its standard input open."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from raft.system.limits import naming_process_limit
from raft.system.signals import interrupt_main_thread


async def start(
    command: Sequence[str], instead: Callable[[], object] | None = None
) -> asyncio.subprocess.Process:
    """Start a process with pipes as its streams, out of reach of the terminal's Ctrl-C.

    Where the system can fork, the child may call ``instead`` in place of executing ``command``.
    Raises OSError.
    """
    pipe = asyncio.subprocess.PIPE
    spawn = partial(asyncio.create_subprocess_exec, *command, stdin=pipe, stdout=pipe, stderr=pipe)
    if sys.platform == "win32":
        flags = subprocess.CREATE_NEW_PROCESS_GROUP | subprocess.CREATE_NO_WINDOW
        return await spawn(creationflags=flags)
    # SIGPIPE stays ignored, or a client's exit would kill the process.
    with naming_process_limit():
        return await spawn(process_group=0, preexec_fn=instead, restore_signals=False)


def kill(process: asyncio.subprocess.Process) -> None:
    """Kill a process that may have exited already."""
    if process.returncode is None:
        with suppress(ProcessLookupError):
            if sys.platform == "win32":
                process.kill()
            else:  # ``Process.kill`` would also reap it, and take the exit status from ``wait``
                os.kill(process.pid, signal.SIGKILL)


def on_end_of_input(callback: Callable[[], object]) -> None:
    """Call ``callback`` on another thread once the parent closes this process's standard input."""
    # On Windows, a pending read blocks every other use of its handle, and each DLL that brings its
    # own C runtime inspects the standard input. The thread therefore reads from a private copy.
    parent = os.dup(0)
    with open(os.devnull, "rb") as nothing:
        os.dup2(nothing.fileno(), 0)

    def watch() -> None:
        with suppress(OSError):
            while os.read(parent, 4096):
                pass
        callback()

    with naming_process_limit():
        threading.Thread(target=watch, name="standard input", daemon=True).start()


def terminate_with_parent() -> None:
    """Raise SIGTERM in the main thread once the parent closes this process's standard input."""
    on_end_of_input(lambda: interrupt_main_thread(signal.SIGTERM))


def temporary_folder() -> Path:
    """Return the folder in which a user's processes find each other's temporary files.

    It is ``TMPDIR``, or else the system's. On POSIX, ``tempfile`` would silently fall back to
    another folder when this one is full.
    """
    usual = tempfile.gettempdir() if sys.platform == "win32" else "/tmp"  # noqa: S108
    return Path(os.environ.get("TMPDIR") or usual)
