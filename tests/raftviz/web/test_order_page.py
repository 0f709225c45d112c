"""Input keeps its order in Chromium, on a processor that is too slow for the page."""

import shutil

import pytest

from raftviz.recording.changes import is_undoable
from tests.raftviz.web import test_hands_on
from tests.raftviz.web.browser import DOUBLE_TAP, ROWS, browser, drawn
from tests.raftviz.web.host import served
from tests.raftviz.web.test_hands_on import LIVE

pytestmark = test_hands_on.pytestmark

SLOWDOWN = 4
BUSY_WORKER = """
addEventListener("message", ({ data }) => {
  const milliseconds = data.typed?.includes("[<") ? 600 : data.input ? 30 : 0;
  for (const end = performance.now() + milliseconds; performance.now() < end; );
});
"""
"""Keeps the worker busy after each input, and after a mouse report for longer than a double click.

The browser's own throttling does not apply to workers.
"""


@pytest.fixture
def page(page_folder, tmp_path):
    """Free play on a wide screen, whose main thread and worker are both throttled."""
    site = shutil.copytree(page_folder, tmp_path / "site")
    with (site / "worker.js").open("a") as worker:
        worker.write(BUSY_WORKER)
    with served(site) as address, browser(tmp_path / "profile") as page:
        page.resize(1280, 800)
        page.open(f"{address}?seed=7&do=freeze%0Atimeout 1%0Aadvance 1s%0Apartition 4 5")
        page.until(f"{LIVE} && {drawn('5 of 5 up')}")
        page.evaluate("terminal.focus()")
        page.ask("Emulation.setCPUThrottlingRate", rate=SLOWDOWN)
        yield page
        assert page.errors == []


def type_keys(page, text):
    """Type as fast as the browser takes it. A line break is Enter."""
    for key in text:
        page.press("Enter" if key == "\n" else key)


def point_of(page, words):
    """Return the point of the viewport at which the terminal shows these words."""
    return page.evaluate(
        f"""((rows, box) => {{
            const y = rows.findLastIndex((row) => row.includes({words!r}));
            const x = rows[y].indexOf({words!r}) + 2;
            return [
                box.x + ((x + 0.5) * box.width) / terminal.cols,
                box.y + ((y + 0.5) * box.height) / terminal.rows,
            ];
        }})({ROWS}, document.querySelector("#screen canvas").getBoundingClientRect())"""
    )


def copied_changes(page):
    """Press "Copy link", and return those of the link's commands that change the cluster."""
    page.evaluate("history.replaceState(history.state, '', '?')")
    page.click("#share")
    page.until("location.search.includes('do=')")
    lines = page.evaluate("new URLSearchParams(location.search).get('do')").splitlines()
    return [line for line in lines if is_undoable(line)]


def test_keys_typed_lines_clicks_and_buttons_act_in_turn(page):
    type_keys(page, ":put y 7\n")
    page.click("#keys [name=undo]")
    page.until(drawn("undid"))
    assert page.evaluate(drawn("undid put y 7"))

    heal = point_of(page, "h heal")
    type_keys(page, ":cut 1 2\n")
    page.click_at(heal)
    type_keys(page, "3")
    page.click("#keys [name=kill]")
    type_keys(page, ":pause 2\n")
    assert copied_changes(page)[-4:] == ["cut 1 2", "heal all", "kill 3", "pause 2"]


def test_a_late_double_click_acts_once_on_the_footer_and_on_a_button(page):
    point = point_of(page, "k kill")
    first = page.click_at(point)
    page.until(drawn("r restart"))
    page.click_at(point, at=first + DOUBLE_TAP)
    assert copied_changes(page)[-1] == "kill 1"

    point = page.evaluate(
        """(({ x, y, width, height }) => [x + width / 2, y + height / 2])(
            document.querySelector("#keys [name=undo]").getBoundingClientRect())"""
    )
    first = page.click_at(point)
    page.click_at(point, at=first + DOUBLE_TAP)
    assert copied_changes(page)[-1] == "partition 4 5"  # only the kill is undone
