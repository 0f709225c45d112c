"""A press never passes a question, a vote or a challenge that the reader has not seen."""

from contextlib import contextmanager
from dataclasses import replace

import pytest

from raftviz.lesson import load
from raftviz.presenter.barriers import LEAVING, UNSOLVED_AND_FROZEN
from raftviz.presenter.stages import Stage
from tests.journeys.audience import audience_of_lesson
from tests.raftviz.presenter.test_guidance import LESSON, STEP

SIZE = 120, 30
BURST = 12
"""More presses than a step has pages and stages."""
TEXT = replace(STEP, question=None, task=None, goal=None, solution=(), explanation="")
BEFORE_THE_QUIZ = replace(LESSON, name="figure-8", steps=(TEXT,))
CHALLENGE = replace(STEP, question=None, par=1)


@contextmanager
def no_frames(audience):
    """Let the lab and the keys work, while the lesson's panel draws no frame."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.tui.teaching.lesson.LessonPanel.changes", lambda panel: [])
        yield
    audience.wait_until(lambda: audience.run.ready)


def stage_of(audience):
    return audience.lesson.situation(audience.run).stage


@pytest.mark.thorough_variants
@pytest.mark.parametrize("in_class", [True, False], ids=["class", "reader"])
def test_presses_across_the_end_of_a_lesson_reveal_no_answer(in_class):
    with audience_of_lesson(SIZE, BEFORE_THE_QUIZ, in_class=in_class) as audience:
        audience.press("PgDn")
        with no_frames(audience):
            audience.press(*["PgDn"] * BURST, "a")
        assert audience.is_in_quiz
        assert (audience.run.index, audience.run.answers) == (0, {})
        audience.press("PgUp")
        assert audience.is_in_quiz
        audience.press("PgDn", "PgDn")
        assert 0 in audience.run.answers


@pytest.mark.thorough_variants
@pytest.mark.parametrize("is_touch", [False, True], ids=["terminal", "page"])
@pytest.mark.parametrize("in_class", [True, False], ids=["class", "reader"])
@pytest.mark.parametrize(("step", "stage"), [(STEP, Stage.CHOICES), (CHALLENGE, Stage.TASK)])
def test_quick_presses_pass_text_and_stop_at_a_barrier(step, stage, in_class, is_touch):
    lesson = replace(LESSON, steps=(TEXT, TEXT, step))
    with audience_of_lesson(SIZE, lesson, in_class=in_class) as audience:
        audience.recorder.explorer.panels.picture_only = is_touch
        with no_frames(audience):
            audience.press(*["PgDn"] * BURST)
        assert (audience.run.index, stage_of(audience)) == (2, stage)
        audience.press("PgDn", "PgDn")
        assert stage_of(audience) is not stage or audience.lesson.is_finished


def test_next_uncovers_a_question_behind_an_enlarged_panel():
    with audience_of_lesson(SIZE, replace(LESSON, steps=(TEXT, STEP))) as audience:
        audience.state.display.enlarged = "cluster"
        audience.press("n", "n")
        assert STEP.question.text in audience.picture.text
        assert not audience.picture.shows("skip anyway")


def test_a_class_leaves_its_summary_at_the_second_press():
    with audience_of_lesson(SIZE, BEFORE_THE_QUIZ, in_class=True) as audience:
        audience.press("PgDn", "PgDn")
        assert audience.picture.shows(LEAVING)
        audience.press("PgUp", "PgDn", "PgDn")
        assert audience.picture.shows(LEAVING), "back withdraws the first press"


@pytest.mark.thorough
def test_a_challenge_is_skipped_at_the_second_press():
    with audience_of_lesson(SIZE, load("core-challenges")) as audience:
        audience.press("n", ":isolate 1", "n")
        assert audience.picture.shows(UNSOLVED_AND_FROZEN), "a move withdraws the first press"
        audience.press("Space", "n")
        assert not audience.state.frozen
        assert stage_of(audience) is Stage.TASK
        audience.press("n")
        assert stage_of(audience) is Stage.EXPLANATION
