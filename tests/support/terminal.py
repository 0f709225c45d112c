"""The explorer in a terminal of its own, as a person starts it."""

from __future__ import annotations

import codecs
import fcntl
import os
import pty
import select
import struct
import subprocess
import sys
import termios
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import psutil

from tests.support.deadline import DEADLINE
from tests.support.grid import Cell, Grid

COLUMNS, ROWS = 160, 48


class Program:
    """A running program. ``started`` is when it was started, by the monotonic clock."""

    def __init__(
        self, *command: str, size: tuple[int, int] = (COLUMNS, ROWS), **variables: str
    ) -> None:
        columns, rows = size
        self.terminal, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))
        looks = {"TERM": "xterm-256color", "COLORTERM": "truecolor"}
        environment = {**os.environ, **looks, **variables}
        self.started = time.monotonic()
        self.process = subprocess.Popen(
            command, stdin=slave, stdout=slave, stderr=slave, env=environment, process_group=0
        )
        self._path = os.ttyname(slave)
        os.close(slave)
        self._grid = Grid()
        self._decode = codecs.getincrementaldecoder("utf-8")("replace").decode

    @property
    def shown(self) -> str:
        """The text that stands on the terminal."""
        return self._grid.text

    @property
    def cells(self) -> list[list[Cell]]:
        """A copy of the characters that stand on the terminal, with their styles."""
        return [list(row) for row in self._grid.rows]

    def differs_from(self, cells: list[list[Cell]]) -> bool:
        """Return whether the terminal has changed since it had these ``cells``."""
        return self._grid.rows != cells

    def shows(self, text: str) -> bool:
        """Return whether a text is on the terminal."""
        return text in self.shown

    def press(self, keys: str) -> float:
        """Press keys; return when."""
        os.write(self.terminal, keys.encode())
        return time.monotonic()

    def until(self, holds: Callable[[], bool], within: float = DEADLINE) -> float:
        """Read what the program draws until ``holds()``; return when. Raises TimeoutError."""
        end = time.monotonic() + within
        while not holds():
            if time.monotonic() > end or self.process.poll() is not None:
                raise TimeoutError(f"not seen within {within:g} s: \n{self.shown}")
            self.read(0.001)
        return time.monotonic()

    def read(self, seconds: float) -> None:
        """Take in what the program draws for at most so long."""
        if select.select([self.terminal], [], [], seconds)[0]:
            try:
                drawn = os.read(self.terminal, 1 << 16)
            except OSError:
                return  # nobody has the other side open any more
            self._grid.write(self._decode(drawn))

    def fill(self) -> None:
        """Let the terminal take nothing more until the caller reads."""
        slave = os.open(self._path, os.O_WRONLY | os.O_NOCTTY | os.O_NONBLOCK)
        with suppress(BlockingIOError):
            while True:
                os.write(slave, b" " * 100)
        os.close(slave)

    def idle(self, seconds: float) -> None:
        """Let the program draw for so long."""
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            self.read(min(left, 0.1))

    def exit_status(self, within: float) -> int | None:
        """Read what the program draws until it exits. Return None if it still runs by then."""
        with suppress(TimeoutError):
            self.until(lambda: self.process.poll() is not None, within)
        return self.process.poll()

    def close(self) -> None:
        """End the program and all that belongs to it."""
        self.process.terminate()
        while self.process.poll() is None:
            self.read(0.05)
        os.close(self.terminal)


class Explorer(Program):
    """A running `raftviz`."""

    def __init__(
        self, *arguments: str, size: tuple[int, int] = (COLUMNS, ROWS), **variables: str
    ) -> None:
        program = str(Path(sys.executable).with_name("raftviz"))
        super().__init__(program, *arguments, size=size, **variables)

    def processes(self) -> dict[str, list[psutil.Process]]:
        """Return the processes by what they are: screen, lab, servers."""
        screen = psutil.Process(self.process.pid)
        found: dict[str, list[psutil.Process]] = {"screen": [screen], "lab": [], "servers": []}
        for child in screen.children(recursive=True):
            with suppress(psutil.NoSuchProcess):  # it has ended, or only its parent does not know
                kind = "servers" if child.name().startswith("raft serve") else "lab"
                found[kind].append(child)
        return found
