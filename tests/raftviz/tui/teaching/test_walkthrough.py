"""A walkthrough in the explorer: its keys, its scenes bar, and the caption of the picture."""

import pytest

from raft.core.messages import ServerId
from raftviz.model.events import ClockChanged, ServerExited
from raftviz.script.parser import read_script
from raftviz.script.walkthrough import parse_walkthrough
from tests.raftviz.tui.harness import NARROW, explorer, show, text_of
from tests.support.fake_lab import FakeLab, cluster

PLAIN = """\
# A title.

# The first part.
kill 1
step until leader > 1
# The second part.
expect leader == 2
"""
STAGED = """\
# A title.

# @layout logs
# @scene Crash
# @subject S1
# S1 is down: it crashed.
kill 1
expect !s1.alive
kill 2

# @scene Return
# S1 is back.
restart 1
"""


def story(script):
    return parse_walkthrough(script, read_script(script.encode(), 5))


async def press(pilot, *keys):
    await pilot.press(*keys)
    await show(pilot)
    while any(worker.group == "walkthrough" for worker in pilot.app.workers):
        await show(pilot)
    await show(pilot)
    return text_of(pilot)


@pytest.mark.thorough
async def test_a_plain_script_is_played_a_command_at_a_time():
    lab = FakeLab(*cluster(5, leader=1, term=1))
    lab.react("expect leader == 2", ok=False, answer="it does not hold: leader is 1")
    async with explorer(lab, NARROW, story(PLAIN)) as pilot:
        assert "A title." in text_of(pilot)
        assert "The first part." in await press(pilot, "n")
        assert lab.commands == ["kill 1"]
        shown = await press(pilot, "n")
        assert "The first part." in shown
        assert "until" not in shown
        assert "it does not hold" in await press(pilot, "n")
        lab.commands.clear()
        assert "The first part." in await press(pilot, "N")
        assert lab.commands == []
        await press(pilot, "n")
        assert lab.commands == ["begin", "kill 1", "step until leader > 1", "expect leader == 2"]


@pytest.mark.thorough
@pytest.mark.parametrize("key", ["n", "j"])
async def test_the_caption_describes_the_scene_that_was_played_last(key):
    lab = FakeLab(*cluster(5, leader=1, term=1))
    async with explorer(lab, NARROW, story(STAGED)) as pilot:
        state = pilot.app.state
        assert "S1 is down" not in text_of(pilot)
        shown = await press(pilot, key)
        played = [command for command in lab.commands if command != "begin"]
        assert played[:3] == ["kill 1", "expect !s1.alive", "kill 2"]
        assert "S1 is down: it crashed." in shown
        assert "expect" not in shown
        assert state.lesson.subject.servers == {1}
        assert not pilot.app.panels.cluster.display
        assert "S1 is down" not in await press(pilot, "N")
        assert not state.lesson.subject
        await pilot.click(offset=(text_of(pilot).splitlines()[1].index("2"), 1))
        assert "S1 is back." in await press(pilot)


async def test_a_scene_can_be_played_a_command_at_a_time():
    lab = FakeLab(*cluster(5, leader=1, term=1), ClockChanged(0.0, 0.0, 0.0))
    async with explorer(lab, NARROW, story(STAGED)) as pilot:
        shown = await press(pilot, "m")
        assert lab.commands == ["kill 1", "expect !s1.alive"]
        assert "S1 is down" not in shown
        assert "m one command" in shown
        assert "S1 is down" in await press(pilot, "m")
        assert lab.commands[2:] == ["kill 2"]


@pytest.mark.thorough
async def test_a_caption_is_withdrawn_when_the_cluster_leaves_the_script():
    lab = FakeLab(*cluster(5, leader=1, term=1), ClockChanged(0.0, 0.0, 0.0))
    async with explorer(lab, NARROW, story(STAGED)) as pilot:
        pilot.app.state.animation.enabled = False
        await press(pilot, "n")
        lab.feed(ServerExited(ServerId(5), 85, "killed (SIGKILL)", True, status=-9))
        await show(pilot)
        assert "S1 is down" not in text_of(pilot)
        lab.commands.clear()
        assert "S1 is down" in await press(pilot, "s")
        assert lab.commands[0] == "begin"
