"""Presents a tour: one sentence and one animation per step, and keys that continue or repeat it."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from functools import cache, partial

from raftviz.lesson import Lesson, Outline, SceneError, Step
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.lesson.tour import TourCluster
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.buttons import BACK, REPLAY
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.protocols import GuideHost
from raftviz.presenter.guides.reader import ProgressRecord
from raftviz.presenter.pages.box import MAX_LINE
from raftviz.presenter.pages.page import MARGIN
from raftviz.presenter.pages.typeset import typeset
from raftviz.presenter.sheet import SETTING_THE_SCENE, Kind, LessonSheet
from raftviz.presenter.stages import Parts, block, closing, onward
from raftviz.presenter.visit_store import Visit, VisitStore
from raftviz.viewer.copies import copy_of
from raftviz.viewer.keys import Button
from raftviz.viewer.screen import SETTING_UP

HEAD_START = 1.5
"""The real seconds for which a step's sentence is shown before its animation begins."""
INVITATION = "Press `k` to kill the leader, `%` to split the network, `w` to store a value."
ROWS_AROUND_TEXT = 3
"""The rows of the box besides a step's text: its title, and a blank row on each side of it."""
CONTINUE = "continue"
WORKERS = "play"
"""The group of the workers that play a step."""


def tour_guide(host: GuideHost, progress: ProgressStore | None) -> LessonGuide:
    """Return the guide of a tour."""
    playback = TourPlayback(host)
    return LessonGuide(
        "tour",
        record=ProgressRecord(progress),
        playback=playback,
        after_scene=playback.start_if_ready,
        after_last_step=playback.start,
        reach_scene=playback.cluster.reach_scene,
        ending=_invitation,
        next_label=CONTINUE,
        last_label=CONTINUE,
        fixed_rows=cache(partial(_rows_of_longest_step, host.lesson)),
        is_tour=True,
    )


class TourPlayback:
    """Plays each step by itself, and in the end leaves the running cluster to the reader."""

    is_hurried = False
    repeats_scene = False

    def __init__(self, host: GuideHost) -> None:
        self._host = host
        self._openings = VisitStore[Visit[str]](host.state, host.travel)
        """The first picture of each step that the screen has shown, by the step's id."""
        self.cluster = TourCluster(on_starting_over=self._show_opening)
        self.is_playing = True
        """Whether the current step has yet to be played and drawn to its end."""

    def start_if_ready(self, run: WatchedRun) -> None:
        """Start playing the step, if its scene could be set."""
        if run.ready or self._host.error:
            self._end_opening()
        if not run.ready:
            return
        state = self._host.state
        if not (self._host.has_left_script or state.lesson.is_setting_up):
            opening = Visit(run.step.id, copy_of(state.live), state.lesson, state.set_up_end)
            self._openings.keep(opening)
        self.start(run)

    def _show_opening(self, step: Step) -> None:
        """Show a step's first picture during its replay. Without one, the previous step stays."""
        if (opening := self._openings.by_place.get(step.id)) is not None:
            self._openings.show(opening)
            self._host.state.set_up_end = opening.set_up_end
        elif self._openings.by_place:
            self._host.state.prompt.notice = SETTING_THE_SCENE

    def _end_opening(self) -> None:
        if self._openings.shown is not None:
            self._openings.end()
        if self._host.state.prompt.notice in (SETTING_THE_SCENE, SETTING_UP):
            self._host.state.prompt.notice = ""

    def start(self, run: WatchedRun) -> None:
        """Start playing what remains of the step."""
        self._host.start_work(WORKERS, partial(self._play, run))

    async def _play(self, run: WatchedRun) -> None:
        """Play the step, once the reader has had time to read. After the last, let time run."""
        if self._host.state.animation.animates_steps and not self._host.is_finished:
            await asyncio.sleep(HEAD_START)
        try:
            await self.cluster.play_step(run.step, run.play)
        except SceneError as error:
            self._host.show_error(error)
        self.is_playing = False
        if self._host.is_finished:
            await run.send("thaw")
            self._host.after_change()

    def interrupt(self) -> None:
        """Stop the animation. Keep the cluster, unless the reader may have changed it."""
        if self._host.has_left_script or self._host.is_finished:
            self.cluster.abandon()
        self._host.cancel_work(WORKERS)
        self._end_opening()
        self.is_playing = True

    def follow(self, run: WatchedRun) -> None:
        """Do nothing: a step ends with its script."""

    def show_result(self, run: WatchedRun) -> None:
        """Do nothing: a step plays by itself."""

    def hand_over(self) -> None:
        """Do nothing: the next step starts a new cluster."""

    def close(self) -> None:
        self._end_opening()
        self.cluster.close()

    def adapt(self, sheet: LessonSheet, run: WatchedRun) -> LessonSheet:
        """Use the tour's buttons. The one that continues stands out once the step has ended."""
        is_playing = self.is_playing or self._host.state.animation.gliding
        forward = Button("next", "n", CONTINUE, is_primary=not is_playing)
        sheet = replace(sheet, buttons=(forward, REPLAY, BACK))
        if self.cluster.is_starting_over and self._openings.shown is None:
            return replace(sheet, title=SETTING_THE_SCENE)
        return replace(sheet, is_playing=is_playing)


def _rows_of_longest_step(tour: Lesson, width: int) -> int:
    """Return the rows that all steps get, so that the picture stays in place."""
    line_width = min(width - 2 * MARGIN, MAX_LINE)
    texts = (block(Kind.TEXT, step.narrative) for step in tour.steps)
    return max(len(typeset(text, line_width)) for text in texts) + ROWS_AROUND_TEXT


def _invitation(run: WatchedRun, next_lesson: Outline | None) -> tuple[str, Parts]:
    """Return the usual ending, with an invitation to experiment in place of its remarks."""
    parts = closing(run.lesson, run.done, next_lesson)
    prompt = (*block(Kind.TASK, INVITATION), *onward(run.lesson, next_lesson))
    return "The cluster is yours", parts._replace(prompt=prompt)
