"""What is written to a terminal is the picture, cell by cell, whichever way it was written."""

from __future__ import annotations

from functools import partial
from itertools import count

import pytest
from textual.drivers.headless_driver import HeadlessDriver
from textual.pilot import Pilot

from raft.core.events import Role, RoleChanged, RoleReason
from raft.core.messages import Term
from raftviz.lesson import Lesson, Step
from raftviz.tui.explorer import Explorer
from tests.raftviz.tui import scenes
from tests.raftviz.tui.harness import MIDDLE, NARROW, WIDE, lab_of, promise
from tests.support.grid import Grid


@pytest.fixture
def terminal(monkeypatch: pytest.MonkeyPatch) -> Grid:
    """A terminal on which Textual's driver for tests draws after all."""
    terminal = Grid()
    monkeypatch.setattr(HeadlessDriver, "is_headless", False)
    monkeypatch.setattr(HeadlessDriver, "write", lambda _, data: terminal.write(data))
    return terminal


def assert_whole(terminal: Grid, pilot: Pilot[None]) -> None:
    """Compare the terminal with what Textual draws when it draws everything anew."""
    app, anew = pilot.app, Grid()
    update = app.screen._compositor.render_update(True, app._background_screens)
    anew.write(update.render_segments(app.console))  # type: ignore[union-attr]
    width, height = app.size
    for y in range(height):
        assert terminal.rows[y][:width] == anew.rows[y], f"row {y}"


@pytest.mark.thorough
@pytest.mark.parametrize("size", [WIDE, NARROW])
async def test_every_cell_is_right_whatever_covers_the_panels(
    size: tuple[int, int], terminal: Grid
) -> None:
    now, lab = 0.0, lab_of(scenes.replication(rate=0.1))
    app = Explorer(promise(lab), now=lambda: now)
    async with app.run_test(size=size) as pilot:
        await pilot.pause()

        async def play() -> None:
            """Let the picture move on in all panels, and Textual do its part."""
            nonlocal now
            for role in (Role.CANDIDATE, Role.FOLLOWER):
                now += 0.1
                lab.feed((1, RoleChanged(role, Term(3), RoleReason.ELECTION_TIMEOUT)))
                await pilot.pause()
                app.frame()
            await pilot.pause()
            assert_whole(terminal, pilot)

        await play()
        for keys in ("3", "tab", "up", "colon", "p", "escape", "question_mark", "escape"):
            await pilot.press(keys)
            await play()
        for other in ((20, 6), (100, 30)):
            await pilot.resize_terminal(*other)
            await play()
        app.theme = "raftviz-light"
        await play()


async def test_text_that_was_scrolled_away_hides_nothing(terminal: Grid) -> None:
    lesson = Lesson("long", "Long", 5, 0.1, (Step("Read", "A long paragraph. " * 200),))
    app = Explorer(
        promise(lab_of(scenes.replication(rate=0.1))), lesson, now=partial(next, count(0.0, 0.1))
    )
    async with app.run_test(size=MIDDLE) as pilot:
        for keys in ([], ["down"] * 10, []):
            await pilot.pause()
            app.frame()
            await pilot.press(*keys)
        assert_whole(terminal, pilot)


@pytest.mark.thorough
async def test_a_cell_that_has_not_changed_is_not_written(terminal: Grid) -> None:
    now = 0.0
    app = Explorer(promise(lab_of(scenes.replication(rate=0.1))), now=lambda: now)
    async with app.run_test(size=WIDE) as pilot:
        await pilot.pause()
        app.frame()
        await pilot.pause()
        terminal.rows.clear()
        app.frame()
        await pilot.pause()
        assert terminal.rows == []
        now = 0.07
        app.frame()
        await pilot.pause()
        assert 0 < sum(colours != "" for row in terminal.rows for _, colours in row) < 200
