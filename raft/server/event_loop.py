"""Chooses a server's event loop: uvloop if it is installed, otherwise asyncio's default.

Both behave the same. With uvloop (the ``fast`` extra), a write under full load takes about a sixth
less CPU time.
"""

from __future__ import annotations

import asyncio


def new_event_loop() -> asyncio.AbstractEventLoop:
    """Return the fastest available loop; for ``asyncio.Runner(loop_factory=new_event_loop)``."""
    try:
        import uvloop
    except ImportError:
        return asyncio.new_event_loop()
    loop: asyncio.AbstractEventLoop = uvloop.new_event_loop()
    return loop
