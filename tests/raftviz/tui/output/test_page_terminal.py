"""The driver that draws the explorer in the web page's terminal."""

import asyncio
from functools import partial

from textual.app import App
from textual.widgets import Static

from raftviz.tui.output.page import PageDriver, PageTerminal
from tests.support.deadline import DEADLINE

TEXT = "the first row"


class OneRow(App):
    def compose(self):
        yield Static(TEXT)


async def test_a_size_that_is_undone_at_once_still_repaints_the_screen():
    """The page's terminal has scrolled in between, although Textual sees no change."""
    has_drawn = asyncio.Event()

    def draw(data):
        if TEXT in data:
            has_drawn.set()

    async def shrink_and_grow(pilot):
        await asyncio.wait_for(has_drawn.wait(), DEADLINE)
        await pilot.pause()
        has_drawn.clear()
        terminal.resize(54, 20)
        terminal.resize(54, 28)
        async with asyncio.timeout(DEADLINE):
            while not has_drawn.is_set():
                await pilot.pause()
        pilot.app.exit("repainted")

    terminal = PageTerminal(draw, 54, 28)
    app = OneRow(driver_class=partial(PageDriver, terminal))
    assert await app.run_async(auto_pilot=shrink_and_grow) == "repainted"
