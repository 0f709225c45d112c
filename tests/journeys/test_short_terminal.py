"""In an editor's panel, a picture stays true, and says how to see what it omits."""

from dataclasses import replace

import pytest

from raftviz.exam.homework import Assignment, HandIn
from raftviz.exam.questions import KINDS
from raftviz.lesson import load
from raftviz.lesson.homework import SavedAnswers
from tests.journeys.audience import audience_of_lesson
from tests.journeys.steps import watch_steps

PANEL = 90, 13
QUESTIONS = 3


@pytest.mark.thorough_variants
@pytest.mark.parametrize("kind", KINDS)
def test_homework_shows_all_logs_or_names_the_key_that_does(kind, tmp_path):
    hand_in = HandIn(Assignment("week3", QUESTIONS, kinds=(kind,)), "s1")
    with audience_of_lesson(PANEL, SavedAnswers(hand_in, tmp_path).quiz()) as audience:
        explorer = audience.recorder.explorer
        explorer.mouse_position = explorer.panels.lesson_panel.region.offset
        logs = explorer.panels.logs
        for index in range(QUESTIONS):
            while audience.run.index < index:
                audience.press("n")
            audience.wait_until(lambda: not audience.state.lesson.is_setting_up)
            keys = ["z"] if audience.picture.shows("z enlarges") else []
            audience.press(*keys)
            shown = {server.id for row in logs.table.rows.shown for server in row.servers}
            assert logs.display
            assert shown == audience.state.view.servers.keys(), audience.picture.text
            audience.press(*keys)


def go_to_tours_end(audience):
    last = len(audience.run.lesson.steps) - 1
    audience.recorder.loop.call_soon(audience.lesson.open_step, last)
    audience.wait_until(lambda: audience.run.index == last and audience.run.ready)
    audience.wait_until(lambda: not audience.lesson.guide.playback.is_playing)
    audience.wait_for("The repair +■ ended")


def test_a_shared_row_names_only_the_server_that_lost_an_entry():
    with audience_of_lesson(PANEL, load("tour")) as audience:
        go_to_tours_end(audience)
        assert audience.picture.shows("S1–4 +t1 x=1")
        assert audience.picture.shows(" S1: x=3 overwritten")


@pytest.mark.thorough
def test_the_tours_ending_adds_no_unexplained_mark():
    with audience_of_lesson((80, 24), load("tour")) as audience:
        go_to_tours_end(audience)
        audience.press("n")
        audience.wait_for("A majority elects one leader")
        assert not audience.picture.shows(r"✓\d")


@pytest.mark.thorough
def test_a_shared_row_has_no_label_of_one_log():
    lesson = load("log-repair")
    steps = tuple(step for step in lesson.steps if step.id == "conflict")
    (watcher,) = watch_steps(replace(lesson, steps=steps), PANEL, in_class=False)
    assert "(d) S5" in watcher.deciding.text
    assert "    S2–4" in watcher.deciding.text
