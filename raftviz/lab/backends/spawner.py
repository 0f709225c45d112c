"""The launcher that needs no fork: each server is a new interpreter.

An interpreter takes far longer to import a server's modules than a server takes to start. The
spawner therefore keeps spares, which have done their imports. The first ones load while the lab
itself still imports. Their replacements serve the next restart, lesson step, fork or checkpoint
cluster.
"""

from __future__ import annotations

import asyncio
import os
import threading
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress

from raft.system.children import (
    HAS_SIGTERM,
    SignalName,
    essential_environment,
    interpreter,
)
from raft.system.children.start import Child, new_children
from raft.system.limits import ProcessLimitError, naming_process_limit
from raftviz.lab.backends.spare import CANNOT_RUN, cannot_run, encode_arguments

SPARES = 5
"""The number of spares: enough for a new cluster of the usual size."""
REPLENISH_SECONDS = 0.25
"""The real seconds before each replacement of a spare. That is about the time that one takes to
load, so that the replacements occupy only one processor."""
DRAIN_SECONDS = 1.0
"""The real seconds to wait for the end of an exited process's standard error, which a descendant
may keep open."""
INTERPRETER_VARIABLES = {
    *("HOME", "APPDATA", "PYTHONUSERBASE", "PYTHONNOUSERSITE"),  # for ``pip install --user``
    *("PYTHONPYCACHEPREFIX", "PYTHONDONTWRITEBYTECODE", "RAFT_PURE_PYTHON"),
}
"""The environment variables that a spare needs to import the same modules as the lab."""


def own_interpreter() -> tuple[str, dict[str, str]]:
    """Return the Python executable and the environment with which a child imports our modules."""
    python, needed = interpreter()
    inherited = {name: os.environ[name] for name in INTERPRETER_VARIABLES & os.environ.keys()}
    return python, essential_environment() | inherited | needed


class _ErrorPipe(asyncio.StreamReaderProtocol):
    """Feeds a stream, and notes when its pipe has been closed."""

    def __init__(self, stream: asyncio.StreamReader) -> None:
        super().__init__(stream)
        self.closed = asyncio.Event()

    def eof_received(self) -> bool:
        super().eof_received()
        return False  # on Windows, the stream's answer would keep the pipe open for good

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self.closed.set()


class SpawnedProcess:
    """A ``LaunchedProcess`` of the spawner. ``greeting`` precedes all other input."""

    def __init__(self, child: Child, greeting: bytes, *, takes_sigterm: bool) -> None:
        self.pid = child.pid
        self.stderr = asyncio.StreamReader()
        self.takes_sigterm = takes_sigterm
        self._errors = _ErrorPipe(self.stderr)
        self._child = child
        self._greeting = greeting
        self._loop = asyncio.get_running_loop()
        self._status: asyncio.Future[int] = self._loop.create_future()

    async def connect(self, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
        transport = await self._child.connect(protocol)
        transport.write(self._greeting)
        errors, _ = await self._loop.connect_read_pipe(lambda: self._errors, self._child.stderr)
        try:
            # Not in the loop's executor, which has too few threads for a large cluster.
            with naming_process_limit():
                threading.Thread(target=self._watch, name=f"wait {self.pid}", daemon=True).start()
        except ProcessLimitError:
            self._child.close()
            transport.abort()
            errors.close()
            raise
        return transport

    def _watch(self) -> None:
        status = self._child.wait()
        with suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(self._on_exit, status)

    def _on_exit(self, status: int) -> None:
        self._child.close()  # a program may have left other processes behind
        self._status.set_result(status)

    async def wait(self) -> int:
        status = await asyncio.shield(self._status)
        # The event loop may end next. On Windows, a pipe that is still open then prints an error.
        with suppress(TimeoutError):
            async with asyncio.timeout(DRAIN_SECONDS):
                await self._errors.closed.wait()
        return status

    def send_signal(self, name: SignalName, sent: Callable[[], object]) -> None:
        self._child.send_signal(name)
        sent()


class Spawner:
    """The ``Launcher`` that starts a new process for each server. Raises OSError."""

    gone = False

    def __init__(self, spares: int = SPARES) -> None:
        self._wanted = spares
        self._python, self._environment = own_interpreter()
        self._children = new_children()
        self._spares: deque[Child] = deque()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._timer: asyncio.TimerHandle | None = None
        with suppress(OSError):  # ``spawn`` tries again, and reports the error
            while len(self._spares) < spares:
                self._spares.append(self._start_spare())

    @property
    def warning(self) -> str:
        return self._children.warning

    async def spawn(
        self,
        arguments: Sequence[str],
        program: Sequence[str] = (),
        environment: Mapping[str, str] | None = None,
        *,
        pipes: bool = False,
    ) -> SpawnedProcess:
        self._loop = asyncio.get_running_loop()
        if program:
            child = self._start_program([*program, *arguments], environment or {}, pipes=pipes)
            return SpawnedProcess(child, b"", takes_sigterm=HAS_SIGTERM)
        # No SIGTERM on any platform, so that all of them run the same code.
        return SpawnedProcess(self._take_spare(), encode_arguments(arguments), takes_sigterm=False)

    def replenish(self) -> None:
        if self._loop is not None and self._timer is None and len(self._spares) < self._wanted:
            self._timer = self._loop.call_later(REPLENISH_SECONDS, self._add_spare)

    def close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        if not self.gone:
            self.gone, self._loop = True, None
            self._children.close()

    def _add_spare(self) -> None:
        self._timer = None
        with suppress(OSError):  # ``spawn`` tries again, and reports the error
            self._spares.append(self._start_spare())
            self.replenish()

    def _take_spare(self) -> Child:
        while self._spares:
            spare = self._spares.popleft()
            if not spare.has_exited():
                return spare
            spare.close()
        return self._start_spare()

    def _start_spare(self) -> Child:
        return self._start_python("-m", "raftviz.lab.backends.spare")

    def _start_program(
        self, program: Sequence[str], environment: Mapping[str, str], *, pipes: bool
    ) -> Child:
        try:
            return self._children.start(
                program, {**essential_environment(), **environment}, pipes=pipes
            )
        except ProcessLimitError:
            raise  # no fault of the program
        except OSError as error:
            # A forked process reports a failed ``exec`` by its exit. The events must be the same.
            code = f"import sys; print(sys.argv[1], file=sys.stderr); sys.exit({CANNOT_RUN})"
            return self._start_python("-c", code, cannot_run(program, error))

    def _start_python(self, *arguments: str) -> Child:
        # -P: a file named like a module in the user's directory is not ours to import.
        command = [self._python, "-P", "-X", "utf8", *arguments]
        return self._children.start(command, self._environment)
