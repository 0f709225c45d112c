"""Limits the connection rate per address, so that one host cannot lock the others out."""

from __future__ import annotations

import time
from collections import OrderedDict

BURST, PER_SECOND = 1000, 100
"""The capacity and the refill rate of each address's token bucket."""
MAX_ADDRESSES = 4096
"""The most addresses that have a token bucket. The least recently used one is evicted."""


class ConnectionLimiter:
    """A token bucket for each remote address."""

    def __init__(self) -> None:
        self._left: OrderedDict[str, tuple[float, float]] = OrderedDict()
        """The tokens left for each address, and the time at which they were counted."""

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
