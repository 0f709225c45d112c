"""Limits the connection rate per address, so that one host cannot lock the others out."""

from __future__ import annotations

import time
from collections import OrderedDict

BURST, PER_SECOND = 1000, 100
"""The rate limit on new connections from one IP address, as a token bucket: the most connections in
a burst, and the sustained connections per second."""
MAX_ADDRESSES = 4096
"""The most IP addresses whose connection rate is tracked. The least recently seen is forgotten."""


class ConnectionLimiter:
    """A rate limiter for new connections, with a token bucket for each remote IP address."""

    def __init__(self) -> None:
        self._left: OrderedDict[str, tuple[float, float]] = OrderedDict()
        """For each IP address, the tokens left in its bucket and the time at which they were
        counted. Each new connection takes one token."""

    def allow(self, address: str) -> bool:
        """Return whether the address may open a connection, and if so consume a token."""
        now = time.monotonic()
        left, since = self._left.pop(address, (float(BURST), now))
        left = min(left + (now - since) * PER_SECOND, BURST)
        is_allowed = left >= 1
        self._left[address] = left - is_allowed, now
        if len(self._left) > MAX_ADDRESSES:
            self._left.popitem(last=False)
        return is_allowed
