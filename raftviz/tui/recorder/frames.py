"""Runs an explorer on a simulated clock, one frame at a time.

The recorder never sleeps, and a busy host records the same frames as an idle one.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

from raftviz.picture.cells.svg import Rows
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.page import replaced_clock
from raftviz.tui.output.screenshot import rows_of
from raftviz.tui.recorder.loop import PageLoop

_T = TypeVar("_T")

MAX_WAIT = 120.0
"""The seconds on the recorder's clock after which a wait counts as endless."""
CLOCK_STEP = 1e-6
"""What each reading adds to the clock, so that a loop that works for a time slice ends."""


class FrameRecorder:
    """Drives the event loop of one explorer. ``interval`` is the seconds between two frames."""

    explorer: Explorer

    def __init__(self, interval: float) -> None:
        self.interval = interval
        self.now = 0.0
        self.loop = PageLoop(wake=lambda: None)
        self._main: asyncio.Task[None] | None = None

    def clock(self) -> float:
        self.now += CLOCK_STEP
        return self.now

    def open(self, explorer: Explorer, size: tuple[int, int]) -> None:
        """Run an explorer without a terminal, until it has arranged its panels."""
        main = self.loop.create_task(explorer.run_async(headless=True, size=size))
        self.follow(main, lambda: explorer)
        self.wait_until(lambda: explorer.panels.arrangement)

    def follow(self, main: asyncio.Task[None], find: Callable[[], Explorer | None]) -> None:
        """Record the explorer that a task of ``loop`` runs, as soon as ``find`` returns it."""
        self._main = main
        self.wait_until(find)
        explorer = find()
        assert explorer is not None
        self.explorer = explorer

    def advance(self, seconds: float | None = None) -> None:
        """Let time pass, by default one frame, and run all that is due. Raises TimeoutError."""
        self.now += self.interval if seconds is None else seconds
        self._run_callbacks()
        if self._main is not None and self._main.done():
            self._main.result()

    def _run_callbacks(self) -> None:
        deadline = self.now + MAX_WAIT
        while self.loop.turn() == 0:
            if self.now >= deadline:
                raise TimeoutError("the explorer does not come to rest")

    def frames(
        self, capture: Callable[[], _T], until: Callable[[], object], interval: float | None = None
    ) -> Iterator[_T]:
        """Yield a capture of each frame until a condition holds. Raises TimeoutError."""
        deadline = self.now + MAX_WAIT
        while not until():
            if self.now >= deadline:
                raise TimeoutError("the scene does not end")
            self.advance(interval)
            yield capture()

    def wait_until(self, holds: Callable[[], object], interval: float | None = None) -> None:
        """Skip frames until a condition holds. Raises TimeoutError."""
        for _ in self.frames(lambda: None, holds, interval):
            pass

    def call(self, action: Callable[[], object]) -> None:
        """Call a function as one of the explorer's handlers, while no time passes."""
        self.loop.call_soon(self.explorer.call_later, action)
        self.advance(0.0)

    def screen(self) -> Rows:
        """Redraw every panel, and return the cells of the screen."""
        panels = self.explorer.panels
        arrangement = panels.arrangement
        self.call(panels.repaint)
        if panels.arrangement != arrangement:
            self.advance()  # Textual moves the widgets at its next update
            self.call(panels.repaint)
        return rows_of(self.explorer)

    def close(self) -> None:
        """End the explorer, the tasks that outlive it, and its loop."""
        if self._main is not None and not self._main.done():
            self.loop.call_soon(self.explorer.exit)
            self.wait_until(self._main.done)
        for task in asyncio.all_tasks(self.loop):
            task.cancel()
        self._run_callbacks()
        self.loop.close()


@contextmanager
def frame_recorder(interval: float) -> Iterator[FrameRecorder]:
    """Yield a recorder, whose clock replaces that of the process meanwhile."""
    recorder = FrameRecorder(interval)
    with replaced_clock(recorder.clock):
        try:
            yield recorder
        finally:
            recorder.close()
