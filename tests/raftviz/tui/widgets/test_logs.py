"""The logs panel scrolls by keys and by the mouse, and a click selects a server."""

import pytest
from textual.geometry import Offset

from tests.raftviz.tui.harness import explorer, lab_of, show
from tests.raftviz.tui.scenes import frozen, put
from tests.support.fake_lab import cluster, server_state

LOG = [put(1, "x", str(number)) for number in range(1, 21)]


def lines(panel):
    return [panel.render_line(y).text for y in range(panel.content_size.height)]


def indexes(panel):
    return [int(word) for word in lines(panel)[0].replace("►", " ").split() if word.isdigit()]


@pytest.mark.thorough
async def test_scrolling_and_clicking():
    lab = lab_of((0.0, event) for event in cluster(3, leader=1, term=1, log=LOG[:19]))
    async with explorer(lab, (120, 30)) as pilot:
        panel = pilot.app.panels.logs
        assert indexes(panel)[-1] == 19
        await pilot.press("left")
        assert indexes(panel)[-1] == 18
        lab.feed((2, server_state(2, term=1, log=LOG)))
        await show(pilot)
        assert indexes(panel)[-1] == 18, "new entries do not move a view that is scrolled back"
        for _ in LOG:
            panel.on_mouse_scroll_up()
        first_page = indexes(panel)
        assert first_page[0] == 1
        assert len(first_page) > 1
        panel.clicked(Offset(panel.content_size.width - 1, 0))
        assert indexes(panel)[-1] == first_page[-1] + 1
        for _ in LOG:
            panel.on_mouse_scroll_down()
        assert indexes(panel)[-1] == 20
        panel.clicked(Offset(9, next(y for y, line in enumerate(lines(panel)) if "S3" in line)))
        await show(pilot)
        assert pilot.app.state.selection.chosen == 3


async def test_in_slow_motion_the_logs_are_drawn_in_the_frame_of_the_cluster(monkeypatch):
    async with explorer(lab_of(frozen())) as pilot:
        panels, redrawn = pilot.app.panels, []
        monkeypatch.setattr(panels, "_draw", redrawn.append)
        for _ in range(4):
            panels.animate(new_events=True, moved=True)
        assert [panels.logs in frame for frame in redrawn] == [True] * 4
