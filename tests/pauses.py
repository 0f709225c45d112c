"""A clock for servers and clients in the test's own process, with real threads and sockets.

A search for garbage, or a busy machine, may stop that process for longer than an election timeout.
A leader would then step down and a client give up, and both would be right.
"""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import AsyncIterator
from types import SimpleNamespace

import pytest

LONGEST_STEP = 0.010
"""Seconds that count between two looks at the clock. The rest was a pause."""

LIBRARY = frozenset({"client", "security", "server", "transport"})
"""The folders whose tests have this clock. A laboratory shares its clock with other processes."""


@pytest.fixture(autouse=True)
def without_pauses(request: pytest.FixtureRequest) -> None:
    """Give the clock to the tests of the library that run on pytest's event loop."""
    if request.path.parent.name in LIBRARY and inspect.iscoroutinefunction(request.function):
        request.getfixturevalue("steady_clock")


@pytest.fixture
async def steady_clock() -> AsyncIterator[None]:
    """Let the time of the event loop, and of its servers, stand still while the loop does."""
    real, loop = time.monotonic, asyncio.get_running_loop()
    seen = real(), real()  # the real time and ours, as one value: other threads read it

    def monotonic() -> float:
        then, ours = seen
        return ours + min(real() - then, LONGEST_STEP)

    def look() -> None:
        nonlocal seen, timer
        seen = real(), monotonic()
        # Not from now: after a pause just here, this clock would never get that far.
        timer = loop.call_at(seen[1] + LONGEST_STEP / 2, look)

    timer: asyncio.Handle = loop.call_soon(look)
    with pytest.MonkeyPatch.context() as patch:
        # Not for all: code that blocks the loop until some time is over would never return.
        patch.setattr(loop, "time", monotonic)
        patch.setattr("raft.clock.time", SimpleNamespace(monotonic=monotonic))
        # This one measures how long it has kept the loop from turning.
        patch.setattr("raft.server.applier.host_clock", lambda: real)
        yield
    timer.cancel()
