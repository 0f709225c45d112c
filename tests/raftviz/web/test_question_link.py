"""The link from a bank's feedback to the proof of its question, without a browser."""

import time

import pytest

from raftviz.exam.bank.contents import draw_items
from raftviz.exam.questions import KINDS
from raftviz.web.address import AddressError, corrected_link, parse_link
from raftviz.web.start import Page
from tests.support.deadline import DEADLINE

SEED = "0123456789abcdef"


@pytest.mark.parametrize(
    ("code", "problem"),
    [
        ("", "expected a code such as"),
        (f"vote.v1.{SEED[:-1]}", "expected a code such as"),
        (f"vote.v0.{SEED}", "expected a code such as"),
        (f"veto.v1.{SEED}", "the kinds are possible, winners"),
        (f"veto.v99.{SEED}", "upgrade raftviz"),
    ],
)
def test_an_unusable_link_is_refused(code, problem):
    with pytest.raises(AddressError, match=problem):
        parse_link(f"?question={code}")


def test_a_mistyped_parameter_is_corrected():
    assert corrected_link(f"?questoin=commit.v1.{SEED}") == f"?question=commit.v1.{SEED}"


@pytest.mark.parametrize(
    "kind",
    [
        pytest.param(kind, marks=pytest.mark.thorough if kind == "vote" else pytest.mark.slow)
        for kind in KINDS
    ],
)
def test_the_page_asks_that_question_and_plays_its_proof(kind, tmp_path):
    (item,) = draw_items("seed", kind, 1)
    question = item.question
    said = []
    link = f"{item.code.link}&utm_source=moodle"
    page = Page(link, 160, 48, len, said.append, lambda: None, progress_file=tmp_path / "progress")

    def until(holds):
        deadline = time.monotonic() + DEADLINE
        while page.explorer is None or not holds():
            assert time.monotonic() < deadline, said[-5:]
            time.sleep(page.turn() / 1000)

    def shows(text):
        return text in page.explorer.panels.lesson.sheet.text

    until(lambda: page.explorer.is_ready and shows(question.prompt))
    assert shows(question.situation)
    assert not shows(question.why)
    page.typed("abc"[question.answer])
    until(lambda: shows(question.why))
    until(lambda: page.explorer.panels.lesson.run.goal_met)
    assert page.address() == item.code.link
    page.act("quit", "")
    while page.turn() >= 0:
        pass
    page.loop.close()
