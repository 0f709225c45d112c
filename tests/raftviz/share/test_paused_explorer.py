"""A guest's own explorer gets no events while the projector hides something of the cluster."""

import asyncio
import json
from contextlib import asynccontextmanager, suppress
from dataclasses import replace

import pytest

from raftviz.api.frames import events_of
from raftviz.lesson import load, names
from raftviz.model.active_faults import active_faults
from raftviz.model.events import LabStarted
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.view import ClusterView
from raftviz.share.files import REQUIRED
from raftviz.share.server import EXPLORER_PATH
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, STEP
from tests.raftviz.share.guest import line_to
from tests.raftviz.tui.harness import NARROW, show
from tests.support.deadline import DEADLINE

TELLING = {ScreenPart.FAULTS, ScreenPart.CAPTION_TEXT}
DIAGNOSIS = replace(
    STEP,
    conceal=True,
    scene=("isolate 3", "put x 1", "freeze"),
    task="Repair the cluster.",
    goal="settled",
    solution=("heal 3", "thaw"),
)
DIAGNOSES = replace(
    LESSON,
    servers=3,
    steps=tuple(replace(DIAGNOSIS, id=name) for name in ("skipped", "shown", "next")),
)


class Alone:
    """Keeps what a guest's explorer is sent."""

    def __init__(self, teacher, line):
        self._teacher = teacher
        self._line = line
        self.events = []
        self.status = {}

    @property
    def view(self):
        view = ClusterView()
        for event in self.events:
            view.apply(event)
        return view

    async def until(self, holds):
        async with asyncio.timeout(DEADLINE):
            while not holds():
                await show(self._teacher.pilot)
                with suppress(TimeoutError):
                    self._take(await asyncio.wait_for(self._line.recv(), 0.1))

    def _take(self, data):
        if isinstance(data, str):
            self.status = json.loads(data)
        else:
            self.events += events_of([data])

    async def catch_up(self):
        """Have all sent that is due, and receive it."""
        sharing = self._teacher.app.sharing
        await self.until(lambda: sharing.server.event_audience)
        sharing._broadcast()
        (connection,) = sharing.server.event_audience
        await connection.send("{}")
        async with asyncio.timeout(DEADLINE):
            while (data := await self._line.recv()) != "{}":
                self._take(data)


@asynccontextmanager
async def class_with_guest(lesson, folder):
    for file in REQUIRED:
        (folder / file).touch()
    async with student_of(lesson, NARROW, in_class=True) as teacher:
        server = await teacher.app.sharing.start("127.0.0.1", str(folder))
        async with line_to(server.endpoint, EXPLORER_PATH, max_size=None) as line:
            yield teacher, Alone(teacher, line)


async def go_to_task(teacher):
    while not teacher.app.state.lesson.shows_task:
        await teacher.press("n")


async def test_a_guests_explorer_gets_a_fault_only_once_the_projector_shows_it(tmp_path):
    async with class_with_guest(DIAGNOSES, tmp_path) as (teacher, guest):
        await guest.catch_up()
        assert guest.events == []
        assert guest.status["isExplorerPaused"]
        await teacher.press("j", "2", "enter")
        await go_to_task(teacher)
        await guest.catch_up()
        assert guest.events == []

        await teacher.have_shown()
        await guest.catch_up()
        assert not guest.status["isExplorerPaused"]
        assert guest.view.servers == teacher.app.state.live.view.servers
        assert "heal 3" in str(guest.events), "the step's history comes too"
        starts = [event for event in guest.events if isinstance(event.what, LabStarted)]
        assert len(starts) == 1, "the skipped step keeps its secret"

        while teacher.run.index == 1:
            await teacher.press("n")
        await teacher.press("N")
        assert teacher.navigator.step_index == 1
        await guest.catch_up()
        assert guest.status["isExplorerPaused"], "the live cluster is the next step's"
        assert active_faults(teacher.app.state.live.view)
        assert not active_faults(guest.view)


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
async def test_a_guests_explorer_follows_exactly_the_slides_that_hide_nothing(name, tmp_path):
    async with class_with_guest(load(name), tmp_path) as (teacher, guest):
        state = teacher.app.state
        while not teacher.navigator.is_finished:
            await teacher.until(lambda: not state.lesson.is_setting_up)
            sent_up_to = state.live.view.sequence
            await guest.catch_up()
            place = teacher.run.step.id, teacher.navigator.sheet.title
            newest = guest.events[-1].sequence if guest.events else 0
            is_hiding = not state.lesson.hidden.isdisjoint(TELLING)
            assert guest.status["isExplorerPaused"] == is_hiding, place
            if is_hiding:
                assert newest < state.set_up_end, place
            else:
                assert newest >= sent_up_to - 1, place  # the teacher's notes are left out
            await teacher.press("n")
