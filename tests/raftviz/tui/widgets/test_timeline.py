"""The timeline's lanes and the graphs, drawn from a real run with a load and a failover."""

from __future__ import annotations

import asyncio
import re
from functools import cache

import pytest
from textual.geometry import Offset, Size

from raft.core.events import Role, RoleChanged
from raftviz.model.events import ServerExited
from raftviz.picture.cells.canvas import Canvas
from raftviz.tui.widgets.graphs import GraphsPanel
from raftviz.tui.widgets.timeline.panel import Timeline
from raftviz.viewer.moment import Moment
from raftviz.viewer.roles import Phase, PhaseChange
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel
from tests.gallery.scenes import Run
from tests.gallery.stage import record

COMMANDS = (
    "timeout 1; wait settled; load 20/s; wait 1100ms; load off; wait 100ms; kill 1; timeout 3;"
    " load 20/s; wait 300ms; restart 1; wait 300ms"
)


@cache
def events():
    return asyncio.run(record(Run(COMMANDS, {"servers": 3}, rate=1), 0))[0]


@pytest.fixture
def state():
    state = ScreenState()
    state.fold(events(), 0.0, is_past=True)
    return state


@pytest.fixture
def timeline(state):
    travel = TimeTravel(state)
    travel.add_events(events())
    return Timeline(state, travel, id="timeline")


def drawn(panel, width, height):
    canvas = Canvas(width, height, panel.state.palette.text)
    panel.draw(canvas)
    return canvas


def lines(panel, width, height):
    canvas = drawn(panel, width, height)
    return [canvas.read(y, 0, width) for y in range(height)]


def clicked(timeline, size, x, y):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Timeline, "content_size", Size(*size))
        chosen = timeline._event_at(Offset(x, y))
    return next(event for event in events() if event.sequence == chosen)


def go_back(state, time):
    state.past = Moment.after([event for event in events() if event.virtual_time <= time])


@pytest.mark.thorough
def test_each_server_has_a_lane_with_its_terms_elections_and_crashes(timeline):
    _, s1_row, s2_row, s3_row, axis = lines(timeline, 100, 5)
    assert s1_row.index("★ term 1") < s1_row.index("×") < s1_row.index("╌") < s1_row.index("▲")
    assert not set("★◇×") & set(s2_row)
    assert s1_row.index("×") - 1 <= s3_row.index("◇") < s3_row.index("★ term 2")
    assert "now" in axis


@pytest.mark.thorough
def test_a_click_travels_to_the_sign_or_else_to_the_time(timeline):
    _, s1_row, _, s3_row, axis = lines(timeline, 100, 5)
    assert isinstance(clicked(timeline, (100, 5), s1_row.index("×"), 1).what, ServerExited)
    election = clicked(timeline, (100, 5), s3_row.index("◇"), 3)
    assert (election.source, election.what.role) == (3, Role.CANDIDATE)
    at_label = clicked(timeline, (100, 5), axis.index(" 1 s ") + 1, 2)
    assert at_label.virtual_time == pytest.approx(1, abs=0.05)


@pytest.mark.thorough
def test_a_cursor_marks_the_past_and_covers_no_label(timeline, state):
    go_back(state, 0.12)
    canvas = drawn(timeline, 100, 5)
    columns = {styles.index(state.palette.fill_frozen) for _, styles in canvas.rows[1:4]}
    s1_row = canvas.read(1, 0, 100)
    assert len(columns) == 1
    assert columns.pop() - s1_row.index("★ term 1") in range(8)


@pytest.mark.thorough
def test_a_long_run_of_elections_ends_with_its_last_leader(timeline, state):
    churn = [PhaseChange(n / 1000, n, Phase.CANDIDATE, n) for n in range(1, 1000)]
    state.live.roles.changes[2] = [*churn, PhaseChange(1.0, 1000, Phase.LEADER, 999)]
    assert re.search("◇{40} ?★ term 999", lines(timeline, 100, 5)[2])


@pytest.mark.thorough
def test_one_row_has_the_marks_and_names_the_past(timeline, state):
    (row,) = lines(timeline, 80, 1)
    assert "×" in row
    won = clicked(timeline, (80, 1), row.rindex("★"), 0).what
    assert isinstance(won, RoleChanged)
    assert (won.role, won.term) == (Role.LEADER, 2)
    go_back(state, 0.6)
    (row,) = lines(timeline, 80, 1)
    assert row.index("THE PAST") < row.index("●") < row.index("×")


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [(80, 1), (26, 4), (26, 7), (52, 13), (160, 44)])
def test_every_form_of_the_graphs_has_figures_and_bars_by_term(state, size):
    panel = GraphsPanel(state, id="graphs")
    text = "\n".join(lines(panel, *size))
    assert all(word in text for word in (" ops/s", " ms", "ag "))
    used = {style for _, styles in drawn(panel, *size).rows for style in styles}
    palette = state.palette
    assert {palette.style(palette.colours(term).bar) for term in (1, 2)} <= used


@pytest.mark.thorough
def test_the_graphs_of_the_past_are_those_that_were_shown_then(state):
    then = ScreenState()
    then.fold([event for event in events() if event.virtual_time <= 1.1], 0.0, is_past=True)
    state.past = Moment.after(then.view.as_events())  # as a seek does: without the history
    now, before = (
        lines(GraphsPanel(shown_state, id="graphs"), 52, 13) for shown_state in (state, then)
    )
    assert now == before
    assert "█" in "".join(now)


@pytest.mark.thorough
def test_both_panels_draw_at_any_size_even_before_the_first_event(state, timeline):
    empty = ScreenState()
    panels = [timeline, Timeline(empty, TimeTravel(empty), id="timeline")]
    for panel in (*panels, GraphsPanel(state, id="graphs"), GraphsPanel(empty, id="graphs")):
        for size in ((22, 1), (22, 3), (22, 6), (22, 12), (40, 8), (300, 96)):
            assert any(line.strip() for line in lines(panel, *size))
