"""A burst of input has the effect of the same input, given slowly."""

import asyncio

import pytest
from textual import _time
from textual._xterm_parser import XTermParser

from raftviz.tui.output.ordered_input import MAX_LAG, MAX_TYPED_REPEATS
from raftviz.tui.screens.text import TextScreen
from raftviz.tui.widgets.panel import Panel
from tests.raftviz.tui.harness import MIDDLE, explorer, lab_of, show
from tests.raftviz.tui.scenes import replication

ESCAPE = "\x1b[27u"
LEFT = "\x1b[D"
BACKSPACE = "\x7f"
PALETTE = "\x10"
CLICK = "\x1b[<0;3;28M\x1b[<0;3;28m"
HELD = 30


def burst(app, text, *, age=0):
    arrival = _time.get_time() - age
    for event in XTermParser().feed(text):
        event.time = arrival
        app.post_message(event.set_sender(app))


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("before", "text", "commands"),
    [
        pytest.param("?", f"??{ESCAPE}", [], id="help closed twice"),
        pytest.param("", "?" * HELD + ESCAPE, [], id="help held"),
        pytest.param("L", ESCAPE * 3, [], id="list closed thrice"),
        pytest.param("", f"?kill{ESCAPE * 2}", [], id="search in the help"),
        pytest.param("", f";{CLICK}{CLICK}{ESCAPE}", [], id="clicks while it opens"),
        pytest.param("", f"{PALETTE}{ESCAPE}" * 3, [], id="palette"),
        pytest.param("", f"{PALETTE}heal\r", ["heal all"], id="palette runs"),
        pytest.param("", f":kill 3{BACKSPACE}4\r", ["kill 4"], id="backspace"),
        pytest.param("", f":kil 3{LEFT * 2}l\r", ["kill 3"], id="cursor"),
        pytest.param("", "3k:pause 4\r", ["kill 3", "pause 4"], id="key and command"),
    ],
)
async def test_a_burst_is_handled_in_order(before, text, commands):
    lab = lab_of(replication())
    async with explorer(lab, MIDDLE) as pilot:
        await pilot.press(*before)
        burst(pilot.app, f"{text}2k")
        await show(pilot)
        assert lab.commands == [*commands, "kill 2"]
        assert len(pilot.app.screen_stack) == 1


@pytest.mark.thorough
async def test_clicks_close_a_dialog_at_any_stage_of_its_opening():
    lab = lab_of(replication())
    async with explorer(lab, MIDDLE) as pilot:
        for turns in range(12):
            burst(pilot.app, ";")
            for _ in range(turns):
                await asyncio.sleep(0)
            burst(pilot.app, CLICK * 2)
            await show(pilot)
            assert len(pilot.app.screen_stack) == 1


@pytest.mark.thorough
async def test_a_dialog_opens_once_and_closes_only_itself():
    async with explorer(lab_of(replication()), MIDDLE) as pilot:
        lower, upper = TextScreen("lower"), TextScreen("upper")
        for dialog in (lower, TextScreen("lower"), upper):
            dialog.open(pilot.app)
        await show(pilot)
        upper.dismiss()
        upper.dismiss()
        assert pilot.app.screen_stack[1:] == [lower]


@pytest.mark.thorough
async def test_a_held_key_leaves_its_dialog_open():
    async with explorer(lab_of(replication()), MIDDLE) as pilot:
        burst(pilot.app, "?" * HELD)
        await show(pilot)
        assert len(pilot.app.screen_stack) == 2


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("text", "steps"), [("." * 5, 5), ("." * HELD, 1 + MAX_TYPED_REPEATS), ("2....\x03", 0)]
)
async def test_late_keys_are_skipped_only_if_held_or_interrupted(text, steps):
    lab = lab_of(replication())
    async with explorer(lab, MIDDLE) as pilot:
        burst(pilot.app, text, age=MAX_LAG)
        await pilot.pause()
        assert lab.commands.count("step") == steps
        assert set(lab.commands) <= {"freeze", "step"}


async def test_a_click_on_a_panel_that_was_just_removed_is_ignored():
    lab = lab_of(replication())
    async with explorer(lab, MIDDLE) as pilot:
        panel = Panel(pilot.app.state, id="closing")
        panel.styles.layer = "over"
        await pilot.app.mount(panel)
        await show(pilot)
        await panel.remove()  # it stays in the layout until the next frame
        burst(pilot.app, f"{CLICK}2k")
        await show(pilot)
        assert lab.commands == ["kill 2"]
