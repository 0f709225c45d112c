"""A second click does no harm, whatever the first has put under the pointer."""

import pytest
from textual import _time
from textual.app import App
from textual.geometry import Offset

from raftviz.model.events import ServerExited
from raftviz.picture.cells.wires.routes import wiring
from raftviz.tui.output.click_times import TerminalParser
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.output.test_ordered_input import burst
from tests.raftviz.tui.scenes import frozen
from tests.raftviz.tui.test_gestures import quiet_lab
from tests.raftviz.tui.test_mouse import seats_of
from tests.raftviz.tui.test_new_lab import until

SLOW, DOUBLE = 0.0, float("inf")
"""The seconds within which two clicks count as a double click."""


async def click_at(pilot, point, pace=SLOW):
    """Click as a terminal reports it. The pilot's own clicks bypass the app."""
    pilot.app.CLICK_CHAIN_TIME_THRESHOLD = pace
    place = f"{point.x + 1};{point.y + 1}"
    burst(pilot.app, f"\x1b[<0;{place}M\x1b[<0;{place}m")
    await pilot.pause()
    await until(pilot, lambda: not pilot.app._inputs)
    await show(pilot)


def place_of(pilot, text):
    lines = enumerate(text_of(pilot).splitlines())
    return next(Offset(line.index(text), y) for y, line in lines if text in line)


def on_screen(pilot, cell):
    return pilot.app.panels.cluster.content_region.offset + tuple(map(int, cell))


def has_dialog(pilot):
    return len(pilot.app.screen_stack) > 1


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("size", "pace"), [(NARROW, SLOW), (NARROW, DOUBLE), ((90, 13), SLOW)])
async def test_a_menu_leaves_its_card_visible_and_a_second_click_closes_it(size, pace):
    lab = quiet_lab()
    async with explorer(lab, size) as pilot:
        for server, card in seats_of(pilot).cards.items():
            point = on_screen(pilot, card.center)
            await click_at(pilot, point, pace)
            place = card.translate(on_screen(pilot, (0, 0)))
            assert not pilot.app.screen.areas["dialog"].overlaps(place)
            assert f"kill {server}" in text_of(pilot)
            await click_at(pilot, point, pace)
            assert not has_dialog(pilot)
    assert lab.commands == []


@pytest.mark.thorough
async def test_a_menu_beside_its_card_can_be_used():
    lab = quiet_lab()
    async with explorer(lab, NARROW) as pilot:
        await click_at(pilot, on_screen(pilot, seats_of(pilot).cards[5].center))
        await click_at(pilot, place_of(pilot, "pause 5"))
    assert lab.commands == ["pause 5"]


@pytest.mark.thorough
async def test_a_second_click_closes_the_menu_of_a_link_a_message_or_a_client():
    lab = lab_of(frozen())
    async with explorer(lab, NARROW) as pilot:
        wire = on_screen(pilot, wiring(seats_of(pilot)).route(3, 5).cells[1])
        for point in (wire, place_of(pilot, "RequestVote"), place_of(pilot, "client")):
            await click_at(pilot, point)
            assert has_dialog(pilot) or pilot.app.state.prompt.typing
            await click_at(pilot, point)
            assert not has_dialog(pilot)
            assert not pilot.app.state.prompt.typing
    assert lab.commands == []


@pytest.mark.thorough
async def test_a_double_click_does_not_press_the_button_that_replaces_the_first():
    lab = quiet_lab()
    async with explorer(lab, NARROW) as pilot:
        point = place_of(pilot, "k kill S1")
        await click_at(pilot, point, DOUBLE)
        lab.feed(ServerExited(1, 81, "killed", True, status=-9))
        await show(pilot)
        assert place_of(pilot, "r restart S1") == point
        await click_at(pilot, point, DOUBLE)
    assert lab.commands == ["kill 1"]


@pytest.mark.parametrize(
    ("label", "commands"), [("h heal", ["heal all"]), (". step", ["step", "step"])]
)
async def test_a_double_click_on_an_unchanged_button_acts_once_unless_it_steps(label, commands):
    lab = lab_of(frozen())
    async with explorer(lab, WIDE) as pilot:
        point = place_of(pilot, label)
        await click_at(pilot, point, DOUBLE)
        await click_at(pilot, point, DOUBLE)
    assert lab.commands == commands


POLL = 0.1
"""The seconds between two polls of Textual's drivers."""


@pytest.mark.parametrize(
    ("intervals", "is_double"),
    [
        pytest.param([POLL] * 3 + [5.0], True, id="stalled before the second click is read"),
        pytest.param([POLL] * 7, False, id="two clicks"),
        pytest.param([POLL] * 4 + [5.0] + [POLL] * 4, False, id="two clicks around a stall"),
    ],
)
def test_a_stall_does_not_separate_the_halves_of_a_double_click(monkeypatch, intervals, is_double):
    now = 100.0
    monkeypatch.setattr(_time, "get_time", lambda: now)
    parser = TerminalParser()
    release = "\x1b[<0;1;1m"
    (first,) = parser.feed(release)
    for interval in intervals:
        list(parser.tick())
        now += interval
    (second,) = parser.feed(release)
    assert (second.time - first.time <= App.CLICK_CHAIN_TIME_THRESHOLD) == is_double
