"""A guest's own explorer, and one that is attached, go back with the teacher's walkthrough."""

from contextlib import asynccontextmanager

import pytest

from raftviz.api.client import LabClient
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.view import ClusterView
from raftviz.script.loader import load_script
from raftviz.share.files import REQUIRED
from raftviz.share.server import EXPLORER_PATH
from tests.gallery.student import Student
from tests.journeys.test_presenters_keys import SCRIPT
from tests.raftviz.share.guest import line_to
from tests.raftviz.share.test_paused_explorer import Alone
from tests.raftviz.tui.harness import NARROW, explorer


@asynccontextmanager
async def teacher_in(folder, *, in_process=True):
    (folder / "lecture.txt").write_text(SCRIPT, encoding="utf-8")
    script = load_script(str(folder / "lecture.txt"), {"in_process": in_process}, on_screen=True)
    start = EmbeddedLab().start if in_process else LabClient.spawn
    lab = await start(script.options)
    try:
        async with explorer(lab, NARROW, script.walkthrough()) as pilot:
            yield Student(pilot, lab)
    finally:
        await lab.close()


@pytest.mark.parametrize("shares_first", [True, False], ids=["share-back", "back-share"])
async def test_a_guests_explorer_shows_the_revisited_scene(shares_first, tmp_path):
    for file in REQUIRED:
        (tmp_path / file).touch()
    async with teacher_in(tmp_path) as teacher:
        navigator, app = teacher.navigator, teacher.app

        def is_at_rest():
            return navigator.playback is not None and navigator.playback.is_at_rest

        await teacher.until(is_at_rest)
        for _ in range(3):
            navigator.jump()
            await teacher.until(is_at_rest)
        if not shares_first:
            navigator.back()
        await teacher.type(f"share 127.0.0.1 page {tmp_path}")
        await teacher.until(lambda: app.sharing.server)
        if shares_first:
            navigator.back()
        await teacher.until(is_at_rest)
        async with line_to(app.sharing.server.endpoint, EXPLORER_PATH, max_size=None) as line:
            guest = Alone(teacher, line)
            await guest.catch_up()
        assert (navigator.scene_index, guest.view.leader) == (1, 1)


@pytest.mark.processes
@pytest.mark.thorough
@pytest.mark.parametrize("attaches_first", [True, False], ids=["attach-back", "back-attach"])
async def test_an_attached_explorer_shows_the_revisited_scene(attaches_first, tmp_path):
    async with teacher_in(tmp_path, in_process=False) as teacher:
        navigator, state, lab = teacher.navigator, teacher.app.state, teacher.app.actions.lab

        def has_other_viewers():
            teacher.app._describe_lab(lab)  # as at each tick
            return state.lab.has_other_viewers

        def is_at_rest():
            return navigator.playback is not None and navigator.playback.is_at_rest

        await teacher.until(is_at_rest)
        for _ in range(3):
            navigator.jump()
            await teacher.until(is_at_rest)
        if not attaches_first:
            navigator.back()
        attached = await LabClient.attach(lab.socket, watching=True)
        await teacher.until(has_other_viewers)
        if attaches_first:
            navigator.back()
        await teacher.until(is_at_rest)
        view = ClusterView()
        while view.sequence < state.live.view.sequence:
            for event in await attached.next_events():
                view.apply(event)
        assert (navigator.scene_index, view.leader) == (1, 1)
        await attached.close()
        await teacher.until(lambda: not has_other_viewers())
