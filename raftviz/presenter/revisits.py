"""Moves the screen back and forth among a lesson's earlier visits, and then to the present."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from raftviz.model.screen_parts import ScreenPart
from raftviz.presenter.guides.protocols import GuideHost
from raftviz.presenter.pages.pager import Pager
from raftviz.presenter.stages import BEFORE_THE_ANSWER
from raftviz.presenter.trail import TaskState, Visit
from raftviz.viewer.time_travel import TimeTravel

WORKERS = "revisit"
"""The group of the workers that fetch or animate a picture."""


class Revisits:
    """Shows earlier visits. A text appears together with its picture, which must be fetched."""

    def __init__(
        self, host: GuideHost, travel: TimeTravel, pager: Pager, present: Callable[[], Visit]
    ) -> None:
        self._host = host
        self._state = host.state
        self._travel = travel
        self._pager = pager
        self._present = present
        self.shown: Visit | None = None
        """The visit on the screen; None while the present is shown."""
        self.is_animating = False
        """Whether an experiment is being shown again."""
        self._visits: list[Visit] = []
        """The earlier visits; empty unless the reader has gone back."""
        self._target = 0
        """The index of the visit to which the keys have led. After the last comes the present."""

    @property
    def is_active(self) -> bool:
        return bool(self._visits)

    @property
    def has_arrived(self) -> bool:
        """Whether the screen shows the place to which the keys have led."""
        return not self.is_active or self.shown in self._visits[self._target : self._target + 1]

    def begin(self, visits: list[Visit]) -> None:
        """Go from the present to the last of these visits."""
        self._visits = visits
        self._target = len(visits)
        self.back()

    def back(self) -> None:
        """Go to the previous visit or, before the first, rebuild the previous step."""
        if self._target > 0:
            self._target -= 1
            self._start_arrival(at_last_page=True)
        elif step := self._visits[0].place.step:
            self._host.open_step(step - 1)

    def next(self) -> None:
        """Go to the following visit, through the experiment if one lies between."""
        if self.is_animating:
            self._start_arrival()
            return
        origin = self._visits[self._target]
        self._target += 1
        if origin.place.experiment is TaskState.AHEAD and self._state.animation.animates_steps:
            self.is_animating = True
            self._host.start_work(WORKERS, partial(self._animate_from, origin))
        else:
            self._start_arrival()

    def end(self) -> None:
        """Show the present."""
        if not self.is_active:
            return
        self._host.cancel_work(WORKERS)
        self._visits = []
        self._state.prompt.notice = ""
        self.shown = self._state.revisited = None
        self.is_animating = False
        self._travel.leave()
        self._pager.reset()

    def _start_arrival(self, *, at_last_page: bool = False) -> None:
        self.is_animating = False
        if self._target == len(self._visits):
            self.end()
            self._host.after_change()
        else:
            visit = self._visits[self._target]
            self._host.start_work(WORKERS, partial(self._show, visit, at_last_page=at_last_page))

    async def _show(self, visit: Visit, *, at_last_page: bool) -> None:
        """Show a visit. If its picture is not recorded, rebuild its step."""
        if not await self._show_picture(visit):
            self._host.open_step(visit.place.step)
            return
        self.shown = visit
        self._state.revisited = visit.presentation
        self._pager.reset()
        if at_last_page:
            self._pager.turn_to_end(visit.sheet)

    async def _show_picture(self, visit: Visit) -> bool:
        live = self._state.live.view
        is_setting_up = self._present().event is None
        if visit.event == live.sequence and not (live.clock.rate or is_setting_up):
            self._travel.leave()
            return True
        if visit.event is None:
            return False
        moment = await self._travel.moment_after(visit.event, conceals=_conceals(visit))
        if moment is None or moment.view.sequence != visit.event:
            return False
        if visit.place.stage in BEFORE_THE_ANSWER or visit.place.experiment is TaskState.AHEAD:
            moment.traffic.ended.clear()  # these messages were lost during the set-up
        moment.caption = visit.caption
        moment.progress.is_stepping = False
        self._state.past = moment
        return True

    async def _animate_from(self, task: Visit) -> None:
        """Show the recorded experiment in motion, and then its result."""
        is_present = self._target == len(self._visits)
        result = self._present() if is_present else self._visits[self._target]
        if result.place.step == task.place.step and task.event and result.event:
            self.shown = task
            self._state.revisited = replace(result.presentation, holds_goal=False)
            start = max(task.event, result.scene_end)  # the experiment may have started over
            await self._travel.play(start, result.event, conceals=_conceals(result))
        self._start_arrival()


def _conceals(visit: Visit) -> bool:
    return ScreenPart.FAULTS in visit.presentation.hidden
