"""The whole page: built here, served as any static host would, and opened in a real browser.

The build takes a minute or two. What it runs is tested without a browser in ``test_program``.
"""

from __future__ import annotations

import asyncio
import gzip
import shutil
import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from importlib.util import find_spec
from pathlib import Path

import pytest

from raftviz import lesson
from raftviz.api.frames import encode_event
from raftviz.model.poll import Poll
from raftviz.share.endpoint import listen
from raftviz.share.files import PageFiles
from raftviz.share.server import EXPLORER_PATH, ShareServer
from raftviz.web.start import REPLAYING
from tests.raftviz.web.browser import (
    CHROMIUM,
    CTRL,
    META,
    ROWS,
    ChromiumPage,
    Page,
    Point,
    browser,
    drawn,
)
from tests.raftviz.web.firefox import FIREFOX, firefox
from tests.raftviz.web.host import served
from tests.raftviz.web.test_program import record
from tests.support.fake_lab import Stream, cluster

MOST_BYTES = 9_000_000
"""What a first visit may load, compressed."""
LATER = ("tour-phone.film", "lessons-phone.film", "lessons-desktop.film")
"""What it does not load."""

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
]


@pytest.fixture
def address(page_folder: Path) -> Iterator[str]:
    with served(page_folder) as found:
        yield found


def said(words: str) -> str:
    return f"document.getElementById('words')?.textContent.includes({words!r})"


def locate(page: ChromiumPage, words: str, offset: int = 0) -> Point:
    """Return the centre of the cell that is ``offset`` columns after the start of these words."""
    # The frame that has the words is kept, because the next may lack them.
    page.until(f"(globalThis.locatedRows = {ROWS}).some((row) => row.includes({words!r}))")
    x, y = page.evaluate(
        f"""(() => {{
            const rows = locatedRows, columns = Math.max(...rows.map((row) => row.length));
            const at = rows.findIndex((row) => row.includes({words!r}));
            const box = document.querySelector("#screen canvas").getBoundingClientRect();
            const x = (rows[at].indexOf({words!r}) + {offset} + 0.5) / columns;
            return [box.x + x * box.width, box.y + ((at + 0.5) / rows.length) * box.height];
        }})()"""
    )
    return x, y


def clipboard(page: ChromiumPage) -> str:
    """Wait for the explorer to copy, and return the browser's clipboard."""
    page.until(drawn("sent to the clipboard"))
    return page.evaluate("navigator.clipboard.readText()")


MARK = """caches.open("raftviz").then(async (kept) => {
    let memory;
    while (!(memory = await kept.match("memory"))) await new Promise(requestAnimationFrame);
    const headers = { program: PROGRAM, mark: "test" };
    await kept.put("memory", new Response(await memory.arrayBuffer(), { headers }));
})"""
IS_MARKED = "caches.match('memory').then((memory) => memory.headers.get('mark') === 'test')"


SMALL_BUTTONS = """[...document.querySelectorAll("button, dialog a")]
    .filter((one) => one.checkVisibility() && Math.min(one.offsetWidth, one.offsetHeight) < 44)
    .map((one) => one.textContent)"""


def press_in_menu(page: ChromiumPage, label: str) -> None:
    page.click("#keys button", "more")
    page.click("#menu .rows button", label)
    page.until("!document.getElementById('menu').open")


def written(selector: str, words: str) -> str:
    return f"document.querySelector({selector!r})?.innerText.includes({words!r})"


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_the_page_loads_and_a_phone_takes_a_lesson(address: str, tmp_path: Path) -> None:
    """`.ci/run` runs this test too."""
    first = lesson.load("elections").steps[0]
    with browser(tmp_path) as page:
        page.resize(1920, 1080)
        page.open(f"{address}?seed=7")
        page.until(drawn("take the tour"))
        assert page.evaluate("[terminal.cols, terminal.rows]") == [120, 30]
        page.click("#lessons")
        page.until("document.getElementById('list').open")
        page.resize(390, 844, touch=True)
        page.click("#list li a", "Elections")
        page.until(f"{written('#sheet', first.question.text)} && {drawn('LEADER')}")
        page.until("document.querySelector('#sheet button.choice')")
        assert page.evaluate(SMALL_BUTTONS) == []
        page.click("#sheet button.choice", first.question.choices[first.question.answer])
        page.until("document.querySelector('#sheet .choice.guessed')")
        page.until(written("#sheet", "Experiment"))
        assert not page.evaluate(drawn("Experiment"))
        assert page.evaluate("document.documentElement.scrollWidth") == 390
        page.click("#terms")
        page.until(f"{written('#search h3', 'In this step')} && {written('#search', 'heartbeat')}")
        assert page.evaluate(SMALL_BUTTONS) == []
        page.evaluate("document.querySelector('#search input').focus()")
        page.ask("Input.insertText", text="matchindex")
        page.until(written("#search dt", "matchIndex"))
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_the_mouse_selects_and_scrolls_and_the_clipboard_works(
    address: str, tmp_path: Path
) -> None:
    with browser(tmp_path) as page:
        page.resize(1366, 768)
        page.open(f"{address}?seed=7&do=wait until 1s%0Afreeze")
        page.ask("Emulation.setFocusEmulationEnabled", enabled=True)
        allowed = ["clipboardReadWrite", "clipboardSanitizedWrite"]
        page.ask("Browser.grantPermissions", permissions=allowed)
        # The list of events moves when the logs get a row for each server.
        page.until(f"{drawn('commits up to')} && {ROWS}.some((row) => /S5 +t1 /.test(row))")
        for words, modifier in (("commits up", CTRL), ("sends heartbeats", META)):
            page.drag(locate(page, words), locate(page, words, len(words) - 1))
            page.until(drawn("Ctrl-C copies it"))
            page.shortcut("c", modifier)
            assert clipboard(page) == words
            page.press("Escape")
            page.until(f"!{drawn('sent to the clipboard')}")

        page.evaluate("navigator.clipboard.writeText('put pasted 1')")
        page.press(":")
        page.shortcut("v", CTRL)
        page.until(drawn("put pasted 1"))
        page.press("Escape")
        page.until(f"!{drawn('put pasted 1')}")

        page.ask("Input.insertText", text=":help")
        page.press("Enter")
        page.until(said("Help: "))
        page.until(f"!{drawn('k kill')}")
        top = page.evaluate(f"{ROWS}[8]").strip()
        for _ in range(3):
            page.mouse("Wheel", (683, 400), deltaX=0, deltaY=120)
        page.until(f"{ROWS}[8].trim() !== {top!r}")

        page.mouse("Pressed", (683, 400), button="right", buttons=2, clickCount=1)
        assert page.evaluate("document.elementFromPoint(683, 400) === terminal.textarea")
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_step_past_the_end_opens_the_former_last_step(address: str, tmp_path: Path) -> None:
    with browser(tmp_path) as page:
        page.open(f"{address}?lesson=majorities&step=99")
        ids = [step.id for step in lesson.load("majorities").steps]
        page.until(said(f"step {ids.index('majorities-overlap') + 1} of {len(ids)}"))
        assert not page.evaluate("document.getElementById('list').open")


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_mistyped_link_opens_the_list_with_a_suggestion(address: str, tmp_path: Path) -> None:
    with browser(tmp_path) as page:
        page.open(f"{address}?lesson=election&step=2")
        page.until(f"{written('#problem', 'there is no lesson')} && {drawn('LEADER')}")
        suggested = page.evaluate("document.getElementById('suggestion').search")
        assert suggested == "?lesson=elections&step=2"
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_the_theme_and_a_dismissed_invitation_are_remembered(address: str, tmp_path: Path) -> None:
    is_light = "document.documentElement?.classList.contains('light')"
    with browser(tmp_path) as page:
        page.resize(390, 844, touch=True)
        page.open(f"{address}?seed=1")
        page.click("#invitation button", "Dismiss")
        press_in_menu(page, "light")
        page.until(f"{is_light} && localStorage['raftviz settings']?.includes('light')")
        page.open(f"{address}?seed=2")
        page.until(f"location.search === '?seed=2' && {is_light} && {drawn('LEADER')}")
        assert page.evaluate("document.getElementById('invitation').hidden")
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_phone_watches_an_election_again_and_changes_the_rate(
    address: str, tmp_path: Path
) -> None:
    with browser(tmp_path) as page:
        page.resize(390, 844, touch=True)
        page.open(f"{address}?seed=7&rate=0")
        page.until(f"{written('#invitation', 'Time is frozen')} && {written('#keys', 'resume')}")
        page.click("#invitation button", "Let it run")
        page.click("#invitation button", "Write a value")
        page.click("#menu .rows button", "put x 1")
        page.click("#invitation button", "Kill the leader")
        page.until(said("wins term 2"))
        press_in_menu(page, "replay")
        page.until(f"{drawn('◄ replay')} && {said(REPLAYING)}")
        page.until(drawn("► auto"))
        press_in_menu(page, "faster")
        page.until(f"!{drawn('► auto')}")
        press_in_menu(page, "auto rate")
        page.until(drawn("► auto"))
        assert page.errors == []


@pytest.mark.parametrize(
    "opened",
    [
        pytest.param(browser, marks=pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")),
        pytest.param(firefox, marks=pytest.mark.skipif(not FIREFOX, reason="needs Firefox")),
    ],
)
def test_a_leader_is_elected_and_another_when_a_key_kills_it(
    opened: Callable[[Path], AbstractContextManager[Page]], address: str, tmp_path: Path
) -> None:
    with opened(tmp_path) as page:
        page.open(f"{address}?seed=7")
        page.until(said("wins term 1"))
        page.press("k")
        page.until(said("crashed"))
        page.until(said("wins term 2"))
        page.press(",")
        page.until(drawn("◄ past"))
        page.press("Escape")
        page.until(f"!{drawn('◄ past')}")
        page.evaluate("document.getElementById('share').click()")
        page.until("location.search.includes('kill')")
        page.open(f"{address}?lesson=figure-8")
        page.until(drawn("Figure 8"))
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_recorded_run_can_be_watched_rewound_and_forked(
    page_folder: Path, tmp_path: Path
) -> None:
    site = shutil.copytree(page_folder, tmp_path / "site")
    record(site / "run.raftviz")
    with served(site) as address, browser(tmp_path) as page:
        page.resize(1366, 768)  # wide enough for an answer beside the next step
        page.open(f"{address}?replay=run.raftviz")
        page.until(drawn("x=1"))
        page.press(",")
        page.until(drawn("◄ past"))
        page.press("f")
        page.until(drawn("forked at"))
        page.press("k")
        page.until(drawn("crashed"))
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_later_visits_begin_after_the_imports_of_the_first(address: str, tmp_path: Path) -> None:
    def visit(seed: int) -> None:
        page.open(f"{address}?seed={seed}")
        page.until(f"location.search === '?seed={seed}' && {said('wins term')}")

    with browser(tmp_path) as page:
        visit(1)
        page.evaluate(MARK.replace("PROGRAM", "memory.headers.get('program')"))
        visit(2)
        assert page.evaluate(IS_MARKED)
        page.evaluate(MARK.replace("PROGRAM", "'of another version'"))
        visit(3)  # Python starts anew, and its memory is kept instead.
        assert not page.evaluate(IS_MARKED)
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_lesson_needs_no_keyboard_on_a_tablet(address: str, tmp_path: Path) -> None:
    tablet = {"width": 1024, "height": 768, "deviceScaleFactor": 1, "mobile": True}
    question = lesson.load("elections").steps[0].question
    with browser(tmp_path) as page:
        page.ask("Emulation.setDeviceMetricsOverride", **tablet)
        page.ask("Emulation.setTouchEmulationEnabled", enabled=True)
        page.open(f"{address}?lesson=elections")
        page.until("document.getElementById('loading')?.hidden")
        page.click("#sheet button.choice", question.choices[question.answer][:20])
        page.until(said(f"{'ABCDE'[question.answer]} is the guess"))
        for _ in range(5):  # S1 sends, and four heartbeats arrive
            page.click("#keys [name=step]")
        page.click("#steps [name=next]", "verdict")
        page.until(said(f"{'ABCDE'[question.answer]} is right"))
        assert page.evaluate("document.activeElement.inputMode") == "none"
        back = {"key": "Tab", "windowsVirtualKeyCode": 9, "modifiers": 8}
        page.ask("Input.dispatchKeyEvent", type="rawKeyDown", **back)
        assert page.evaluate("document.activeElement.id") == "in-words"  # not caught in the picture
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_screenshot_is_downloaded_and_a_link_opens_the_same_moment(
    address: str, tmp_path: Path
) -> None:
    def header() -> str:
        page.until(f"/4 of 5 up.*frozen/.test({ROWS}[0])")
        return page.evaluate(ROWS)[0]

    with browser(tmp_path / "profile") as page:
        page.ask("Page.setDownloadBehavior", behavior="allow", downloadPath=str(tmp_path))
        page.open(f"{address}#cluster")
        page.until(said("wins term"))
        page.press("k")
        page.until(said("crashed"))
        page.press(" ")
        first = header()
        page.press("P")
        while not (saved := list(tmp_path.glob("*.svg"))):
            page.evaluate("new Promise(requestAnimationFrame)")
        page.evaluate("document.getElementById('share').click()")
        page.until("location.search.includes('kill')")
        link = page.evaluate("location.href")
    assert "crashed" in saved[0].read_text()
    with browser(tmp_path / "another") as page:
        page.open(link)
        assert header() == first


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_lesson_is_played_to_its_end(address: str, tmp_path: Path) -> None:
    steps = lesson.load("majorities").steps
    is_reached = written("#sheet", "goal reached")
    with browser(tmp_path) as page:
        tall = {"width": 1600, "height": 1600, "deviceScaleFactor": 1, "mobile": False}
        page.ask("Emulation.setDeviceMetricsOverride", **tall)
        page.open(f"{address}?lesson=majorities")
        for step in steps:
            page.until(said(step.question.text.replace("`", "")))
            page.press("abcde"[step.question.answer])
            page.until(said(step.task.split("`")[0][:12]))
            page.until(written("#sheet", "goal: not yet"))  # earlier, a command is refused
            for command in step.solution:
                page.ask("Input.insertText", text=f":{command}")
                page.press("Enter")
                # A write takes seconds of real time, and the next command must not overtake it.
                is_stuck = f"{drawn(f': {command}  … ')} && {drawn(' frozen ')}"
                # In a lesson, only the header reports a freeze.
                is_done = drawn(" frozen " if command == "freeze" else f": {command}  ✓")
                page.until(f"{is_done} || {is_stuck} || {is_reached}")
            page.until(is_reached)
            if step.has_prediction:
                page.press("n")
                page.until(written("#sheet h2", "Verdict"))
                page.press("n")
            page.until(f"{written('#sheet h2', step.title)} && {is_reached}")
            page.press("n")
        page.until(f"JSON.stringify(localStorage).includes('majorities') && !{is_reached}")
        assert page.errors == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_window_that_changes_while_the_page_loads_is_filled(address: str, tmp_path: Path) -> None:
    with browser(tmp_path) as page:
        for width, height in ((1366, 768), (1000, 600)):
            size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
            page.ask("Emulation.setDeviceMetricsOverride", **size)
            if width > 1000:
                page.open(f"{address}#cluster")
                page.until("globalThis.terminal")
        page.until(said("wins term"))
        first, *_, last = page.evaluate(ROWS)
        assert ("raftviz" in first, "? help" in last) == (True, True)


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_a_static_host_has_no_class_to_watch(address: str, tmp_path: Path) -> None:
    with browser(tmp_path) as page:
        page.open(f"{address}?watch")
        page.until("document.getElementById('stage')?.textContent.includes('No cluster is shared')")
        assert page.evaluate("document.getElementById('loading').checkVisibility()")


def test_a_first_visit_loads_little(page_folder: Path) -> None:
    loaded = [path for path in page_folder.iterdir() if path.name not in LATER]
    assert sum(len(gzip.compress(path.read_bytes())) for path in loaded) < MOST_BYTES


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
@pytest.mark.parametrize("falls_silent", [False, True], ids=["connected", "after an outage"])
async def test_a_guest_of_a_class_sees_the_teachers_cluster_there(
    page_folder: Path, tmp_path: Path, falls_silent: bool
) -> None:
    def look(link: str) -> list[str]:
        with browser(tmp_path) as page:
            page.ask("Page.navigate", url=link)
            page.until("document.getElementById('alone')")
            page.ask("Page.navigate", url=page.evaluate("document.getElementById('alone').href"))
            page.until(drawn("leader S2"))
            page.until("document.getElementById('class').textContent === 'Vote: Who leads then?'")
            if falls_silent:
                outage.set()
                page.until(written("#about", "No connection"))
                outage.clear()
                page.until(written("#about", "This is the teacher's cluster"))
            return page.errors

    outage = threading.Event()
    room = await ShareServer.open(listen("127.0.0.1"), PageFiles(page_folder))
    room.ballot.ask(Poll("Who leads then?", ("nobody", "another")))
    told = b"".join(map(encode_event, Stream().events(*cluster(5, leader=2, term=3))))
    looking = asyncio.create_task(asyncio.to_thread(look, room.endpoint.link))
    while not looking.done():
        if not outage.is_set():
            room.send_events(lambda: told, b"")
        await asyncio.wait({looking}, timeout=0.1)
    await room.close()
    assert looking.result() == []


@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
async def test_a_guest_who_opens_a_paused_view_is_told_why_and_then_gets_the_cluster(
    page_folder: Path, tmp_path: Path
) -> None:
    def look() -> list[str]:
        with browser(tmp_path) as page:
            page.ask("Page.navigate", url=f"{room.endpoint.link}/{EXPLORER_PATH}?watch")
            page.until("document.getElementById('paused')?.textContent.includes('is paused')")
            page.until("document.getElementById('loading').hidden")
            room.is_explorer_paused = False
            page.until(drawn("leader S2"))
            page.until("!document.getElementById('paused').textContent")
            return page.errors

    room = await ShareServer.open(listen("127.0.0.1"), PageFiles(page_folder))
    room.is_explorer_paused = True
    told = b"".join(map(encode_event, Stream().events(*cluster(5, leader=2, term=3))))
    looking = asyncio.create_task(asyncio.to_thread(look))
    while not looking.done():
        room.send_events(lambda: b"" if room.is_explorer_paused else told, None)
        await asyncio.wait({looking}, timeout=0.1)
    await room.close()
    assert looking.result() == []
