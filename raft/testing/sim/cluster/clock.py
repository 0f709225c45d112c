"""A simulated server's clock, which can run fast, run slow or stop."""

from __future__ import annotations

import math


class LocalClock:
    """A simulated server's own clock, which converts between simulation time and local time."""

    __slots__ = ("_local", "_rate", "_since")

    def __init__(self) -> None:
        self._since = self._local = 0.0
        self._rate = 1.0

    def at(self, now: float) -> float:
        """Return the local time at simulation time ``now``."""
        return self._local + (now - self._since) * self._rate

    def when(self, local: float) -> float:
        """Return the simulation time at which the clock shows ``local``; infinity if frozen."""
        if not self._rate:
            return math.inf
        return self._since + (local - self._local) / self._rate

    def set_rate(self, rate: float, now: float) -> None:
        """Run the clock at ``rate`` times simulation speed from ``now`` on, without a jump."""
        self._local, self._since, self._rate = self.at(now), now, rate

    def jump(self, by: float, now: float) -> None:
        """Advance the clock by ``by`` seconds. It is monotonic, so a negative jump is ignored."""
        self._local, self._since = self.at(now) + max(0.0, by), now
