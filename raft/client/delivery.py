"""Wakes the callers of a large batch a few at a time.

Each answer allocates a callback, which is freed once its caller has run. A thousand of them at once
would start the garbage collector, which then visits the objects of all requests in flight.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Sequence

from raft.client.queue import MAX_BATCH, Waiter

AT_ONCE = 128
"""The number of callers that are woken in one iteration of the event loop."""


class Delivery:
    """The answers that have arrived, and whose callers are about to get them, in order."""

    def __init__(self) -> None:
        self._waiters: deque[Waiter] = deque()
        self._answers: deque[bytes] = deque()

    def __bool__(self) -> bool:
        """Return whether any caller is still to be woken."""
        return bool(self._waiters)

    def add(self, waiters: Sequence[Waiter], answers: Sequence[bytes]) -> None:
        """Give each waiter its answer, after all earlier ones. A usual batch is not divided."""
        was_idle = not self._waiters
        self._waiters += waiters
        self._answers += answers
        if was_idle:
            self._wake(len(waiters) if len(waiters) <= MAX_BATCH else AT_ONCE)

    def _wake(self, count: int) -> None:
        waiters, answers = self._waiters, self._answers
        for _ in range(min(count, len(waiters))):
            future, answer = waiters.popleft().answer, answers.popleft()
            if not future.done():
                future.set_result(answer)
        if waiters:
            asyncio.get_running_loop().call_soon(self._wake, AT_ONCE)
