"""Forks processes from a zygote: a process that has already imported all they need. POSIX only.

Each is an ordinary process, with its own pid, signals, exit status, standard error and files::

    owner ── socket ── zygote ──┬── child 1
                                └── child 2 …

However the owner ends, the zygote kills all children and exits. If the zygote is killed, the owner
kills them.
"""

# mypy: disable-error-code="attr-defined, no-any-return"

from __future__ import annotations

import asyncio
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
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NoReturn

from raft.system.children import SignalName, essential_environment
from raft.system.children.process_groups import signal_group
from raft.system.children.streams import ChildStreams
from raft.system.files import close_others
from raft.system.limits import naming_process_limit
from raft.system.signals import die_with_parent

READ_SIZE = 1 << 16
GONE = "the process that starts servers is gone"

Main = Callable[[list[str], list[str]], int]
"""What a child runs. It takes the arguments and the program, and returns the exit status."""


class ForkedProcess:
    """A child of the zygote. Its standard input is the other end of ``connection``."""

    takes_sigterm = True

    def __init__(
        self, pid: int, connection: ChildStreams, stderr: asyncio.StreamReader, parent: Zygote
    ) -> None:
        self.pid = pid
        self.stderr = stderr
        self._connection = connection
        self._parent = parent
        self._status: asyncio.Future[int] = asyncio.get_running_loop().create_future()

    async def connect(self, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
        """Pass the process's output to ``protocol``, and return the transport to its input."""
        return await self._connection.connect(protocol)

    def end(self, status: int) -> None:
        """Record that the process has exited."""
        if not self._status.done():
            self._status.set_result(status)

    async def wait(self) -> int:
        """Wait for the exit. Return the exit status, or the negated number of the signal."""
        return await asyncio.shield(self._status)

    def send_signal(self, name: SignalName, sent: Callable[[], object]) -> None:
        """Send a signal if the process still exists, then call ``sent``."""
        self._parent.send_signal(self.pid, signal.Signals[name], sent)


class Zygote:
    """The owner's handle on the zygote."""

    warning = ""

    def __init__(self, control: socket.socket, pid: int) -> None:
        self.pid = pid
        self.gone = False
        self._control = control
        self._buffer = b""
        self._starting: deque[
            tuple[asyncio.Future[ForkedProcess], ChildStreams, asyncio.StreamReader]
        ] = deque()
        self._children: dict[int, ForkedProcess] = {}
        self._signals: deque[Callable[[], object]] = deque()
        """A callback for each signal that the owner has asked the zygote to send, oldest
        first. Each is called when the zygote confirms that it has sent the signal."""
        self._loop: asyncio.AbstractEventLoop | None = None

    @classmethod
    def start(cls, load: Callable[[], None], main: Main, command: Sequence[str]) -> Zygote:
        """Call ``load``, and fork the zygote from this process. Raises OSError.

        Forking is unsafe once threads or an event loop run. ``command`` is spawned then, which must
        call ``run_zygote`` with its standard input.
        """
        ours, theirs = socket.socketpair()
        with theirs, naming_process_limit():
            if threading.active_count() > 1 or asyncio._get_running_loop() is not None:
                return cls(ours, _start_program(command, theirs.fileno()))
            sys.stdout.flush()
            load()  # the owner needs most of these modules too
            if (pid := os.fork()) == 0:
                run_zygote(theirs.fileno(), load, main)
            return cls(ours, pid)

    async def spawn(
        self,
        arguments: Sequence[str],
        program: Sequence[str] = (),
        environment: Mapping[str, str] | None = None,
        *,
        pipes: bool = False,
    ) -> ForkedProcess:
        """Fork a child that sets the variables in ``environment`` and calls ``main``.

        Raises OSError. With a ``program``, the child's standard output is its connection too,
        which consists of two ``pipes`` on request.
        """
        if self._loop is None:
            self._loop = asyncio.get_running_loop()
            self._loop.add_reader(self._control, self._read)
        streams = ChildStreams(pipes=pipes)
        reading, writing = os.pipe()
        try:
            stderr = asyncio.StreamReader()
            await self._loop.connect_read_pipe(
                lambda: asyncio.StreamReaderProtocol(stderr), os.fdopen(reading, "rb", 0)
            )
            if self.gone:
                raise ConnectionResetError(GONE)
            started: asyncio.Future[ForkedProcess] = self._loop.create_future()
            self._starting.append((started, streams, stderr))
            request = {"start": [*arguments], "program": [*program], "env": {**(environment or {})}}
            self._request(request, streams.stdin, streams.stdout, writing)
        finally:
            streams.close_child_ends()
            os.close(writing)
        with naming_process_limit():
            return await started

    def replenish(self) -> None:
        """Do nothing: a fork needs no preparation."""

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
                    started, connection, stderr = self._starting.popleft()
                    self._children[pid] = child = ForkedProcess(pid, connection, stderr, self)
                    if not started.done():
                        started.set_result(child)
                case {"failed": number}:
                    started, connection, _ = self._starting.popleft()
                    connection.close()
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
        for started, connection, _ in self._starting:
            connection.close()
            started.set_exception(ConnectionResetError(GONE))
        self._starting.clear()
        for pid, child in self._children.items():
            signal_group(pid, signal.SIGKILL)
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


def _line(what: dict[str, Any]) -> bytes:
    return json.dumps(what).encode() + b"\n"


def _start_program(command: Sequence[str], control: int) -> int:
    as_input = [(os.POSIX_SPAWN_DUP2, control, 0)]
    return os.posix_spawn(command[0], list(command), essential_environment(), file_actions=as_input)


# --- Inside the zygote -----------------------------------------------------------------------


def run_zygote(control: int, load: Callable[[], None], main: Main) -> NoReturn:
    """Run the zygote. ``control`` is its socket to the owner."""
    status = 1
    try:
        os.setpgid(0, 0)  # only the viewer handles the terminal's Ctrl-C
        # Not SIGKILL: the zygote must survive to kill the children of users' programs.
        die_with_parent(by=signal.SIGCONT)
        _keep_files(control, os.open(os.devnull, os.O_WRONLY), 2)
        for name in os.environ.keys() - essential_environment().keys():
            del os.environ[name]
        load()
        gc.freeze()  # the collector skips the loaded objects, so their pages stay shared
        _Parent(socket.socket(fileno=0), main).serve()
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(status)


def _keep_files(stdin: int, stdout: int, stderr: int) -> None:
    """Install these descriptors as the standard streams, and close all others."""
    for number, file in enumerate((stdin, stdout, stderr)):
        os.dup2(file, number)
    close_others()
    # The old stream objects have cached properties of the files that they replaced.
    sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115 - stays open
    sys.stdout = open(1, "w", 1, encoding="utf-8", newline="\n", closefd=False)  # noqa: SIM115
    sys.stderr = open(2, "w", 1, encoding="utf-8", newline="\n", closefd=False)  # noqa: SIM115


class _Parent:
    """The main loop of the zygote process, which starts and signals children for the owner."""

    def __init__(self, control: socket.socket, main: Main) -> None:
        self._control = control
        self._main = main
        self._buffer = b""
        self._files: list[int] = []
        """The file descriptors that arrived from the owner with requests not yet parsed."""
        self._children: set[int] = set()

    def serve(self) -> None:
        """Serve requests until the owner is gone, then kill all children."""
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
            signal_group(pid, signal.SIGKILL)

    def _read(self) -> bool:
        """Read and handle requests. Return False at EOF."""
        data, files, _, _ = socket.recv_fds(self._control, READ_SIZE, 3)
        self._files += files
        *lines, self._buffer = (self._buffer + data).split(b"\n")
        for line in lines:
            match json.loads(line):
                case {"start": arguments, "program": program, "env": environment}:
                    streams, self._files = self._files[:3], self._files[3:]
                    run = partial(_run_child, self._main, arguments, program, environment, streams)
                    self._start(run, streams)
                case {"signal": number, "to": pid}:
                    if pid in self._children:
                        signal_group(pid, number)
                    self._reply({"signalled": pid})
        return bool(data)

    def _start(self, run: Callable[[], NoReturn], streams: list[int]) -> None:
        try:
            pid = os.fork()
        except OSError as error:
            self._reply({"failed": error.errno})
        else:
            if pid == 0:
                run()
            with suppress(OSError):  # the child does the same; either may be first
                os.setpgid(pid, pid)
            self._children.add(pid)
            self._reply({"started": pid})
        for stream in streams:
            os.close(stream)

    def _reap(self) -> None:
        while self._children:
            pid, status = os.waitpid(-1, os.WNOHANG)
            if pid == 0:
                return
            self._children.remove(pid)
            signal_group(pid, signal.SIGKILL)  # a program may have left others behind
            self._reply({"ended": pid, "status": os.waitstatus_to_exitcode(status)})

    def _reply(self, what: dict[str, Any]) -> None:
        self._control.sendall(_line(what))


def _run_child(
    main: Main,
    arguments: list[str],
    program: list[str],
    environment: dict[str, str],
    streams: list[int],
) -> NoReturn:
    """In the forked child: call ``main``, and exit."""
    status: object = 1
    try:
        os.setpgid(0, 0)
        signal.set_wakeup_fd(-1)
        for number in (signal.SIGCHLD, signal.SIGCONT):
            signal.signal(number, signal.SIG_DFL)
        stdin, stdout, stderr = streams
        _keep_files(stdin, stdout if program else 1, stderr)
        os.environ.update(environment)
        status = main(arguments, program)
    except SystemExit as end:
        status = end.code
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stderr.flush()
        os._exit(status if isinstance(status, int) else 1)


def execute(words: list[str]) -> NoReturn:
    """In the forked child: replace this process with a program. Raises OSError."""
    die_with_parent()
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them; others expect them
        signal.signal(number, signal.SIG_DFL)
    os.execvp(words[0], words)  # noqa: S606 - no shell is involved
