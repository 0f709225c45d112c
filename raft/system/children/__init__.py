"""How is a child process started so that it cannot outlive its parent, even while suspended?

A child's standard input and output are its connection to the parent: one TCP socket, or two pipes
on request and on Windows, where a socket cannot be a standard stream. Signals apply to the child
and its descendants. ``start`` has the interface, which ``process_groups`` and ``job_objects``
implement. ``fork`` is a faster way to start many copies of one program, where ``FORK_IS_SAFE``.
"""

from __future__ import annotations

import os
import signal
import socket
import sys
from typing import Literal, Protocol

SignalName = Literal["SIGKILL", "SIGTERM", "SIGSTOP", "SIGCONT"]

KILLED = -9
"""The status of a child that SIGKILL has ended, on every platform."""

HAS_SIGTERM = sys.platform != "win32"
"""Whether SIGTERM is a real signal. On Windows, Ctrl-Break and the end of input stand in for it."""

CAN_FORK = hasattr(os, "fork")

FORK_IS_SAFE = CAN_FORK and sys.platform != "darwin"
"""Whether a forked process may continue without ``exec``.

macOS allows only async-signal-safe calls there (see "Caveats" in its fork(2)), and Python's
``multiprocessing`` documents that such a process can crash.
"""

_ESSENTIAL_VARIABLES = {"PATH", "PYTHONPATH", "PYTHONHOME", "LANG", "LC_ALL", "LC_CTYPE", "TMPDIR"}
if sys.platform == "win32":
    _ESSENTIAL_VARIABLES |= {"SYSTEMROOT", "SYSTEMDRIVE", "COMSPEC", "PATHEXT", "TEMP", "TMP"}
    _ESSENTIAL_VARIABLES |= {"APPDATA", "LOCALAPPDATA"}  # for Python's install manager


def essential_environment() -> dict[str, str]:
    """Return the environment variables without which programs may not run."""
    return {name: value for name, value in os.environ.items() if name in _ESSENTIAL_VARIABLES}


def interpreter() -> tuple[str, dict[str, str]]:
    """Return the executable of this Python, and the environment variables that it needs.

    In a virtual environment on Windows, ``sys.executable`` only starts the real interpreter as its
    child. This bypasses it, as ``multiprocessing`` does, so that the child's pid is the real one.
    """
    real: str = getattr(sys, "_base_executable", sys.executable)
    if sys.platform == "win32" and real != sys.executable:
        return real, {"__PYVENV_LAUNCHER__": sys.executable}
    return sys.executable, {}


def describe_signal(number: int) -> str:
    """Return the name of a signal that has ended a child."""
    names = {known.value: known.name for known in signal.Signals} | {-KILLED: "SIGKILL"}
    return names.get(number, f"signal {number}")


# --- Inside a child --------------------------------------------------------------------------


class ParentConnection(Protocol):
    """A child's blocking connection to its parent."""

    def recv(self, size: int, /) -> bytes:
        """Return at most ``size`` bytes, or none at the end of the input. Raises OSError."""

    def sendall(self, data: bytes, /) -> None:
        """Send all bytes. Raises OSError."""


class _StandardStreams:
    """The ``ParentConnection`` on Windows."""

    def recv(self, size: int) -> bytes:
        return os.read(_parent_descriptors[0], size)

    def sendall(self, data: bytes) -> None:
        while data:
            data = data[os.write(_parent_descriptors[1], data) :]


_parent_descriptors = [0, 1]
"""The descriptors from and to the parent."""


def parent_connection() -> ParentConnection:
    """Return this process's connection to its parent. Raises OSError if there is none."""
    if sys.platform == "win32":
        if os.isatty(_parent_descriptors[0]):
            raise OSError("standard input is not a pipe")
        return _StandardStreams()
    return socket.socket(fileno=os.dup(_parent_descriptors[0]))


def reserve_standard_streams(output: os.PathLike[str]) -> None:
    """Keep other code, and its children, from the connection to the parent. Raises OSError.

    Standard input is empty from now on, and standard output is appended to the file ``output``.
    """
    _parent_descriptors[:] = os.dup(0), os.dup(1)
    sys.stdin = open(os.devnull, encoding="utf-8")  # noqa: SIM115 - stays open
    sys.stdout = open(  # noqa: SIM115 - stays open
        output, "a", buffering=1, encoding="utf-8", errors="backslashreplace", newline="\n"
    )
    os.dup2(sys.stdin.fileno(), 0)
    os.dup2(sys.stdout.fileno(), 1)


def set_process_name(name: str) -> None:
    """On Linux, set the name by which ``ps`` and ``top`` list this process."""
    if sys.platform == "linux":
        import ctypes

        set_name = 15
        ctypes.CDLL(None).prctl(set_name, name.encode())
