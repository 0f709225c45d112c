"""Processes that we started: how they ended, in words, and how they are sent a signal."""

from __future__ import annotations

import asyncio
import os
import re
import signal
from contextlib import suppress
from typing import Protocol

from raft.printable import printable

MAX_LAST_WORDS = 4096
"""Bytes of what a process wrote last to its standard error that are kept."""


class Child(Protocol):
    """A process whose end somebody waits for."""

    @property
    def stderr(self) -> asyncio.StreamReader | None:
        """What it writes to its standard error."""

    async def wait(self) -> int:
        """Wait until it is gone; return its exit status, or the number of a signal, negated."""


_WHEN = re.compile(rb"^\S+ \S+ (ERROR|CRITICAL) ")
"""What a log puts before an error: when it came."""


class StderrTail:
    """The end of what a process writes to its standard error.

    It is kept in memory alone: what a process says last may be that the disk is full.
    """

    def __init__(self, process: Child) -> None:
        self._process = process
        self._said = b""
        self._listening = asyncio.create_task(self._listen())

    async def _listen(self) -> None:
        assert self._process.stderr is not None
        while more := await self._process.stderr.read(MAX_LAST_WORDS):
            self._said = (self._said + more)[-MAX_LAST_WORDS:]

    async def reason(self) -> str:
        """Return the last line that can say why a process ended, safe to show; or nothing.

        Lines of its log that are marked INFO or WARNING are not a reason.
        """
        await asyncio.wait({self._listening}, timeout=1.0)
        for line in reversed(self._said.split(b"\n")):
            if line.strip() and b" INFO " not in line and b" WARNING " not in line:
                return printable(_WHEN.sub(b"", line.strip()), 500)
        return ""

    async def ended(self) -> str:
        """Wait until the process is gone and reaped; return how it ended, in words."""
        status = await self._process.wait()
        if status < 0:
            names = (number.name for number in signal.Signals if number == -status)
            return f"killed ({next(names, f'signal {-status}')})"
        reason = await self.reason()
        return f"exit status {status}: {reason}" if reason else f"exit status {status}"


def send_signal(process: asyncio.subprocess.Process, number: signal.Signals) -> None:
    """Send a signal to a process of ours that may have ended already.

    The process's own method would also collect its exit status, which others wait for.
    """
    if process.returncode is None:
        with suppress(ProcessLookupError):
            os.kill(process.pid, number)
