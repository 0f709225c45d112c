"""A story in the explorer: the keys, the caption, and how a line went."""

from raftviz.script.parser import read_script
from raftviz.script.walkthrough import parse_walkthrough
from tests.fake_lab import FakeLab, cluster
from tests.raftviz.tui.harness import NARROW, explorer, show, text_of

SCRIPT = """\
# A title.

# The first part.
kill 1
restart 1
# The second part.
expect leader == 2
"""
STORY = parse_walkthrough(SCRIPT, read_script(SCRIPT.encode(), 5))


async def test_a_key_plays_a_line_and_another_takes_it_back() -> None:
    lab = FakeLab(*cluster(5, leader=1, term=1))
    lab.react("kill 1", answer="S1 killed")
    lab.react("expect leader == 2", ok=False, answer="it does not hold: leader is 1")
    async with explorer(lab, NARROW, STORY) as pilot:
        assert "The first part." in text_of(pilot)
        await pilot.press("n")
        await show(pilot)
        assert lab.commands == ["kill 1"]
        assert "S1 killed" in text_of(pilot)
        await pilot.press("n", "n")
        await show(pilot)
        assert "The second part." in text_of(pilot)
        assert "it does not hold" in text_of(pilot)
        lab.commands.clear()
        await pilot.press("N")
        await show(pilot)
        assert lab.commands == ["begin", "kill 1", "restart 1"]
        await pilot.click("#lesson", offset=(2, 20))
        await show(pilot)
        assert lab.commands[-2:] == ["begin", "kill 1"]


async def test_one_key_finishes_the_scene_and_another_restarts() -> None:
    lab = FakeLab(*cluster(5, leader=1, term=1))
    async with explorer(lab, NARROW, STORY) as pilot:
        await pilot.press("j")
        await show(pilot)
        assert lab.commands == ["begin", "kill 1", "restart 1"]
        assert "2/3 j scene" in text_of(pilot)
        await pilot.press("s")
        await show(pilot)
        assert "0/3 j scene" in text_of(pilot)
