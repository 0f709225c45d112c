"""Everything that keys do can be done with the mouse alone."""

from __future__ import annotations

import pytest
from textual.pilot import Pilot

from raft.core.messages import ServerId
from raftviz.model.events import LinkChanged, ServerPaused
from raftviz.picture.cells.wires.routes import wiring
from raftviz.tui.explorer import Explorer
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import clock, frozen, replication
from tests.support.fake_lab import FakeLab


async def click(pilot: Pilot[None], text: str, *, shift: int = 0, panel: str = "") -> None:
    """Click the first occurrence of ``text`` on the screen, or in the panel with that id."""
    region = (pilot.app.query_one(f"#{panel}") if panel else pilot.app.screen).region
    screen = text_of(pilot)
    lines = [line[region.x : region.right] for line in screen.splitlines()]
    rows = [y for y in region.line_range if text in lines[y]]
    assert rows, f"{text!r} is not shown:\n{screen}"
    assert await pilot.click(offset=(region.x + lines[rows[0]].index(text) + shift, rows[0]))
    await show(pilot)


def seats_of(pilot):
    return pilot.app.panels.cluster._seating()


async def click_in_cluster(pilot, cell):
    await pilot.click(offset=pilot.app.panels.cluster.content_region.offset + tuple(cell))
    await show(pilot)


async def click_card(pilot, server):
    await click_in_cluster(pilot, map(int, seats_of(pilot).cards[server].center))


@pytest.mark.thorough
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_a_click_on_a_card_or_a_log_selects_its_server(size) -> None:
    async with explorer(lab_of(replication()), size) as pilot:
        await click_card(pilot, 4)
        assert pilot.app.state.selection.chosen == 4
        await pilot.press("escape")
        await click(pilot, "S5", shift=9, panel="logs")
        assert pilot.app.state.selection.chosen == 5
        await pilot.press("escape", "z")
        await show(pilot)
        await click(pilot, "S3", panel="logs")
        assert pilot.app.state.selection.chosen == 3


@pytest.mark.thorough
async def test_the_footer_is_made_of_buttons() -> None:
    buttons = {
        "k kill": "kill 2",
        "r restart": "restart 2",
        "p pause": "pause 2",
        "Space freeze": "freeze",
        "- slower": "rate 1/50",
        "+ faster": "rate 1/10",
    }
    lab = lab_of(replication())
    async with explorer(lab, (240, 14)) as pilot:  # room for all of them
        for text in buttons:
            await click(pilot, text, shift=2, panel="keys")
    assert lab.commands == list(buttons.values())


@pytest.mark.thorough
async def test_buttons_that_are_the_screens_own() -> None:
    async with explorer(lab_of(replication()), (180, 48)) as pilot:
        await click(pilot, "1-9 select")
        assert pilot.app.state.selection.chosen == 3
        await click(pilot, "? help")
        assert len(pilot.app.screen_stack) == 2
        await pilot.click(offset=(1, 1))
        await click(pilot, ": command")
        await pilot.press("q")
        await show(pilot)
        assert ": q" in text_of(pilot)


async def test_a_link_is_cut_with_two_clicks() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await click(pilot, "x cut")
        await click_card(pilot, 4)
    assert lab.commands == ["cut 2 4"]


@pytest.mark.thorough
async def test_a_click_on_a_wire_offers_to_cut_its_link_or_to_heal_it() -> None:
    lab = lab_of(replication())
    lab.feed(LinkChanged(ServerId(4), ServerId(3), True, 0.010))
    async with explorer(lab) as pilot:
        for link in ((4, 3), (2, 5)):  # the second carries a message
            await click_in_cluster(pilot, wiring(seats_of(pilot)).route(*link).cells[1])
            await pilot.press("down", "enter")
    assert lab.commands == ["heal 3 4", "cut 2 5"]


@pytest.mark.thorough
async def test_a_click_on_a_message_shows_its_fields() -> None:
    lab = lab_of(frozen())
    async with explorer(lab) as pilot:
        lab.feed(clock(0.000001))
        await show(pilot)
        await click(pilot, "RequestVote", panel="cluster")
        await show(pilot)
        assert "candidateId   S3" in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("button", "verb"),
    [
        ("Enter delivers", "deliver"),
        ("d drops", "drop"),
        ("c copies", "duplicate"),
        ("h holds", "hold"),
    ],
)
async def test_a_message_in_frozen_time_is_picked_and_dealt_with_by_clicks(
    button: str, verb: str
) -> None:
    lab = lab_of(frozen())
    async with explorer(lab) as pilot:
        await click(pilot, "RequestVote", panel="cluster")
        await click(pilot, button)
        await show(pilot)
        (command,) = lab.commands
        number = int(command.removeprefix(f"{verb} #"))
        assert isinstance(pilot.app, Explorer)
        message = pilot.app.state.view.flights[number].message
        assert message.src == 3, "the message that is due next is from S2"


@pytest.mark.thorough
async def test_the_wheel_scrolls_what_is_under_it() -> None:
    lab: FakeLab = lab_of(replication())
    lab.feed(*(ServerPaused(ServerId(1 + n % 5)) for n in range(60)))
    async with explorer(lab, (120, 30)) as pilot:
        app = pilot.app
        assert isinstance(app, Explorer)
        app.panels.feed.on_mouse_scroll_up()
        await show(pilot)
        assert "▼ 3 newer" in text_of(pilot)
        await pilot.resize_terminal(80, 24)  # so that some entries are out of view
        await show(pilot)
        assert "►" not in app.panels.logs.render_line(0).text
        app.panels.logs.on_mouse_scroll_up()
        await show(pilot)
        assert "►" in app.panels.logs.render_line(0).text
