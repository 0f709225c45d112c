"""Runs the explorer on a pseudo-terminal, whose emulator the test plays."""

import codecs
import os
import select
import subprocess
import sys
import termios
import time
from contextlib import contextmanager

from tests.support.deadline import DEADLINE
from tests.support.grid import Grid


class Emulator:
    """The terminal's end of a pseudo-terminal. ``seen`` holds the output that it has read."""

    def __init__(self, descriptor, process):
        self.process = process
        self._descriptor = descriptor
        self.seen = bytearray()
        self._decoder = codecs.getincrementaldecoder("utf-8")()
        self._screen = Grid()

    @property
    def echoes(self):
        """Whether the terminal shows what is typed, as a shell expects."""
        local_modes = termios.tcgetattr(self._descriptor)[3]
        return bool(local_modes & termios.ECHO)

    def type(self, text):
        os.write(self._descriptor, text.encode())

    def read_until(self, text):
        """Read until a text is in the output, or on the screen: only changed cells are written."""
        deadline = time.monotonic() + DEADLINE
        while text.encode() not in self.seen and text not in self._screen.text:
            assert time.monotonic() < deadline, f"no {text!r} in\n{self._screen.text}"
            if select.select([self._descriptor], [], [], 1)[0]:
                output = os.read(self._descriptor, 1 << 16)
                self.seen.extend(output)
                self._screen.write(self._decoder.decode(output))


def explorer_on_pty(program=("-m", "raftviz"), flags=("--in-process",)):
    """Start an explorer of one server, and yield the ``Emulator`` of its terminal."""
    return python_on_pty(*program, *flags, "--servers", "1")


@contextmanager
def python_on_pty(*arguments):
    emulator, device = os.openpty()
    command = [sys.executable, *arguments]
    environment = os.environ | {"TERM": "xterm-256color", "PYTHONIOENCODING": "utf-8"}
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), device)
    with subprocess.Popen(command, env=environment, **streams) as process:
        try:
            yield Emulator(emulator, process)
        finally:
            process.terminate()
            os.close(emulator)
            os.close(device)
