"""What a small phone shows of a lesson's sheet without scrolling."""

from __future__ import annotations

from collections.abc import Iterator
from importlib.util import find_spec

import pytest

from raftviz import lesson
from tests.raftviz.web.browser import CHROMIUM, ChromiumPage, browser, drawn
from tests.raftviz.web.host import served

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

PHONE = 390, 664
IS_ASKING = """document.getElementById("loading")?.hidden
    && document.querySelector("#sheet button.choice")
    && document.querySelector("#sheet h2").firstChild.data === "Question" """
WHOLE_SHEET = "#sheet > :not([hidden])"


def in_sight(selector):
    """Return the condition that elements match, and that nothing clips or covers any of them."""
    return f"""((found) => found.length > 0 && found.every((one) => {{
        const {{ left, right, top, bottom }} = one.getBoundingClientRect();
        const isAt = (y) => one.contains(document.elementFromPoint((left + right) / 2, y));
        return isAt(top + 2) && isAt(bottom - 2);
    }}))([...document.querySelectorAll({selector!r})])"""


@pytest.fixture(scope="module")
def address(page_folder) -> Iterator[str]:
    with served(page_folder) as found:
        yield found


@pytest.fixture
def page(tmp_path) -> Iterator[ChromiumPage]:
    with browser(tmp_path) as opened:
        opened.resize(*PHONE, touch=True, scale=2)
        yield opened
        assert opened.errors == []


def answer_wrongly(page, question):
    """Choose a wrong answer, whose verdict is the longer one, and wait for its mark."""
    page.click("#sheet button.choice b", "B" if question.answer == 0 else "A")
    page.until("document.querySelector('#sheet .choice:is(.wrong, .guessed)')")


@pytest.mark.parametrize(("name", "index"), [("replication", 9), ("elections", 8)])
def test_the_whole_question_is_in_sight_and_then_the_task(page, address, name, index):
    step = lesson.load(name).steps[index]
    page.open(f"{address}?lesson={name}&step={step.id}")
    page.until(IS_ASKING)
    assert page.evaluate(in_sight(f"{WHOLE_SHEET}, #screen canvas"))
    answer_wrongly(page, step.question)
    assert page.evaluate(in_sight("#sheet > :is(.choice, .task), #steps button"))


def test_a_quiz_shows_each_question_from_its_top_and_then_the_verdict(page, address):
    steps = lesson.load("core-quiz").steps[4:7]
    on_paper = ["```" in step.narrative for step in steps]
    assert set(on_paper) == {True, False}
    page.open(f"{address}?lesson=core-quiz&step={steps[0].id}")
    for step, has_own_logs in zip(steps, on_paper, strict=True):
        page.until(IS_ASKING)
        assert page.evaluate(in_sight(WHOLE_SHEET))
        assert page.evaluate(in_sight("#screen canvas")) != has_own_logs
        if has_own_logs:
            page.click("#steps [name=steps]")
            page.until(f"{drawn('Enter goes there')} && {in_sight('#screen canvas')}")
            page.click("#leave")
            page.until(f"!{drawn('Enter goes there')}")
        answer_wrongly(page, step.question)
        if not has_own_logs:  # that proof plays several terms, which takes long
            page.until("document.querySelector('#sheet .remark code')")  # the proof has ended
        assert page.evaluate(in_sight("#sheet > :is(.choice, .text), #screen canvas"))
        page.click("#steps [name=next]")
