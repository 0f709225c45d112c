"""Presents a tour: one sentence and one animation per step, and one key that continues."""

from __future__ import annotations

import asyncio

from raftviz.lesson import LessonRun, SceneError
from raftviz.lesson.tour import TourRun
from raftviz.tui.state.keys import Button
from raftviz.tui.teaching.box import MARGIN, MAX_LINE
from raftviz.tui.teaching.lesson import LessonPanel
from raftviz.tui.teaching.sheet import Kind
from raftviz.tui.teaching.stages import Parts, block
from raftviz.tui.teaching.typeset import typeset

HEAD_START = 2.5
"""The real seconds for which a step's sentence is shown before its animation begins."""
INVITATION = "Press `k` to kill the leader, `r` to restart it, or `w` to write."


class TourPanel(LessonPanel):
    """Plays each step by itself, and in the end leaves the running cluster to the reader."""

    RUN = TourRun
    _run: TourRun | None

    def on_unmount(self) -> None:
        if self._run is not None:
            self._run.close()

    def footer_keys(self) -> list[Button]:
        """Return only the key that continues, while the other keys are hidden."""
        return super().footer_keys()[: 1 if "keys" in self.state.hidden else None]

    def rows_wanted(self, width: int) -> int:
        """Return the same rows for all steps, so that the picture stays in place."""
        if self._finished:
            return super().rows_wanted(width)
        texts = (block(Kind.TEXT, step.narrative) for step in self._lesson.steps)
        if (0, width) not in self._rows:
            line = min(width - 2 * MARGIN, MAX_LINE)
            self._rows[0, width] = 3 + max(len(typeset(text, line)) for text in texts)
        return self._rows[0, width]

    def _reset(self, index: int) -> None:
        if self._run is not None and (self.state.last_command or self._finished):
            self._run.played = None  # the reader may have changed the cluster
        self.workers.cancel_group(self, "play")
        super()._reset(index)

    async def _set_scene(self, index: int) -> None:
        await super()._set_scene(index)
        if (run := self._run) is not None and run.ready and run.index == index:
            self.run_worker(self._play(run), group="play", exclusive=True)

    def next(self) -> None:
        """Go to the next step, or after the last one let time run."""
        was_finished = self._finished
        super().next()
        if self._run is not None and self._finished and not was_finished:
            self.run_worker(self._play(self._run), group="play", exclusive=True)

    async def _play(self, run: TourRun) -> None:
        if self.state.animates_steps and not self._finished:
            await asyncio.sleep(HEAD_START)
        try:
            await run.play()
        except SceneError as error:
            self._fail(error)
        if self._finished:
            await self._lab.command("thaw")
            self._after_change()

    def _direct_screen(self) -> None:
        super()._direct_screen()
        if self.state.hidden:
            self.state.hidden |= {"rate"}  # it would say "frozen" above a moving picture

    def _ending(self, run: LessonRun) -> tuple[str, Parts]:
        parts = super()._ending(run)[1]
        prompt = (*block(Kind.TASK, INVITATION), *parts.prompt[-1:])
        return "The cluster is yours", parts._replace(prompt=prompt)
