"""``raft.system.children`` on POSIX: each child leads a process group.

Only Linux can tie a process to its parent's life. So a watchdog, a shell that reads a pipe from
this process, kills all groups at the end of its input.
"""

# mypy: disable-error-code="attr-defined"

from __future__ import annotations

import asyncio
import os
import signal
import socket
import subprocess
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import IO

from raft.system.children import SignalName

WATCHDOG = 'trap "" HUP; all=; while read -r line; do all=$line; done; kill -s KILL -- $all'
"""The watchdog's script. Each line of its input lists the negated ids of all current groups."""


class ProcessGroup:
    """A ``Child`` that leads a process group. ``on_close`` is called once it is reaped."""

    def __init__(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        on_close: Callable[[ProcessGroup], None],
    ) -> None:
        ours, theirs = connected_sockets()
        try:
            self._process = subprocess.Popen(
                command,
                bufsize=0,
                stdin=theirs.fileno(),
                stdout=theirs.fileno(),
                stderr=subprocess.PIPE,
                env=environment,
                process_group=0,
            )
        except OSError:
            ours.close()
            raise
        finally:
            theirs.close()
        assert self._process.stderr is not None
        self.pid = self._process.pid
        self.stderr: IO[bytes] = self._process.stderr
        self._socket = ours
        self._on_close = on_close
        self._connected = self._closed = False

    async def connect(self, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
        self._connected = True
        return await connect_socket(self._socket, protocol)

    def send_signal(self, name: SignalName) -> None:
        if not self._closed:
            signal_group(self.pid, signal.Signals[name])

    def has_exited(self) -> bool:
        return self._process.poll() is not None

    def wait(self) -> int:
        return self._process.wait()

    def close(self) -> None:
        if self._closed:
            return
        self.send_signal("SIGKILL")
        self._closed = True
        self._process.kill()  # it may have left its group
        self._process.wait()
        if not self._connected:
            self._socket.close()
            self.stderr.close()
        self._on_close(self)


class ProcessGroups:
    """The ``Children`` on POSIX."""

    def __init__(self) -> None:
        self._groups: set[ProcessGroup] = set()
        self._watchdog = subprocess.Popen(
            ["/bin/sh", "-c", WATCHDOG],
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            process_group=0,  # a signal to this process's group must not reach it
        )

    def start(self, command: Sequence[str], environment: Mapping[str, str]) -> ProcessGroup:
        group = ProcessGroup(command, environment, self._remove)
        self._groups.add(group)
        self._update_watchdog()
        return group

    def _remove(self, group: ProcessGroup) -> None:
        self._groups.remove(group)
        self._update_watchdog()

    def _update_watchdog(self) -> None:
        assert self._watchdog.stdin is not None
        line = " ".join(f"-{group.pid}" for group in self._groups)
        with suppress(BrokenPipeError):  # it was killed; children still see the end of their input
            self._watchdog.stdin.write(f"{line}\n".encode())

    def close(self) -> None:
        for group in self._groups:  # all at once, so that they exit concurrently
            group.send_signal("SIGKILL")
        for group in list(self._groups):
            group.close()
        self._watchdog.kill()
        self._watchdog.communicate()


def signal_group(pid: int, number: int) -> None:
    """Send a signal to the process group that ``pid`` leads, if it still exists."""
    with suppress(ProcessLookupError, PermissionError):  # macOS: they are gone, but not reaped
        os.killpg(pid, number)


def connected_sockets() -> tuple[socket.socket, socket.socket]:
    """Return the two ends of a loopback TCP connection. Raises OSError."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        ours = socket.create_connection(listener.getsockname())
        while True:
            theirs, address = listener.accept()
            if address == ours.getsockname():
                break
            theirs.close()  # another process connected first
    for end in (ours, theirs):
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return ours, theirs


async def connect_socket(end: socket.socket, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
    """Attach ``protocol`` to a connected socket, and return the transport."""
    transport, _ = await asyncio.get_running_loop().create_connection(lambda: protocol, sock=end)
    return transport
