"""A timer by the cluster's clock, which may stand still or be moved."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raft.clock import VirtualClock


class Alarm:
    """Calls ``ring`` once when running time reaches ``deadline``."""

    def __init__(self, clock: VirtualClock, deadline: float, ring: Callable[[], object]) -> None:
        self.deadline = deadline
        self._clock = clock
        self._ring = ring
        self._loop = asyncio.get_running_loop()
        self._timer: asyncio.TimerHandle | None = None
        self.reschedule()

    def reschedule(self) -> None:
        """Take note that the clock runs otherwise.

        A timer that is still right stays, and keeps its place among those for the same moment. So
        to freeze time and let it go on changes the order of nothing.
        """
        if (delay := self._clock.real_delay(self.deadline)) is None:
            return
        when = round(self._loop.time() + delay, 9)
        if self._timer is None or self._timer.when() != when:
            self.cancel()
            self._timer = self._loop.call_at(when, self._fire)

    def cancel(self) -> None:
        """Do not ring."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _fire(self) -> None:
        self._timer = None
        if self._clock.rate:
            self._ring()
