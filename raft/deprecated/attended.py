"""Implements the deprecated ``raft serve --attended``: a monitoring connection sets the clock.

It listens on the real network and announces its address. Its time is frozen until an observer sets
the clock, and it stops when its standard input ends. Its disk has no fault injection.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress

from raft.server.server import Server
from raft.system.daemon import on_end_of_input


def stop_when_input_ends(server: Server) -> None:
    """Stop the server when the parent process closes standard input, or dies."""
    loop = asyncio.get_running_loop()

    def stop() -> None:
        with suppress(RuntimeError):  # the server has already stopped, and its loop is closed
            loop.call_soon_threadsafe(server.stop)

    on_end_of_input(stop)
