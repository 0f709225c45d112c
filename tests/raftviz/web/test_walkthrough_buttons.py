"""On a phone, a walkthrough's buttons go back at once, and return to the script."""

from contextlib import closing

import pytest

from raftviz.viewer.keys import KEYS_BY_NAME
from raftviz.web.menus import ALL_KEYS, button_of
from tests.journeys.audience import audience_of_walkthrough
from tests.journeys.test_back_in_lessons import press
from tests.journeys.test_presenters_keys import SCRIPT, SIZE
from tests.raftviz.web.test_reload import Tab


def test_a_command_at_an_earlier_scene_leaves_the_script_and_a_button_returns(
    tmp_path, monkeypatch
):
    with closing(Tab(tmp_path, monkeypatch)) as tab:

        def act(action, argument):
            tab.page.act(action, argument)
            tab.settle()
            return tab.shown["sheet"], [label for label, *_ in tab.shown["steps"]]

        tab.open("?play=split-vote")
        first = act("press", "steps")
        act("press", "steps")
        last_event = tab.page.explorer.state.live.view.sequence
        assert act("press", "back") == first
        assert tab.page.explorer.state.live.view.sequence == last_event
        sheet, buttons = act("run", "cut 1 2")
        assert "has left the script" in str(sheet)
        assert buttons == ["back", "return to scene", "next stop"]
        assert act("press", "again") == first


def test_heal_is_offered_at_an_earlier_scene_whose_partition_has_healed(tmp_path):
    path = tmp_path / "lecture.txt"
    path.write_text(SCRIPT, encoding="utf-8")
    with audience_of_walkthrough(SIZE, str(path)) as audience:
        press(audience, *"jjjj")
        assert not button_of(KEYS_BY_NAME["heal"], audience.state).is_enabled
        press(audience, "N")
        assert button_of(KEYS_BY_NAME["heal"], audience.state).is_enabled
        assert not button_of(KEYS_BY_NAME["fork"], audience.state).is_enabled


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("link", "has_scenes"), [("?play=split-vote", True), ("?lesson=elections", False)]
)
def test_only_a_walkthrough_has_a_button_for_its_scenes(tmp_path, monkeypatch, link, has_scenes):
    with closing(Tab(tmp_path, monkeypatch)) as tab:
        tab.open(link)
        tab.page.act("open", ALL_KEYS)
        tab.settle()
        assert ("'scenes'" in str(tab.shown["menu"])) == has_scenes
