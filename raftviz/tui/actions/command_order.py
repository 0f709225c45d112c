"""Keeps the user's commands in order, although the screen executes some in several steps."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from raftviz.api.lab import Answer, Lab
from raftviz.commands.language import CommandText
from raftviz.commands.syntax.reader import CommandError
from raftviz.viewer.time_travel import TimeTravel


class CommandOrder:
    """The queue of commands. ``perform`` sends one to the lab, and shows its answer."""

    def __init__(
        self, travel: TimeTravel, perform: Callable[[CommandText], Awaitable[Answer]]
    ) -> None:
        self.turn = asyncio.Lock()
        """Held by ``undo`` and ``faults off`` from their first step to their last."""
        self._travel = travel
        self._perform = perform
        self._unanswered: set[asyncio.Event] = set()
        """For each change of the faults in flight, an event that its answer sets."""
        self._latest_change: tuple[Lab | None, Answer] | None = None

    async def wait_for_turn(self) -> None:
        """Wait for earlier commands with several steps. A lab that forks would refuse this one."""
        async with self.turn:
            return

    async def send(self, line: CommandText) -> Answer:
        """Send a command whose turn has come."""
        if isinstance(line.parsed, CommandError) or not line.parsed.traits.concerns_faults:
            return await self._perform(line)
        lab = self._travel.lab
        answered = asyncio.Event()
        self._unanswered.add(answered)
        try:
            answer = await self._perform(line)
        finally:
            self._unanswered.remove(answered)
            answered.set()
        if answer.ok:
            self._latest_change = lab, answer
        return answer

    async def wait_for_faults(self) -> None:
        """Wait until the screen shows the faults that the commands sent so far have left."""
        for answered in list(self._unanswered):
            await answered.wait()
        if self._latest_change is not None:
            lab, answer = self._latest_change
            if lab is self._travel.lab:
                await self._travel.wait_for_events(answer)
