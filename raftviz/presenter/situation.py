"""Where the reader stands in a lesson. The sheet and the presentation are derived from it."""

from __future__ import annotations

from typing import NamedTuple

from raftviz.lesson import Outline
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.protocols import Feedback, StageView
from raftviz.presenter.stages import BEFORE_THE_ANSWER, Stage
from raftviz.viewer.screen import ScreenState


class ReaderSituation(NamedTuple):
    """The state of a ``LessonNavigator`` whose lab has started. It documents these fields."""

    run: WatchedRun
    guide: LessonGuide
    state: ScreenState
    error: str | None
    hint: str | None
    next_lesson: Outline | None
    is_finished: bool
    is_scene_due: bool
    awaits_second_press: bool
    has_left_script: bool = False
    is_for_revisit: bool = False
    """Whether the sheet is kept for a revisit, by which time its vote has closed."""

    @property
    def view(self) -> StageView:
        return self.guide.flow.view(self.run)

    @property
    def stage(self) -> Stage:
        return self.view.stage

    @property
    def feedback(self) -> Feedback:
        return self.guide.feedback(self.run, self.stage, self.hint)

    @property
    def is_playing(self) -> bool:
        """Whether the guide is playing the step's solution."""
        playback = self.guide.playback
        return playback is not None and playback.is_playing

    @property
    def is_hurried(self) -> bool:
        """Whether the guide is playing the solution too fast to be animated."""
        playback = self.guide.playback
        return playback is not None and playback.is_hurried

    @property
    def is_unwatched(self) -> bool:
        """Whether the lab prepares the step or hurries through it, without animation."""
        is_setting_scene = not (self.run.ready or self.error)
        return self.is_hurried or self.is_scene_due or is_setting_scene

    @property
    def awaits_answer(self) -> bool:
        """Whether the step has a question whose answer is still to come."""
        has_question = self.run.step.question is not None and not self.is_finished
        return has_question and self.stage in BEFORE_THE_ANSWER

    @property
    def precedes_task(self) -> bool:
        """Whether the step has a task that a later stage will show."""
        step = self.run.step
        if not step.task or self.is_finished:
            return False
        stages = self.guide.flow.stages(step)
        return Stage.TASK in stages and self.stage in stages[: stages.index(Stage.TASK)]

    @property
    def is_readers_turn(self) -> bool:
        """Whether the task is open, and is not being demonstrated."""
        if self.is_finished or self.run.goal_met or self.is_playing:
            return False
        return self.stage is Stage.TASK
