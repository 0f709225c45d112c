"""A student who plays a lesson by keys, in an explorer on a real in-process lab."""

import asyncio
import time
from contextlib import asynccontextmanager
from string import ascii_lowercase

import pytest
from textual.events import Paste

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.presenter.buttons import MORE
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.screenshot import rows_of
from tests.gallery.stage import settle
from tests.raftviz.tui.fast_textual import speed_up
from tests.raftviz.tui.harness import promise, show
from tests.support.deadline import DEADLINE

WAIT_SECONDS = 12.0
"""The simulated seconds that the student waits for an answer or a goal."""
STRIDE_MS, LONG_STRIDE_MS = 4, 50
"""The simulated time between two looks at the cluster: at first, and in a long wait."""
LONG_WAIT_SECONDS = 0.5
SCRIPT_ONLY = ("wait", "expect", "until")
"""The commands of a solution that stand for watching. The command line refuses them."""


@asynccontextmanager
async def student_of(lesson, size, progress=None, **how):
    """Open the lesson in an explorer of this size. ``how`` goes to the explorer."""
    options = LabOptions(servers=lesson.servers, seed=lesson.seed, rate=0.1, in_process=True)
    with pytest.MonkeyPatch.context() as monkeypatch:
        speed_up(monkeypatch)
        lab = await EmbeddedLab().start(options)
        try:
            app = Explorer(promise(lab), lesson, open_progress=lambda: progress, **how)
            async with app.run_test(size=size) as pilot:
                await settle(pilot)
                yield Student(pilot, lab)
        finally:
            await lab.close()


class Student:
    """Presses keys and reads the screen. Only waiting bypasses the explorer, to run faster."""

    def __init__(self, pilot, lab):
        self.pilot, self.app, self._lab = pilot, pilot.app, lab

    @property
    def panel(self):
        return self.app.panels.lesson_panel

    @property
    def navigator(self):
        return self.app.panels.lesson

    @property
    def run(self):
        return self.navigator.run

    def text(self, region=None):
        """Return the text of a region, by default of the whole screen."""
        rows = rows_of(self.app, region)
        return "\n".join("".join(segment.text for segment in row).rstrip() for row in rows)

    @property
    def box(self):
        """The text of the lesson's box, and of the footer."""
        return f"{self.text(self.panel.region)}\n{self.text().splitlines()[-1]}"

    async def press(self, *keys):
        for key in keys:
            await self.pilot.press(key)
            await self.until(
                lambda: not any(worker.group == "scene" for worker in self.app.workers)
            )
            await show(self.pilot)

    async def pages(self):
        """Turn to the last page, and yield the text of the box on each."""
        yield self.box
        while f"{MORE.key} {MORE.label}" in self.box:
            await self.press("n")
            yield self.box

    async def answer(self, choice):
        await self.press(ascii_lowercase[choice])

    @property
    def is_decided(self):
        """Whether the task is over: its goal is reached, or it was skipped."""
        return self.run.explains or self.run.shows_result

    async def solve(self, after_line=lambda line: None):
        """Type the step's solution, and wait for its goal. Return whether it was reached."""
        for line in self.run.step.solution:
            if self.is_decided:
                break
            if line.split()[0] in SCRIPT_ONLY:
                await self._watch(line)
            else:
                await self.type(line)
            after_line(line)
        await self.wait(lambda: self.is_decided)
        return self.is_decided

    async def have_shown(self):
        """Have the task demonstrated at once, and wait for its goal."""
        await self.press("n")
        if not self.run.goal_met:
            await self.press("n")
        await self.until(lambda: self.run.goal_met and not self.navigator.guide.playback.is_playing)
        await show(self.pilot)

    async def reveal(self):
        """Go on from the deciding picture to the verdict, if the step has one to come."""
        while self.run.shows_result:
            await self.press("n")

    async def type(self, line):
        """Enter a command on the command line, and wait for its answer."""
        state = self.app.state
        await self.pilot.press("colon")
        self.app.post_message(Paste(line))
        await self.pilot.press("enter")
        await self.wait(
            lambda: (
                state.prompt.last_command is None or state.prompt.last_command.answer is not None
            )
        )

    async def wait(self, is_over):
        """Let simulated time pass at full speed until ``is_over``, unless time is frozen."""
        view = self.app.state.live.view
        start = view.time
        await self._fold()
        while not is_over() and view.clock.rate and view.time < start + WAIT_SECONDS:
            stride = STRIDE_MS if view.time < start + LONG_WAIT_SECONDS else LONG_STRIDE_MS
            waiting = asyncio.create_task(self._lab.command(f"wait {stride}ms\n"))
            await self.until(waiting.done)  # at a goal, the lab waits for the lesson
            await self._fold()
        await self.pilot.pause()
        await self._fold()
        await show(self.pilot)

    async def _watch(self, line):
        waiting = asyncio.create_task(self._lab.command(f"{line}\n"))
        await self.until(lambda: waiting.done() or self.is_decided)
        waiting.cancel()

    async def until(self, is_over):
        deadline = time.monotonic() + DEADLINE
        await self._fold()
        while not is_over():
            assert time.monotonic() < deadline, f"the explorer hangs:\n{self.text()}"
            await asyncio.sleep(0.002)
            await self._fold()

    async def _fold(self):
        await asyncio.sleep(0)
        while self.app._unread and not (
            self.navigator and self.navigator.withholds(self.app._unread)
        ):
            self.app._fold_batch()
            await asyncio.sleep(0)
