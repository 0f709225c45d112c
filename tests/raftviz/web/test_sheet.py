"""What a small phone shows of a lesson's sheet without scrolling."""

from __future__ import annotations

from collections.abc import Iterator
from importlib.util import find_spec

import pytest

from raftviz import lesson
from tests.raftviz.web.browser import CHROMIUM, ROWS, ChromiumPage, browser
from tests.raftviz.web.host import served

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

PHONE = 390, 664
HEADING = "document.querySelector('#sheet h2').firstChild.data"
IS_ASKING = f"""document.getElementById("loading")?.hidden
    && document.querySelector("#sheet button.choice")
    && {HEADING} === "Question" """
WHOLE_SHEET = "#sheet > :not([hidden])"
IS_JUDGED = "Boolean(document.querySelector('#sheet .choice:is(.right, .wrong)'))"
OFFERS_VERDICT = "document.querySelector('#steps [name=next]')?.innerText === 'verdict'"
NEXT_MOVE = "document.querySelector('#keys .main')?.name"
"""The name of the first highlighted button, which the task needs now."""


def in_sight(selector):
    """Return the condition that elements match, and that nothing clips or covers any of them."""
    return f"""((found) => found.length > 0 && found.every((one) => {{
        const {{ left, right, top, bottom }} = one.getBoundingClientRect();
        const isAt = (y) => one.contains(document.elementFromPoint((left + right) / 2, y));
        return isAt(top + 2) && isAt(bottom - 2);
    }}))([...document.querySelectorAll({selector!r})])"""


def is_in_next_frame(page, selector):
    """Return whether the browser paints these elements in sight. The page fits its canvas first."""
    return page.evaluate(f"""new Promise((done) => new ResizeObserver((_, observer) => {{
        observer.disconnect();
        done({in_sight(selector)});
    }}).observe(document.body))""")


def shows(words):
    """Return the condition that the sheet has these words outside its folded part."""
    return f"document.getElementById('sheet').innerText.includes({words!r})"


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
    assert is_in_next_frame(page, f"{WHOLE_SHEET}, #screen canvas")
    answer_wrongly(page, step.question)
    assert is_in_next_frame(page, "#sheet > :is(.choice, .task), #steps button")


def test_a_quiz_shows_each_question_from_its_top_and_then_the_verdict(page, address):
    steps = lesson.load("core-quiz").steps[4:7]
    on_paper = ["```" in step.narrative for step in steps]
    assert set(on_paper) == {True, False}
    page.open(f"{address}?lesson=core-quiz&step={steps[0].id}")
    for step, has_own_logs in zip(steps, on_paper, strict=True):
        page.until(IS_ASKING)
        assert is_in_next_frame(page, WHOLE_SHEET)
        assert is_in_next_frame(page, "#screen canvas") != has_own_logs
        if has_own_logs:
            page.click("#steps [name=steps]")
            page.until(in_sight("#menu .rows .main"))
            page.click("#menu form button")
        answer_wrongly(page, step.question)
        if not has_own_logs:  # that proof plays several terms, which takes long
            page.until("document.querySelector('#sheet .remark code')")  # the proof has ended
        assert is_in_next_frame(page, "#sheet > :is(.choice, .text), #screen canvas")
        page.click("#steps [name=next]")


def middle(selector):
    """Return an expression for the middle of the first element that matches, if there is one."""
    return f"""((box) => box && [box.x + box.width / 2, box.y + box.height / 2])(
        document.querySelector({selector!r})?.getBoundingClientRect())"""


def tap(page, selector):
    page.until(in_sight(selector))
    page.tap(*page.evaluate(middle(selector)))


def run_experiment(page):
    """Tap the highlighted buttons until the goal is reached, and then the one for the verdict."""
    while True:
        page.until(f"{OFFERS_VERDICT} || {NEXT_MOVE}")
        is_reached, move, point, picture = page.evaluate(
            f"[{OFFERS_VERDICT}, {NEXT_MOVE}, {middle('#keys .main')}, {ROWS}.join()]"
        )
        if is_reached:
            assert not page.evaluate(IS_JUDGED)
            tap(page, "#steps [name=next]")
            page.until(IS_JUDGED)
            return
        page.tap(*point)
        # Only the button that steps stays highlighted after a tap.
        effect = f"{ROWS}.join() !== {picture!r}" if move == "step" else f"{NEXT_MOVE} !== {move!r}"
        page.until(f"{OFFERS_VERDICT} || {effect}")


def test_a_lesson_is_played_by_taps_from_each_guess_to_its_explanation(page, address):
    page.open(f"{address}?lesson=elections")
    for step in lesson.load("elections").steps:
        page.until(IS_ASKING)
        wrong = 2 if step.question.answer == 0 else 1  # its verdict is the longer one
        tap(page, f"#sheet button.choice:nth-of-type({wrong})")
        page.until(f"{shows('goal: not yet')} && {NEXT_MOVE}")
        assert is_in_next_frame(page, "#sheet > :is(.guessed, .task), #screen canvas"), step.id
        assert not page.evaluate(IS_JUDGED), step.id
        run_experiment(page)
        assert is_in_next_frame(page, "#sheet > :is(.right, .wrong, .text)"), step.id
        assert page.evaluate(shows(step.question.why.replace("`", "")))
        tap(page, "#steps [name=next]")
        page.until(f"{HEADING} === {step.title!r}")
        assert is_in_next_frame(page, "#sheet > .text > :first-child"), step.id
        tap(page, "#steps [name=next]")
    page.until(shows("The lesson is finished."))
    assert not page.evaluate(shows("Not done yet"))
