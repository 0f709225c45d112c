"""Judges conditions where everything happens: no event is missed, and no time is lost."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raft.printable import printable
from raftviz.commands.syntax.reader import MAX_ECHO
from raftviz.commands.targets import CommandRefused
from raftviz.lab.cluster.context import Context
from raftviz.model.conditions.condition import Condition, ConditionError


class Watch:
    """A condition on the cluster, which is judged after every event once this has begun.

    Raises CommandRefused for a text that cannot be judged on this cluster.
    """

    def __init__(self, text: str, context: Context) -> None:
        self._view = context.view
        self._watchers = context.stream.after_event
        self._time = context.time
        self._held = asyncio.Event()
        self._then: Callable[[], None] = lambda: None
        try:
            self._condition = Condition(text)
            self._condition.holds(self._view)
        except ConditionError as error:
            raise CommandRefused(f"{printable(text, MAX_ECHO)}: {error}") from None

    @property
    def holds(self) -> bool:
        """Whether it holds now. What cannot be judged at this moment does not hold."""
        try:
            return self._condition.holds(self._view)
        except ConditionError:
            return False

    @property
    def seen(self) -> str:
        """What it looks at, and what that is now."""
        return self._condition.explain(self._view)

    def begin(self, then: Callable[[], None] = lambda: None) -> None:
        """Judge it after every event; call ``then`` at the first one that makes it hold."""
        self._then = then
        self._watchers.add(self._look)

    def _look(self) -> None:
        if self.holds:
            self._watchers.discard(self._look)
            self._held.set()
            self._then()

    async def end(self, limit: float) -> bool:
        """Wait until it has held; tell whether it has.

        It has not if time stands still, or shows ``limit``, before that.
        """
        ends = (self._held.wait(), self._time.until(limit), self._time.until_frozen())
        waiting = [asyncio.ensure_future(end) for end in ends]
        try:
            await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
        finally:
            self._watchers.discard(self._look)
            for end in waiting:
                end.cancel()
        return self._held.is_set()
