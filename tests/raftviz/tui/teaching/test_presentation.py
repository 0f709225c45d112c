"""What a step asks of the rest of the screen."""

from raftviz.lesson.watched_run import WatchedRun
from raftviz.script.subject import Subject
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.teaching.guides.guide import LessonGuide
from raftviz.tui.teaching.presentation import presentation_of
from raftviz.tui.teaching.situation import ReaderSituation
from tests.raftviz.tui.teaching.test_guidance import LESSON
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
