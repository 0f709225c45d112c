"""The explorer in an editor's short panel, in GNU screen, and with a home that it cannot write."""

import pytest
from rich.console import Console

from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.model.events import Warned
from raftviz.tui.output.drivers import terminal_driver
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON
from tests.raftviz.tui.harness import explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import AT, frozen

PANEL = 90, 13


async def move_to_terminal(pilot):
    pilot.app.state.display.in_terminal = True
    pilot.app.panels.too_small.repaint()
    await show(pilot)


@pytest.mark.parametrize(
    ("size", "program", "advice"),
    [
        ((90, 19), "tmux", "A taller terminal shows more."),
        ((90, 20), "vscode", ""),
        (PANEL, "vscode", "A taller terminal shows more: maximize the panel."),
        ((40, 12), "vscode", "Maximize the panel to see more."),
    ],
)
async def test_only_a_short_terminal_is_advised_to_grow(size, program, advice, monkeypatch):
    monkeypatch.setenv("TERM_PROGRAM", program)
    async with explorer(lab_of(frozen()), size) as pilot:
        assert text_of(pilot).splitlines()[-2].strip() == ""
        await move_to_terminal(pilot)
        assert text_of(pilot).splitlines()[-2].strip() == advice


@pytest.mark.parametrize(
    ("program", "remedy"), [("tmux", "Enlarge the terminal."), ("vscode", "Maximize the panel.")]
)
async def test_a_terminal_that_is_too_small_is_told_the_remedy(program, remedy, monkeypatch):
    monkeypatch.setenv("TERM_PROGRAM", program)
    async with explorer(lab_of(frozen()), (81, 11)) as pilot:
        await move_to_terminal(pilot)
        assert remedy in text_of(pilot)


async def test_the_advice_follows_the_height_in_a_lesson():
    async with student_of(LESSON, PANEL) as student:
        await move_to_terminal(student.pilot)
        assert "taller" in student.text()
        for size in ((90, 40), PANEL):
            await student.pilot.resize_terminal(*size)
            await student.pilot.pause()
            assert ("taller" in student.text()) == (size == PANEL)


@pytest.mark.parametrize(("program", "key"), [("tmux", "^P"), ("vscode", "#")])
async def test_the_footer_offers_a_search_key_that_the_terminal_passes(program, key, monkeypatch):
    monkeypatch.setenv("TERM_PROGRAM", program)
    async with explorer(lab_of(frozen()), (120, 30)) as pilot:
        assert "^P more" in text_of(pilot), "a picture does not depend on where it is exported"
        await move_to_terminal(pilot)
        assert f"{key} more" in text_of(pilot)


async def test_a_screenshot_omits_the_advice(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with explorer(lab_of(frozen()), PANEL) as pilot:
        await move_to_terminal(pilot)
        await pilot.press("P")
    (screenshot,) = tmp_path.glob("*.svg")
    assert "quit" in screenshot.read_text(encoding="utf-8")
    assert "taller" not in screenshot.read_text(encoding="utf-8")


async def test_a_screenshot_in_vs_code_has_the_usual_search_key(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TERM_PROGRAM", "vscode")
    async with explorer(lab_of(frozen()), (120, 30)) as pilot:
        await move_to_terminal(pilot)
        await pilot.press("P")
        await show(pilot)
        assert "# more" in text_of(pilot)
    (screenshot,) = tmp_path.glob("*.svg")
    assert "^P" in screenshot.read_text(encoding="utf-8")


async def test_a_warning_that_is_taller_than_the_events_names_the_key_that_shows_it():
    lab = lab_of(frozen())
    lab.feed(Warned("misconfiguration " * 11 + "finally"), at=AT)
    async with explorer(lab, (80, 12)) as pilot:
        pilot.app.panels.show_feed()
        await show(pilot)
        pilot.app.mouse_position = pilot.app.panels.cluster.region.offset
        assert "… z enlarges" in text_of(pilot)
        await pilot.press("z")
        await show(pilot)
        assert "finally" in text_of(pilot)


def test_gnu_screen_gets_no_24_bit_colours(monkeypatch):
    monkeypatch.setenv("TERM", "screen-256color")
    monkeypatch.setenv("COLORTERM", "truecolor")
    terminal_driver()
    assert Console(force_terminal=True).color_system == "truecolor"
    monkeypatch.setenv("STY", "7.pts-0.host")
    terminal_driver()
    assert Console(force_terminal=True).color_system == "256"


async def test_progress_that_cannot_be_saved_is_reported_once(tmp_path):
    (tmp_path / "home").touch()
    store = ProgressStore(tmp_path / "home" / "progress.json")
    async with explorer(lab_of(frozen()), progress=store) as pilot:
        prompt = pilot.app.state.prompt
        pilot.app.panels.progress.save("tour", LessonProgress("log"))
        assert prompt.notice.startswith("your progress is not saved: ")
        prompt.notice = ""
        store.save("tour", LessonProgress("commit"))
        assert prompt.notice == ""
