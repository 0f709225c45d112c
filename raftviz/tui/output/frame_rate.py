"""Adapts the frame rate to the CPU load, and measures the actual rate of simulated time."""

from __future__ import annotations

import gc
import math
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import count

TICK = 1 / 30
"""The seconds between ticks of the screen's timer. At most one frame is drawn per tick."""
AWAKE = 30
"""The number of idle ticks after which the screen's timer slows."""
DOZE = 0.25
"""The seconds between ticks once the timer has slowed."""
MAX_TICKS = 8
"""The most timer ticks between two frames, which sets the lowest frame rate."""
SLOW_HOP = 1.5
"""The real seconds on a wire beyond which a message moves smoothly at half the frame rate."""
MAX_CPU_USAGE = 0.5
"""The CPU usage, as a fraction of one core, above which the frame rate is lowered."""
IDLE = 0.6
"""The fraction of the limit on CPU usage below which the frame rate is raised."""
WINDOW = 1.0
"""The real seconds over which the CPU usage and the speed of simulated time are measured."""
NEARLY = 0.8
"""The fraction of the requested simulation speed below which the measured speed is displayed."""
FEW_OBJECTS = 700
"""The number of new objects below which a garbage collection is not worth its fixed cost."""
SWEEPS = 9000
"""The number of timer ticks between two full garbage collections: five minutes of animation."""
_MIDDLE_GENERATION = 1
_sweep_numbers = count(1)


def enable_young_collections() -> None:
    """Let Python collect garbage, but leave full collections to ``sweep``.

    Python would start one amid most keys that open a dialog or the past.
    """
    young, middle, _ = gc.get_threshold()
    gc.set_threshold(young, middle, SWEEPS)
    gc.enable()


def sweep() -> None:
    """Collect the young generations of garbage. Call this once per tick.

    Left alone, Python collects in large batches that delay keys. A full collection takes a tenth
    of a second with a busy cluster and finds little, so it runs rarely.
    """
    new_objects, _, _ = gc.get_count()
    if next(_sweep_numbers) % SWEEPS == 0:
        gc.collect()
    elif new_objects >= FEW_OBJECTS:
        gc.collect(_MIDDLE_GENERATION)


@dataclass(slots=True)
class FrameRate:
    """Decides which ticks draw a frame, from the CPU time used in the last second."""

    clock: Callable[[], float] = time.monotonic
    cost: Callable[[], float] = time.process_time
    """Returns the CPU seconds used so far."""
    every: int = 1
    """The current number of timer ticks from one frame to the next; 1 is the full frame rate."""
    busy: float = MAX_CPU_USAGE
    """The limit on CPU usage, as a fraction of one core."""
    _ticks: int = 0
    _since: float = field(init=False)
    """The value of ``clock`` at the start of the current window."""
    _spent: float = field(init=False)
    """The value of ``cost`` at the start of the current window."""

    def __post_init__(self) -> None:
        self._since = self.clock()
        self._spent = self.cost()

    def tick(self, *, covered: bool = False, is_slow: bool = False) -> bool:
        """Count a tick; return whether to draw now.

        A screen that is ``covered`` by a dialog is drawn at the lowest rate. One that ``is_slow``
        to change is drawn at no more than half the full rate.
        """
        now = self.clock()
        if now - self._since >= WINDOW:
            self._adapt(now)
        self._ticks += 1
        shortest = 2 if is_slow else 1
        period = MAX_TICKS if covered else max(self.every, shortest)
        return self._ticks % period == 0

    def _adapt(self, now: float) -> None:
        """Lower or raise the frame rate one step by the CPU usage since the last call.

        ``every`` is the number of ticks per frame, and ``busy`` the limit on usage, in cores.
        """
        spent = self.cost()
        usage = (spent - self._spent) / (now - self._since)
        if usage > self.busy:
            self.every = min(self.every + 1, MAX_TICKS)
        elif usage < IDLE * self.busy:
            self.every = max(self.every - 1, 1)
        self._since = now
        self._spent = spent


@dataclass(slots=True)
class ReachedRate:
    """Measures, once a second, how fast a lab's time runs relative to real time."""

    clock: Callable[[], float] = time.monotonic
    _requested: float = 0.0
    _lab_time: float = 0.0
    """The lab's clock at the start of the current window."""
    _since: float = 0.0
    """The value of ``clock`` at the start of the current window."""
    _reached: float | None = None

    def measure(self, requested: float, lab_time: float) -> float | None:
        """Return the simulated seconds that pass per real second, to two significant digits.

        ``lab_time`` is the lab's current clock. The rate is measured anew once per ``WINDOW``.
        Return None if it is close to the ``requested`` one, or not yet known.
        """
        now = self.clock()
        if requested != self._requested:
            self._requested = requested
            self._reached = None
        elif now - self._since < WINDOW:
            return self._reached
        else:
            reached = (lab_time - self._lab_time) / (now - self._since)
            is_notable = requested == math.inf or 0 <= reached < NEARLY * requested
            self._reached = float(f"{reached:.2g}") if is_notable else None
        self._lab_time = lab_time
        self._since = now
        return self._reached
