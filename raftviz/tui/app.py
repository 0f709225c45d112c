"""Starts the explorer and ends it, with everything that belongs to it."""

from __future__ import annotations

import asyncio
import gc
import os
import signal
import sys
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import TYPE_CHECKING, Any

from raft.printable import printable
from raft.process.signals import end_within, ended_by
from raftviz.api.client import LabClient
from raftviz.api.lab import Lab, Past
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lesson.progress import ProgressStore
from raftviz.model.simulation import SIMULATION_VERSION
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.screenshot import svg_of
from raftviz.tui.state.moment import Moment

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.script.walkthrough import Walkthrough

ENDING = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def run(
    options: LabOptions,
    lesson: Lesson | Walkthrough | None = None,
    start: Callable[[LabOptions], Coroutine[Any, Any, Lab]] = LabClient.spawn,
    *,
    in_class: bool = False,
    first: Trusted[str] | None = None,
) -> int:
    """Show a laboratory on this terminal until the user leaves; return the exit status.

    ``in_class`` shows the lesson to many. ``first``
    is a command that is given at once, ``start`` starts a laboratory. All processes that were
    started are gone on return, however the explorer ended.
    """
    return asyncio.run(
        _explore(
            start(options), lesson, in_class=in_class, first=first, simulation=options.simulation
        )
    )


def attach(socket: Path, *, watching: bool = False) -> int:
    """Show a laboratory that somebody else started, as ``run`` does; it goes on without us."""
    return asyncio.run(_explore(LabClient.attach(socket, watching=watching), None))


def show(lab: Coroutine[Any, Any, Lab]) -> int:
    """Show any laboratory, as ``run`` does."""
    return asyncio.run(_explore(lab, None))


async def _explore(
    start: Coroutine[Any, Any, Lab],
    lesson: Lesson | Walkthrough | None,
    *,
    in_class: bool = False,
    first: Trusted[str] | None = None,
    simulation: int = SIMULATION_VERSION,
) -> int:
    for name in ("COLUMNS", "LINES"):
        # Some shells export the size that their terminal once had, and Textual would believe them.
        os.environ.pop(name, None)
    lab = asyncio.create_task(start)
    # Its process starts before the screen is loaded: both take a while, and at the same time.
    await asyncio.sleep(0)
    gc.disable()  # as in raftviz.__main__
    from raftviz.tui.explorer import Explorer
    from raftviz.tui.output.frame_rate import FrameRate
    from raftviz.tui.output.terminal import Terminal

    gc.freeze()
    gc.enable()
    explorer = Explorer(
        lab,
        lesson,
        progress=ProgressStore(),
        in_class=in_class,
        first=first,
        simulation=simulation,
        pace=FrameRate(),
        leaving=end_within,
        driver=Terminal,
    )
    with ended_by(ENDING, explorer.end):
        try:
            await explorer.run_async()
        finally:
            end_within()
            await _close(lab)
    if explorer.state.ended is not None:
        print(f"the laboratory ended: {printable(explorer.state.ended)}", file=sys.stderr)
    # None: Textual stopped although the user did not leave, as when its input thread crashes.
    return 1 if explorer.return_code is None else explorer.return_code


async def _close(lab: asyncio.Task[Lab]) -> None:
    """Close the laboratory, also one that has not quite started or could not."""
    lab.cancel()
    await asyncio.wait({lab})
    if not lab.cancelled() and lab.exception() is None:
        await lab.result().close()


SIZE = (150, 44)
"""Cells of a picture that nobody has on a terminal."""


async def draw(past: Past, at: float) -> str:
    """Return the picture of a moment as a large terminal would show it.

    ``past`` is what led to it, ``at`` its time by the cluster's clock.
    """
    last = past.events[-1]
    now = last.monotonic_time + at - last.virtual_time
    nobody: asyncio.Future[Lab] = asyncio.get_running_loop().create_future()
    app = Explorer(nobody, now=lambda: now)
    async with app.run_test(size=SIZE) as pilot:
        app.state.live = Moment.after(past.events)
        app.travel.marks += past.marks
        app.panels.arrange(app.size)
        app.frame()
        await pilot.pause()
        return svg_of(app)
