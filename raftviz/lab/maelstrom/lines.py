"""Reads and writes the lines of the protocol, and enforces the limits on a program's output."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from raft.printable import printable
from raftviz.lab.backends.prints import LineMeter
from raftviz.lab.backends.process import MisbehavedError
from raftviz.model.maelstrom import MAX_DEPTH, is_shallow

LAB = "lab"
"""The lab's address in ``src`` and ``dest``."""
MAX_LINE_BYTES = 16_000_000
"""The longest line of standard output. A ``state`` after a restart holds the whole log."""
MAX_MESSAGE_BYTES = 1_000_000
"""The longest line to another server, which must fit in a frame."""
MAX_LINES_PER_SECOND, MAX_BYTES_PER_SECOND = 20_000, 50_000_000
"""The limits on standard output per simulated second. They also end a livelock."""
MAX_NUMBER = 2**48
"""The largest term, index or time that a program may state."""
MAX_QUOTED = 120

_COMPACT = json.JSONEncoder(separators=(",", ":"))
_FIRST_OF_SEVERAL = re.compile(rb'\{(\s*".*[{\[,])?')
"""The first line of a JSON object that is spread over several."""


def format_line(src: str, dest: str, body: Mapping[str, object]) -> str:
    """Return a message as a line for a program, without the line feed."""
    return _COMPACT.encode({"src": src, "dest": dest, "body": body})


def format_tick(dest: str, now: float) -> str:
    """Return a ``tick`` as ``format_line`` would, but faster: most lines are ticks."""
    return f'{{"src":"{LAB}","dest":"{dest}","body":{{"type":"tick","now":{now!r}}}}}'


def quote(text: str | bytes) -> str:
    """Return the start of a line, for an error message."""
    return printable(text, MAX_QUOTED)


def is_count(value: object) -> bool:
    """Return whether a JSON value is a valid term or index."""
    return type(value) is int and 0 <= value <= MAX_NUMBER


def is_time(value: object) -> bool:
    """Return whether a JSON value is a valid time."""
    return (type(value) is int or type(value) is float) and 0 <= value <= MAX_NUMBER


class OutputLine(NamedTuple):
    """A message that a program wrote to its standard output. ``kind`` is its body's ``type``."""

    text: str
    has_src: bool
    dest: str
    kind: str
    body: dict[str, Any]

    @classmethod
    def parse(cls, raw: bytes) -> OutputLine:
        """Parse a line. Raises MisbehavedError."""
        try:
            text = raw.decode().strip()
            message = json.loads(text)
        except (ValueError, RecursionError) as error:
            raise MisbehavedError(_why_unreadable(raw, error)) from None
        if text.count("[") + text.count("{") > MAX_DEPTH and not is_shallow([message]):
            raise MisbehavedError(f"its JSON is nested over {MAX_DEPTH} levels deep: {quote(text)}")
        if type(message) is dict:  # a ``match`` would cost as much as the parsing
            dest, body = message.get("dest"), message.get("body")
            if type(dest) is str and type(body) is dict:
                return cls(text, "src" in message, dest, str(body.get("type", "untyped")), body)
        expected = '{"dest": "…", "body": {"type": "…"}}'
        raise MisbehavedError(f"expected a message such as {expected}, found: {quote(text)}")

    def error(self, problem: str) -> MisbehavedError:
        """Return the error that reports a problem with this line."""
        return MisbehavedError(f"{problem}: {quote(self.text)}")


def _why_unreadable(raw: bytes, error: Exception) -> str:
    if _FIRST_OF_SEVERAL.fullmatch(raw.strip()):
        return f"it must write each message on one line, without indentation: {quote(raw)}"
    if not (isinstance(error, json.JSONDecodeError) and error.doc.startswith('{"')):
        return (
            f"its standard output is not JSON (write debug output to standard error): {quote(raw)}"
        )
    start = max(error.pos - MAX_QUOTED // 2, 0)
    near = ("…" if start else "") + quote(error.doc[start:])
    if error.msg == "Extra data":
        return f"it wrote more after a message (write each with its line feed, in one call): {near}"
    return f"it wrote invalid JSON ({error.msg}, column {error.colno}): {near}"


class OutputLines:
    """Splits a program's standard output into lines, and enforces its limits."""

    def __init__(self) -> None:
        self._rest = bytearray()
        self._meter = LineMeter()

    @property
    def unfinished(self) -> bytes:
        """The output after the last line feed."""
        return bytes(self._rest)

    def feed(self, data: bytes, now: float) -> Iterator[bytes]:
        """Yield the lines that ``data`` completes, at time ``now``. Raises MisbehavedError."""
        *lines, rest = data.split(b"\n")
        if lines and self._rest:
            lines[0], self._rest = bytes(self._rest) + lines[0], bytearray()
        self._rest += rest
        for line in lines:
            self._check_length(line)
            self._check_rate(line, now)
            if line.strip():
                yield line
        self._check_length(self._rest)

    def _check_length(self, line: bytes | bytearray) -> None:
        if len(line) > MAX_LINE_BYTES:
            start = quote(bytes(line[: MAX_QUOTED + 1]))
            raise MisbehavedError(f"it wrote a line of over {MAX_LINE_BYTES:,} bytes: {start}")

    def _check_rate(self, line: bytes, now: float) -> None:
        self._meter.add(line, now)
        if self._meter.lines > MAX_LINES_PER_SECOND:
            amount = f"{MAX_LINES_PER_SECOND:,} lines"
        elif self._meter.bytes > MAX_BYTES_PER_SECOND:
            amount = f"{MAX_BYTES_PER_SECOND:,} bytes"
        else:
            return
        raise MisbehavedError(f"it wrote over {amount} in a second, the last: {quote(line)}")
