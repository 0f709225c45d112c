"""A clock for servers and clients in the test's own process, with real threads and sockets.

Garbage collection or a busy host may stall that process for longer than an election timeout.
A leader would then step down and a client give up, and both would be right. So this clock counts
the time in which the event loop waits, and hardly any of the time in which it works.
"""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import AsyncIterator
from types import SimpleNamespace
from typing import NamedTuple

import pytest

LONGEST_STEP = 0.010
"""The most seconds that count for one wait of the loop. Any excess is treated as a pause."""

LONGEST_TURN = 0.0001
"""The most seconds that count for the work of one iteration of the loop.

Hundreds of iterations thus fit into a short timeout on any host. It is not zero, because timers
must also fire while a test polls with ``asyncio.sleep(0)``.
"""

LIBRARY = frozenset({"client", "security", "server", "transport"})
"""The folders whose tests use this clock. A lab shares its clock with other processes."""


@pytest.fixture(autouse=True)
def without_pauses(request: pytest.FixtureRequest) -> None:
    """Give the clock to the tests of the library that run on pytest's event loop."""
    if request.path.parent.name in LIBRARY and inspect.iscoroutinefunction(request.function):
        request.getfixturevalue("steady_clock")


class Span(NamedTuple):
    """One wait or one iteration of the loop. All fields are in seconds."""

    real_start: float
    start: float
    limit: float


class SteadyClock:
    """Follows the real clock, but in each span of time only up to that span's limit."""

    def __init__(self) -> None:
        now = time.monotonic()
        self._span = Span(real_start=now, start=now, limit=LONGEST_TURN)

    def monotonic(self) -> float:
        span = self._span  # read once: other threads call this too
        return span.start + min(time.monotonic() - span.real_start, span.limit)

    def begin_span(self, limit: float) -> None:
        self._span = Span(start=self.monotonic(), real_start=time.monotonic(), limit=limit)


@pytest.fixture
async def steady_clock() -> AsyncIterator[None]:
    """Freeze the clock of the event loop and its servers while the loop is busy or stalled."""
    loop, clock = asyncio.get_running_loop(), SteadyClock()
    real_select = loop._selector.select

    def select(timeout: float | None) -> list[object]:
        ready = real_select(0)
        if not ready and timeout != 0:
            step = LONGEST_STEP if timeout is None else min(timeout, LONGEST_STEP)
            clock.begin_span(step)
            ready = real_select(step)
        clock.begin_span(LONGEST_TURN)
        return ready

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(loop._selector, "select", select)
        # Not patched globally: code that blocks the loop until a deadline would never return.
        patch.setattr(loop, "time", clock.monotonic)
        patch.setattr("raft.clock.time", SimpleNamespace(monotonic=clock.monotonic))
        # The applier measures how long it has blocked the loop, so it needs the real clock.
        patch.setattr("raft.server.applier.host_clock", lambda: time.monotonic)
        yield
