"""Implements the deprecated ``raft serve --attended``: a monitoring connection sets the clock.

It listens on the real network and announces its address. Its time is frozen until an observer sets
the clock, and it stops when its standard input ends. Its disk has no fault injection.
"""

from __future__ import annotations

import asyncio
import os
import threading
from contextlib import suppress

from raft.server.server import Server

_STANDARD_INPUT = 0


def stop_when_input_ends(server: Server) -> None:
    """Stop the server when the parent process closes standard input, or dies."""
    loop = asyncio.get_running_loop()

    def read() -> None:
        with suppress(OSError):  # closed: no process is at the other end
            while os.read(_STANDARD_INPUT, 4096):
                pass
        with suppress(RuntimeError):  # the server has already stopped, and its loop is closed
            loop.call_soon_threadsafe(server.stop)

    # A thread, because the event loops of Windows cannot watch an anonymous pipe.
    threading.Thread(target=read, name="standard input", daemon=True).start()
