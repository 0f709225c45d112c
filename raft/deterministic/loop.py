"""A machine in an event loop: its clock, its network and its threads are simulated.

Code that is written for ``asyncio`` runs on it as it is: servers, clients, a laboratory. Time
stands still while there is anything to do, and then moves on to the next timer. So an hour takes
as long as what happens in it, a busy machine changes nothing, and the same seed gives the same
run::

    async def main() -> None:
        async with Member(config, store, machine) as raft:    # at "127.0.0.1:7001"
            …

    simulate(main(), seed=7)

Connections are in memory, and only within the loop, unless its ``reach`` leads elsewhere.
"""

from __future__ import annotations

import asyncio
import errno
import heapq
import itertools
import random
import sys
from collections import deque
from collections.abc import Callable, Coroutine
from contextvars import Context, copy_context
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any, Protocol, TypeVar
from weakref import WeakSet

from raft.clock import CLOCK_RESOLUTION, VirtualClock

_T = TypeVar("_T")

HOST = "127.0.0.1"
LAST_TURNS = 3
"""How often tasks are cancelled that begin others, or go on, while the loop ends."""
FIRST_PORT = 7001


async def until_idle(*, last: bool = False) -> None:
    """Wait until nothing more happens at this moment of the machine's time.

    Who is ``last`` also waits for all that the others do then, and goes on alone.
    """
    loop = asyncio.get_running_loop()
    assert isinstance(loop, DeterministicLoop), "other machines never rest"
    await loop.idle_future(last=last)


class DeadlockError(RuntimeError):
    """Everything waits, and no timer is set: nothing will ever happen again."""


def simulate(main: Coroutine[Any, Any, _T], seed: int = 0) -> _T:
    """Run a coroutine on a simulated machine, to its end, and return what it returns."""
    loop = DeterministicLoop(seed)
    try:
        return loop.run_until_complete(main)
    finally:
        loop.shutdown()


@dataclass(eq=False, slots=True)
class _Aside:
    """Some work that a thread would do; several may run at the same time."""

    done: Callable[[], None]
    until: tuple[VirtualClock, float] | None = None
    """When it is over, by which clock; None: at once."""
    alarm: asyncio.TimerHandle | None = None
    then: list[Callable[[], None]] = field(default_factory=list)
    """What it has brought about when it is over."""


class _Timer(asyncio.TimerHandle):
    """Of timers for one moment the oldest is first. Else other timers would have a say in it."""

    __slots__ = ("number",)
    number: int
    _when: float

    def __lt__(self, other: Any) -> bool:
        return (self._when, self.number) < (other._when, other.number)


class DeterministicLoop(asyncio.BaseEventLoop):
    """The event loop whose machine is simulated."""

    def __init__(self, seed: int = 0, process_id: int = 0) -> None:
        super().__init__()
        self.machine = self
        """By this ``raft.clock`` knows that the machine is a simulated one."""
        self.rng = random.Random(seed)  # noqa: S311 - no secrecy
        self._now = 0.0
        self._timers = itertools.count()
        self._tasks: WeakSet[asyncio.Task[Any]] = WeakSet()
        self._working: _Aside | None = None
        """The work of ``run_aside`` that is being done now."""
        self._asides: list[_Aside] = []
        """Work that is done, but whose time is not over."""
        self._resting: list[asyncio.Future[None]] = []
        self._last: list[asyncio.Future[None]] = []
        self.listeners: dict[int, Acceptor] = {}
        """The listeners, by port."""
        self._ports = itertools.count(FIRST_PORT)
        self.process_id = process_id
        # The base class asks these two when there is nothing to do right now.
        self._selector = SimpleNamespace(select=self._rest, close=lambda: None)
        self._clock_resolution = CLOCK_RESOLUTION

    def shutdown(self) -> None:
        """Cancel all that still runs, and close the loop."""
        for _ in range(LAST_TURNS):
            for task in list(self._tasks):
                task.cancel()
            self.run_ready()
        self.close()

    def reset(self, seed: int | None) -> None:
        """Be as a new machine with this seed, at time 0. Nothing may listen any more.

        Whoever waits for a timer still waits as long as before.
        """
        assert not self.listeners, self.listeners
        timers: list[asyncio.TimerHandle] = self._scheduled  # type: ignore[attr-defined]
        for timer in timers:
            timer._when -= self._now  # type: ignore[attr-defined]
        heapq.heapify(timers)
        self._now = 0.0
        self.rng.seed(seed)
        self._ports = itertools.count(FIRST_PORT)

    def create_task(self, coro: Any, **settings: Any) -> asyncio.Task[Any]:
        """Begin a task. ``asyncio.all_tasks`` would look at those of all machines."""
        task: asyncio.Task[Any] = super().create_task(coro, **settings)
        self._tasks.add(task)
        return task

    # --- Time --------------------------------------------------------------------------------

    def time(self) -> float:
        """Return the machine's clock, in seconds. It begins at 0."""
        return self._now

    def call_at(  # type: ignore[override]
        self,
        when: float,
        callback: Callable[..., object],
        *args: Any,
        context: Context | None = None,
    ) -> asyncio.TimerHandle:
        """Call back at a moment, behind all that was set for it before."""
        timer = _Timer(when, callback, args, self, context)
        timer.number, timer._scheduled = next(self._timers), True  # type: ignore[attr-defined]
        heapq.heappush(self._scheduled, timer)  # type: ignore[attr-defined]
        return timer

    def idle_future(self, *, last: bool = False) -> asyncio.Future[None]:
        """Return what is done when there is nothing else to do at this moment."""
        resting = self.create_future()
        (self._last if last else self._resting).append(resting)
        return resting

    def wake_idle_waiters(self) -> bool:
        """Let those go on who wait until nothing else is to do; tell whether there are any."""
        resting, self._resting = self._resting, []
        if not resting and self._last:
            resting.append(self._last.pop(0))
        for each in resting:
            if not each.done():
                each.set_result(None)
        return bool(resting)

    # --- Beside another event loop ------------------------------------------------------------

    def run_ready(self) -> None:
        """Do all that there is to do at this moment, from within another event loop.

        That loop must not be in one of its tasks, but in a callback.
        """
        if not self._ready:  # type: ignore[attr-defined]
            return
        other, hooks = asyncio._get_running_loop(), sys.get_asyncgen_hooks()
        asyncio._set_running_loop(self)
        sys.set_asyncgen_hooks(None, None)  # the other loop has no part in ours
        try:
            while self._ready:  # type: ignore[attr-defined]
                self._run_once()  # type: ignore[attr-defined]
        finally:
            asyncio._set_running_loop(other)
            sys.set_asyncgen_hooks(*hooks)

    def next_timer(self) -> float | None:
        """Return when the next timer is due, None if none is set."""
        timers: list[asyncio.TimerHandle] = self._scheduled  # type: ignore[attr-defined]
        while timers and timers[0].cancelled():
            heapq.heappop(timers)
            self._timer_cancelled_count -= 1  # type: ignore[attr-defined]
        return timers[0].when() if timers else None

    def advance_to(self, moment: float) -> None:
        """Move time on; what is due by then is done when the rest is worked off."""
        self._now = max(self._now, moment)
        self.call_soon(lambda: None)  # so that there is something to do: timers come with it

    def _rest(self, timeout: float | None) -> list[Any]:
        """Move time on to the next timer: there is nothing else to do."""
        if timeout == 0 or self.wake_idle_waiters():
            return []
        if timeout is None:
            raise DeadlockError("everything waits for something else, and no timer is set")
        if timeout:
            timers: list[asyncio.TimerHandle] = self._scheduled  # type: ignore[attr-defined]
            self._now = max(self._now, timers[0].when())
        return []

    def _process_events(self, event_list: list[Any]) -> None:
        """Do nothing: there are no files to watch."""

    def _write_to_self(self) -> None:
        """Do nothing: a loop that never sleeps need not be woken."""

    # --- Threads -----------------------------------------------------------------------------

    def run_in_executor(  # type: ignore[override]
        self, executor: object, func: Callable[..., _T], *args: Any
    ) -> asyncio.Future[_T]:
        """Do at once what a thread would do, and say so in the next turn."""
        future: asyncio.Future[_T] = self.create_future()

        def work() -> None:
            try:
                result = func(*args)
            except Exception as error:
                future.set_exception(error)
            else:
                future.set_result(result)

        self.call_soon(work)
        return future

    def run_in_background(self, work: Callable[[], object], done: Callable[[], None]) -> float:
        """Do what a thread would do, and call ``done`` once the time is over that it ``took``.

        Returns when that is, by the clock by which it takes time; 0: at once.
        """
        self._working = aside = _Aside(done)
        work()
        self._working = None
        self._asides.append(aside)
        self._end_later(aside)
        return 0.0 if aside.until is None else aside.until[1]

    def extend_background(
        self, clock: VirtualClock, seconds: float, then: Callable[[], None]
    ) -> None:
        """Let what runs aside take so long by a clock, beside what it took already."""
        if (aside := self._working) is None:
            then()
            return
        begun = clock.now() if aside.until is None else aside.until[1]
        aside.until = clock, begun + seconds
        aside.then.append(then)

    def reschedule_background(self, *, over: bool = False) -> None:
        """Look again how long what runs aside takes: its clock runs otherwise, or it is over."""
        for aside in self._asides:
            if over:
                aside.until = None
            self._end_later(aside)

    def _end_later(self, aside: _Aside) -> None:
        """Set the timer for the end of some work, again if need be."""
        if aside.alarm is not None:
            aside.alarm.cancel()
        left = 0.0 if aside.until is None else aside.until[0].real_delay(aside.until[1])
        if left is not None:  # else its clock stands still
            aside.alarm = self.call_later(left, self._end, aside)

    def _end(self, aside: _Aside) -> None:
        self._asides.remove(aside)
        for then in aside.then:
            then()
        aside.done()

    # --- The network -------------------------------------------------------------------------

    async def create_server(  # type: ignore[override]
        self,
        factory: Callable[[], asyncio.BaseProtocol],
        host: str | None = None,
        port: int | None = None,
        *,
        start_serving: bool = True,
        **_: Any,
    ) -> Listener:
        """Listen at a port of the machine; 0 becomes a free one. Raises OSError."""
        if port in self.listeners:
            raise OSError(errno.EADDRINUSE, "the address is in use")
        listener = Listener(self.listeners, factory, port or self.new_port())
        if start_serving:
            await listener.start_serving()
        return listener

    async def create_connection(  # type: ignore[override]
        self,
        factory: Callable[[], asyncio.BaseProtocol],
        host: str | None = None,
        port: int | None = None,
        **_: Any,
    ) -> tuple[Transport, asyncio.BaseProtocol]:
        """Connect to a port of the machine. Raises OSError when nobody listens."""
        await asyncio.sleep(0)
        here = Transport(self, self.new_port(), port or 0, copy_context())
        here.peer = await self.reach(port or 0, here)
        made: asyncio.Future[None] = self.create_future()
        here.begin(factory, made)
        await made
        assert here.protocol is not None
        return here, here.protocol

    async def reach(self, port: int, caller: ConnectionEnd) -> ConnectionEnd:
        """Return the other end of a new connection. Raises OSError when nobody listens."""
        return await self.reach_here(port, caller)

    async def reach_here(self, port: int, caller: ConnectionEnd) -> ConnectionEnd:
        """Like ``reach``, but only on this machine; other machines may call this."""
        listener = self.listeners.get(port)
        if listener is None:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "nobody listens")
        return await listener.meet(self, caller)

    def new_port(self) -> int:
        """Return a port that nobody had before."""
        return next(self._ports)


class ConnectionEnd(Protocol):
    """One end of a connection, as the other end knows it."""

    def arrive(self, data: bytes | None) -> None:
        """Take in what the other end sent; None: it has closed."""

    @property
    def unread(self) -> int:
        """How many bytes it has left unread, if it does not read."""


class Acceptor(Protocol):
    """Accepts connections to one port."""

    async def meet(self, machine: DeterministicLoop, caller: ConnectionEnd) -> ConnectionEnd:
        """Return this side's end of a new connection. Raises OSError."""


class Listener:
    """What asyncio calls a Server."""

    def __init__(
        self,
        all_listeners: dict[int, Acceptor],
        factory: Callable[[], asyncio.BaseProtocol],
        port: int,
    ) -> None:
        self.factory = factory
        self.port = port
        self.context = copy_context()
        """Of the process that listens: it takes in what arrives."""
        self.sockets = (SimpleNamespace(getsockname=lambda: (HOST, port)),)
        self._all = all_listeners

    async def start_serving(self) -> None:
        """Take in connections from now on."""
        self._all[self.port] = self

    async def meet(self, machine: DeterministicLoop, caller: ConnectionEnd) -> ConnectionEnd:
        """Return this side's end of a new connection."""
        there = Transport(machine, self.port, 0, self.context)
        there.peer = caller
        there.begin(self.factory)
        return there

    def close(self) -> None:
        """Take in no more connections."""
        if self._all.get(self.port) is self:
            del self._all[self.port]


class Transport(asyncio.Transport):
    """One end of a connection: what is written here is read at the other end."""

    peer: ConnectionEnd
    protocol: asyncio.BaseProtocol | None = None

    def __init__(
        self, loop: DeterministicLoop, port: int, peer_port: int, context: Context
    ) -> None:
        super().__init__({"peername": (HOST, peer_port), "sockname": (HOST, port)})
        self._loop = loop
        self._context = context
        self._inbox: deque[bytes | None] = deque()
        """What was not read yet; None is the end."""
        self._reading = True
        self._closing = self._lost = self._scheduled = False

    def begin(
        self, factory: Callable[[], asyncio.BaseProtocol], made: asyncio.Future[None] | None = None
    ) -> None:
        """Make the protocol of this end, in its process."""

        def make() -> None:
            self.protocol = factory()
            self.protocol.connection_made(self)
            if made is not None and not made.done():
                made.set_result(None)
            self._schedule()

        self._soon(make)

    def _soon(self, callback: Callable[[], object]) -> None:
        # A context can be entered once at a time: each callback has a copy.
        self._loop.call_soon(callback, context=self._context.copy())

    # --- Out ---------------------------------------------------------------------------------

    def write(self, data: bytes | bytearray | memoryview) -> None:
        """Send bytes to the other end."""
        if data and not self._closing:
            self.peer.arrive(bytes(data))

    def writelines(self, list_of_data: Any) -> None:
        """Send bytes to the other end."""
        self.write(b"".join(list_of_data))

    def can_write_eof(self) -> bool:
        """Say no: an end closes whole."""
        return False

    def get_write_buffer_size(self) -> int:
        """Return how many bytes the other end has left unread, if it does not read."""
        return self.peer.unread

    def is_closing(self) -> bool:
        """Tell whether this end is closed."""
        return self._closing

    def close(self) -> None:
        """End the connection; what was written still arrives."""
        if not self._closing:
            self._closing = True
            self.peer.arrive(None)
            self._soon(self._lose)

    def abort(self) -> None:
        """End the connection at once."""
        self.close()

    # --- In ----------------------------------------------------------------------------------

    @property
    def unread(self) -> int:
        """How many bytes this end has left unread, if it does not read."""
        return 0 if self._reading else sum(len(data or b"") for data in self._inbox)

    def pause_reading(self) -> None:
        """Leave unread what arrives."""
        self._reading = False

    def resume_reading(self) -> None:
        """Read again."""
        self._reading = True
        self._schedule()

    def arrive(self, data: bytes | None) -> None:
        """Take in what the other end sent; None: it has closed."""
        if not self._lost:
            self._inbox.append(data)
            self._schedule()

    def _schedule(self) -> None:
        if not self._scheduled and self._inbox and self.protocol is not None:
            self._scheduled = True
            self._soon(self._read)

    def _read(self) -> None:
        self._scheduled = False
        while self._inbox and self._reading and not self._closing:
            data = self._inbox.popleft()
            if data is None:
                self.close()
            elif isinstance(self.protocol, asyncio.BufferedProtocol):
                _fill(self.protocol, data)
            else:
                assert isinstance(self.protocol, asyncio.Protocol)
                self.protocol.data_received(data)

    def _lose(self) -> None:
        if self._lost:
            return
        self._lost = True
        self._inbox.clear()
        if self.protocol is not None:
            self.protocol.connection_lost(None)


def _fill(protocol: asyncio.BufferedProtocol, data: bytes) -> None:
    while data:
        room = memoryview(protocol.get_buffer(len(data)))
        size = min(len(room), len(data))
        room[:size] = data[:size]
        protocol.buffer_updated(size)
        data = data[size:]
