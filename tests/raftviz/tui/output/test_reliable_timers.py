"""A stall of the host does not make the screen ignore its size."""

import asyncio
import time
from functools import partial
from itertools import count

import pytest
from textual import _time

from raftviz.tui.explorer import Explorer
from raftviz.tui.manual.pager import ManualPager
from raftviz.tui.output.page import PageDriver, PageTerminal
from raftviz.tui.output.reliable_timers import ReliableTimersApp
from tests.support.deadline import DEADLINE

STALL = 0.010
"""The seconds that each reading of the clock takes, which exceed Textual's delay of a resize."""


async def test_a_resize_during_a_stall_is_applied(monkeypatch):
    readings = count()
    sizes = asyncio.Queue()

    async def resize(pilot):
        await pilot.pause()
        app = pilot.app
        app.screen.screen_layout_refresh_signal.subscribe(
            app, lambda screen: sizes.put_nowait(screen.outer_size)
        )
        monkeypatch.setattr(_time, "get_time", lambda: time.monotonic() + STALL * next(readings))
        terminal.resize(54, 20)
        async with asyncio.timeout(DEADLINE):  # the pilot's own wait would apply the size
            while await sizes.get() != (54, 20):
                pass
        app.exit("applied")

    terminal = PageTerminal(lambda data: None, 54, 28)
    app = ReliableTimersApp(driver_class=partial(PageDriver, terminal))
    assert await app.run_async(auto_pilot=resize) == "applied"


@pytest.mark.parametrize("app", [Explorer, ManualPager])
def test_each_app_has_these_timers(app):
    assert app.set_timer is ReliableTimersApp.set_timer
