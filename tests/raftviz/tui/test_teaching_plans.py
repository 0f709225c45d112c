"""Plays the demo and the class in ``docs/teaching.md``, key by key, on server processes."""

import asyncio
import re
import time
from contextlib import asynccontextmanager
from string import ascii_uppercase

import pytest

from raftviz.api.client import LabClient
from raftviz.api.options import LabOptions
from raftviz.commands.clients import OPERATION_SECONDS
from raftviz.lesson import load
from raftviz.lesson.library import with_lesson
from raftviz.model.pace import AUTO, rate_fields
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from tests.journeys.plans import read_plan
from tests.raftviz.tui.harness import show, text_of
from tests.support.deadline import DEADLINE

pytestmark = [pytest.mark.slow, pytest.mark.processes]

SMALLEST, LARGE = (100, 28), (160, 48)
LONG_PAUSE = 2 * OPERATION_SECONDS
"""The simulated seconds of a long pause: minutes of talk, in which any waiting client gives up."""
KEY_NAMES = {"Space": "space", "Enter": "enter", "Esc": "escape", "PgDn": "pagedown"}
SOLVED = "goal reached"
PLAYING = "playing"
BUSY = "scene", "lesson", "story"
"""The groups of the workers whose end a teacher waits for."""

at_any_pace = pytest.mark.parametrize("pause", [0, LONG_PAUSE], ids=["no pause", "long pauses"])


@asynccontextmanager
async def explorer(size, options, lesson=None):
    lab = asyncio.create_task(LabClient.spawn(options))
    try:
        app = Explorer(lab, lesson, in_class=bool(lesson), pace=FrameRate())  # animates steps
        async with app.run_test(size=size) as pilot:
            await until(pilot, lambda: pilot.app.state.view.servers)
            yield pilot
            app._ticks.stop()  # run_test removes the screens before it stops the timers
    finally:
        await (await lab).close()


async def until(pilot, holds):
    deadline = time.monotonic() + DEADLINE
    await show(pilot)
    while not holds():
        assert time.monotonic() < deadline, text_of(pilot)
        await asyncio.sleep(0.05)
        await show(pilot)


def is_idle(app):
    """Return whether the screen shows the effect of the last key."""
    if any(worker.group in BUSY for worker in app.workers):
        return False
    status = app.state.prompt.last_command
    if status is None:
        return True
    if status.answer is None:
        return app.panels.lesson is not None  # its solution is playing
    is_playback = app.panels.lesson is not None
    assert status.answer.ok, f"{status.text}: {status.answer.text}"
    return is_playback or app.state.view.sequence >= status.answer.sequence


async def press(pilot, key):
    await pilot.press(*([*key, "enter"] if key.startswith(":") else [KEY_NAMES.get(key, key)]))
    await until(pilot, lambda: is_idle(pilot.app))


async def talk(pilot, pause):
    """Let the simulated seconds of a pause pass at full speed, unless time is frozen."""
    app = pilot.app
    if pause and app.state.view.clock.rate:
        answer = await app.actions.lab.command(f"wait {pause}s\n")  # a script runs at full speed
        assert answer.ok, answer.text
        await until(pilot, lambda: app.state.view.sequence >= answer.sequence)


async def see(pilot, cues):
    await until(pilot, lambda: all(cue in text_of(pilot) for cue in cues))


def marked_right(pilot):
    """Return the letters of the choices that the screen marks as right."""
    return re.findall(r"✓ +([A-E])\b", text_of(pilot))


async def reveal(pilot):
    """Turn from a solved task to its verdict, which is the first slide to mark the answer."""
    name, number = pilot.app.panels.lesson.position
    question = load(name).steps[number - 1].question
    assert marked_right(pilot) == []
    await press(pilot, "pagedown")
    assert "Verdict" in text_of(pilot)
    assert marked_right(pilot) == [ascii_uppercase[question.answer]], text_of(pilot)


async def carry_step(pilot, cues, pause):
    """Press only Page Down, from a step's text to the following step."""
    position = pilot.app.panels.lesson.position
    while PLAYING not in text_of(pilot):
        assert marked_right(pilot) == [], text_of(pilot)
        await talk(pilot, pause)
        await press(pilot, "PgDn")
    await see(pilot, [SOLVED, "frozen", *cues])
    await reveal(pilot)
    while pilot.app.panels.lesson.position == position:
        await press(pilot, "PgDn")


async def play(pilot, rows, pause):
    """Play the rows with a pause before each key."""
    await until(pilot, lambda: is_idle(pilot.app))
    for keys, cues in rows:
        for key in keys:
            await talk(pilot, pause)
            await press(pilot, key)
        if pilot.app.panels.lesson is None:
            await see(pilot, cues)
        else:
            await carry_step(pilot, cues, pause)


@pytest.mark.parametrize("size", [SMALLEST, LARGE], ids=["smallest", "large"])
async def test_the_demo(size):
    command, rows = read_plan("A 15-minute demo")
    assert command == "raftviz --seed 7 --delay-spread 3ms --rate 0"
    options = LabOptions(seed=7, delay_spread=0.003, rate=0.0, auto_rate=True)
    async with explorer(size, options) as pilot:
        await play(pilot, rows, pause=0)


@at_any_pace
async def test_the_class(pause):
    command, rows = read_plan("A 90-minute class")
    (name,) = re.fullmatch(r"raftviz lesson (\S+) --class", command).groups()
    async with explorer(
        SMALLEST, *with_lesson(LabOptions(**rate_fields(AUTO)), load(name))
    ) as pilot:
        await play(pilot, rows, pause)
