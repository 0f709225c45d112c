"""A pseudo-terminal that a program runs on, and the state in which the program leaves it."""

import os
import re
import select
import termios
import time
from contextlib import suppress

INITIAL_SIZE = (100, 30)
READ_BYTES = 1 << 16
PRIVATE_MODE = re.compile(rb"\x1b\[\?(\d+)([hl])")
SHELL_MODES = (b"7", b"25")
"""The private modes that are set in a shell: line wrapping and a visible cursor."""


class Terminal:
    """The emulator's end. A program gets ``device``, and ``output`` is all that it has written."""

    def __init__(self):
        self._emulator, self.device = os.openpty()
        os.set_blocking(self._emulator, False)
        self._shell_settings = termios.tcgetattr(self._emulator)
        self._unsent = b""
        self.output = bytearray()
        self.resize(*INITIAL_SIZE)

    def resize(self, columns, rows):
        termios.tcsetwinsize(self._emulator, (rows, columns))

    def send(self, text):
        """Queue input, so that a program that does not read cannot block the caller."""
        self._unsent += text.encode()

    def exchange(self, seconds):
        """Write input and read output for this long, and then while the terminal is ready."""
        end = time.monotonic() + seconds
        while True:
            remaining = max(0, end - time.monotonic())
            writers = [self._emulator] if self._unsent else []
            readable, writable, _ = select.select([self._emulator], writers, [], remaining)
            if not readable and not writable:
                return
            with suppress(BlockingIOError):
                if readable:
                    self.output += os.read(self._emulator, READ_BYTES)
                if writable:
                    self._unsent = self._unsent[os.write(self._emulator, self._unsent) :]

    def unrestored(self):
        """Return the settings that differ from a shell's, such as the mouse's reports."""
        last_changes = dict(PRIVATE_MODE.findall(bytes(self.output)))
        differences = [
            f"private mode {mode.decode()}"
            for mode, change in last_changes.items()
            if (change == b"h") != (mode in SHELL_MODES)
        ]
        if termios.tcgetattr(self._emulator) != self._shell_settings:
            differences.append("termios")
        return differences

    def close(self):
        os.close(self._emulator)
        os.close(self.device)
