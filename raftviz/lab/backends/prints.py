"""Turns what a user's code prints into lines that are safe to show, at a limited rate."""

from __future__ import annotations

import re

from raft.printable import printable

MAX_PRINTED_CHARACTERS, MAX_PRINTED_PER_SECOND = 1000, 2000
"""The limits on standard error: the length of a line, and the lines per simulated second."""

_COLOUR = re.compile(r"\x1b\[[0-9;]*m")


class LineMeter:
    """Counts lines and bytes in consecutive periods of one second."""

    def __init__(self) -> None:
        self.lines = self.bytes = 0
        self._until = 0.0

    def add(self, line: bytes, now: float) -> None:
        if now >= self._until:
            self.lines, self.bytes, self._until = 0, 0, now + 1
        self.lines += 1
        self.bytes += len(line)


class ErrorLines:
    """Splits a program's standard error into printable lines. It drops what exceeds the limits."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        """The lines that the caller has not taken yet."""
        self.dropped: bytes | None = None
        """The first line that exceeded the rate limit, if any."""
        self._rest = b""
        self._meter = LineMeter()

    def take(self) -> list[str]:
        """Return the new lines, and forget them."""
        lines, self.lines = self.lines, []
        return lines

    def feed(self, data: bytes, now: float) -> None:
        """Add the lines that ``data`` completes, at time ``now``."""
        most_bytes = 4 * MAX_PRINTED_CHARACTERS + 1
        *lines, rest = (self._rest + data).split(b"\n")
        self._rest = rest[:most_bytes]
        for line in filter(bytes.strip, lines):
            self._meter.add(line, now)
            if self._meter.lines > MAX_PRINTED_PER_SECOND:
                self.dropped = self.dropped or line
                return
            text = _COLOUR.sub("", line[:most_bytes].decode(errors="backslashreplace"))
            self.lines.append(printable(text.rstrip().expandtabs(4), MAX_PRINTED_CHARACTERS))
