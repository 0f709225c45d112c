"""Starts the processes of servers from one that has loaded all that they need.

A server so is there after milliseconds, and shares the memory of the modules with the others. It is
a process like any other: with a pid, signals, an exit status, last words and files of its own::

    laboratory ── socket ── fork server ──┬── server 1
                                          └── server 2 …

When the laboratory goes, however it goes, the fork server ends all servers and itself. When the
fork server is killed, Linux kills the servers with it, and elsewhere the laboratory does.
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
"""What a server sees of the variables of whoever started the laboratory."""
ROOM = 1 << 16
GONE = "the process that starts servers is gone"
CANNOT_RUN = 127
"""The exit status of a process that could not become a program, as shells have it."""
SET_NAME = 15
"""The number of that request to Linux (prctl)."""


class ForkedProcess:
    """A process that a fork server started: a ``raftviz.api.subprocess.Child``."""

    def __init__(self, pid: int, stderr: asyncio.StreamReader, parent: Zygote) -> None:
        self.pid = pid
        self.stderr = stderr
        self._parent = parent
        self._status: asyncio.Future[int] = asyncio.get_running_loop().create_future()

    def end(self, status: int) -> None:
        """Take note that it is gone."""
        if not self._status.done():
            self._status.set_result(status)

    async def wait(self) -> int:
        """Wait until it is gone; return its exit status, or the number of a signal, negated."""
        return await asyncio.shield(self._status)

    def send_signal(self, number: signal.Signals, sent: Callable[[], object]) -> None:
        """Send it a signal, if it is still there, and call ``sent`` when that is done."""
        self._parent.send_signal(self.pid, number, sent)


class Zygote:
    """The fork server as its owner knows it."""

    def __init__(self, control: socket.socket, pid: int) -> None:
        self.pid = pid
        self.gone = False
        self._control = control
        self._said = b""
        self._starting: deque[tuple[asyncio.Future[ForkedProcess], asyncio.StreamReader]] = deque()
        self._children: dict[int, ForkedProcess] = {}
        self._signals: deque[Callable[[], object]] = deque()
        """What to call once each of the signals is sent that were asked for."""
        self._loop: asyncio.AbstractEventLoop | None = None

    @classmethod
    def start(cls) -> Zygote:
        """Fork it from this process. Raises OSError.

        Beside threads or an event loop that is not safe: there it is a new program.
        """
        ours, theirs = socket.socketpair()
        with theirs:
            if threading.active_count() > 1 or asyncio._get_running_loop() is not None:
                return cls(ours, _start_program(theirs.fileno()))
            sys.stdout.flush()
            command_line.load_server()  # the owner needs most of it, too
            if (pid := os.fork()) == 0:
                _run(theirs.fileno())
            return cls(ours, pid)

    async def spawn(
        self, arguments: Sequence[str], stdin: int, program: Sequence[str] = ()
    ) -> ForkedProcess:
        """Start a process that does what ``raft serve`` does with these arguments.

        Or what another ``program`` does, if one is given. Raises OSError.
        """
        if self._loop is None:
            self._loop = asyncio.get_running_loop()
            self._loop.add_reader(self._control, self._hear)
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
            self.tell({"start": list(arguments), "program": list(program)}, stdin, writing)
        finally:
            os.close(writing)
        return await started

    def send_signal(self, pid: int, number: signal.Signals, sent: Callable[[], object]) -> None:
        """Have a signal sent to one of its processes; call ``sent`` when that is done."""
        if self.gone:
            sent()
        else:
            self._signals.append(sent)
            self.tell({"signal": number, "to": pid})

    def tell(self, what: dict[str, Any], *files: int) -> None:
        """Ask it for something; in vain if it is gone, which is heard where its answers are."""
        if not self.gone:
            with suppress(OSError):
                socket.send_fds(self._control, [_line(what)], files)

    def _hear(self) -> None:
        try:
            said = self._control.recv(ROOM)
        except OSError:
            said = b""
        if not said:
            self._lose()
            return
        *lines, self._said = (self._said + said).split(b"\n")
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

    def _lose(self) -> None:
        """Leave nothing behind of a fork server that somebody killed."""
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
        """End it, with all that it started, and wait until it is gone."""
        if self._control.fileno() < 0:
            return  # it was closed before
        if self._loop is not None and not self._loop.is_closed():
            self._loop.remove_reader(self._control)
        self._control.close()
        os.kill(self.pid, signal.SIGCONT)  # somebody may have stopped it
        os.waitpid(self.pid, 0)


def _signal_group(pid: int, number: int) -> None:
    """Send a signal to a server's process, and to those that it has started."""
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


# --- In the process itself -------------------------------------------------------------------


def _run(control: int) -> NoReturn:
    """Be the fork server whose owner is at the other end of this socket."""
    status = 1
    try:
        os.setpgid(0, 0)  # the terminal's Ctrl-C is the viewer's affair
        # Not SIGKILL: it must live to end what other people's programs have started.
        die_with_parent(by=signal.SIGCONT)
        _keep_files(control, os.open(os.devnull, os.O_WRONLY), 2)
        for name in os.environ.keys() - KEPT_ENVIRONMENT:
            del os.environ[name]
        command_line.load_server()
        gc.freeze()  # what is loaded is no garbage: never look at it, and it stays shared
        _Parent(socket.socket(fileno=0)).serve()
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(status)


def _keep_files(stdin: int, stdout: int, stderr: int) -> None:
    """Have these three open files as the standard ones, and no other."""
    for number, file in enumerate((stdin, stdout, stderr)):
        os.dup2(file, number)
    streams.close_others()
    # The streams that we had remember what kind of file was there.
    sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115 - for good
    sys.stdout = open(1, "w", 1, encoding="utf-8", closefd=False)  # noqa: SIM115
    sys.stderr = open(2, "w", 1, encoding="utf-8", closefd=False)  # noqa: SIM115


class _Parent:
    """Starts processes for whoever is at the other end of a socket."""

    def __init__(self, control: socket.socket) -> None:
        self._control = control
        self._heard = b""
        self._files: list[int] = []
        """That came with requests which are not yet read."""
        self._children: set[int] = set()

    def serve(self) -> None:
        """Do what is asked for; return when nobody asks any more, and leave no process behind."""
        told, tell = os.pipe()
        os.set_blocking(tell, False)
        signal.set_wakeup_fd(tell, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.signal(signal.SIGCONT, lambda *_: None)
        asked, owner = self._control.fileno(), os.getppid()
        with suppress(ConnectionError):
            while os.getppid() == owner:
                ready, _, _ = select.select([asked, told], [], [])
                if asked in ready and not self._hear():
                    break
                if told in ready:
                    os.read(told, ROOM)
                    self._reap()
        for pid in self._children:
            _signal_group(pid, signal.SIGKILL)

    def _hear(self) -> bool:
        """Do what the owner asks for; False: it is gone."""
        data, files, _, _ = socket.recv_fds(self._control, ROOM, 2)
        self._files += files
        *lines, self._heard = (self._heard + data).split(b"\n")
        for line in lines:
            match json.loads(line):
                case {"start": arguments, "program": program}:
                    stdin, stderr, *self._files = self._files
                    self._start(arguments, program, stdin, stderr)
                case {"signal": number, "to": pid}:
                    if pid in self._children:
                        _signal_group(pid, number)
                    self._tell({"signalled": pid})
        return bool(data)

    def _start(self, arguments: list[str], program: list[str], stdin: int, stderr: int) -> None:
        try:
            pid = os.fork()
        except OSError as error:
            self._tell({"failed": error.errno})
        else:
            if pid == 0:
                _serve(arguments, program, stdin, stderr)
            with suppress(OSError):  # it does the same itself; whoever is first
                os.setpgid(pid, pid)
            self._children.add(pid)
            self._tell({"started": pid})
        os.close(stdin)
        os.close(stderr)

    def _reap(self) -> None:
        while self._children:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if pid == 0:
                return
            self._children.remove(pid)
            _signal_group(pid, signal.SIGKILL)  # a program may have left others behind
            self._tell({"ended": pid, "status": os.waitstatus_to_exitcode(status)})

    def _tell(self, what: dict[str, Any]) -> None:
        self._control.sendall(_line(what))


def _serve(arguments: list[str], program: list[str], stdin: int, stderr: int) -> NoReturn:
    """Be a server from here to the end: what ``raft serve`` is with these arguments, or another."""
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
        if sys.platform == "linux":  # or lists of processes would show them all alike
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
    """Become another program."""
    die_with_parent()
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them; others expect them
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execvp(words[0], words)  # noqa: S606 - it is no shell's command
    except OSError as error:
        print(f"cannot run {printable(words[0])}: {error.strerror}", file=sys.stderr)
        sys.exit(CANNOT_RUN)


if __name__ == "__main__":
    _run(0)
