"""How often to draw, and how fast time really runs: as well as the machine can."""

from __future__ import annotations

import gc
import math
import time
from collections.abc import Callable
from dataclasses import dataclass, field

TICK = 1 / 30
"""Seconds between two moments at which a picture may be drawn."""
AWAKE, DOZE = 30, 0.25
"""After this many ticks in which nothing happened, ticks are this many seconds apart."""
SLOWEST = 8
"""Ticks from one picture to the next, at most."""
BUSY = 0.5
"""The share of one core above which to draw less often ..."""
IDLE = 0.6
"""... and the part of that share below which to draw more often."""
WINDOW = 1.0
NEARLY = 0.8
"""Of the rate that was asked for: what is reached is told when it is less."""
SWEEPS = 9000
"""Looks at new objects before one at all of them: five minutes of a picture that moves."""


def sweep() -> None:
    """Look for garbage among the objects that are new since the last tick.

    Python would wait until there are many, and keys would wait for it. To look at all objects takes
    a tenth of a second in a busy cluster, and hardly finds any: that is done seldom.
    """
    gc.collect(2 if gc.get_count()[2] >= SWEEPS else 1)


@dataclass(slots=True)
class FrameRate:
    """Decides which ticks bring a picture, by what this process cost in the last second."""

    clock: Callable[[], float] = time.monotonic
    cost: Callable[[], float] = time.process_time
    every: int = 1
    """Ticks from one picture to the next."""
    busy: float = BUSY
    _ticks: int = 0
    _since: float = field(init=False)
    _spent: float = field(init=False)

    def __post_init__(self) -> None:
        self._since, self._spent = self.clock(), self.cost()

    def tick(self, *, covered: bool = False) -> bool:
        """Count a tick; return whether to draw now.

        A picture that is ``covered`` moves as seldom as it may: all eyes are on what lies over it.
        """
        now = self.clock()
        if now - self._since >= WINDOW:
            spent = self.cost()
            share = (spent - self._spent) / (now - self._since)
            if share > self.busy:
                self.every = min(self.every + 1, SLOWEST)
            elif share < IDLE * self.busy:
                self.every = max(self.every - 1, 1)
            self._since, self._spent = now, spent
        self._ticks += 1
        return self._ticks % (SLOWEST if covered else self.every) == 0


@dataclass(slots=True)
class ReachedRate:
    """How much faster than real time a laboratory's time has run, measured once a second."""

    clock: Callable[[], float] = time.monotonic
    _asked: float = 0.0
    _machine: float = 0.0
    _since: float = 0.0
    _reached: float | None = None

    def measure(self, asked: float, machine: float) -> float | None:
        """Return it, to two digits, for a machine whose clock shows this.

        None if it is about what was ``asked`` for, or not known yet.
        """
        now = self.clock()
        if asked != self._asked:
            self._asked, self._reached = asked, None
        elif now - self._since < WINDOW:
            return self._reached
        else:
            reached = (machine - self._machine) / (now - self._since)
            is_worth_telling = asked == math.inf or 0 <= reached < NEARLY * asked
            self._reached = float(f"{reached:.2g}") if is_worth_telling else None
        self._machine, self._since = machine, now
        return self._reached
