"""What a step asks of the rest of the screen."""

from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.presentation import presentation_of
from raftviz.presenter.situation import ReaderSituation
from raftviz.script.subject import Subject
from raftviz.viewer.screen import ScreenState
from tests.raftviz.presenter.test_guidance import LESSON
from tests.support.fake_lab import FakeLab


def test_the_cluster_of_a_failed_scene_is_shown_without_the_steps_subject():
    state = ScreenState()
    situation = ReaderSituation(
        run=WatchedRun(LESSON, FakeLab(), state.view),
        guide=LessonGuide("lesson"),
        state=state,
        error="the scene failed",
        hint=None,
        next_lesson=None,
        is_finished=False,
        is_scene_due=False,
        awaits_second_press=False,
    )
    presentation = presentation_of(situation)
    assert situation.run.step.subject
    assert not presentation.is_setting_up
    assert presentation.subject == Subject()
