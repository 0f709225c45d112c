"""A server that the laboratory holds: its time and its network are the laboratory's own.

See ``raft.deterministic.lockstep`` for what goes between the two. It works when it has a turn, and
rests
otherwise; so it can be paused, killed or watched at rest, and a run can be repeated.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Sequence

from raft.core.messages import ServerId
from raft.deterministic.lockstep import Multiplexer, WireItem
from raft.deterministic.loop import ConnectionEnd, DeterministicLoop
from raft.wire.frames import Resting, Turn
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.clock.scheduler import Scheduler


class LockstepServer:
    """One server from its start to its end: what a ``Process`` is to a laboratory."""

    def __init__(self, server: ServerId, port: int, scheduler: Scheduler) -> None:
        self.server = server
        self.address = f"127.0.0.1:{port}"
        self.pid = 0
        self.paused = False
        self.killed = False
        self.up: asyncio.Future[bool] = scheduler.inner_loop.create_future()
        """It has had its first turn; False: it ended in it."""
        self._port = port
        self._scheduler = scheduler
        self._lines = Multiplexer(scheduler.inner_loop, first=2)
        self._heard: list[WireItem] = []
        self._next = 0.0
        self._how: str | None = None
        """How it ended."""
        self._over: asyncio.Future[str] = scheduler.inner_loop.create_future()

    # --- What the pacer asks -----------------------------------------------------------------

    @property
    def works(self) -> bool:
        """It has a turn, or is about to end: time stands until that is over."""
        return False

    @property
    def due(self) -> float:
        """When it wants its next turn."""
        if self.paused or self._how is not None:
            return math.inf
        return 0.0 if self._lines.outbox else self._next

    @property
    def news(self) -> bool:
        """There is something to settle: it said something, or it is gone."""
        return bool(self._heard) or (self._how is not None and not self.works)

    def turn(self, now: float) -> None:
        """Let it work off what has reached it."""
        self._next = math.inf
        said, self._lines.outbox = self._lines.outbox, []
        self._give((*said, Turn(now)))

    def _give(self, said: Sequence[WireItem]) -> None:
        """Hand it what the laboratory says. Its answers go to ``_heard``."""
        raise LookupError("each kind of server has its own way")

    def settle(self) -> None:
        """Let the machine have what the server said, or that it is gone."""
        heard, self._heard = self._heard, []
        for what in heard:
            if isinstance(what, Resting):
                self._next = what.next or math.inf
                if not self.up.done():
                    self.up.set_result(True)
            else:
                self._lines.receive(what)
        if self._how is not None and not self.works and not self._over.done():
            self._lines.disconnect_all()
            if not self.up.done():
                self.up.set_result(False)
            self._over.set_result(self._how)
            self._scheduler.participants.remove(self)
            self._scheduler.inner_loop.listeners.pop(self._port, None)

    # --- What the laboratory asks ------------------------------------------------------------

    async def meet(self, machine: DeterministicLoop, caller: ConnectionEnd) -> ConnectionEnd:
        """Return the server's end of a new connection to it. Raises OSError."""
        return await self._lines.reach(self._port, caller)

    async def begin(self) -> None:
        """Take part from now on. Raises ServerStartError."""
        machine, held = self._scheduler.inner_loop, self._scheduler.participants
        machine.listeners[self._port] = self
        held.append(self)
        held.sort(key=lambda one: one.server)
        if not await self.up:
            raise ServerStartError(self.server, await self.ended())

    async def ended(self) -> str:
        """Wait until it is gone; return how it ended, in words."""
        return await asyncio.shield(self._over)
