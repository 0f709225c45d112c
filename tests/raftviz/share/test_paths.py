"""No path of the teacher's computer reaches a guest, in the screen, the status or the events."""

import asyncio
import json
import zlib
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from itertools import count

import pytest

from raftviz.api.frames import events_of
from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson.errors import SceneError
from raftviz.model import events as ev
from raftviz.share.files import REQUIRED
from raftviz.share.server import EXPLORER_PATH
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON
from tests.raftviz.share.guest import Guest, line_to
from tests.raftviz.tui.harness import explorer, show, text_of
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import FakeLab, cluster

SECRET = "ж"
"""A letter of each directory's name that nothing else has, so that a fragment is noticed too."""
TERMINAL = 120, 30


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    home = tmp_path / f"{SECRET * 6} {SECRET * 40}"
    (home / (SECRET * 3)).mkdir(parents=True)
    monkeypatch.chdir(home)
    return home


class Eavesdropper:
    """Keeps all that a guest is sent."""

    def __init__(self, pilot, line):
        self._pilot = pilot
        self._line = line
        self.guest = Guest()
        self.heard = ""
        self.status = {}
        self._marks = count()

    async def until(self, holds):
        async with asyncio.timeout(DEADLINE):
            while not holds():
                await show(self._pilot)
                with suppress(TimeoutError):
                    self._take(await asyncio.wait_for(self._line.recv(), 0.1))

    def _take(self, data):
        if isinstance(data, str):
            self.heard += str(json.loads(data))
            if "isScreenPaused" in data:
                self.status = json.loads(data)
        elif self._line.request.path.endswith(EXPLORER_PATH):
            self.heard += str(list(events_of([data])))
        else:
            self.guest.take(zlib.decompress(data))
            self.heard += zlib.decompress(data).decode()

    async def catch_up(self):
        """Have the screen sent as it is now, and check all that has come."""
        await show(self._pilot)
        sharing = self._pilot.app.sharing
        sharing._broadcast()
        mark = f"mark {next(self._marks)}."
        for connection in sharing.server.screen_audience:
            await connection.send(json.dumps(mark))
        async with asyncio.timeout(DEADLINE):
            while mark not in self.heard:
                self._take(await self._line.recv())
        assert SECRET not in self.heard, self.guest.text


@asynccontextmanager
async def eavesdropper(pilot, page=""):
    server = await pilot.app.sharing.start("127.0.0.1", page)
    async with line_to(server.endpoint) as line:
        listener = Eavesdropper(pilot, line)
        await listener.until(lambda: listener.guest.pictures)
        yield listener


async def test_nothing_of_save_is_sent_and_another_line_only_once_it_has_succeeded(home):
    async with student_of(LESSON, TERMINAL) as teacher, eavesdropper(teacher.pilot) as listener:
        await teacher.pilot.press(*f":save {SECRET * 3}/a")
        await listener.catch_up()
        assert f"save {SECRET * 3}/a" in teacher.text()
        await teacher.pilot.press("enter")
        await listener.until(lambda: "slides:" in teacher.text())
        await listener.catch_up()
        await teacher.pilot.press("enter")  # the whole answer
        await listener.catch_up()
        assert SECRET * 6 in teacher.text()
        await teacher.pilot.press("escape", ":", "up")
        await listener.catch_up()
        await teacher.pilot.press("escape", *":kill 5", "enter")
        await listener.until(lambda: ": kill 5  ✓" in listener.guest.text)
        await listener.until(lambda: listener.guest.text == text_of(teacher.pilot))
        await listener.catch_up()

        await teacher.pilot.press(*f":put {SECRET} 1")
        await listener.catch_up()
        assert f"put {SECRET} 1" in teacher.text()
        await teacher.pilot.press("enter")
        await listener.until(lambda: f": put {SECRET} 1" in listener.guest.text)


@pytest.mark.thorough
@pytest.mark.parametrize(
    "keys",
    [
        [*f":save {SECRET}/missing", "enter"],
        [*f":svae {SECRET}/x", "enter"],
        [*f":lesson {SECRET}/x", "enter"],
        [*f":share tls {SECRET}/x", "enter"],
        [*f":share page {SECRET}", "enter"],
        ["ctrl+p", *f"save {SECRET}/x"],
        [*f":help {SECRET} 1/x", "enter"],
        [*f":kill {SECRET}", "enter"],
        [*f":find {SECRET}", "enter"],
        [*f":back until {SECRET}", "enter"],
        ["comma", *f":lesson {SECRET}", "enter", "enter"],
    ],
    ids="".join,
)
async def test_no_typed_path_and_no_answer_with_one_is_sent(keys):
    async with student_of(LESSON, TERMINAL) as teacher, eavesdropper(teacher.pilot) as listener:
        shown_to_teacher = ""
        for key in keys:
            await teacher.pilot.press(key)
            await listener.catch_up()
            shown_to_teacher += teacher.text()
        assert SECRET in shown_to_teacher
        await listener.catch_up()


@pytest.fixture
async def lab():
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, rate=0, in_process=True))
    yield lab
    await lab.close()


async def test_a_line_that_the_lab_refuses_is_in_no_event_that_is_sent(lab, tmp_path):
    for name in REQUIRED:
        (tmp_path / name).touch()
    async with (
        explorer(lab, TERMINAL) as pilot,
        eavesdropper(pilot, str(tmp_path)) as listener,
        line_to(pilot.app.sharing.server.endpoint, EXPLORER_PATH) as line,
    ):
        await pilot.press("v", *f":get {SECRET} @9", "enter")
        await listener.until(lambda: f": get {SECRET} @9  ×" in text_of(pilot))
        await listener.catch_up()
        await pilot.press(*":cut 1 2", "enter")
        alone = Eavesdropper(pilot, line)
        await alone.until(lambda: "cut 1 2" in alone.heard)
        await listener.catch_up()
        assert SECRET not in alone.heard


@pytest.mark.thorough
async def test_a_comparison_is_sent_without_the_lines_that_were_refused(lab):
    await lab.command(f"get {SECRET} @9")
    await lab.command("begin")
    async with explorer(lab, TERMINAL) as pilot, eavesdropper(pilot) as listener:
        await pilot.press(*":compare", "enter")
        await listener.until(lambda: "` failed" in listener.guest.text)
        await listener.catch_up()


async def test_guests_are_told_while_a_private_dialog_holds_the_screen():
    async with explorer(FakeLab(*cluster(3)), TERMINAL) as pilot, eavesdropper(pilot) as listener:
        await listener.catch_up()
        assert not listener.status["isScreenPaused"]
        await pilot.press("ctrl+p")
        await listener.until(lambda: listener.status["isScreenPaused"])
        await pilot.press("escape")
        await listener.until(lambda: not listener.status["isScreenPaused"])


@pytest.mark.thorough
async def test_a_search_for_a_path_is_not_sent():
    async with explorer(FakeLab(*cluster(3)), TERMINAL) as pilot, eavesdropper(pilot) as listener:
        await pilot.press(*f":find /{SECRET}/x")
        await listener.catch_up()
        assert SECRET in text_of(pilot)
        await pilot.press("enter")
        await listener.until(lambda: "nothing matches" in listener.guest.text)
        await listener.catch_up()


@pytest.mark.thorough
async def test_a_search_that_looks_like_markup_is_sent_as_text():
    lab = FakeLab(*cluster(3), ev.Warned("[x=1"))
    async with explorer(lab, TERMINAL) as pilot, eavesdropper(pilot) as listener:
        await pilot.press(*":find [x=1", "enter")
        await listener.until(lambda: "[x=1 · Esc shows all" in listener.guest.text)
        await listener.catch_up()


@pytest.mark.thorough
async def test_the_directory_of_a_screenshot_is_not_sent():
    async with explorer(FakeLab(*cluster(3)), (240, 40)) as pilot, eavesdropper(pilot) as listener:
        await pilot.press(*":screenshot cluster", "enter")
        await listener.until(lambda: SECRET in text_of(pilot))
        await listener.catch_up()


@pytest.mark.thorough
async def test_the_error_of_a_lesson_is_sent_without_its_path(home):
    async with student_of(LESSON, TERMINAL) as teacher, eavesdropper(teacher.pilot) as listener:
        teacher.navigator.show_error(SceneError(f"cannot read {home}/week4.md"))
        await listener.until(lambda: "week4.md" in listener.heard)
        await listener.catch_up()


@pytest.mark.thorough_variants
@pytest.mark.parametrize("is_machine", [True, False])
async def test_the_folder_of_the_users_code_is_hidden_whatever_its_name(is_machine, tmp_path):
    folder = tmp_path / " ".join(SECRET * 9) / "key"
    started, *rest = cluster(3, leader=2, term=3)
    if is_machine:
        started = replace(started, machine=f"{folder}/bank.py:Bank")
    else:
        started = replace(started, programs=(ev.Program(0, f"python3 '{folder}/bank.py'"),))
    lab = FakeLab(started, *rest)
    async with explorer(lab) as pilot, eavesdropper(pilot) as listener:
        lab.feed(ev.Warned(f"cannot read {folder}/prices.csv"))
        await listener.until(lambda: "prices.csv" in listener.guest.text)
        await listener.catch_up()
        assert "cannot read …/prices.csv" in listener.guest.text


async def test_no_word_of_an_unknown_folder_is_sent():
    lab = FakeLab(*cluster(3, leader=2, term=3))
    async with explorer(lab) as pilot, eavesdropper(pilot) as listener:
        lab.feed(ev.Warned(f"cannot read /usr/{' '.join(SECRET * 9)}/prices.csv"))
        await listener.until(lambda: "cannot read …" in listener.guest.text)
        await listener.catch_up()


def troubles(home):
    """Return events that quote paths, as those of a failing program do."""
    return [
        ev.Warned(f"cannot record to {home}/week4.raft: No space left on device"),
        (1, ev.Printed(f'  File "{home}/{SECRET * 3}/bank.py", line 3, in apply')),
        ev.ServerExited(1, 81, f"exit status 1: {home}/run: not found", expected=False, status=1),
    ]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("is_before_sharing", [True, False])
async def test_the_events_of_a_lab_are_sent_without_paths(is_before_sharing, home, tmp_path):
    for name in REQUIRED:
        (tmp_path / name).touch()
    started, *rest = cluster(3, leader=2, term=3)
    program = ev.Program(1, f"{SECRET * 3}/run --data {home}")
    lab = FakeLab(replace(started, programs=(program,), machine=f"{home}/bank.py:Bank"), *rest)
    if is_before_sharing:
        lab.feed(*troubles(home))
    async with explorer(lab) as pilot, eavesdropper(pilot, str(tmp_path)) as listener:
        if not is_before_sharing:
            lab.feed(*troubles(home))
        for key in ("1", "tab", "tab", "comma", "escape", "question_mark", *"machine"):
            await pilot.press(key)
            await listener.catch_up()
        assert "bank.py:Bank" in listener.guest.text
        async with line_to(pilot.app.sharing.server.endpoint, EXPLORER_PATH) as line:
            alone = Eavesdropper(pilot, line)
            await alone.until(lambda: "not found" in alone.heard)
        assert "bank.py:Bank" in alone.heard
        assert SECRET not in alone.heard
