"""Moves the screen back and forth among a lesson's earlier visits, and then to the present."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from raftviz.presenter.guides.protocols import GuideHost
from raftviz.presenter.pages.pager import Pager
from raftviz.presenter.trail import LessonVisit, TaskState, Trail
from raftviz.presenter.visit_store import ANIMATION


class Revisits:
    """Chooses the visit that a lesson's trail shows."""

    def __init__(
        self, host: GuideHost, trail: Trail, pager: Pager, present: Callable[[], LessonVisit]
    ) -> None:
        self._host = host
        self._state = host.state
        self._trail = trail
        self._pager = pager
        self._present = present
        self._visits: list[LessonVisit] = []
        """The earlier visits; empty unless the reader has gone back."""
        self._target = 0
        """The index of the visit to which the keys have led. After the last comes the present."""

    @property
    def is_active(self) -> bool:
        return bool(self._visits)

    def begin(self, visits: list[LessonVisit]) -> None:
        """Go from the present to the last of these visits."""
        self._visits = visits
        self._target = len(visits)
        self.back()

    def back(self) -> None:
        """Go to the previous visit or, before the first, rebuild the previous step."""
        self._host.cancel_work(ANIMATION)
        if self._target > 0:
            self._target -= 1
            self._arrive(at_last_page=True)
        elif step := self._visits[0].place.step:
            self._host.open_step(step - 1)

    def next(self) -> None:
        """Go to the following visit, through the experiment if one lies between."""
        if self._trail.is_animating:
            self._host.cancel_work(ANIMATION)
            self._arrive()
            return
        origin = self._visits[self._target]
        self._target += 1
        is_present = self._target == len(self._visits)
        result = self._present() if is_present else self._visits[self._target]
        if self._state.animation.animates_steps and _has_experiment_between(origin, result):
            self._trail.announce(origin, replace(result.presentation, holds_goal=False))
            self._host.start_work(ANIMATION, partial(self._animate, origin, result))
        else:
            self._arrive()

    def end(self) -> None:
        """Show the present."""
        if not self.is_active:
            return
        self._host.cancel_work(ANIMATION)
        self._visits = []
        self._state.prompt.notice = ""
        self._trail.end()
        self._pager.reset()

    async def _animate(self, task: LessonVisit, result: LessonVisit) -> None:
        await self._trail.animate(task.moment.view.sequence, result)
        self._arrive()

    def _arrive(self, *, at_last_page: bool = False) -> None:
        """Show the place to which the keys have led. If it has no picture, rebuild its step."""
        if self._target == len(self._visits):
            self.end()
            self._host.after_change()
        elif (visit := self._visits[self._target]).has_scene:
            self._trail.show(visit, over_present=self._has_present_picture(visit))
            self._pager.reset()
            if at_last_page:
                self._pager.turn_to_end(visit.sheet)
        else:
            self._host.open_step(visit.place.step)

    def _has_present_picture(self, visit: LessonVisit) -> bool:
        live = self._state.live.view
        is_unchanged = visit.moment.view.sequence == live.sequence and not live.clock.rate
        return is_unchanged and self._present().has_scene


def _has_experiment_between(task: LessonVisit, result: LessonVisit) -> bool:
    is_task = task.place.experiment is TaskState.AHEAD and task.place.step == result.place.step
    return is_task and task.has_scene and result.has_scene
