"""Shows how a tour's step begins, while the lab replays the earlier steps to get there."""

from __future__ import annotations

from typing import NamedTuple

from raftviz.lesson.lesson import Step
from raftviz.presenter.sheet import SETTING_THE_SCENE
from raftviz.viewer.copies import copy_of
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import SETTING_UP, ScreenState


class _Opening(NamedTuple):
    moment: Moment
    presentation: LessonPresentation
    set_up_end: int


class StepOpenings:
    """The first picture of each step that the screen has shown."""

    def __init__(self, state: ScreenState) -> None:
        self._state = state
        self._by_step: dict[str, _Opening] = {}
        self.is_shown = False

    def note(self, step: Step) -> None:
        state = self._state
        self._by_step[step.id] = _Opening(copy_of(state.live), state.lesson, state.set_up_end)

    def show(self, step: Step) -> None:
        """Show a step's first picture. Without one, the previous step stays, below a notice."""
        state = self._state
        if (opening := self._by_step.get(step.id)) is not None:
            self.is_shown = True
            state.past = opening.moment
            state.revisited = opening.presentation
            state.set_up_end = opening.set_up_end
        elif self._by_step:
            state.prompt.notice = SETTING_THE_SCENE

    def end(self) -> None:
        """Show the present."""
        state = self._state
        if self.is_shown:
            self.is_shown = False
            state.past = state.revisited = None
        if state.prompt.notice in (SETTING_THE_SCENE, SETTING_UP):
            state.prompt.notice = ""
