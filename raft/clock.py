"""Virtual time: an affine function of the machine's monotonic clock (design §6).

All processes of a machine share its monotonic clock, so servers that hold the same three
numbers agree on virtual time without exchanging a message.

The machine itself may be simulated (``raft.deterministic.loop``). Then the event loop provides its
clock, its random numbers and its disks, and the functions here ask the running loop.
"""

from __future__ import annotations

import asyncio
import os
import random
import time
from collections.abc import Callable
from typing import Protocol

CLOCK_RESOLUTION = 0.5e-9
"""Seconds: timers that are due this close to each other are due together."""
MIN_DELAY = 2e-9
"""The shortest wait in real seconds: a shorter one could be lost in rounding, again and again."""


class SimulatedHost(Protocol):
    """What an event loop provides that simulates a whole machine."""

    rng: random.Random
    """The source of all random numbers."""
    process_id: int
    """The id of the simulated process."""

    def time(self) -> float:
        """Return the machine's monotonic clock, in seconds."""

    def run_in_background(self, work: Callable[[], object], done: Callable[[], None]) -> float:
        """Do ``work``, as a thread would, and then call ``done`` in the loop.

        Returns when that will be, by the clock of which ``takes`` was told; 0: at once.
        """

    def extend_background(
        self, clock: VirtualClock, seconds: float, then: Callable[[], None]
    ) -> None:
        """Let the work that runs aside take ``seconds`` longer, by this clock.

        ``then`` is called when it is over; never, if the machine stops before.
        """

    def reschedule_background(self, *, over: bool = False) -> None:
        """Compute again when the work that runs aside ends; ``over``: it ends now."""


def simulated_host() -> SimulatedHost | None:
    """Return the machine that this code runs on if it is a simulated one."""
    found: SimulatedHost | None = getattr(asyncio._get_running_loop(), "machine", None)
    return found


def host_clock() -> Callable[[], float]:
    """Return a function that returns the machine's monotonic clock, in seconds. Faster to call."""
    machine = simulated_host()
    return time.monotonic if machine is None else machine.time


def host_time() -> float:
    """Return the machine's monotonic clock, in seconds."""
    return host_clock()()


def process_id() -> int:
    """Return the id of the process that this code is a part of."""
    machine = simulated_host()
    return os.getpid() if machine is None else machine.process_id


_chance = random.SystemRandom()


def host_rng() -> random.Random:
    """Return the source of random numbers for everything that has no seed of its own."""
    machine = simulated_host()
    return _chance if machine is None else machine.rng


class VirtualClock:
    """``now = virtual + rate · (monotonic clock − monotonic)``, all in seconds.

    Rate 1 is real time, 1/20 slow motion, 0 frozen. Every clock starts at 0 with ``rate``.
    """

    def __init__(self, rate: float = 1.0, monotonic: Callable[[], float] = host_time) -> None:
        self._monotonic = monotonic
        self.virtual = 0.0
        self.monotonic = monotonic()
        self.rate = rate

    def now(self) -> float:
        """Return the virtual time of this moment."""
        if self.rate == 0:
            return self.virtual
        return self.virtual + self.rate * (self._monotonic() - self.monotonic)

    def host_time(self) -> float:
        """Return the monotonic clock by which this one runs."""
        return self._monotonic()

    def bind_to_host(self) -> None:
        """Read the clock of the machine that runs this; do not find out each time which that is."""
        self._monotonic = host_clock()

    def set(self, virtual: float, monotonic: float, rate: float) -> None:
        """Run by these three numbers from here on."""
        self.virtual = virtual
        self.monotonic = monotonic
        self.rate = rate

    def real_delay(self, deadline: float) -> float | None:
        """Return the real seconds until ``deadline``: 0 if it is over, None while time is frozen.

        It leads to a whole nanosecond. So what is due together comes together, by whichever sums
        of floats its time was found, and whenever this is asked.
        """
        if self.rate == 0:
            return None
        left = round(self.monotonic + (deadline - self.virtual) / self.rate, 9) - self._monotonic()
        return left if left > CLOCK_RESOLUTION else 0.0

    def has_reached(self, deadline: float) -> bool:
        """Tell whether ``deadline`` has come, to the nanosecond."""
        return (
            self.real_delay(deadline) == 0
            if self.rate
            else deadline - self.virtual < CLOCK_RESOLUTION
        )
