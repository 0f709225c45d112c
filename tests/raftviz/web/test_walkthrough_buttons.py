"""On a phone, a walkthrough's buttons go back at once, and return to the script."""

from contextlib import closing

from tests.raftviz.web.test_reload import Tab


def test_a_command_at_an_earlier_scene_leaves_the_script_and_next_returns(tmp_path, monkeypatch):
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
        assert buttons == ["back", "return"]
        assert act("press", "next") == first
