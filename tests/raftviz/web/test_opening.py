"""What the page shows while Python loads, and how the live explorer takes over."""

from __future__ import annotations

import json
import shutil
import zlib
from collections.abc import Iterator
from importlib.util import find_spec
from string import ascii_uppercase

import pytest

from raftviz import lesson
from raftviz.lesson.ids import former_steps
from raftviz.style.theme import DARK, HIGH_CONTRAST, LIGHT
from tests.bench.opening import RATE, SCREENS, WATCH
from tests.raftviz.web.browser import CHROMIUM, HAS_PICTURE, ROWS, browser, drawn
from tests.raftviz.web.firefox import FIREFOX, firefox
from tests.raftviz.web.host import Link, served
from tests.raftviz.web.test_film import untranslated_colours

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

LIVE = "document.getElementById('loading')?.hidden"
BUTTONS = """[...document.querySelectorAll("button")].filter((one) =>
    one.checkVisibility() && !one.disabled && !one.closest("[inert]")).map((one) => one.id)"""
REPLAY = "dispatchEvent(new KeyboardEvent('keydown', { key: 's' }));"
"""Presses the key within a script, so that a short scene cannot end before the script does."""
SLOW_START = """addEventListener("DOMContentLoaded", () => {
    const { paint } = CellPainter.prototype;
    let until;
    CellPainter.prototype.paint = function (...cell) {
        until ??= performance.now() + 1000;
        while (performance.now() < until);
        paint.apply(this, cell);
    };
});"""
"""Makes the first cell take a second to paint, which is longer than the tour's first scene."""
STEPS = lesson.load("tour").steps
TOUR_BUDGET = 200_000
"""The bytes that the whole tour may need, from a host that does not compress."""
BACK_ROW_TYPE = 30
"""The size, in pixels, of the captions of The Secret Lives of Data at 1280×720."""


@pytest.fixture
def link():
    """A link that holds Python back until the test lets it through."""
    held = Link()
    held.has_python.clear()
    return held


@pytest.fixture
def address(page_folder, link) -> Iterator[str]:
    with served(page_folder, link) as found:
        yield found


def reads(words, where="opening-sheet"):
    return f"document.getElementById({where!r})?.textContent.includes({words!r})"


def fits(where="opening-sheet"):
    """Return the condition that a text can be read without scrolling."""
    return f"((text) => text.scrollHeight <= text.clientHeight)(document.getElementById({where!r}))"


def scene(number):
    """Return the condition that the film shows the tour's scene with this number."""
    return f"{reads(f'{STEPS[number - 1].title}{number} of {len(STEPS)}')} && {HAS_PICTURE}"


def box(page, selector):
    """Return the left, top, width and height of an element."""
    rectangle = f"document.querySelector({selector!r}).getBoundingClientRect()"
    found = json.loads(page.evaluate(f"JSON.stringify({rectangle})"))  # Firefox returns no objects
    return found["x"], found["y"], found["width"], found["height"]


def tour_progress(page):
    return json.loads(page.evaluate("localStorage['raftviz progress']"))["lessons"]["tour"]


@pytest.mark.parametrize("screen", SCREENS)
def test_the_whole_tour_plays_without_python(page_folder, tmp_path, screen):
    """A first visit at 10 Mbit/s has a picture in every scene, however soon Continue is pressed."""
    width, height, touch = SCREENS[screen]
    site = shutil.copytree(page_folder, tmp_path / "site")
    for name in ("screen.js", "worker.js"):  # They never finish loading, as on a very slow network.
        (site / name).write_text("await new Promise(() => {});")
    link = Link(RATE)
    with served(site, link) as address, browser(tmp_path / "profile") as page:
        page.resize(width, height, touch=touch)
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=SLOW_START + WATCH)
        page.open(address)
        page.until(f"window.moved && {reads('ended', 'playing')}")
        assert page.evaluate(f"{REPLAY} {reads('playing', 'playing')}")
        places = set()
        for number in range(1, len(STEPS) + 1):
            assert page.evaluate(scene(number))
            assert page.evaluate(BUTTONS)[-2:] == ["replay", "continue"]
            assert page.evaluate(fits()), f"the text of scene {number} is cut off"
            places.add((box(page, "#continue"), box(page, "#film canvas")))
            page.click("#continue")
        assert page.evaluate(f"{reads('The cluster is yours')} && {HAS_PICTURE}")
        assert page.evaluate(fits()), "the ending is cut off"
    ((_, (left, _, picture_width, _)),) = places
    assert left == pytest.approx((width - picture_width) / 2, abs=1)
    assert picture_width > 0.8 * width
    assert sum(size for _, size in link.sent) < TOUR_BUDGET


def test_in_class_every_caption_is_large_and_the_picture_keeps_its_width(address, tmp_path):
    caption = "document.querySelector('#opening-sheet p')"
    with browser(tmp_path) as page:
        page.resize(1280, 720)
        page.open(f"{address}?lesson=tour&class")
        for number in range(1, len(STEPS) + 1):
            page.until(scene(number))
            size = page.evaluate(f"parseFloat(getComputedStyle({caption}).fontSize)")
            assert size >= BACK_ROW_TYPE
            assert page.evaluate(fits()), f"the text of scene {number} is cut off"
            _, _, picture_width, _ = box(page, "#film canvas")
            assert picture_width > 0.9 * 1280
            page.click("#continue")
        assert page.evaluate(fits()), "the ending is cut off"
        assert page.evaluate("document.getElementById('stage').checkVisibility()")


def has_theme(theme, picture="#film canvas"):
    """Return the condition that the page and its picture have the background of a theme."""
    red, green, blue = bytes.fromhex(theme.background.removeprefix("#"))
    return f"""((canvas) => {{
        if (!canvas?.checkVisibility() || !canvas.width) return false;
        const copy = new OffscreenCanvas(1, 1).getContext("2d");
        copy.drawImage(canvas, 1 - canvas.width, 1 - canvas.height);
        return copy.getImageData(0, 0, 1, 1).data.join() === "{red},{green},{blue},255"
            && getComputedStyle(document.body).backgroundColor === "rgb({red}, {green}, {blue})";
    }})(document.querySelector({picture!r}))"""


def test_the_films_and_the_explorer_share_their_theme(address, link, tmp_path):
    saved = """localStorage['raftviz settings'] = 'version = 1\\ntheme = "light"\\n'"""
    with browser(tmp_path) as page:
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=saved)
        page.open(f"{address}?lesson=figure-8")
        page.until(has_theme(LIGHT))
        page.open(f"{address}?lesson=tour&step={STEPS[-1].id}")
        page.until(f"{scene(len(STEPS))} && {has_theme(LIGHT)}")
        for key, theme in (("l", DARK), ("l", LIGHT), ("*", HIGH_CONTRAST)):
            page.press(key)
            page.until(has_theme(theme))
        page.press("n")
        link.has_python.set()
        page.until(f"{LIVE} && {has_theme(HIGH_CONTRAST, '#screen canvas')}")
        page.press("l")
        page.until(has_theme(LIGHT, "#screen canvas"))
        page.press("N")
        page.until(f"{scene(len(STEPS))} && {has_theme(LIGHT)}")
        assert page.errors == []


def test_every_colour_of_every_film_follows_the_theme(page_folder):
    for file in page_folder.glob("*.film"):
        if file.stem != "themes":
            for name, scenes in json.loads(zlib.decompress(file.read_bytes())).items():
                assert untranslated_colours(scenes) == set(), (file.name, name)


def test_links_and_reloads_open_their_scene_without_python(address, tmp_path):
    ids = [step.id for step in STEPS]
    former = list(former_steps("tour"))
    with browser(tmp_path) as page:
        for step, wanted in ((99, former[-1]), (12, former[11]), ("heartbeats", "heartbeats")):
            page.open(f"{address}?lesson=tour&step={step}")
            page.until(scene(ids.index(wanted) + 1))
        for key in ("ArrowRight", "n", "ArrowLeft"):
            page.press(key)
        page.evaluate("window.isOld = true")
        page.ask("Page.reload")
        page.until(f"!window.isOld && {scene(ids.index('heartbeats') + 2)}")


def test_a_reload_keeps_the_tours_ending_but_a_new_visit_begins_anew(address, link, tmp_path):
    with browser(tmp_path) as page:
        page.open(address)
        page.until(scene(1))
        for _ in STEPS:
            page.press("n")
        page.until(reads("The cluster is yours"))
        page.reload()
        page.until(reads("The cluster is yours"))
        link.has_python.set()
        page.until(f"{LIVE} && {drawn('5 of 5 up')}")
        page.reload()
        page.until(f"{LIVE} && {reads('The cluster is yours', 'sheet')}")
        page.new_tab()
        page.open(f"{address}?lesson=tour")
        page.until(scene(1))


@pytest.mark.parametrize(
    ("start", "screen"), [(browser, "phone"), (browser, "laptop"), (firefox, "")]
)
def test_the_explorer_takes_over_at_the_ending(address, link, tmp_path, start, screen):
    if start is firefox and not FIREFOX:
        pytest.skip("needs Firefox")
    with start(tmp_path) as page:
        if screen:
            width, height, touch = SCREENS[screen]
            page.resize(width, height, touch=touch)
        page.open(address)
        page.until(scene(1))
        for key in "nNk" + "n" * len(STEPS):
            page.press(key)
        page.until(reads("The cluster is yours"))
        places = box(page, "#continue"), box(page, "#film canvas")
        link.has_python.set()
        page.until(f"{LIVE} && {drawn('5 of 5 up')}")
        assert (box(page, "#continue"), box(page, "#screen canvas")) == places
        assert not screen or page.evaluate(fits("sheet")), "the ending is cut off"
        assert set(tour_progress(page)["done"]) == {step.id for step in STEPS}
        page.press("k")
        page.until(drawn("4 of 5 up"))
        page.press("N")
        page.until(scene(len(STEPS)))
        page.press("n")
        page.until(f"{LIVE} && {drawn('5 of 5 up')}")
        page.evaluate("document.getElementById('continue').click()")
        page.until(f"!document.body.matches('.touring') && {LIVE} && !{drawn('The tour')}")
        page.until("location.search === '?lesson=elections'")  # or a reload would open the tour
        assert page.errors == []


def test_a_lesson_from_the_list_replaces_the_tour(address, link, tmp_path):
    link.has_python.set()
    with browser(tmp_path) as page:
        page.resize(1366, 768)
        page.open(address)
        page.until(scene(1))
        page.press("n")
        page.click("#lessons")
        page.click("#list li a", "Elections")
        page.until(f"{LIVE} && document.querySelector('#sheet button.choice')")
        assert tour_progress(page)["done"] == sorted(step.id for step in STEPS[:2])
        assert page.errors == []


def test_a_visitor_who_skips_the_tour_gets_a_cluster_from_then_on(address, link, tmp_path):
    with browser(tmp_path) as page:
        page.resize(1366, 768)
        page.open(address)
        page.until(scene(1))
        page.evaluate("document.getElementById('skip').click()")
        page.open("about:blank")
        page.open(address)
        page.until(f"document.querySelector('#loading.cluster') && {HAS_PICTURE}")
        assert page.evaluate(BUTTONS) == []
        page.press("k")
        link.has_python.set()
        page.until(LIVE)
        screen = page.evaluate(f"{ROWS}.join()")
        assert "5 of 5 up" in screen
        assert "not running" not in screen
        assert page.evaluate("location.search") == ""


def test_a_link_to_a_lesson_shows_its_text_and_picture_without_python(address, tmp_path):
    steps = lesson.load("figure-8").steps
    with browser(tmp_path) as page:
        page.open(f"{address}?lesson=figure-8")
        page.until(f"{reads(f'1 of {len(steps)}')} && {HAS_PICTURE}")
        assert page.evaluate(reads(" ".join(steps[0].narrative.split()[:3])))
        choices = steps[0].question.choices
        assert page.evaluate(reads(choices[-1].replace("`", "")))
        assert len(page.evaluate(BUTTONS)) == len(choices)
        page.open(f"{address}?lesson=figure-8&step={steps[2].id}")
        page.until(reads(f"3 of {len(steps)}"))
        assert not page.evaluate(HAS_PICTURE)


@pytest.mark.parametrize(
    ("name", "size", "grid"),
    [("elections", (390, 664), None), ("members", (720, 470), [82, 32])],
    ids=["on a phone", "in a small window"],
)
def test_a_choice_made_while_python_loads_is_the_answer(address, link, tmp_path, name, size, grid):
    step = lesson.load(name).steps[0]
    letter = ascii_uppercase[step.question.answer]
    mark = "the guess" if step.has_prediction else "right"
    with browser(tmp_path) as page:
        page.resize(*size, touch=grid is None)
        page.open(f"{address}?lesson={name}")
        page.click("#opening-sheet .choice b", letter)
        link.has_python.set()
        page.until(f"{LIVE} && {reads(f'{letter} is {mark}', 'words')}")
        assert grid is None or page.evaluate("[terminal.cols, terminal.rows]") == grid


def test_the_preview_is_of_what_the_link_opens(address, tmp_path):
    steps = lesson.load("elections").steps
    saved = {"at": steps[2].id, "answers": {steps[2].id: 0}}
    progress = json.dumps({"lessons": {"elections": saved}})
    has_choices = "Boolean(document.querySelector('#opening-sheet .choice'))"
    with browser(tmp_path) as page:
        source = f"localStorage['raftviz progress'] = {progress!r}"
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=source)
        page.open(f"{address}?lesson=elections")
        page.until(reads(f"3 of {len(steps)}"))
        assert not page.evaluate(has_choices), "an answered question is asked again"
        page.open(f"{address}?lesson=elections&step={steps[3].id}")
        page.until(reads(f"4 of {len(steps)}"))
        assert page.evaluate(has_choices)
        page.open(f"{address}?lesson=elections&class")
        page.until(reads(f"1 of {len(steps)}"))
        page.open(f"{address}?homework=week4.challenges&lesson=challenges&student=alice")
        page.until(f"document.querySelector('#loading.cluster') && {HAS_PICTURE}")
        assert page.evaluate("document.getElementById('opening-sheet').hidden")
