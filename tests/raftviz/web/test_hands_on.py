"""Playing with the cluster by mouse and by touch, in a real browser."""

from importlib.util import find_spec

import pytest

from raftviz import lesson
from tests.raftviz.web.browser import CHROMIUM, ROWS, browser, drawn
from tests.raftviz.web.test_page import (  # noqa: F401 (a fixture)
    SMALL_BUTTONS,
    address,
    locate,
    written,
)
from tests.raftviz.web.test_sheet import WHOLE_SHEET, in_sight, middle

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

SCREENS = {"laptop": (1366, 768), "phone": (390, 664)}
CLUSTER = "?seed=7&rate=0.2"
LIVE = "document.getElementById('loading')?.hidden"
LOGS = "[...document.getElementById('logs').rows].slice(1).map((row) => row.textContent)"
SLOW_WORKER = """{
    let held;
    window.holdMessages = () => (held = []);
    window.releaseMessages = () => {
        const deliveries = held;
        held = undefined;
        for (const deliver of deliveries) deliver();
    };
    const { set } = Object.getOwnPropertyDescriptor(Worker.prototype, "onmessage");
    Object.defineProperty(Worker.prototype, "onmessage", { set(handle) {
        set.call(this, (event) => (held ? held.push(() => handle(event)) : handle(event)));
    } });
}"""
"""Lets a test hold back the worker's messages, as if Python were in a long call."""
LATE_RESIZE = """{
    const { postMessage } = Worker.prototype;
    Worker.prototype.postMessage = function (message) {
        const hasButtons = document.querySelector("#keys button");
        if (!message.resized || !hasButtons) return postMessage.call(this, message);
        window.deliverResize = () => {
            Worker.prototype.postMessage = postMessage;
            this.postMessage(message);
        };
    };
}"""
"""Lets a test choose when Python learns that the buttons have taken rows from the terminal."""
PAINTED = "new Promise((done) => terminal.write(' ', () => requestAnimationFrame(done)))"


class User:
    """Points at what is in sight, without scrolling, and counts the clicks."""

    def __init__(self, page, site, screen):
        self.page = page
        self.site = site
        self.has_touch = screen == "phone"
        self.clicks = 0
        page.resize(*SCREENS[screen], touch=self.has_touch, scale=2 if self.has_touch else 1)

    def open(self, link):
        self.page.open(self.site + link)
        self.page.until(LIVE)

    def click_at(self, point):
        self.clicks += 1
        if self.has_touch:
            self.page.tap(*point)
        else:
            self.page.drag(point, point)

    def click(self, selector):
        element = f"document.querySelector({selector!r})"
        self.page.until(f"{in_sight(selector)} && !{element}.disabled")
        self.click_at(self.middle_of(selector))

    def middle_of(self, selector):
        element = f"document.querySelector({selector!r})"
        box = self.page.evaluate(f"{element}.getBoundingClientRect().toJSON()")
        return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2

    def see_logs_with(self, entry, count, times=1):
        has_entry = f"(log) => log.split({entry!r}).length > {times}"
        self.page.until(f"{LOGS}.filter({has_entry}).length === {count}")


@pytest.fixture(params=SCREENS)
def user(request, address, tmp_path):  # noqa: F811
    with browser(tmp_path) as page:
        yield User(page, address, request.param)
        assert page.errors == []


def test_the_classic_demo_takes_at_most_ten_clicks(user):
    user.open(CLUSTER)
    user.see_logs_with("term 1", 5)
    play_classic_demo(user)
    assert user.clicks <= 10


@pytest.mark.parametrize("user", ["laptop"], indirect=True)
def test_enter_sends_the_proposed_write(user):
    user.open(CLUSTER)
    user.see_logs_with("term 1", 5)
    for entry, buttons in (
        (", x=1", ["#keys [name=put]"]),
        (", x=2", ["#keys [name=actions]", "#menu [name=put]"]),
    ):
        for button in buttons:
            user.click(button)
        user.page.until(in_sight("#menu .rows .main"))
        user.page.press("Enter")
        user.see_logs_with(entry, 5)


@pytest.mark.parametrize("user", ["phone"], indirect=True)
def test_a_slow_answer_is_announced_until_it_comes(user):
    page = user.page
    page.ask("Page.addScriptToEvaluateOnNewDocument", source=SLOW_WORKER)
    user.open(CLUSTER)
    page.evaluate("holdMessages()")
    user.click("#terms")
    page.until(written("#busy", "Working"))
    page.evaluate("releaseMessages()")
    page.until(f"{in_sight('#search input')} && document.querySelector('#busy:empty')")
    page.evaluate("holdMessages(); document.querySelector('#search input').focus()")
    for key in "quorum":
        page.press(key)
    page.until(written("#search #busy", "Searching"))
    page.evaluate("releaseMessages()")
    page.until(f"{written('#search dt', 'glossary')} && document.querySelector('#busy:empty')")


@pytest.mark.parametrize("user", ["phone"], indirect=True)
def test_the_opening_covers_a_picture_that_was_drawn_for_another_size(user):
    page = user.page
    page.ask("Page.addScriptToEvaluateOnNewDocument", source=LATE_RESIZE)
    page.open(f"{user.site}?seed=7&do=freeze")
    page.until("window.deliverResize && !document.getElementById('lessons').disabled")
    page.evaluate(PAINTED)
    assert not page.evaluate(LIVE)
    page.evaluate("deliverResize()")
    page.until(LIVE)
    assert "frozen" in page.evaluate(ROWS)[0]


def places_of_back_and_next(page, row):
    buttons = f"{row} [name=back]", f"{row} [name=next]"
    page.until(" && ".join(map(in_sight, buttons)))
    return [page.evaluate(middle(button)) for button in buttons]


def test_back_and_next_keep_their_places_in_the_past(user):
    user.open(CLUSTER)
    user.see_logs_with("term 1", 5)
    places = places_of_back_and_next(user.page, "#keys")
    user.click("#keys [name=back]")
    user.page.until(in_sight("#keys [name=fork]"))
    assert places_of_back_and_next(user.page, "#keys") == places


def test_back_and_next_keep_their_places_throughout_a_step(user):
    page = user.page
    user.open("?lesson=figure-8&step=overwritten")
    page.until(in_sight("#sheet button.choice"))
    places = places_of_back_and_next(page, "#steps")
    user.click("#sheet button.choice")
    for words in ("goal: not yet", "goal reached", "Verdict"):
        page.until(written("#sheet", words))
        assert places_of_back_and_next(page, "#steps") == places, words
        user.click("#steps [name=next]")


@pytest.mark.parametrize("user", ["laptop"], indirect=True)
def test_the_question_stays_in_place_beside_the_picture(user):
    page = user.page
    user.open("?lesson=figure-8")
    page.until(in_sight("#sheet button.choice"))
    places = f"[{middle('#sheet > .question')}, {middle('#screen canvas')}]"
    question, picture = page.evaluate(places)
    assert question[0] < picture[0]
    user.click("#sheet button.choice")
    page.until(in_sight("#sheet > .task"))
    assert page.evaluate(places) == [question, picture]


def play_classic_demo(user):
    user.click("#keys [name=partition]")
    user.click("#keys [name=read]")
    user.see_logs_with("no-op", 3, times=2)  # the majority has a leader
    for entry, copies in ((", x=1", 2), (", x=2", 3)):
        user.click("#keys [name=put]")
        user.click("#menu .rows .main")
        user.see_logs_with(entry, copies)
    user.click("#keys [name=heal]")
    user.see_logs_with(", x=2", 5)
    user.see_logs_with(", x=1", 0)


@pytest.mark.parametrize("user", ["phone"], indirect=True)
def test_a_tap_opens_a_servers_menu_and_a_mistyped_command_gets_advice(user):
    page = user.page
    user.open(CLUSTER)
    user.see_logs_with("term 1", 5)
    user.click_at(locate(page, "LEADER"))
    page.until(written("#menu pre", "currentTerm"))
    assert page.evaluate(SMALL_BUTTONS) == []
    user.click("#menu [name=kill]")
    page.until(drawn("crashed"))
    user.click("#keys [name=undo]")
    page.until(drawn("5 of 5 up"))
    user.click("#keys [name=actions]")
    page.click("#menu button", "command")
    for key in "isolat 2":
        page.press(key)
    user.click("#command .main")
    user.click("#advice button")
    page.until(drawn(": isolate 2  ✓"))


@pytest.mark.parametrize("user", ["phone"], indirect=True)
def test_a_table_pasted_into_the_command_field_keeps_its_rows(user):
    page = user.page
    user.open(CLUSTER)
    user.see_logs_with("term 1", 5)
    user.click("#keys [name=actions]")
    page.click("#menu button", "command")
    for key in "logs ":
        page.press(key)
    page.evaluate(r"""(() => {
        const clipboardData = new DataTransfer();
        clipboardData.setData("text", "\t7\t8\r\neast\t1\t1\r\nwest\t1\t\r\n");
        document.activeElement.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
    })()""")
    user.click("#command .main")
    page.until(drawn("2 of 2 up"))
    page.until(drawn("west"))


def test_the_tours_buttons_are_in_sight_and_the_next_lesson_keeps_its_look(user):
    page = user.page
    page.open(f"{user.site}?lesson=tour&step={lesson.load('tour').steps[-1].id}")
    page.until("document.body?.matches('.touring')")
    user.click("#continue")
    page.until(f"{LIVE} && {in_sight('#keys button')}")
    names = page.evaluate("[...document.querySelectorAll('#keys button')].map(({name}) => name)")
    assert names == ["kill", "partition", "put", "heal", "actions"]
    user.click("#continue")
    page.until(written("#sheet", lesson.load("elections").steps[0].question.text))
    page.until(in_sight(f"{WHOLE_SHEET}, #steps button"))
    page.until(f"{ROWS}.every((row) => row.length === terminal.cols)")
    is_centred = "(row) => Math.abs(row.indexOf('LEADER') / row.length - 0.5) < 0.1"
    page.until(f"{ROWS}.some({is_centred})")
    page.press("a")
    page.until("document.querySelector('#sheet .guessed')")


def test_an_input_methods_text_is_visible_at_the_cursor_until_it_is_confirmed(
    address,  # noqa: F811
    tmp_path,
):
    composition = "document.querySelector('.composition-view')"
    with browser(tmp_path) as page:
        page.resize(*SCREENS["laptop"])
        page.open(address + CLUSTER)
        page.until(f"{LIVE} && {drawn('5 of 5 up')}")
        page.press(":")
        page.ask("Input.insertText", text="put x ")
        page.until(drawn(": put x"))
        page.ask("Input.imeSetComposition", text="やま", selectionStart=2, selectionEnd=2)
        page.until(f"{composition}.textContent.includes('やま')")
        x, y = page.evaluate(f"(({{ x, y }}) => [x, y])({composition}.getBoundingClientRect())")
        assert page.evaluate(f"document.elementFromPoint({x + 2}, {y + 2}) === {composition}")
        line_x, line_y = locate(page, ": put x")
        assert 0 < x - line_x < 100
        assert 0 < line_y - y < 25
        page.ask("Input.insertText", text="山")
        page.until(f"{drawn('put x 山')} && !{composition}.checkVisibility()")
        assert page.errors == []
