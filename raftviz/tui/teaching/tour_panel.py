"""Presents a tour: one sentence and one animation per step, and keys that continue or repeat it."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from raftviz.lesson import Lesson, LessonRun, SceneError
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.lesson.tour import TourCluster
from raftviz.tui.state.keys import Button
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.teaching.buttons import BACK, REPLAY
from raftviz.tui.teaching.lesson import LessonPanel
from raftviz.tui.teaching.pages.box import MARGIN, MAX_LINE
from raftviz.tui.teaching.pages.typeset import typeset
from raftviz.tui.teaching.sheet import Kind, LessonSheet
from raftviz.tui.teaching.stages import Parts, block, onward

HEAD_START = 1.5
"""The real seconds for which a step's sentence is shown before its animation begins."""
INVITATION = "Press `k` to kill the leader, `%` to split the network, `w` to store a value."
ROWS_AROUND_TEXT = 3
"""The rows of the box besides a step's text: its title, a blank row and its buttons."""


class TourPanel(LessonPanel):
    """Plays each step by itself, and in the end leaves the running cluster to the reader."""

    NEXT_LABEL = LAST_LABEL = "continue"

    def __init__(
        self, state: ScreenState, lesson: Lesson, progress: ProgressStore | None, *, id: str
    ) -> None:
        self._cluster = TourCluster()
        super().__init__(state, lesson, progress, id=id, reach_scene=self._cluster.reach_scene)
        self._rows_by_width: dict[int, int] = {}
        self._is_playing = True
        """Whether the current step has yet to be played and drawn to its end."""

    def stop(self) -> None:
        super().stop()
        self._cluster.close()

    def on_unmount(self) -> None:
        self.state.is_touring = False

    @property
    def sheet(self) -> LessonSheet:
        """The step's sentence. The button that continues stands out once the step has ended."""
        sheet = super().sheet
        if self.run is None or self.is_finished or self.error:
            return sheet
        is_playing = self._is_playing or self.state.gliding
        forward = Button("next", "n", self.NEXT_LABEL, is_primary=not is_playing)
        return replace(sheet, buttons=(forward, REPLAY, BACK), is_playing=is_playing)

    def back(self) -> None:
        """Play the previous step. On the first step and after the last, play that step again."""
        if self.is_finished or self.step_index == 0:
            self.again()
        else:
            super().back()

    def footer_keys(self) -> list[Button]:
        """Return only the tour's own keys, while the other keys are hidden."""
        return list(self.sheet.buttons) if "keys" in self.state.hidden else super().footer_keys()

    def rows_wanted(self, width: int) -> int:
        """Return the same rows for all steps, so that the picture stays in place."""
        if self.is_finished:
            return super().rows_wanted(width)
        if width not in self._rows_by_width:
            line_width = min(width - 2 * MARGIN, MAX_LINE)
            texts = (block(Kind.TEXT, step.narrative) for step in self.lesson.steps)
            longest = max(len(typeset(text, line_width)) for text in texts)
            self._rows_by_width[width] = longest + ROWS_AROUND_TEXT
        return self._rows_by_width[width]

    def reset_step(self, index: int) -> None:
        """Stop the previous step's animation, and start setting a step's scene.

        The tour keeps its cluster from step to step, unless the reader may have changed it.
        """
        if self.state.last_command or self.is_finished:  # the reader may have changed the cluster
            self._cluster.abandon()
        self.workers.cancel_group(self, "play")
        self._is_playing = True
        super().reset_step(index)

    async def set_scene(self, index: int) -> None:
        """Set the step's scene, and then start playing the step."""
        await super().set_scene(index)
        run = self.run
        if run is not None and run.ready and run.index == index:
            self.run_worker(self._play(run), group="play", exclusive=True)

    def finish(self, run: LessonRun) -> None:
        """Complete the last step, and let time run."""
        super().finish(run)
        self.run_worker(self._play(run), group="play", exclusive=True)

    async def _play(self, run: LessonRun) -> None:
        """Play the step, once the reader has had time to read. After the last, let time run."""
        if self.state.animates_steps and not self.is_finished:
            await asyncio.sleep(HEAD_START)
        try:
            await self._cluster.play_step(run.step, run.play)
        except SceneError as error:
            self.show_error(error)
        self._is_playing = False
        if self.is_finished:
            await run.send("thaw")
            self.after_change()

    def direct_screen(self) -> None:
        """Also mark the screen as a tour's, and hide two items of the header.

        The rate would say "frozen" above a moving picture, and no scene explains the verdict.
        """
        super().direct_screen()
        self.state.is_touring = self.is_attached and not self.is_finished
        if self.state.hidden:
            self.state.hidden |= {"rate", "safety"}

    def ending(self, run: LessonRun) -> tuple[str, Parts]:
        """Return the usual ending, with an invitation to experiment in place of its remarks."""
        _, parts = super().ending(run)
        prompt = (*block(Kind.TASK, INVITATION), *onward(self.lesson, self.next_lesson))
        return "The cluster is yours", parts._replace(prompt=prompt)
