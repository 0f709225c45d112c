"""A lesson on a phone and for a screen reader: in Python alone, and in a real browser."""

import json
import time
from itertools import pairwise
from multiprocessing import get_context

import pytest

from raftviz.explain.narrator import WORDS_PER_SECOND
from raftviz.web.start import Page
from tests.raftviz.web.browser import CHROMIUM, browser, drawn
from tests.raftviz.web.test_page import address, written  # noqa: F401 (fixtures)
from tests.support.deadline import DEADLINE

LINK = "?lesson=figure-8&step=1"
ONE_WORD = 1 / WORDS_PER_SECOND
"""The seconds by which the page's clock and the test's may be read apart."""


class Phone:
    """A page without a browser, and what it has shown and said."""

    def __init__(self, link):
        self.said, self.said_at, self.shown = [], [], {}
        self.page = Page(link, 54, 28, len, self._say, lambda: None, show=self._show)
        self.page.resized(54, 28, is_picture_only=True)

    def _say(self, sentence):
        self.said.append(sentence)
        self.said_at.append(time.monotonic())

    def _show(self, changes):
        self.shown |= json.loads(changes)

    def until(self, holds):
        deadline = time.monotonic() + DEADLINE
        while not holds():
            assert time.monotonic() < deadline, (self.said, self.shown)
            time.sleep(self.page.turn() / 1000)

    @property
    def highlighted(self):
        buttons = *self.shown.get("keys", ()), *self.shown.get("steps", ())
        return [label for label, _, _, is_primary, _ in buttons if is_primary]


def a_task_highlights_its_buttons_and_its_set_up_is_not_spoken():
    phone = Phone(LINK)
    phone.until(lambda: phone.said)
    assert phone.said[0].startswith("step 1 of")
    assert phone.shown["logs"][0][:3] == ["server", "index 1", "index 2"]
    phone.page.act("answer", "A")
    phone.until(lambda: phone.highlighted)
    assert phone.highlighted == ["select S5", "time out", "resume"]
    phone.page.act("press", "hint")
    phone.until(
        lambda: any("press select S5, then time out" in sentence for sentence in phone.said)
    )
    phone.page.act("run", "select 5")
    phone.until(lambda: phone.highlighted == ["time out", "resume"])
    phone.page.act("press", "timeout")
    phone.until(lambda: phone.highlighted == ["resume"])


def an_election_is_told_no_faster_than_it_can_be_spoken():
    phone = Phone("?seed=7")
    phone.until(lambda: any("wins term 1" in sentence for sentence in phone.said))
    phone.said.clear()
    phone.said_at.clear()
    phone.page.act("run", "kill leader")
    phone.until(lambda: any("wins term 2" in sentence for sentence in phone.said))
    assert "crashed" in phone.said[0]
    before_win = phone.said_at[:-1]  # a win interrupts
    for sentence, (began, ended) in zip(phone.said, pairwise(before_win), strict=False):
        assert ended - began > len(sentence.split()) / WORDS_PER_SECOND - ONE_WORD, phone.said


@pytest.mark.slow
@pytest.mark.parametrize(
    "visit",
    [
        a_task_highlights_its_buttons_and_its_set_up_is_not_spoken,
        an_election_is_told_no_faster_than_it_can_be_spoken,
    ],
)
def test_a_visit(visit):
    """A page never stops its lab, so each gets a process of its own."""
    with get_context("spawn").Pool(1) as pool:
        pool.apply(visit)


@pytest.mark.slow
@pytest.mark.skipif(not CHROMIUM, reason="needs Chromium")
def test_the_picture_takes_the_free_space_and_the_logs_are_a_table(address, tmp_path):  # noqa: F811
    with browser(tmp_path) as page:
        page.resize(390, 1100, touch=True)
        page.open(address + LINK)
        page.click("#sheet button.choice")
        page.until(f"{written('#keys .main', 'select S5')} && {drawn('x=ant')}")
        assert not page.evaluate("document.querySelector('#steps .main')")
        assert page.evaluate("document.getElementById('screen').offsetHeight") > 450
        tree = page.ask("Accessibility.getFullAXTree")["nodes"]
        nodes = {(node["role"]["value"], node["name"]["value"]) for node in tree if "name" in node}
        assert nodes >= {
            ("table", "Logs and state machines"),
            ("columnheader", "state machine"),
            ("rowheader", "S5"),
            ("cell", "term 2, x=ant"),
        }
        assert not page.evaluate("document.getElementById('logs').closest('[aria-live]')")
        assert page.errors == []
