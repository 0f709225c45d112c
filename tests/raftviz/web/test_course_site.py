"""A teacher publishes a course, a student takes it on a phone, and the teacher grades it."""

import gzip
import time
import zlib
from importlib.util import find_spec

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from tests.raftviz.web.browser import CHROMIUM, browser, drawn
from tests.raftviz.web.host import served
from tests.raftviz.web.test_course_page import LESSON, TITLE
from tests.raftviz.web.test_page import SMALL_BUTTONS, written
from tests.support.deadline import DEADLINE

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]
HINT = "The first server must go."
HINTS = f"hints = [{HINT!r}]"
SCENARIO = "# Our own demo\nwait leader != 0\nkill leader\n"


def raftviz(*words):
    result = CliRunner().invoke(main, list(map(str, words)))
    assert result.exit_code == 0, result.output
    return result.output


def take_the_lesson(page, address):
    page.open(address)
    page.click("#lessons")
    page.until(f"{written('#list', TITLE)} && {written('#list', 'Our own demo')}")
    assert page.evaluate(SMALL_BUTTONS) == []
    page.click("#list a", "Majorities of ours")
    page.click("#sheet button.choice", "S1 and S2")
    page.until("document.querySelector('#sheet .choice.guessed')")


def hand_in(page, address, inbox):
    page.ask("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(inbox))
    page.open(f"{address}?homework=week4.challenges&lesson=ours&student=alice")
    page.until(written("#sheet", "<script>alert(2)</script> a log"))
    assert page.evaluate("document.querySelectorAll('#sheet :is(script, img, b)').length") == 0
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    page.until(drawn("LEADER"))
    page.click("#keys button", ":kill 1")
    page.until("Object.values(localStorage).some((text) => text.includes('kill 1'))")
    page.click("#lessons")
    page.until("document.getElementById('list').open")
    assert not page.evaluate("document.getElementById('class-mode').checkVisibility()")
    page.click("#list button", "Close")
    page.click("#hand-in")
    deadline = time.monotonic() + DEADLINE
    while not any(inbox.glob("*.json")):
        assert time.monotonic() < deadline
        page.evaluate("new Promise(requestAnimationFrame)")


def open_homework_as_lesson(page, address):
    page.open(f"{address}?lesson=ours")
    page.until(written("#problem", "is homework"))


def files_with(words, site):
    unpack = {".gz": gzip.decompress, ".film": zlib.decompress}
    contents = {file: unpack.get(file.suffix, bytes)(file.read_bytes()) for file in site.iterdir()}
    return [file.name for file, content in contents.items() if words.encode() in content]


def present(page, address):
    page.resize(1920, 1080)
    page.open(f"{address}?lesson=mine")
    page.click("#lessons")
    page.click("#class-mode")
    page.until("document.querySelector('#list a[href=\"?quiz&class\"]')")
    page.click("#list button", "Close")
    page.until(
        "!document.getElementById('list').open && document.activeElement === terminal.textarea"
    )
    page.press("q")
    page.until("document.activeElement.textContent === 'Stay'")
    page.click("#quit button", "Quit")
    page.until(written("body", "You have left"))


def test_a_course_is_published_taken_on_a_phone_and_graded(tmp_path, monkeypatch):
    course, site, inbox = tmp_path / "course", tmp_path / "site", tmp_path / "inbox"
    course.mkdir()
    raftviz("lesson", "new", mine := course / "mine.md")
    mine.write_text(mine.read_text().replace('"Majorities"', '"Majorities of ours"'))
    (course / "practice.md").write_text(LESSON.replace("par = 1", ""))
    (original := tmp_path / "ours.md").write_text(LESSON.replace("par = 1", f"par = 1\n{HINTS}"))
    monkeypatch.chdir(course)
    raftviz("quiz", "--assign", "week4", "--lesson", original)
    (course / "demo.txt").write_text(SCENARIO)
    assert "Compiling" in raftviz("page", site, "--lessons", course)
    assert files_with(HINT, site) == []
    assert files_with("Stop S1 with", site) != []
    with served(site) as address, browser(tmp_path / "profile") as page:
        page.resize(390, 844, touch=True)
        take_the_lesson(page, address)
        hand_in(page, address, inbox)
        open_homework_as_lesson(page, address)
        present(page, address)
        assert page.errors == []
    assert "alice,1,1,1,ok" in raftviz("grade", "week4.challenges", "--lesson", original, inbox)
