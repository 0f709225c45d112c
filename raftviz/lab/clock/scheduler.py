"""Lets a simulated machine run beside an event loop, with the processes that it holds (design §6).

The machine's time stands still while it, or a process, has anything to do. Then it moves on to
what is due next: not before that is due by the clock on the wall, too, of which people choose how
much faster the machine's runs. Whoever cannot keep up makes time wait, and changes nothing of what
happens.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable, Coroutine
from operator import attrgetter
from typing import Any, Generic, Protocol, TypeVar

from raft.clock import CLOCK_RESOLUTION
from raft.core.messages import ServerId
from raft.deterministic.loop import DeterministicLoop
from raftviz.api.frames import MachineClock

SLICE = 0.010
"""Real seconds of work after which the other loop has its turn."""

_Result = TypeVar("_Result")
_WORKS, _HAS_NEWS = attrgetter("works"), attrgetter("news")


class LockstepParticipant(Protocol):
    """A server that goes by the machine's time."""

    server: ServerId

    @property
    def works(self) -> bool:
        """It has a turn, or is about to end: time stands until that is over."""

    @property
    def due(self) -> float:
        """When it wants its next turn (the machine's time); infinite: not by itself."""

    @property
    def news(self) -> bool:
        """There is something to settle."""

    def turn(self, now: float) -> None:
        """Let it work off what has reached it."""

    def settle(self) -> None:
        """Let the machine have what the process said in its last turn, or that it is gone."""


class SimulatedTask(Generic[_Result]):
    """A coroutine that runs on a machine, as the outer loop knows it."""

    def __init__(self, task: asyncio.Task[_Result], scheduler: Scheduler) -> None:
        self.task = task
        self.over: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when the coroutine has ended, however it did."""
        self._scheduler = scheduler
        task.add_done_callback(self._end)

    def _end(self, task: asyncio.Task[_Result]) -> None:
        if not self.over.done():
            self.over.set_result(None)

    def cancel(self) -> None:
        """Cancel it."""
        self.task.cancel()
        self._scheduler.horizon = math.inf  # to clean up may take time
        self._scheduler.wake()


class SimulatedTaskGroup:
    """A group of tasks on a machine, to which the outer loop may add."""

    def __init__(self, scheduler: Scheduler, tasks: asyncio.TaskGroup) -> None:
        self._scheduler = scheduler
        self._tasks = tasks

    def create_task(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Begin a task now."""
        self._scheduler.catch_up()
        task = self._tasks.create_task(work)
        self._scheduler.wake()
        return task


class Scheduler:
    """Runs a machine in the running event loop, as fast as both can until ``run`` says otherwise.

    Not ``paced`` it stays like that: nobody watches.
    """

    def __init__(self, machine: DeterministicLoop, *, paced: bool = True) -> None:
        self.inner_loop = machine
        self.participants: list[LockstepParticipant] = []
        """In the order in which they are served."""
        self._paced = paced
        self.outer_loop = asyncio.get_running_loop()
        self._handle: asyncio.Handle | None = None
        self.clock = MachineClock(machine.time(), time.monotonic(), math.inf)
        """By what the machine's time follows from the clock on the wall."""
        self.on_clock_change: Callable[[], None] = lambda: None
        """Called when ``clock`` is another: somebody chose a speed, or time had to wait."""
        self.horizon = math.inf
        """The machine's time goes no further than this."""
        self.rounds = 0
        """How often all that was due has been worked off."""
        self._outside: list[tuple[asyncio.Task[Any], asyncio.Future[Any]]] = []
        """What is being done in the outer loop, with those in the machine who wait for it."""
        self._rests = False
        """All is worked off, and time passes until the next thing is due."""
        self._stands = self._closed = False

    def now(self) -> float:
        """Return the machine's time as a person sees it pass: between two moments, too."""
        if self._stands:
            return self.clock.now()
        return max(self.inner_loop.time(), min(self.clock.now(), self._due()))

    @property
    def speed(self) -> float:
        """What ``run`` was last told."""
        return 0.0 if self._stands else self.clock.speed

    def run(self, speed: float) -> None:
        """Let the machine's time run so much faster than real time; infinite: as fast as it can.

        At 0 it stands still. For viewers it goes on then, so that what they show can fade.
        """
        if self._paced:
            now = self.inner_loop.time() if self._stands else self.now()
            self._stands = not speed
            self._set_clock(now, speed or 1.0)
            self.wake()

    def _set_clock(self, now: float, speed: float) -> None:
        self.clock = MachineClock(now, time.monotonic(), speed)
        self.on_clock_change()

    def reset(self, seed: int | None) -> None:
        """Let the machine be as a new one with this seed, at time 0."""
        self.inner_loop.reset(seed)
        self._set_clock(0.0, self.clock.speed)

    def call(self, work: Coroutine[Any, Any, _Result]) -> asyncio.Future[_Result]:
        """Run a coroutine on the machine; return its outcome as a future of the outer loop."""
        outcome: asyncio.Future[_Result] = self.outer_loop.create_future()
        self.catch_up()
        self.inner_loop.create_task(work).add_done_callback(lambda task: _hand_on(task, outcome))
        self.wake()
        return outcome

    def spawn(self, work: Coroutine[Any, Any, _Result]) -> SimulatedTask[_Result]:
        """Begin to run a coroutine on the machine that may be cancelled."""
        self.wake()
        return SimulatedTask(self.inner_loop.create_task(work), self)

    def call_outer(self, work: Coroutine[Any, Any, _Result]) -> asyncio.Future[_Result]:
        """Run a coroutine in the outer loop, while time stands; return its outcome in the machine.

        To be called on the machine.
        """
        outcome: asyncio.Future[_Result] = self.inner_loop.create_future()
        task = self.outer_loop.create_task(work)
        self._outside.append((task, outcome))
        task.add_done_callback(lambda _: self.wake())
        return outcome

    def _come_back(self) -> bool:
        """Let those go on who wait for something outside; False: some of it is not done.

        All at once, when all else is worked off, and in the order in which they began to wait:
        what is done first outside is a matter of chance.
        """
        if not all(task.done() for task, _ in self._outside):
            return False
        back, self._outside = self._outside, []
        for task, outcome in back:
            _hand_on(task, outcome)
        return True

    def catch_up(self) -> None:
        """Move the machine's time to the present, before something comes in from outside.

        Otherwise it would be done at the moment of the last event, which may be long ago.
        """
        if self._rests:
            self.inner_loop.advance_to(min(round(self.now(), 9), self._due()))

    def wake(self) -> None:
        """Look at once whether there is something to do."""
        self._soon(0.0)

    def close(self) -> None:
        """Let the machine stand still for good."""
        self._closed = True
        if self._handle is not None:
            self._handle.cancel()

    def _soon(self, delay: float) -> None:
        if self._handle is not None:
            self._handle.cancel()
        if not self._closed:
            loop = self.outer_loop
            self._handle = loop.call_later(delay, self._go) if delay else loop.call_soon(self._go)

    def _due(self) -> float:
        """Return when the next thing is due; infinite: nothing is."""
        timer = self.inner_loop.next_timer()
        moments = [held.due for held in self.participants]
        return min(moments if timer is None else [timer, *moments], default=math.inf)

    def _go(self) -> None:
        """Do what is due, for a while."""
        end = time.monotonic() + SLICE
        self._rests = False
        while not self._busy():
            due = self._due()
            if due < self.inner_loop.time() + CLOCK_RESOLUTION:  # it belongs to this moment
                self.inner_loop.advance_to(due)
                continue
            if self.inner_loop.wake_idle_waiters():
                continue
            if due > self.horizon or self._stands:
                return
            wait = self.clock.seconds_until(due)
            if due == math.inf or wait > 0 or time.monotonic() > end:
                self._rests = self._paced and (due == math.inf or wait > 0)
                if due < math.inf:
                    self._soon(wait)
                return
            if self.clock.is_lagging(due):
                self._set_clock(due, self.clock.speed)
            self.inner_loop.advance_to(due)

    def _busy(self) -> bool:
        """Do all that is due at this moment.

        True: a server, or something outside, is still at work, and will wake us when it is done.
        """
        while True:
            if any(map(_WORKS, self.participants)):
                return True
            for held in list(filter(_HAS_NEWS, self.participants)):
                held.settle()
            self.inner_loop.run_ready()
            if any(map(_WORKS, self.participants)):
                return True  # a signal is on its way: nobody has a turn before it is there
            if any(map(_HAS_NEWS, self.participants)):
                continue
            now = self.inner_loop.time()
            reached = [held for held in self.participants if held.due < now + CLOCK_RESOLUTION]
            if not reached:
                if not self._outside:
                    self.rounds += 1
                    return False
                if not self._come_back():
                    return True
            for held in reached:
                held.turn(now)


def _hand_on(task: asyncio.Task[_Result], outcome: asyncio.Future[_Result]) -> None:
    if outcome.done():
        return
    if task.cancelled():
        outcome.cancel()
    elif (error := task.exception()) is not None:
        outcome.set_exception(error)
    else:
        outcome.set_result(task.result())
