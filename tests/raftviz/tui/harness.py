"""Runs an explorer against a fake lab, with a stopped clock."""

from __future__ import annotations

from collections.abc import AsyncIterator, Hashable, Iterable
from contextlib import asynccontextmanager
from operator import attrgetter

from textual.pilot import Pilot

from raftviz.api.lab import Lab
from raftviz.lesson import Lesson
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.script.walkthrough import Walkthrough
from raftviz.tui.explorer import Explorer
from raftviz.viewer.redraw import watched_fields
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.scenes import Moment
from tests.support.fake_lab import FakeLab

WIDE, MIDDLE, NARROW, TINY = (160, 48), (100, 30), (80, 24), (60, 24)


def lab_of(moments: Iterable[Moment]) -> FakeLab:
    """A fake lab that has emitted these events."""
    lab = FakeLab()
    for at, told in moments:
        lab.feed(told, at=at)
    return lab


async def promise(lab: Lab) -> Lab:
    return lab


@asynccontextmanager
async def explorer(
    lab: FakeLab,
    size: tuple[int, int] = WIDE,
    lesson: Lesson | Walkthrough | None = None,
    progress: ProgressStore | None = None,
    *,
    in_class: bool = False,
) -> AsyncIterator[Pilot[None]]:
    """Run an explorer whose frames come only from the test; the machine's clock stands at 0."""
    app = Explorer(
        promise(lab), lesson, open_progress=lambda: progress, in_class=in_class, now=lambda: 0.0
    )
    async with app.run_test(size=size) as pilot:
        await show(pilot)
        yield pilot
        if app.is_running:
            text_of(pilot)  # whatever a test has done, it can be drawn
            check_changes_are_noticed(app.state)


def check_changes_are_noticed(state: ScreenState) -> None:
    """Fail if a field holds a value that can change in place, which would draw nothing."""
    for path in watched_fields(ScreenState):
        value = attrgetter(path)(state)
        assert isinstance(value, Hashable), f"state.{path} must be immutable, such as a frozenset"


async def show(pilot: Pilot[None]) -> None:
    """Draw all events that the lab has emitted so far."""
    await pilot.pause()
    app = pilot.app
    assert isinstance(app, Explorer)
    app.frame()
    await pilot.pause()


def text_of(pilot: Pilot[None]) -> str:
    """Return the screen as plain text."""
    screen = pilot.app.screen
    lines = screen._compositor.render_strips(screen.size)
    return "\n".join(strip.text for strip in lines)
