"""A clock for servers and clients in the test's own process, with real threads and sockets.

Garbage collection or a busy host may stall that process for longer than an election timeout.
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
"""The most seconds that count between two ticks. Any excess is treated as a pause."""

LIBRARY = frozenset({"client", "security", "server", "transport"})
"""The folders whose tests use this clock. A lab shares its clock with other processes."""


@pytest.fixture(autouse=True)
def without_pauses(request: pytest.FixtureRequest) -> None:
    """Give the clock to the tests of the library that run on pytest's event loop."""
    if request.path.parent.name in LIBRARY and inspect.iscoroutinefunction(request.function):
        request.getfixturevalue("steady_clock")


@pytest.fixture
async def steady_clock() -> AsyncIterator[None]:
    """Freeze the clock of the event loop and its servers while the loop is stalled."""
    real, loop = time.monotonic, asyncio.get_running_loop()
    seen = real(), real()  # the real time and ours, as one value: other threads read it

    def monotonic() -> float:
        then, ours = seen
        return ours + min(real() - then, LONGEST_STEP)

    def tick() -> None:
        nonlocal seen, timer
        seen = real(), monotonic()
        # Relative to ``seen``: after a pause here, the clock would never reach a later time.
        timer = loop.call_at(seen[1] + LONGEST_STEP / 2, tick)

    timer: asyncio.Handle = loop.call_soon(tick)
    with pytest.MonkeyPatch.context() as patch:
        # Not patched globally: code that blocks the loop until a deadline would never return.
        patch.setattr(loop, "time", monotonic)
        patch.setattr("raft.clock.time", SimpleNamespace(monotonic=monotonic))
        # The applier measures how long it has blocked the loop, so it needs the real clock.
        patch.setattr("raft.server.applier.host_clock", lambda: real)
        yield
    timer.cancel()
