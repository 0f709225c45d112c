"""How often one address may connect: a flood from one machine must not keep the others out."""

from __future__ import annotations

import time
from collections import OrderedDict

BURST, PER_SECOND = 1000, 100
"""Connections that may come in a moment, and that many more with each second."""
MAX_ADDRESSES = 4096
"""Addresses that are remembered; those that came last."""


class ConnectionLimiter:
    """Counts connections by where they come from."""

    def __init__(self) -> None:
        self._left: OrderedDict[str, tuple[float, float]] = OrderedDict()
        """How many each may still make, and when that was counted."""

    def allow(self, address: str) -> bool:
        """Tell whether one more may come from there."""
        now = time.monotonic()
        left, since = self._left.pop(address, (float(BURST), now))
        left = min(left + (now - since) * PER_SECOND, BURST)
        is_allowed = left >= 1
        self._left[address] = left - is_allowed, now
        if len(self._left) > MAX_ADDRESSES:
            self._left.popitem(last=False)
        return is_allowed
