"""Runs a lab's deterministic loop and its lockstep servers inside an ordinary event loop.

The deterministic loop is the *inner* loop, and the ordinary one the *outer* loop. Simulated time
does not advance while the inner loop or a server has work. Then it jumps to the next due time, but
no earlier than the chosen speed allows in real time. A slow host or server therefore delays
simulated time and never changes the events.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections import deque
from collections.abc import Callable, Coroutine
from enum import Enum, auto
from operator import attrgetter
from typing import Any, Generic, Protocol, TypeVar

from raft.clock import CLOCK_RESOLUTION
from raft.core.messages import ServerId
from raft.deterministic.loop import DeterministicLoop
from raftviz.api.frames import MachineClock
from raftviz.lab.clock.viewer_loop import ViewerLoop

SLICE = 0.010
"""The real seconds for which the scheduler may run the simulation before it yields to the ordinary
asyncio event loop."""


class Rest(Enum):
    """The speeds at which simulated time stops."""

    AT_REST = auto()
    """The viewers' clock stops too. A scheduler that is not paced ignores this."""
    FROZEN = auto()
    """The viewers' clock runs on, so that their animations and their waits end."""


Speed = float | Rest | Callable[[], tuple[float, float]]
"""Simulated seconds per real second, or a function that chooses them before each wait. It returns
the speed, and the simulated seconds after which it must be asked again."""

_Result = TypeVar("_Result")
_IS_BUSY, _HAS_OUTPUT = attrgetter("is_busy"), attrgetter("has_output")
_DUE: Callable[[LockstepParticipant], float] = attrgetter("due")


class LockstepParticipant(Protocol):
    """The scheduler's interface to a server that has its own event loop.

    The server runs only when the scheduler gives it a turn.
    """

    server: ServerId

    @property
    def is_busy(self) -> bool:
        """Whether the server is in a turn or about to exit. Time does not advance meanwhile."""

    @property
    def due(self) -> float:
        """The simulated time of the server's next turn; infinite if it only waits for input."""

    @property
    def has_output(self) -> bool:
        """Whether the server has output, or an exit, that ``settle`` has yet to deliver."""

    def turn(self, now: float) -> None:
        """Let the server process its input, and the timers that are due at ``now``."""

    def settle(self) -> None:
        """Deliver the output of the server's last turn, or its exit, to the inner loop."""


class SimulatedTask(Generic[_Result]):
    """A handle by which the ordinary event loop awaits or cancels a task of the simulated loop."""

    def __init__(self, task: asyncio.Task[_Result], scheduler: Scheduler) -> None:
        self.task = task
        self.finished: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """A future that is resolved when the task has returned, failed or been cancelled."""
        self.is_cancelled = False
        self._scheduler = scheduler
        task.add_done_callback(self._on_done)

    def _on_done(self, task: asyncio.Task[_Result]) -> None:
        if not self.finished.done():
            self.finished.set_result(None)

    def cancel(self) -> None:
        if not self.is_cancelled:  # a second cancellation would interrupt the cleanup
            self.is_cancelled = True
            self.task.cancel()
        self._scheduler.release()  # the cleanup may need time to advance


class SimulatedTaskGroup:
    """An adapter by which the ordinary event loop adds tasks to a simulated loop's task group."""

    def __init__(self, scheduler: Scheduler, tasks: asyncio.TaskGroup) -> None:
        self._scheduler = scheduler
        self._tasks = tasks

    def create_task(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Start a task at the current simulated time."""
        self._scheduler.catch_up()
        task = self._tasks.create_task(work)
        self._scheduler.wake()
        return task


class Scheduler:
    """The driver that runs a lab's simulated event loop, ``inner_loop``, and its servers.

    It runs at full speed until ``run`` sets another speed. A scheduler that is not ``paced``
    stays at full speed, unless it is ``Rest.FROZEN``.
    """

    def __init__(self, inner_loop: DeterministicLoop, *, paced: bool = True) -> None:
        self.inner_loop = inner_loop
        self.participants: list[LockstepParticipant] = []
        """The servers that this scheduler drives, in the order in which it lets them run."""
        self.is_serial = False
        """Whether the servers that are due together work one after another. Their output is still
        delivered together, so the events are the same."""
        self._awaiting_turn: deque[LockstepParticipant] = deque()
        """The servers that are due, and wait for another one's turn to end."""
        self.is_suspended = False
        """Whether the simulation is suspended, so that no server runs and time does not advance."""
        self._viewer: ViewerLoop | None = None
        self._paced = paced
        self.outer_loop = asyncio.get_running_loop()
        self._handle: asyncio.Handle | None = None
        self.clock = MachineClock(inner_loop.time(), time.monotonic(), math.inf)
        """The current mapping from real time to simulated time, which paces the simulation."""
        self.on_clock_change: Callable[[], None] = lambda: None
        """A callback that is called whenever ``clock`` changes: after a change of speed, after a
        reset, and when the simulation has fallen behind real time."""
        self._horizon = math.inf
        """The simulated time, in seconds, beyond which the scheduler does not advance. ``hold`` and
        ``release`` set it; infinity means no limit."""
        self.rounds = 0
        """The number of times that the scheduler has finished all work that was due. It is used to
        detect a server that never lets time advance."""
        self._outer_calls: list[tuple[asyncio.Task[Any], asyncio.Future[Any]]] = []
        """The tasks that ``call_outer`` has started on the ordinary event loop. Each is paired with
        the future on which the simulated loop awaits its result."""
        self._is_sleeping = False
        """Whether the scheduler is idle and waits, in real time, for the next work to be due."""
        self._slice_end = 0.0
        self._is_stopped = self._is_frozen = self._is_closed = False
        self._choose_speed: Callable[[], tuple[float, float]] | None = None

    @property
    def is_slice_over(self) -> bool:
        """Whether the scheduler has kept the outer loop waiting for ``SLICE``."""
        return time.monotonic() > self._slice_end

    def now(self) -> float:
        """Return the simulated time that viewers see, interpolated between two events."""
        if self._is_stopped:
            return self.clock.now()
        return max(self.inner_loop.time(), min(self.clock.now(), self._due()))

    @property
    def speed(self) -> Speed:
        """The speed of simulated time, in the form that ``run`` takes."""
        if self._is_frozen:
            return Rest.FROZEN
        if self._is_stopped:
            return 0.0 if self.clock.speed else Rest.AT_REST
        return self._choose_speed or self.clock.speed

    def run(self, speed: Speed) -> None:
        """Set the speed of simulated time, as a multiple of real time. Infinity is full speed.

        Speed 0 stops simulated time. The viewers' clock then runs at ×1, so that animations finish.
        """
        self._is_frozen = speed is Rest.FROZEN
        if not self._paced:
            return
        if self._is_frozen:
            speed = 0.0
        if isinstance(speed, Rest):
            self._is_stopped = True
            self._set_clock(self.inner_loop.time(), 0.0)
        else:
            now = self.inner_loop.time() if self._is_stopped else self.now()
            self._choose_speed = speed if callable(speed) else None
            speed = speed()[0] if callable(speed) else speed
            self._is_stopped = not speed
            self._set_clock(now, speed or 1.0)
            self.wake()

    def hold(self) -> None:
        """Finish the work of the current instant, but do not advance time until ``release``."""
        self._horizon = self.inner_loop.time()

    def release(self, until: float = math.inf) -> None:
        """Let simulated time advance, but not beyond ``until``."""
        self._horizon = until
        self.wake()

    def attach(self, viewer: ViewerLoop | None) -> None:
        """Drive a viewer's loop in this scheduler's time from now on. None detaches it."""
        self._viewer = viewer
        if viewer is not None:
            viewer.wake_scheduler = self.wake
            viewer.reset(None)  # its previous lab may have been further ahead

    def _set_clock(self, now: float, speed: float) -> None:
        self.clock = MachineClock(now, time.monotonic(), speed)
        self.on_clock_change()

    def reset(self, seed: int | None) -> None:
        """Reset the inner loop to time 0 with this seed."""
        self.inner_loop.reset(seed)
        if self._viewer is not None:
            self._viewer.reset(None)
        self._set_clock(0.0, self.clock.speed)

    def call(self, work: Coroutine[Any, Any, _Result]) -> asyncio.Future[_Result]:
        """Run a coroutine on the inner loop. Return a future of the caller's loop."""
        outcome: asyncio.Future[_Result] = asyncio.get_running_loop().create_future()
        self.catch_up()
        task = self.inner_loop.create_task(work)
        task.add_done_callback(lambda task: _copy_outcome(task, outcome))
        self.wake()
        return outcome

    def spawn(self, work: Coroutine[Any, Any, _Result]) -> SimulatedTask[_Result]:
        """Start a coroutine on the inner loop, as a task that the outer loop can cancel."""
        self.wake()
        return SimulatedTask(self.inner_loop.create_task(work), self)

    def call_outer(self, work: Coroutine[Any, Any, _Result]) -> asyncio.Future[_Result]:
        """Run a coroutine on the outer loop. Return a future of the inner loop.

        Simulated time does not advance until the coroutine has finished.
        """
        outcome: asyncio.Future[_Result] = self.inner_loop.create_future()
        # Not create_task: Textual makes that eager, which would start the work on the inner loop.
        task = asyncio.Task(work, loop=self.outer_loop)
        self._outer_calls.append((task, outcome))
        task.add_done_callback(lambda _: self.wake())
        return outcome

    def _finish_outer_calls(self) -> bool:
        """Resume the tasks that wait for the outer loop. Return False if any call is unfinished.

        They resume together and in the order of their calls, because the order in which the outer
        loop finishes them is not deterministic.
        """
        if not all(task.done() for task, _ in self._outer_calls):
            return False
        finished, self._outer_calls = self._outer_calls, []
        for task, outcome in finished:
            _copy_outcome(task, outcome)
        return True

    def catch_up(self) -> None:
        """Advance the inner loop to ``now()``. Call this before passing it external input.

        Otherwise the input would arrive at the time of the last event, which may be long ago.
        """
        if self._is_sleeping:
            self.inner_loop.advance_to(min(round(self.now(), 9), self._due()))

    def wake(self) -> None:
        """Check for work in the next iteration of the outer loop."""
        self._schedule(0.0)

    def close(self) -> None:
        """Stop driving the inner loop, permanently."""
        self._is_closed = True
        if self._handle is not None:
            self._handle.cancel()

    def _schedule(self, delay: float) -> None:
        if self._handle is not None:
            self._handle.cancel()
        if not self._is_closed:
            loop, run = self.outer_loop, self._run_slice
            self._handle = loop.call_later(delay, run) if delay else loop.call_soon(run)

    def _due(self) -> float:
        """Return the simulated time of the next timer or turn; infinite if there is none."""
        return min([self._loops_due(), *map(_DUE, self.participants)])

    def _loops_due(self) -> float:
        """Return when the inner loop or the viewer's next has work; infinite if neither has."""
        timer = self.inner_loop.next_timer()
        viewer = math.inf if self._viewer is None else self._viewer.due
        return viewer if timer is None else min(timer, viewer)

    def _run_slice(self) -> None:
        """Run due work and advance simulated time, for at most about ``SLICE`` real seconds."""
        self._slice_end = time.monotonic() + SLICE
        self._is_sleeping = False
        while self._run_instant():
            due = self._due()
            if due < self.inner_loop.time() + CLOCK_RESOLUTION:  # part of the current instant
                self.inner_loop.advance_to(due)
                continue
            if self.inner_loop.wake_idle_waiters():
                continue
            if self._is_frozen:
                self._skip_viewers_wait()
                return
            if due > self._horizon or self._is_stopped:
                return
            if self._choose_speed is not None:
                due = min(due, self._adjust_speed(*self._choose_speed()))
            wait = self.clock.seconds_until(due)
            if due == math.inf or wait > 0 or self.is_slice_over:
                self._is_sleeping = self._paced and (due == math.inf or wait > 0)
                if due < math.inf:
                    self._schedule(wait)
                return
            if self.clock.is_lagging(due):
                self._set_clock(due, self.clock.speed)
            self.inner_loop.advance_to(due)
            if self.clock.speed == math.inf and self._choose_speed is None:
                self._run_quiet_turns()

    def _skip_viewers_wait(self) -> None:
        """End the next wait of a viewer that runs in simulated time, which is frozen."""
        is_held = self._horizon < math.inf
        if self._viewer and not is_held and self._viewer.skip_wait(self.inner_loop.time()):
            self.wake()

    def _run_quiet_turns(self) -> None:
        """Go from turn to turn until one has an effect, other work is due, or the slice is over.

        Most turns of a program that polls change nothing but its own ``due``. So the scheduler need
        not examine the other servers and the loops again.
        """
        loop = self.inner_loop
        limit = min(self._loops_due(), self._horizon) - CLOCK_RESOLUTION
        if self.is_serial or loop.time() >= limit or not loop.is_idle:
            return
        dues = {participant: participant.due for participant in self.participants}
        while not self.is_slice_over:
            next_turn = min(dues.values(), default=math.inf)
            if next_turn >= limit:
                return
            loop.advance_to(next_turn)
            now = loop.time()
            has_effect = False
            for participant, due in dues.items():
                if due < now + CLOCK_RESOLUTION:
                    participant.turn(now)
                    dues[participant] = participant.due
                    has_effect = has_effect or participant.has_output or participant.is_busy
            if has_effect or not loop.is_idle:
                return

    def _adjust_speed(self, speed: float, lasts: float) -> float:
        """Continue at a chosen speed, and return the simulated time at which the choice expires.

        A new speed counts from the present instant, not from ``now()``. Otherwise the real time
        that the instant took would pass at the old speed, and could swallow a slow message.
        """
        if speed != self.clock.speed:
            self._set_clock(self.inner_loop.time(), speed)
        return self.inner_loop.time() + lasts

    def _run_instant(self) -> bool:
        """Run all work that is due at the current instant.

        Return False if some of it must wait for a server, an outer call, or the end of a
        suspension. Each of these calls ``wake``.
        """
        while True:
            if any(map(_IS_BUSY, self.participants)):
                return False
            if self._awaiting_turn:
                self._give_awaited_turn()
                continue
            if self._deliver_output():
                continue  # a signal may now be in flight, and must arrive before the next turn
            now = self.inner_loop.time()
            if self._viewer is not None and self._viewer.due < now + CLOCK_RESOLUTION:
                self._viewer.follow(now)
                continue
            if self.is_suspended:
                return False
            due = [member for member in self.participants if member.due < now + CLOCK_RESOLUTION]
            if not due:
                if not self._outer_calls:
                    self.rounds += 1
                    return True
                if not self._finish_outer_calls():
                    return False
            if self.is_serial:
                self._awaiting_turn.extend(due)
                continue
            for participant in due:
                participant.turn(now)

    def _give_awaited_turn(self) -> None:
        """Let the next waiting server work, unless another program has stopped or killed it."""
        participant = self._awaiting_turn.popleft()
        now = self.inner_loop.time()
        if participant.due < now + CLOCK_RESOLUTION:
            participant.turn(now)

    def _deliver_output(self) -> bool:
        """Run the inner loop on the servers' output. Return whether there was any work."""
        finished = list(filter(_HAS_OUTPUT, self.participants))
        for participant in finished:
            participant.settle()
        has_work = bool(finished) or not self.inner_loop.is_idle
        self.inner_loop.run_ready()
        return has_work


def _copy_outcome(task: asyncio.Task[_Result], outcome: asyncio.Future[_Result]) -> None:
    if outcome.done():
        return
    if task.cancelled():
        outcome.cancel()
    elif (error := task.exception()) is not None:
        outcome.set_exception(error)
    else:
        outcome.set_result(task.result())
