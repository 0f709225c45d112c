"""A guest's own explorer goes back with the teacher's walkthrough."""

from contextlib import asynccontextmanager

import pytest

from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.script.loader import load_script
from raftviz.share.files import REQUIRED
from raftviz.share.server import EXPLORER_PATH
from tests.gallery.student import Student
from tests.journeys.test_presenters_keys import SCRIPT
from tests.raftviz.share.guest import line_to
from tests.raftviz.share.test_paused_explorer import Alone
from tests.raftviz.tui.harness import NARROW, explorer


@asynccontextmanager
async def teacher_in(folder):
    (folder / "lecture.txt").write_text(SCRIPT, encoding="utf-8")
    script = load_script(str(folder / "lecture.txt"), {"in_process": True}, on_screen=True)
    lab = await EmbeddedLab().start(script.options)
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
