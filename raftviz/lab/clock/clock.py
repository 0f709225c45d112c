"""The cluster's time: one clock for the fabric and every server (design §6).

It runs with the clock of the laboratory's machine, or stands still. How fast people see it run is a
matter of the machine: nothing that happens depends on it.

Clients that try again, and connections that are opened anew, go by the machine's clock, so that
they also work between single steps. But from the moment of freezing until the next command the
machine stands still, too: how long somebody looks at a frozen cluster changes nothing of its story.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from raft.clock import VirtualClock, host_time
from raft.wire.frames import SetClock
from raftviz.lab.clock.alarm import Alarm


class ClusterTime:
    """The clock that a person sets. It stands still at 0 until it is first set."""

    def __init__(self, clock: VirtualClock, pace: Callable[[float], object]) -> None:
        self.clock = clock
        self.rate = 0.0
        """How much faster than real time it runs; 0: not at all, infinite: as fast as it can."""
        self.on_set: Callable[[SetClock], None] = lambda setting: None
        """Called with the new setting after each change, to pass it on."""
        self._pace = pace
        self._hurries: set[object] = set()
        """All who want it to run as fast as it can."""
        self._just_frozen = False
        """No command has begun since it was frozen."""
        self._commands = 0
        """How many are under way."""
        self._ran = self.setting
        """How the clock was set when it last ran."""
        self._alarms: dict[Alarm, asyncio.Event] = {}
        self._thawed_rate = 1.0
        self._changed = asyncio.Event()

    @property
    def frozen(self) -> bool:
        """Nothing arrives and no timer fires, even if it is due."""
        return self.clock.rate == 0

    @property
    def setting(self) -> SetClock:
        """The three numbers by which the clock runs."""
        return SetClock(self.clock.virtual, self.clock.monotonic, self.clock.rate)

    def run(self, rate: float) -> None:
        """Let time run on from now at this rate; 0 freezes it."""
        if rate:
            self._thawed_rate = rate
        self._just_frozen = not rate and not self.frozen
        self.rate = rate
        self._set_pace()
        self._set(self.clock.now(), 1.0 if rate else 0.0)

    def _set_pace(self) -> None:
        stands = self._just_frozen and not self._commands
        self._pace(math.inf if self._hurries else 0.0 if stands else self.rate or 1.0)

    def resume_simulation(self) -> None:
        """Let the machine's time run, also if the cluster's has just been frozen."""
        if self._just_frozen:
            self._just_frozen = False
            self._set_pace()

    @contextmanager
    def command_in_flight(self) -> Iterator[None]:
        """Let the machine's time run at least as long as a command is under way."""
        self.resume_simulation()
        self._commands += 1
        try:
            yield
        finally:
            self._commands -= 1
            if self._just_frozen:
                self._set_pace()

    def thaw(self) -> None:
        """Let time run at the rate that it had before it was frozen."""
        self.run(self._thawed_rate)

    @contextmanager
    def full_speed(self) -> Iterator[None]:
        """Let time run as fast as it can for a while, whatever rate people ask for."""
        self._hurries.add(reason := object())
        self._set_pace()
        try:
            yield
        finally:
            self._hurries.discard(reason)
            self._set_pace()

    def slow_down(self) -> bool:
        """Let time run no faster than real time; tell whether it did."""
        was_fast = bool(self._hurries) or self.rate > 1
        self._hurries.clear()
        if self.rate > 1:
            self.run(1.0)
        elif was_fast:
            self._set_pace()
        return was_fast

    def advance(self, virtual: float) -> None:
        """Move frozen time on to a moment; never back."""
        self._set(max(virtual, self.clock.now()), 0.0)

    def _set(self, virtual: float, rate: float) -> None:
        now, ran = host_time(), self._ran
        if rate and virtual == ran.virtual + (now - ran.monotonic):
            virtual, now = ran.virtual, ran.monotonic  # as if nothing had been, to the last bit
        self.clock.set(virtual, now, rate)
        self._ran = self.setting if rate else ran
        for alarm, reached in self._alarms.items():
            alarm.reschedule()
            if self.clock.has_reached(alarm.deadline):
                reached.set()
        self._changed.set()
        self._changed = asyncio.Event()
        self.on_set(self.setting)

    async def until(self, deadline: float) -> None:
        """Wait until a moment of the cluster's time, however that runs meanwhile."""
        if self.clock.has_reached(deadline):
            return
        reached = asyncio.Event()
        alarm = Alarm(self.clock, deadline, reached.set)
        self._alarms[alarm] = reached
        try:
            await reached.wait()
        finally:
            alarm.cancel()
            del self._alarms[alarm]

    async def wait_while_running(self, done: asyncio.Future[Any]) -> bool:
        """Wait for something that needs time to run; False: time stands still before it is done."""
        frozen = asyncio.ensure_future(self.until_frozen())
        try:
            await asyncio.wait({done, frozen}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            frozen.cancel()
        return done.done()

    async def until_running(self) -> None:
        """Wait while time stands still."""
        while self.frozen:
            await self._changed.wait()

    async def until_frozen(self) -> None:
        """Wait until time stands still."""
        while not self.frozen:
            await self._changed.wait()
