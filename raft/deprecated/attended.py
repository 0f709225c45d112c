"""Implements the deprecated ``raft serve --attended``: a monitoring connection sets the clock.

It listens on the real network and announces its address. Its time is frozen until an observer sets
the clock, and it stops when its standard input ends. Its disk has no fault injection.
"""

from __future__ import annotations

import asyncio
import os

from raft.server.server import Server

_STANDARD_INPUT = 0


def stop_when_input_ends(server: Server) -> None:
    """Stop the server when the parent process closes standard input, or dies."""
    loop = asyncio.get_running_loop()

    def read() -> None:
        if not os.read(_STANDARD_INPUT, 4096):
            loop.remove_reader(_STANDARD_INPUT)
            server.stop()

    try:
        loop.add_reader(_STANDARD_INPUT, read)
    except OSError:  # a file, /dev/null or closed: no process is at the other end
        server.stop()
