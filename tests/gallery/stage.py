"""Brings an explorer to the moment of a scene."""

import asyncio
import time
from contextlib import asynccontextmanager
from functools import partial
from itertools import groupby

from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson import load
from raftviz.lesson.library import with_lesson
from raftviz.model.events import CommandGiven
from raftviz.script.loader import load_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.tui.explorer import Explorer
from tests.gallery.scenes import Run
from tests.raftviz.tui.harness import promise, show
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import FakeLab

FRAME = 1 / 30
"""Seconds between two frames."""


async def record(scene, frames):
    """Return the events of a ``Run`` and of some further frames, and the time of its moment."""

    async def play(lab):
        events, tasks = [], []

        async def collect():
            while batch := await lab.next_events():
                events.extend(event for event in batch if not _is_wait(event.what))

        tasks.append(asyncio.create_task(collect()))
        for line in map(str.strip, scene.commands.split(";")):
            command, may_be_refused = line.removesuffix("?"), line.endswith("?")
            if command.endswith("&"):
                tasks.append(asyncio.create_task(lab.command(command[:-1])))
                await asyncio.sleep(0)
            else:
                answer = await lab.command(command)
                assert answer.ok or may_be_refused, f"{command}: {answer.text}"
        moment = lab.now()
        await asyncio.sleep(frames * FRAME * scene.rate)
        for task in tasks:
            task.cancel()
        return list(events), moment

    options = LabOptions(rate=scene.rate, **{"seed": 7, "in_process": True, **scene.options})
    return await run_batch(options, play)


def _is_wait(what):
    return isinstance(what, CommandGiven) and what.text.startswith("wait")


class Playback:
    """Folds recorded events into an explorer frame by frame, as a live run would."""

    def __init__(self, events, rate):
        self.now = 0.0
        self.step = FRAME * rate
        self._events = list(events)

    def advance(self, app, until):
        due = [event for event in self._events if event.monotonic_time <= until]
        del self._events[: len(due)]
        for frame, group in groupby(due, key=lambda event: event.monotonic_time // self.step):
            events = list(group)
            self.now = min((frame + 1) * self.step, until)
            app.state.fold(events, self.now)
            app.travel.add_events(events)
        self.now = until
        app.state.fold([], until)
        app.panels.arrange(app.size)
        app.panels.repaint()


@asynccontextmanager
async def _recorded(scene, recording, size):
    events, moment = recording
    playback = Playback(events, scene.rate)
    app = Explorer(promise(FakeLab()), now=lambda: playback.now)
    async with app.run_test(size=size) as pilot:
        app.state.display.layout, app.state.invitation.is_shown = scene.layout, scene.inviting
        playback.advance(app, moment)
        await show(pilot)
        await pilot.press(*scene.keys.split())
        yield pilot, lambda: playback.advance(app, playback.now + playback.step)


@asynccontextmanager
async def _taught(scene, size):
    if scene.is_lesson:
        options, lesson = with_lesson(LabOptions(rate=0.1, in_process=True), load(scene.name))
    else:
        script = load_script(scene.name, {"in_process": True}, on_screen=True)
        options, lesson = script.options, parse_walkthrough(script.text, script.lines)
    lab = await EmbeddedLab().start(options)
    try:
        app = Explorer(promise(lab), lesson, in_class=scene.in_class)
        async with app.run_test(size=size) as pilot:
            await settle(pilot)
            for key in scene.keys.split():
                await pilot.press(key)
                await settle(pilot)
            yield pilot, app.frame
    finally:
        await lab.close()


async def settle(pilot):
    """Wait until the lesson or walkthrough has set its scene and all events are drawn."""
    deadline = time.monotonic() + DEADLINE
    app = pilot.app
    await show(pilot)
    while app.state.starting or app._unread or any(w.group != "default" for w in app.workers):
        assert time.monotonic() < deadline, "the scene was not set"
        await show(pilot)
    await show(pilot)


async def prepare(scene, frames):
    """Return a function that opens the scene at a size.

    That context manager yields the pilot, and a function that advances one frame.
    """
    if isinstance(scene, Run):
        return partial(_recorded, scene, await record(scene, frames))
    return partial(_taught, scene)
