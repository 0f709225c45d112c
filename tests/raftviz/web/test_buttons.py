"""On a phone, buttons stay in place and in reach, and are enabled only if they can act."""

import pytest

from tests.raftviz.web import test_hands_on
from tests.raftviz.web.browser import browser, drawn
from tests.raftviz.web.host import served
from tests.raftviz.web.test_hands_on import LIVE
from tests.raftviz.web.test_page import written

pytestmark = test_hands_on.pytestmark

PHONES = {"upright": (390, 664), "sideways": (844, 390), "small": (320, 568)}
KEYS = "[...document.querySelectorAll('#keys button')].filter((key) => key.checkVisibility())"
PLACES = f"""Object.fromEntries({KEYS}.map((key) => {{
    const {{ x, y, width }} = key.getBoundingClientRect();
    return [key.name, [x, y, width].map(Math.round)];
}}))"""
CUT_OFF = f"""{KEYS}.filter((key) => {{
    const {{ left, right, top, bottom }} = key.getBoundingClientRect();
    const [x, y] = [(left + right) / 2, (top + bottom) / 2];
    const edges = [[left + 2, y], [right - 2, y], [x, top + 2], [x, bottom - 2]];
    const isCovered = edges.some((point) => document.elementFromPoint(...point) !== key);
    return isCovered || key.scrollWidth > key.clientWidth;
}}).map((key) => key.textContent)"""
CUT_OFF_TEXT = f"{KEYS}.filter((key) => key.scrollHeight > key.clientHeight).map((key) => key.name)"
DISABLED = f"{KEYS}.filter((key) => key.disabled).map((key) => key.name).sort().join()"


@pytest.fixture(params=PHONES)
def visit(request, page_folder, tmp_path):
    """A function that opens a link on a phone, and returns the page."""
    with served(page_folder) as address, browser(tmp_path) as page:

        def visit(link):
            page.resize(*PHONES[request.param], touch=True)
            page.open(address + link)
            page.until(LIVE)
            return page

        yield visit
        assert page.errors == []


def test_the_keys_of_free_play_keep_their_places_and_are_enabled_if_they_can_act(visit):
    page = visit("?seed=7&rate=1")
    page.until(f"{drawn('S1')} && {written('#keys', 'kill S')}")
    places = page.evaluate(PLACES)
    presses = [
        ("[name=freeze]", "resume", "heal,restart,undo"),
        ("[name=kill]", "restart S", "heal,kill"),
        ("[name=restart]", "kill S", "heal,restart"),
    ]
    for key, label, disabled in presses:
        page.click(f"#keys {key}")
        page.until(written("#keys", label))
        assert page.evaluate(PLACES) == places
        assert page.evaluate(DISABLED) == disabled
        assert page.evaluate(CUT_OFF) == []
    page.click("#in-words")
    page.until("document.querySelector('#words.shown')")
    assert page.evaluate(CUT_OFF) == []
    assert page.evaluate(PLACES) == places


def test_no_key_of_a_lesson_is_cut_off(visit):
    page = visit("?lesson=figure-8&step=1")
    page.click("#sheet button.choice")
    page.until(written("#keys .main", "select S5"))
    assert page.evaluate(CUT_OFF) == []
    places = page.evaluate(PLACES)
    assert places.keys() >= {"select 5", "timeout", "freeze", "actions"}
    page.click("#in-words")
    page.until("document.querySelector('#words.shown')")
    assert page.evaluate(CUT_OFF) == []
    assert page.evaluate(PLACES) == places


def test_a_challenge_keeps_its_moves_in_sight_and_a_preview_fits_its_buttons(visit):
    page = visit("?lesson=challenges&step=lease")
    page.click("#keys [name=moves]")
    assert page.evaluate(CUT_OFF_TEXT) == []
    page.click("#menu .rows button", "partition")
    page.until(written("#keys", "apply the partition"))
    assert page.evaluate(CUT_OFF) == []
    assert page.evaluate(CUT_OFF_TEXT) == []


def test_the_command_field_shows_the_syntax_of_its_command(visit):
    page = visit("?lesson=challenges&step=client-in-doubt")
    page.click("#keys [name=moves]")
    page.click("#menu .rows button", "cut")
    page.click("#menu .rows button", "type another")
    page.until(written("#syntax", "cut [KIND] A -> B"))
    page.evaluate("document.querySelector('#command input').select()")
    page.ask("Input.insertText", text="begin timeouts ")
    page.until(written("#syntax", "timeouts 150ms..300ms"))
    page.evaluate("document.querySelector('#command input').select()")
    page.ask("Input.insertText", text="constructor")
    page.until("!document.getElementById('syntax').checkVisibility()")
