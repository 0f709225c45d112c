"""Forks server processes from a zygote: a process that has already imported all they need.

A server therefore starts in milliseconds and shares the modules' memory with the others. It is an
ordinary process, with its own pid, signals, exit status, standard error and files::

    lab ── socket ── zygote ──┬── server 1
                              └── server 2 …

However the lab ends, the zygote kills all servers and exits. If the zygote is killed, Linux kills
the servers with it; on other systems the lab does.
"""

from __future__ import annotations

import asyncio
import ctypes
import gc
import json
import os
import select
import signal
import socket
import sys
import threading
import traceback
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, NoReturn

from raft.cli import command_line
from raft.printable import printable
from raft.process import streams
from raft.process.signals import die_with_parent

KEPT_ENVIRONMENT = {"PATH", "PYTHONPATH", "PYTHONHOME", "LANG", "LC_ALL", "LC_CTYPE", "TMPDIR"}
"""The environment variables that servers inherit."""
READ_SIZE = 1 << 16
GONE = "the process that starts servers is gone"
CANNOT_RUN = 127
"""The exit status when a program cannot be executed, as in shells."""
SET_NAME = 15
"""The option ``PR_SET_NAME`` of Linux's ``prctl``, which sets the name of a server process."""


class ForkedProcess:
    """A server process forked by the zygote, the helper process that starts all servers.

    It implements ``raftviz.api.subprocess.Child``.
    """

    def __init__(self, pid: int, stderr: asyncio.StreamReader, parent: Zygote) -> None:
        self.pid = pid
        self.stderr = stderr
        self._parent = parent
        self._status: asyncio.Future[int] = asyncio.get_running_loop().create_future()

    def end(self, status: int) -> None:
        """Record that the process has exited."""
        if not self._status.done():
            self._status.set_result(status)

    async def wait(self) -> int:
        """Wait for the exit. Return the exit status, or the negated number of the signal."""
        return await asyncio.shield(self._status)

    def send_signal(self, number: signal.Signals, sent: Callable[[], object]) -> None:
        """Send a signal if the process still exists, then call ``sent``."""
        self._parent.send_signal(self.pid, number, sent)


class Zygote:
    """The lab's handle on the zygote: the helper process from which all servers are forked."""

    def __init__(self, control: socket.socket, pid: int) -> None:
        self.pid = pid
        self.gone = False
        self._control = control
        self._buffer = b""
        self._starting: deque[tuple[asyncio.Future[ForkedProcess], asyncio.StreamReader]] = deque()
        self._children: dict[int, ForkedProcess] = {}
        self._signals: deque[Callable[[], object]] = deque()
        """A callback for each signal that the lab has asked the zygote process to send, oldest
        first. Each is called when the zygote confirms that it has sent the signal."""
        self._loop: asyncio.AbstractEventLoop | None = None

    @classmethod
    def start(cls) -> Zygote:
        """Fork the zygote from this process. Raises OSError.

        Forking is unsafe once threads or an event loop run; a new interpreter is spawned then.
        """
        ours, theirs = socket.socketpair()
        with theirs:
            if threading.active_count() > 1 or asyncio._get_running_loop() is not None:
                return cls(ours, _start_program(theirs.fileno()))
            sys.stdout.flush()
            command_line.load_server()  # the lab needs most of these modules too
            if (pid := os.fork()) == 0:
                _run(theirs.fileno())
            return cls(ours, pid)

    async def spawn(
        self, arguments: Sequence[str], stdin: int, program: Sequence[str] = ()
    ) -> ForkedProcess:
        """Start ``raft serve``, or ``program`` if given, with these arguments. Raises OSError."""
        if self._loop is None:
            self._loop = asyncio.get_running_loop()
            self._loop.add_reader(self._control, self._read)
        reading, writing = os.pipe()
        try:
            stderr = asyncio.StreamReader()
            await self._loop.connect_read_pipe(
                lambda: asyncio.StreamReaderProtocol(stderr), os.fdopen(reading, "rb", 0)
            )
            if self.gone:
                raise ConnectionResetError(GONE)
            started: asyncio.Future[ForkedProcess] = self._loop.create_future()
            self._starting.append((started, stderr))
            self._request({"start": list(arguments), "program": list(program)}, stdin, writing)
        finally:
            os.close(writing)
        return await started

    def send_signal(self, pid: int, number: signal.Signals, sent: Callable[[], object]) -> None:
        """Ask the zygote to signal one of its children. ``sent`` is called once it has."""
        if self.gone:
            sent()
        else:
            self._signals.append(sent)
            self._request({"signal": number, "to": pid})

    def _request(self, what: dict[str, Any], *files: int) -> None:
        """Send a request. Errors are ignored: the reader notices that the zygote is gone."""
        if not self.gone:
            with suppress(OSError):
                socket.send_fds(self._control, [_line(what)], files)

    def _read(self) -> None:
        try:
            data = self._control.recv(READ_SIZE)
        except OSError:
            data = b""
        if not data:
            self._on_death()
            return
        *lines, self._buffer = (self._buffer + data).split(b"\n")
        for line in lines:
            match json.loads(line):
                case {"started": pid}:
                    started, stderr = self._starting.popleft()
                    self._children[pid] = child = ForkedProcess(pid, stderr, self)
                    if not started.done():
                        started.set_result(child)
                case {"failed": number}:
                    started, _ = self._starting.popleft()
                    started.set_exception(OSError(number, os.strerror(number)))
                case {"signalled": _}:
                    self._signals.popleft()()
                case {"ended": pid, "status": status}:
                    self._children.pop(pid).end(status)

    def _on_death(self) -> None:
        """Clean up after the zygote has died: fail pending requests and kill its children."""
        self.gone = True
        assert self._loop is not None
        self._loop.remove_reader(self._control)
        for started, _ in self._starting:
            started.set_exception(ConnectionResetError(GONE))
        self._starting.clear()
        for pid, child in self._children.items():
            _signal_group(pid, signal.SIGKILL)
            child.end(-signal.SIGKILL)
        self._children.clear()
        while self._signals:
            self._signals.popleft()()

    def close(self) -> None:
        """End the zygote and all its children, and reap it."""
        if self._control.fileno() < 0:
            return  # it was closed before
        if self._loop is not None and not self._loop.is_closed():
            self._loop.remove_reader(self._control)
        self._control.close()
        os.kill(self.pid, signal.SIGCONT)  # it may have been stopped
        os.waitpid(self.pid, 0)


def _signal_group(pid: int, number: int) -> None:
    """Send a signal to a server's process group, which includes its children."""
    with suppress(ProcessLookupError, PermissionError):  # macOS: they are gone, but not reaped
        os.killpg(pid, number)


def _line(what: dict[str, Any]) -> bytes:
    return json.dumps(what).encode() + b"\n"


def _start_program(control: int) -> int:
    return os.posix_spawn(
        sys.executable,
        # -P: a file named like a module in the user's directory is not ours to import.
        [sys.executable, "-P", "-m", "raftviz.lab.backends.zygote"],
        {name: value for name, value in os.environ.items() if name in KEPT_ENVIRONMENT},
        file_actions=[(os.POSIX_SPAWN_DUP2, control, 0)],
    )


# --- Inside the zygote -----------------------------------------------------------------------


def _run(control: int) -> NoReturn:
    """Run the zygote. ``control`` is its socket to the lab."""
    status = 1
    try:
        os.setpgid(0, 0)  # only the viewer handles the terminal's Ctrl-C
        # Not SIGKILL: the zygote must survive to kill the children of users' programs.
        die_with_parent(by=signal.SIGCONT)
        _keep_files(control, os.open(os.devnull, os.O_WRONLY), 2)
        for name in os.environ.keys() - KEPT_ENVIRONMENT:
            del os.environ[name]
        command_line.load_server()
        gc.freeze()  # the collector skips the loaded objects, so their pages stay shared
        _Parent(socket.socket(fileno=0)).serve()
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(status)


def _keep_files(stdin: int, stdout: int, stderr: int) -> None:
    """Install these descriptors as the standard streams, and close all others."""
    for number, file in enumerate((stdin, stdout, stderr)):
        os.dup2(file, number)
    streams.close_others()
    # The old stream objects have cached properties of the files that they replaced.
    sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115 - stays open
    sys.stdout = open(1, "w", 1, encoding="utf-8", closefd=False)  # noqa: SIM115
    sys.stderr = open(2, "w", 1, encoding="utf-8", closefd=False)  # noqa: SIM115


class _Parent:
    """The main loop of the zygote process, which starts and signals servers for the lab."""

    def __init__(self, control: socket.socket) -> None:
        self._control = control
        self._buffer = b""
        self._files: list[int] = []
        """The file descriptors that arrived from the lab with requests not yet parsed."""
        self._children: set[int] = set()

    def serve(self) -> None:
        """Serve requests until the lab is gone, then kill all children."""
        wakeup_read, wakeup_write = os.pipe()
        os.set_blocking(wakeup_write, False)
        signal.set_wakeup_fd(wakeup_write, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.signal(signal.SIGCONT, lambda *_: None)
        control, owner = self._control.fileno(), os.getppid()
        with suppress(ConnectionError):
            while os.getppid() == owner:
                ready, _, _ = select.select([control, wakeup_read], [], [])
                if control in ready and not self._read():
                    break
                if wakeup_read in ready:
                    os.read(wakeup_read, READ_SIZE)
                    self._reap()
        for pid in self._children:
            _signal_group(pid, signal.SIGKILL)

    def _read(self) -> bool:
        """Read and handle requests. Return False at EOF."""
        data, files, _, _ = socket.recv_fds(self._control, READ_SIZE, 2)
        self._files += files
        *lines, self._buffer = (self._buffer + data).split(b"\n")
        for line in lines:
            match json.loads(line):
                case {"start": arguments, "program": program}:
                    stdin, stderr, *self._files = self._files
                    self._start(arguments, program, stdin, stderr)
                case {"signal": number, "to": pid}:
                    if pid in self._children:
                        _signal_group(pid, number)
                    self._reply({"signalled": pid})
        return bool(data)

    def _start(self, arguments: list[str], program: list[str], stdin: int, stderr: int) -> None:
        try:
            pid = os.fork()
        except OSError as error:
            self._reply({"failed": error.errno})
        else:
            if pid == 0:
                _serve(arguments, program, stdin, stderr)
            with suppress(OSError):  # the child does the same; either may be first
                os.setpgid(pid, pid)
            self._children.add(pid)
            self._reply({"started": pid})
        os.close(stdin)
        os.close(stderr)

    def _reap(self) -> None:
        while self._children:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if pid == 0:
                return
            self._children.remove(pid)
            _signal_group(pid, signal.SIGKILL)  # a program may have left others behind
            self._reply({"ended": pid, "status": os.waitstatus_to_exitcode(status)})

    def _reply(self, what: dict[str, Any]) -> None:
        self._control.sendall(_line(what))


def _serve(arguments: list[str], program: list[str], stdin: int, stderr: int) -> NoReturn:
    """In the forked child: run ``raft serve`` or ``program``, and exit."""
    status: object = 1
    try:
        os.setpgid(0, 0)
        gc.enable()
        signal.set_wakeup_fd(-1)
        for number in (signal.SIGCHLD, signal.SIGCONT):
            signal.signal(number, signal.SIG_DFL)
        _keep_files(stdin, stdin if program else 1, stderr)
        if program:
            _run_program([*program, *arguments])
        if sys.platform == "linux":  # so that ps can distinguish the servers
            name = f"raft serve {arguments[arguments.index('--id') + 1]}"
            ctypes.CDLL(None).prctl(SET_NAME, name.encode())
        status = command_line.main(["serve", *arguments])
    except SystemExit as end:
        status = end.code
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stderr.flush()
        os._exit(status if isinstance(status, int) else 1)


def _run_program(words: list[str]) -> NoReturn:
    die_with_parent()
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them; others expect them
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execvp(words[0], words)  # noqa: S606 - no shell is involved
    except OSError as error:
        print(f"cannot run {printable(words[0])}: {error.strerror}", file=sys.stderr)
        sys.exit(CANNOT_RUN)


if __name__ == "__main__":
    _run(0)
