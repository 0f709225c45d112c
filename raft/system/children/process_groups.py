"""``raft.system.children`` on POSIX: each child leads a process group.

Only Linux can tie a process to its parent's life. So a watchdog, a shell that reads a pipe from
this process, kills all groups at the end of its input.
"""

# mypy: disable-error-code="attr-defined"

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import IO

from raft.system.children import SignalName
from raft.system.children.streams import ChildStreams
from raft.system.limits import naming_process_limit

WATCHDOG = 'trap "" HUP; all=; while read -r line; do all=$line; done; kill -s KILL -- $all'
"""The watchdog's script. Each line of its input lists the negated ids of all current groups."""


class ProcessGroup:
    """A ``Child`` that leads a process group. ``on_close`` is called once it is reaped."""

    def __init__(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        streams: ChildStreams,
        on_close: Callable[[ProcessGroup], None],
    ) -> None:
        try:
            self._process = subprocess.Popen(
                command,
                bufsize=0,
                stdin=streams.stdin,
                stdout=streams.stdout,
                stderr=subprocess.PIPE,
                env=environment,
                process_group=0,
            )
        except OSError:
            streams.close()
            raise
        finally:
            streams.close_child_ends()
        assert self._process.stderr is not None
        self.pid = self._process.pid
        self.stderr: IO[bytes] = self._process.stderr
        self._streams = streams
        self._on_close = on_close
        self._connected = self._closed = False

    async def connect(self, protocol: asyncio.Protocol) -> asyncio.WriteTransport:
        self._connected = True
        return await self._streams.connect(protocol, self.stderr)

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
            self._streams.close()
            self.stderr.close()
        self._on_close(self)


class ProcessGroups:
    """The ``Children`` on POSIX."""

    @naming_process_limit()
    def __init__(self) -> None:
        self.warning = ""
        self._groups: set[ProcessGroup] = set()
        self._watchdog = subprocess.Popen(
            ["/bin/sh", "-c", WATCHDOG],
            bufsize=0,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            process_group=0,  # a signal to this process's group must not reach it
        )

    def start(
        self, command: Sequence[str], environment: Mapping[str, str], *, pipes: bool = False
    ) -> ProcessGroup:
        with naming_process_limit():
            group = ProcessGroup(command, environment, ChildStreams(pipes=pipes), self._remove)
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
