"""Describes how a child process exited."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable
from typing import Protocol

from raft.printable import printable
from raft.system.children import describe_signal

MAX_TAIL_BYTES = 65_536
"""The number of trailing bytes of a process's standard error that are kept."""
LAST_OUTPUT_SECONDS = 1.0
"""How long the reason for an exit may take to arrive."""


class Child(Protocol):
    """A child process that can be awaited."""

    @property
    def stderr(self) -> asyncio.StreamReader | None:
        """The process's standard error."""

    async def wait(self) -> int:
        """Wait for the exit. Return the exit status, or the negated number of the signal."""


_WHEN = re.compile(rb"^\S+ \S+ (ERROR|CRITICAL) ")
"""A pattern for the timestamp and level at the start of a logged error. They are removed before the
error is shown to the user."""
TRACE_HEADLINE = re.compile(
    r"^(?:panic:|fatal error:|Exception in thread|\w*Error\b|thread .* panicked at (?:.*:\n)?).*",
    re.MULTILINE,
)
"""The error above a stack trace of Go, Java, Node.js or Rust. Python prints it below instead."""
_TRACE_END = re.compile(r"\s|note: |Node\.js v|exit status ")
"""The start of the last line of such a trace: an indented frame, or the runtime's last words."""


class StderrTail:
    """A buffer for the last bytes that a child process wrote to its standard error.

    It is kept in memory only, because the process's last message may be that the disk is full.
    ``on_data`` receives all of the output, as it arrives.
    """

    def __init__(self, process: Child, on_data: Callable[[bytes], None] | None = None) -> None:
        self._on_data = on_data
        self._process = process
        self._tail = b""
        self._listening = asyncio.create_task(self._listen())

    async def _listen(self) -> None:
        assert self._process.stderr is not None
        while more := await self._process.stderr.read(MAX_TAIL_BYTES):
            self._tail = (self._tail + more)[-MAX_TAIL_BYTES:]
            if self._on_data is not None:
                self._on_data(more)

    @property
    def text(self) -> str:
        """The output that is kept."""
        return self._tail.decode(errors="backslashreplace").rstrip()

    async def until_closed(self, max_seconds: float) -> None:
        """Wait for the end of the output. The process's children may keep the pipe open."""
        await asyncio.wait({self._listening}, timeout=max_seconds)

    async def reason(self) -> str:
        """Return the last line that may explain the exit, safe to print, or "" if there is none.

        Log lines of level INFO or WARNING are skipped, and so are the frames of a stack trace.
        """
        await self.until_closed(LAST_OUTPUT_SECONDS)
        text = self.text
        if _TRACE_END.match(text.rpartition("\n")[2]) and (found := TRACE_HEADLINE.findall(text)):
            return printable(" ".join(found[-1].split()), 500)
        for line in reversed(self._tail.split(b"\n")):
            if line.strip() and b" INFO " not in line and b" WARNING " not in line:
                return printable(_WHEN.sub(b"", line.strip()), 500)
        return ""

    async def ended(self) -> str:
        """Wait until the process is reaped, and describe how it exited."""
        status = await self._process.wait()
        if status < 0:
            return f"killed ({describe_signal(-status)})"
        reason = await self.reason()
        return f"exit status {status}: {reason}" if reason else f"exit status {status}"
