"""If the lab ends, the screen says why, and one key continues in a new lab."""

import asyncio
import math
from contextlib import asynccontextmanager

import psutil
import pytest

from raftviz.api.lab import Ending
from raftviz.api.options import LabOptions
from raftviz.lab.commands.dispatch import Dispatcher
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson import load
from raftviz.script.logs import logs_walkthrough
from raftviz.tui.explorer import Explorer
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, show, text_of
from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty
from tests.raftviz.tui.scenes import replication
from tests.support.deadline import DEADLINE
from tests.support.systems import needs_zygote

BUGGY_LAB = """
from raftviz.__main__ import main
from raftviz.lab.commands.servers import ServerHandler

ServerHandler.execute = lambda *_: 1 / 0
main()
"""


@asynccontextmanager
async def explorer_with_new_labs(guide=None):
    labs = []

    async def start():
        labs.append(EmbeddedLab())
        return await labs[-1].start(LabOptions(seed=1, in_process=True, rate=0))

    app = Explorer(start(), guide, new_lab=start)
    try:
        async with app.run_test(size=NARROW) as pilot:
            await until(
                pilot, lambda: not app.state.starting and not app.state.lesson.is_setting_up
            )
            yield pilot, labs
    finally:
        for lab in labs:
            await lab.close()


async def until(pilot, condition):
    async with asyncio.timeout(DEADLINE):
        while not condition():
            await show(pilot)
    await show(pilot)


async def crash(pilot):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Dispatcher, "execute", lambda *_, **__: 1 / 0)
        assert not (await pilot.app.actions.lab.command("kill 1")).ok
    await until(pilot, lambda: pilot.app.state.ending.reason)


async def renew(pilot):
    state = pilot.app.state
    await pilot.press("s")
    await until(pilot, lambda: not state.ending.reason and not state.lesson.is_setting_up)


def test_the_cause_of_a_group_of_errors_is_its_first_error():
    error = ExceptionGroup("tasks", [ExceptionGroup("more", [ValueError("bad\nsecond line")])])
    ending = Ending.of_error(error)
    assert ending.cause == "it had an internal error (ValueError: bad)"
    assert "second line" in ending.details


@pytest.mark.thorough
async def test_an_attached_viewer_is_offered_no_new_lab():
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        lab.end()
        await show(pilot)
        await pilot.press("s", "enter")
        assert "Cause: it was stopped." in text_of(pilot)
        assert "new lab" not in text_of(pilot)


async def test_a_crash_leaves_a_report_and_one_key_starts_one_new_lab():
    async with explorer_with_new_labs() as (pilot, labs):
        state = pilot.app.state
        pilot.app.start_new_lab()
        assert not state.ending.awaits_new_lab, "only a lab that has ended is replaced"
        await crash(pilot)
        assert "ZeroDivisionError" in text_of(pilot)
        assert "Traceback" in state.ending.bug_report.read_text("utf-8")
        await pilot.press("escape")
        assert "s new lab" in text_of(pilot)
        await pilot.press("s", "s")
        await renew(pilot)
        await pilot.press("2", "k")
        await until(pilot, lambda: not state.view.servers[2].process.alive)
        assert len(labs) == 2
        await pilot.press("q")
    assert pilot.app.return_code == 0


@pytest.mark.thorough
@pytest.mark.parametrize("name", ["elections", "core-quiz", "tour"])
async def test_a_lesson_continues_at_its_step_with_its_answers(name, monkeypatch):
    monkeypatch.setattr("raftviz.tui.output.ordered_input.FIRST_REPEAT_PAUSE", math.inf)
    lesson = load(name)
    index = next((at for at, step in enumerate(lesson.steps) if at and step.question), 2)
    async with explorer_with_new_labs(lesson) as (pilot, _):
        navigator = pilot.app.panels.lesson
        navigator.open_step(index)
        await until(pilot, lambda: navigator.run.index == index and navigator.run.ready)
        await pilot.press("b", "b")
        before = navigator.run.reading
        settings = pilot.app.state.view.settings
        assert before.answers or name == "tour"
        await crash(pilot)
        await pilot.press("escape", *"nnn")
        await renew(pilot)
        await pilot.press("s")  # a repeat, which must not reset the step
        await until(pilot, lambda: navigator.run.ready)
        assert (navigator.run.index, navigator.error) == (index, None)
        assert navigator.run.reading.answers == before.answers
        assert pilot.app.state.view.settings == settings


@pytest.mark.thorough
async def test_a_walkthrough_continues_at_its_scene():
    async with explorer_with_new_labs(logs_walkthrough("1 1 2 / 1 1 / 1")) as (pilot, _):
        view = pilot.app.state.view

        def has_logs():
            return [server.log.last_index for server in view.servers.values()] == [3, 2, 1]

        await until(pilot, has_logs)
        position = pilot.app.panels.lesson.position
        await crash(pilot)
        await renew(pilot)
        await until(pilot, has_logs)
        assert pilot.app.panels.lesson.position == position


@pytest.mark.thorough
@needs_zygote  # only a forked lab inherits the bug
def test_a_lab_process_is_replaced_after_a_bug_and_after_a_kill(tmp_path):
    recording = tmp_path / "run.raftviz"
    with explorer_on_pty(("-c", BUGGY_LAB), ("--record", str(recording))) as terminal:
        terminal.read_until("1 of 1 up")
        terminal.type(":kill 1\r")
        terminal.read_until("(ZeroDivisionError")
        terminal.read_until("starts a new lab")
        recorded = recording.read_bytes()
        terminal.type("s")
        terminal.read_until("a new lab has started")
        assert recording.read_bytes() == recorded
        [lab] = psutil.Process(terminal.process.pid).children()
        lab.kill()
        terminal.read_until("its process was killed")
        terminal.type("\x03")
        terminal.read_until("details for a bug report: ")
        assert terminal.process.wait(DEADLINE) == 1
