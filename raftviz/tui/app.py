"""Entry points that run the explorer on a terminal, and clean up after it."""

from __future__ import annotations

import asyncio
import codecs
import gc
import os
import sys
from collections.abc import Callable, Coroutine
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from raft.printable import printable
from raft.system import terminal
from raft.system.loop import run_loop
from raft.system.signals import EXIT_SIGNALS, end_within, ended_by
from raftviz.api.client import LabClient
from raftviz.api.lab import Lab, Past, RecordsToFile
from raftviz.api.opening import with_opening
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.environment import start_notice
from raftviz.model.simulation import SIMULATION_VERSION
from raftviz.tui.output.drivers import terminal_driver
from raftviz.tui.preloading import preload
from raftviz.viewer.preferences.document import NO_PREFERENCES, Preferences
from raftviz.viewer.preferences.file import SettingsFile

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.lesson.saved_progress import ProgressStore
    from raftviz.script.walkthrough import Walkthrough
    from raftviz.tui.explorer import Explorer
    from raftviz.viewer.screen import ScreenState

_Start = Callable[[], Coroutine[Any, Any, Lab]]


def run(
    options: LabOptions,
    lesson: Lesson | Walkthrough | None = None,
    start: Callable[[LabOptions], Coroutine[Any, Any, Lab]] = LabClient.spawn,
    *,
    start_again: Callable[[LabOptions], Coroutine[Any, Any, Lab]] = LabClient.spawn,
    in_class: bool = False,
    first: Trusted[str] | None = None,
    overrides: Preferences = NO_PREFERENCES,
) -> int:
    """Start a lab with ``start``, show it until the user quits, and return the exit status.

    If that lab ends, the user can have ``start_again`` start another. That one is not recorded,
    because it would overwrite the recording of the failure.

    ``in_class`` presents the lesson as slides. ``first`` is a command to run at startup.
    ``overrides`` replaces saved settings for this session. Every process that was started has
    exited on return, however the explorer ended.
    """
    opening = options
    if lesson is None:
        saved, _ = SettingsFile().load()
        opening = with_opening(options, is_invited=first is None and saved.invitation is not False)
    return run_loop(
        _explore(
            start(opening),
            overrides,
            start_again=partial(start_again, replace(options, record=None)),
            lesson=lesson,
            first=first,
            simulation=options.simulation,
            in_class=in_class,
            starts_time=opening.awaits_frame,
        )
    )


def show(
    lab: Coroutine[Any, Any, Lab],
    *,
    start_again: _Start | None = None,
    overrides: Preferences = NO_PREFERENCES,
) -> int:
    """Show the lab that a coroutine returns, as ``run`` does. An attached lab keeps running."""
    return run_loop(_explore(lab, overrides, start_again=start_again, invite=False))


async def _explore(
    start: Coroutine[Any, Any, Lab],
    overrides: Preferences,
    *,
    start_again: _Start | None,
    lesson: Lesson | Walkthrough | None = None,
    first: Trusted[str] | None = None,
    simulation: int = SIMULATION_VERSION,
    in_class: bool = False,
    invite: bool | None = None,
    starts_time: bool = False,
) -> int:
    """Run an ``Explorer`` with these options on the terminal, and return its exit status."""
    for name in ("COLUMNS", "LINES"):
        # Some shells export a stale terminal size, which Textual would prefer to the real one.
        os.environ.pop(name, None)
    lab = _OwnLab(start)
    # Start the lab's process before importing Textual: both are slow, and this way they overlap.
    await asyncio.sleep(0)
    gc.disable()  # imports create many objects and little garbage
    from raftviz.tui.explorer import Explorer
    from raftviz.tui.output.ascii import use_ascii
    from raftviz.tui.output.frame_rate import FrameRate, enable_young_collections

    driver = terminal_driver()
    gc.freeze()  # later collections skip what has been imported
    enable_young_collections()
    explorer = Explorer(
        lab.starting,
        lesson,
        new_lab=None if start_again is None else partial(lab.replace, start_again),
        open_progress=_open_progress,
        preferences=SettingsFile(),
        is_utf8=codecs.lookup(terminal.encoding()).name == "utf-8",
        pace=FrameRate(),
        before_exit=end_within,
        driver=driver,
        overrides=overrides,
        invite=invite,
        in_class=in_class,
        first=first,
        simulation=simulation,
    )
    explorer.starts_time = starts_time
    explorer.state.display.in_terminal = True
    if terminal.is_classic_console():
        explorer.appearance.default_to_ascii()
    use_ascii(explorer, explorer.appearance.is_ascii)  # before the driver writes anything
    start_notice.erase()
    return await _run_to_end(explorer, lab)


async def _run_to_end(explorer: Explorer, lab: _OwnLab) -> int:
    """Run the explorer until it ends, close its lab, and return the exit status."""
    preloading = asyncio.create_task(preload())
    with ended_by(EXIT_SIGNALS, explorer.end_at_once):
        try:
            await explorer.run_async()
        finally:
            preloading.cancel()
            end_within()
            await lab.close()
    _print_ending(explorer.state)
    if lab.recording_failure:  # the events may have been hidden, and the last write follows them
        print(f"warning: {printable(lab.recording_failure)}", file=sys.stderr)
    # No return code means that Textual stopped by itself, as when its input thread crashes.
    return 1 if explorer.return_code is None else explorer.return_code


def _open_progress() -> ProgressStore:
    """Return the user's progress in the lessons, which are slow to import."""
    from raftviz.lesson.saved_progress import ProgressStore

    return ProgressStore()


class _OwnLab:
    """The lab that this process has started last, and must close."""

    def __init__(self, start: Coroutine[Any, Any, Lab]) -> None:
        self.starting = asyncio.create_task(start)
        self.recording_failure = ""
        """The warning of a closed lab whose recording broke off."""

    async def replace(self, start: _Start) -> Lab:
        """Close the lab, and start another. Raises LabError."""
        await self.close()
        self.starting = asyncio.create_task(start())
        return await self.starting

    async def close(self) -> None:
        """Close the lab, even if it is still starting or failed to start."""
        self.starting.cancel()
        await asyncio.wait({self.starting})
        if not self.starting.cancelled() and self.starting.exception() is None:
            lab = self.starting.result()
            await lab.close()
            if isinstance(lab, RecordsToFile) and lab.recording_failure:
                self.recording_failure = lab.recording_failure


def _print_ending(state: ScreenState) -> None:
    """If the lab ended before the user quit, leave the cause in the terminal."""
    if state.ending.reason is not None:
        print(f"the lab ended: {printable(state.ending.reason)}", file=sys.stderr)
    if state.ending.bug_report is not None:
        print(f"details for a bug report: {state.ending.bug_report}", file=sys.stderr)


SIZE = (150, 44)
"""Columns and rows of a screenshot that is drawn without a terminal."""


async def draw(past: Past, at: float) -> str:
    """Replay the recorded events in ``past``; return an SVG screenshot at simulated time ``at``."""
    from raftviz.tui.explorer import Explorer
    from raftviz.tui.output.screenshot import svg_of
    from raftviz.viewer.moment import Moment

    last = past.events[-1]
    now = last.monotonic_time + at - last.virtual_time
    never: asyncio.Future[Lab] = asyncio.get_running_loop().create_future()
    app = Explorer(never, now=lambda: now)
    async with app.run_test(size=SIZE) as pilot:
        app.state.live = Moment.after(past.events)
        app.travel.marks += past.marks
        app.panels.arrange()
        app.frame()
        await pilot.pause()
        return svg_of(app)
