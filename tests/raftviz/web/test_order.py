"""The page's buttons keep their place among the keys, typed lines and clicks."""

import pytest

from raftviz.model.events import CommandBegun
from tests.raftviz.web.test_free_play import LINK, tab

__all__ = ["tab"]


def commands_of(tab):
    events = tab.page._lab._current.handle.stream.control_events
    return [event.what.text for event in events if isinstance(event.what, CommandBegun)]


def test_a_button_does_not_overtake_a_typed_line(tab):
    tab.open(LINK)
    tab.run("advance 1s", "partition 1")
    tab.page.typed(":put y 7\r")
    tab.act("press", "undo")
    tab.settle()
    assert tab.page.explorer.state.prompt.last_command.answer.text.startswith("undid put y 7,")


@pytest.mark.thorough
def test_keys_typed_lines_and_buttons_act_in_turn(tab):
    tab.open(LINK)
    tab.page.typed(":cut 1 2\r3")
    tab.page.act("press", "kill")
    tab.page.typed("h")
    tab.page.act("enter", "pause 1")
    tab.page.typed("2i")
    tab.settle()
    assert commands_of(tab)[-5:] == ["cut 1 2", "kill 3", "heal all", "pause 1", "isolate 2"]


@pytest.mark.thorough
def test_a_copied_link_has_the_line_that_was_typed_before(tab):
    tab.open(LINK)
    links = []
    tab.page.typed(":kill 2\r")
    tab.page.request_address(links.append)
    tab.settle()
    (link,) = links
    assert "kill%202" in link
