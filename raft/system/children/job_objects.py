"""``raft.system.children`` on Windows: each child runs in a job object.

A job includes the descendants of its processes, such as the real interpreter that the
``python.exe`` of a virtual environment starts. Windows kills them all when the job's last handle
closes, and thus when this process ends.
"""

# mypy: disable-error-code="attr-defined, import-untyped"

from __future__ import annotations

import asyncio
import ctypes
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from ctypes import wintypes
from functools import cache
from typing import IO, TYPE_CHECKING, Any, cast

from raft.system.children import KILLED, SignalName
from raft.system.signals import KILLED_STATUS

if sys.platform == "win32":
    from asyncio import windows_utils

    import psutil

    _kernel32 = ctypes.WinDLL("kernel32", use_last_error=True)
    _kernel32.CreateJobObjectW.restype = _kernel32.OpenProcess.restype = wintypes.HANDLE
elif TYPE_CHECKING:
    import psutil

    windows_utils: Any
    _kernel32: Any

CREATE_SUSPENDED = 0x4
PROCESS_TERMINATE, PROCESS_SET_QUOTA = 0x1, 0x100
JOB_OBJECT_EXTENDED_LIMIT_INFORMATION = 9
JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE = 0x2000
EXIT_SECONDS = 5.0
"""The real seconds to wait for the descendants of a killed child to exit."""


class _Limits(ctypes.Structure):
    """``JOBOBJECT_EXTENDED_LIMIT_INFORMATION``, with the fields that are not used grouped."""

    _fields_ = (
        ("time_limits", ctypes.c_int64 * 2),
        ("flags", wintypes.DWORD),
        ("working_set_limits", ctypes.c_size_t * 2),
        ("process_limit", wintypes.DWORD),
        ("affinity", ctypes.c_size_t),
        ("scheduling", wintypes.DWORD * 2),
        ("io_counters", ctypes.c_uint64 * 6),
        ("memory_limits", ctypes.c_size_t * 4),
    )


def _checked(result: int | None) -> int:
    """Return the result of a Windows call. Raises OSError if the call has failed."""
    if not result:
        raise ctypes.WinError(ctypes.get_last_error())
    return result


def _job_of(pid: int) -> wintypes.HANDLE:
    """Put a process in a new job, which ends when its handle closes. Raises OSError."""
    job = wintypes.HANDLE(_checked(_kernel32.CreateJobObjectW(None, None)))
    process = wintypes.HANDLE()
    try:
        limits = _Limits(flags=JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE)
        kind, size = JOB_OBJECT_EXTENDED_LIMIT_INFORMATION, ctypes.sizeof(limits)
        _checked(_kernel32.SetInformationJobObject(job, kind, ctypes.byref(limits), size))
        access = PROCESS_TERMINATE | PROCESS_SET_QUOTA
        process.value = _checked(_kernel32.OpenProcess(access, False, pid))
        _checked(_kernel32.AssignProcessToJobObject(job, process))
    except OSError:
        _kernel32.CloseHandle(job)
        raise
    finally:
        if process:
            _kernel32.CloseHandle(process)
    return job


@cache
def _enter_own_job() -> None:
    """Put this process in a job, which covers each new child until it has a job of its own."""
    with suppress(OSError):  # an enclosing job may forbid it
        _job_of(psutil.Process().pid)


class Job:
    """A ``Child`` in a job object. ``on_close`` is called once it has exited."""

    def __init__(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        on_close: Callable[[Job], None],
    ) -> None:
        # Unlike those of ``subprocess``, these pipes support asynchronous IO. The child starts
        # suspended, or it could start a process before it is in the job.
        self._process: subprocess.Popen[bytes] = windows_utils.Popen(
            [shutil.which(command[0]) or command[0], *command[1:]],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=environment,
            creationflags=CREATE_SUSPENDED | subprocess.CREATE_NEW_PROCESS_GROUP,
        )
        self.pid = self._process.pid
        self.stderr = cast("IO[bytes]", self._process.stderr)
        self._on_close = on_close
        self._input: asyncio.WriteTransport | None = None
        self._suspended: list[psutil.Process] = []
        self._dying: list[psutil.Process] = []
        self._connected = self._closed = False
        try:
            self._job = _job_of(self.pid)
            psutil.Process(self.pid).resume()
        except (OSError, psutil.Error) as error:
            self._process.kill()
            self._close_pipes()
            raise OSError(f"cannot control the process: {error}") from error

    async def connect(self, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
        self._connected = True
        loop = asyncio.get_running_loop()
        self._input, _ = await loop.connect_write_pipe(asyncio.Protocol, self._process.stdin)
        output, _ = await loop.connect_read_pipe(lambda: protocol, self._process.stdout)
        return _Pipes(self._input, output)

    def send_signal(self, name: SignalName) -> None:
        if self._closed:
            return
        match name:
            case "SIGKILL":
                self._dying = self._dying or self._members()
                _kernel32.TerminateJobObject(self._job, KILLED_STATUS)
            case "SIGTERM":
                _kernel32.GenerateConsoleCtrlEvent(int(signal.CTRL_BREAK_EVENT), self.pid)
                if self._input is not None:
                    self._input.close()
            case "SIGSTOP" if not self._suspended:  # Windows counts suspensions
                self._suspended = self._members()
                for process in self._suspended:
                    with suppress(psutil.Error):
                        process.suspend()
            case "SIGCONT":
                while self._suspended:
                    with suppress(psutil.Error):
                        self._suspended.pop().resume()

    def _members(self) -> list[psutil.Process]:
        """Return the child and its descendants."""
        try:
            process = psutil.Process(self.pid)
            return [process, *process.children(recursive=True)]
        except psutil.Error:
            return []

    def has_exited(self) -> bool:
        return self._process.poll() is not None

    def wait(self) -> int:
        status = self._process.wait()
        with suppress(psutil.Error):  # until the descendants have exited, their files stay locked
            psutil.wait_procs(self._dying[1:], EXIT_SECONDS)
        return KILLED if status == KILLED_STATUS else status

    def close(self) -> None:
        if self._closed:
            return
        self.send_signal("SIGKILL")
        self._closed = True
        self.wait()
        _kernel32.CloseHandle(self._job)
        if not self._connected:
            self._close_pipes()
        self._on_close(self)

    def _close_pipes(self) -> None:
        for pipe in (self._process.stdin, self._process.stdout, self._process.stderr):
            assert pipe is not None
            pipe.close()


class _Pipes(asyncio.WriteTransport):
    """The transport to a child's input. Aborting it also closes the child's output."""

    def __init__(self, writing: asyncio.WriteTransport, reading: asyncio.ReadTransport) -> None:
        super().__init__()
        self._writing, self._reading = writing, reading

    def write(self, data: Any) -> None:
        if not self._writing.is_closing():
            self._writing.write(data)

    def abort(self) -> None:
        if not self._writing.is_closing():
            self._writing.abort()
        self._reading.close()


class Jobs:
    """The ``Children`` on Windows."""

    def __init__(self) -> None:
        _enter_own_job()
        self._jobs: set[Job] = set()

    def start(self, command: Sequence[str], environment: Mapping[str, str]) -> Job:
        job = Job(command, environment, self._jobs.remove)
        self._jobs.add(job)
        return job

    def close(self) -> None:
        for job in list(self._jobs):
            job.close()
