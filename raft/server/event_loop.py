"""Chooses a server's event loop: uvloop if it is installed, otherwise asyncio's selector loop.

Both behave the same. With uvloop (the ``fast`` extra), a write under full load takes about a sixth
less CPU time.

The selector loop is asyncio's default, except on Windows. The default there, the proactor loop,
closes a listening socket for good if one caller resets its connection before it is accepted. The
selector loop is limited to 512 sockets there, which is more than a ``Listener`` admits.
"""

from __future__ import annotations

import asyncio


def new_event_loop() -> asyncio.AbstractEventLoop:
    """Return the fastest available loop; for ``asyncio.Runner(loop_factory=new_event_loop)``."""
    try:
        import uvloop
    except ImportError:
        return asyncio.SelectorEventLoop()
    loop: asyncio.AbstractEventLoop = uvloop.new_event_loop()
    return loop
