"""The terminal that the explorer is shown on, where the toolkit's own driver does not suffice."""

from __future__ import annotations

import codecs
import os
import select
import signal
import sys
import termios
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any

from textual.drivers import linux_driver
from textual.drivers.linux_driver import LinuxDriver

from raft.process.streams import PLAIN_CELLS

HUNG_UP = 129
"""The exit status of a program whose terminal is gone, as shells count it."""
ENCODING = sys.__stdout__.encoding if sys.__stdout__ else "utf-8"
"""What the terminal understands, as far as its user's environment says."""
PATIENCE = 1.0
"""Seconds without a byte taken after which a terminal does not read."""


class Terminal(LinuxDriver):
    """Drives the terminal that standard input and output are."""

    _file: Any
    """What the toolkit writes to, from a thread of its own."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._goodbye: list[str] | None = None
        self._file = Output(1, self._draw_anew, ENCODING)  # standard output
        threading.Thread(target=self._end_with_it, name="hang-up", daemon=True).start()

    def run_input_thread(self) -> None:
        """Hear what is typed; bytes that mean nothing in the terminal's encoding end nobody."""
        decoder = partial(codecs.getincrementaldecoder(ENCODING), "replace")
        # The toolkit takes it from there, and has no other way to say which.
        vars(linux_driver)["getincrementaldecoder"] = lambda name: decoder
        super().run_input_thread()

    def _draw_anew(self) -> None:
        self._loop.call_soon_threadsafe(lambda: self._app.refresh(layout=True))

    def _end_with_it(self) -> None:
        """End this process at once when the terminal is closed: nothing is left to put in order.

        Not every terminal sends a signal then, and the toolkit would go on reading from it.
        """
        hang_up = select.poll()
        hang_up.register(self.fileno, 0)
        if any(state & select.POLLHUP for _, state in hang_up.poll()):
            os._exit(HUNG_UP)

    def _sigtstp_application(self, *arguments: object) -> None:
        """Suspend from the event loop, not in the middle of a frame."""
        self._loop.call_soon_threadsafe(self._suspend)

    def _sigcont_application(self, *arguments: object) -> None:
        """Do nothing: ``_suspend`` takes the terminal back, and SIGSTOP never gave it up."""

    def _suspend(self) -> None:
        """Restore the terminal, stop the job as Ctrl-Z does, and draw again after ``fg``.

        Textual sends SIGSTOP to this process alone. That hangs the terminal under a wrapper such
        as ``uv run``, and where no shell can continue the job (``ssh -t host raftviz``). SIGTSTP
        to the process group stops the wrapper too, and the kernel discards it without a shell.
        """
        with self._app.suspend():
            handler = signal.signal(signal.SIGTSTP, signal.SIG_DFL)
            os.killpg(os.getpgrp(), signal.SIGTSTP)
            signal.signal(signal.SIGTSTP, handler)
            with suppress(termios.error):
                termios.tcdrain(self.fileno)  # after `bg`, this stops the job until `fg`

    def write(self, data: str) -> None:
        """Write, and keep what puts the terminal in order."""
        if self._goodbye is not None:
            self._goodbye.append(data)
        super().write(data)

    def stop_application_mode(self) -> None:
        """Put the terminal in order."""
        self._goodbye = []
        super().stop_application_mode()

    def close(self) -> None:
        """Stop writing, when the terminal was put in order, or will be as soon as it reads."""
        super().close()
        self._file.insist("".join(self._goodbye or ()))
        self._goodbye = None


class Output:
    """Writes to a terminal, and waits for none that does not read: it may be paused for hours.

    What such a terminal misses is lost. ``missed`` is called when it reads again.
    """

    def __init__(self, descriptor: int, missed: Callable[[], None], encoding: str) -> None:
        try:
            # Opened anew: not to wait is a property that other programs would share.
            flags = os.O_WRONLY | os.O_NOCTTY | os.O_NONBLOCK
            self._terminal = os.open(os.ttyname(descriptor), flags)
        except OSError:  # a container need not know the names of terminals outside
            self._terminal = descriptor
        self._missed = missed
        self._encoding = encoding
        self._reads = True

    def write(self, text: str) -> None:
        """Write as much as the terminal takes."""
        data = text.encode(self._encoding, PLAIN_CELLS)
        while data:
            if not select.select([], [self._terminal], [], PATIENCE if self._reads else 0)[1]:
                self._reads = False
                return
            with suppress(BlockingIOError):  # somebody else filled it first
                data = data[os.write(self._terminal, data) :]
        if not self._reads:
            self._reads = True
            self._missed()

    def insist(self, text: str) -> None:
        """If the terminal does not read, write this in place of what it has not read."""
        if not self._reads:
            termios.tcflush(self._terminal, termios.TCOFLUSH)
            self.write(text)

    def flush(self) -> None:
        """Do nothing: all is written at once."""

    def fileno(self) -> int:
        """Return the terminal's descriptor."""
        return self._terminal
