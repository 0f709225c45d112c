"""A student's answers and place survive a second tab, a reload and Back, in Chromium."""

from __future__ import annotations

import pytest

from raftviz.exam.homework import Assignment, HandIn, Solution
from raftviz.lesson import load
from raftviz.lesson.homework import challenges, read_hand_in
from tests.raftviz.web import test_sheet
from tests.raftviz.web.student import CHOSEN, IS_LIVE, student_at
from tests.raftviz.web.test_homework_page import HAS_FORM, submit
from tests.raftviz.web.test_sheet import address, in_sight, shows  # noqa: F401 (a fixture)

pytestmark = test_sheet.pytestmark

WEEK = Assignment("week3", 2, 1)
HOMEWORK = f"?homework={WEEK}"
BLOCK_STORAGE = """Object.defineProperty(globalThis, "localStorage", {
    get() { throw new DOMException("Access is denied", "SecurityError") } })"""
MISS_STORAGE_EVENTS = """for (const name of ["storage", "visibilitychange"])
    addEventListener(name, (event) => event.stopImmediatePropagation(), true)"""


@pytest.fixture
def student(address, tmp_path):  # noqa: F811
    with student_at(address, tmp_path) as opened:
        yield opened


@pytest.mark.parametrize("script", ["", MISS_STORAGE_EVENTS], ids=["notified", "unnotified"])
def test_a_save_keeps_the_progress_of_another_tab(student, script):
    page, first = student.page, student.page.tab
    page.ask("Page.addScriptToEvaluateOnNewDocument", source=script)
    student.open("?lesson=elections")
    student.new_tab()
    student.open("?lesson=replication")
    student.go_to(3)
    student.choose("B")
    page.switch_to(first)
    student.choose("A")
    stored = "JSON.parse(localStorage['raftviz progress']).lessons"
    page.until(f"Object.keys({stored}.elections?.answers ?? {{}}).length")
    student.open("?lesson=replication")
    assert (student.step, student.chosen) == (3, "B")


def test_the_named_file_is_complete_after_a_break_and_after_a_late_answer(student):
    page = student.page
    student.open(f"{HOMEWORK}&student=amy")
    student.go_to(2)
    student.confirm("B")
    page.click("#steps button", "hand in")
    page.until(shows("Download requested"))
    partial = student.named_file()
    student.go_to(1)
    student.confirm("A")
    assert "out of date" in student.text
    student.reload()
    assert "out of date" in student.text
    complete = student.download()
    page.until("document.getElementById('warning').hidden")
    assert read_hand_in(complete, WEEK).answers == {0: 0, 1: 1}
    assert partial.name.endswith("-amy-1-of-2.json")
    assert complete.name.endswith("-amy-complete.json")


def test_homework_says_that_it_cannot_save_and_asks_before_answers_are_lost(student):
    page = student.page
    page.ask("Page.addScriptToEvaluateOnNewDocument", source=BLOCK_STORAGE)
    page.open(student.address + HOMEWORK)
    page.until(HAS_FORM)
    assert "cannot save" in student.text
    assert "are saved" not in student.text
    submit(page, "amy")
    student.await_step(1)
    page.until(in_sight("#warning, #warning button"))
    page.tap(5, 200)  # A browser asks only after a touch.
    student.confirm("A")
    student.reload()
    assert page.prompts == ["beforeunload"]
    page.tap(5, 200)
    student.confirm("B")
    assert read_hand_in(student.download(), WEEK).answers == {0: 1}
    student.reload()
    assert page.prompts == ["beforeunload"]


def test_a_reload_returns_to_the_step_on_screen_and_not_to_that_of_a_link(student):
    steps = load("elections").steps
    student.open(f"?lesson=elections&step={steps[1].id}")
    student.go_to(3)
    student.reload()
    assert student.step == 3
    student.page.evaluate("document.getElementById('share').click()")
    student.page.until(f"location.search.includes('step={steps[2].id}')")
    student.go_to(4)
    student.reload()
    assert student.step == 4


def test_a_reload_and_back_return_to_a_walkthroughs_scene(student):
    page = student.page
    student.open("?play=figure-8")
    for number in (1, 2):
        page.click("#steps .main")
        student.await_step(number)
        page.until("document.querySelector('#steps .main')")
    student.reload()
    student.await_step(2)
    student.open_from_list(load("elections").title)
    page.until(f"{IS_LIVE} && location.search === '?lesson=elections'")
    page.evaluate("history.back()")
    student.await_step(2)
    assert page.evaluate("location.search") == "?play=figure-8"


def test_a_reload_returns_to_a_lessons_summary(student):
    page = student.page
    student.open(f"?lesson=elections&step={load('elections').steps[-1].id}")
    student.choose("A")
    for label in ("show me", "verdict", "explanation", "finish"):
        page.click("#steps button", label)
    page.until(shows("Summary"))
    student.reload()
    page.until(shows("Summary"))


def test_a_reload_keeps_the_questions_and_answers_of_a_random_quiz(student):
    student.open("?quiz")
    student.go_to(2)
    student.choose("B")
    question = "document.querySelector('#sheet .question').textContent"
    asked = student.page.evaluate(question)
    student.reload()
    assert (student.step, student.chosen, student.page.evaluate(question)) == (2, "B", asked)


def test_the_quiz_link_and_the_list_lead_back_to_all_unfinished_work(student):
    page = student.page
    student.open("?quiz")
    student.go_to(2)
    student.choose("B")
    quiz = page.evaluate("location.search")
    is_in_quiz = f"{IS_LIVE} && location.search === {quiz!r} && {CHOSEN} === 'B'"
    student.open(f"{HOMEWORK}&student=amy")
    student.confirm("A")
    student.open("?homework=week4.challenges&student=amy")
    student.open("?quiz")
    assert page.evaluate(is_in_quiz)

    student.open_from_list("Homework week3")
    page.click("#sign-in button", "Continue as amy (1 answered)")
    page.until(f"{IS_LIVE} && history.state?.link === {HOMEWORK!r}")
    student.open_from_list("Continue: Quiz")
    page.until(is_in_quiz)
    student.open_from_list("Ten random questions")
    page.until(f"{IS_LIVE} && history.state && location.search !== {quiz!r}")
    assert (student.step, student.chosen) == (1, None)


def test_a_link_to_homework_that_the_site_lacks_offers_the_saved_hand_in(student):
    page = student.page
    link = "?homework=week4.challenges&student=amy"
    student.open(link)
    student.go_to(2)
    page.click("#keys button", "restart …")
    page.click("#menu .rows button", "restart S4")
    page.click("#keys button", "resume")
    page.until("Object.values(localStorage).some((text) => text.includes('restart 4'))")

    page.open(f"{student.address}{link}&lesson=mine")
    page.until("document.getElementById('problem')?.innerText.includes('ask your teacher')")
    page.click("#saved button", "hand-in of amy (1 answered)")
    file = student.saved_file("raftviz-week4.challenges-amy.json")
    assert list(read_hand_in(file, Assignment.parse("week4.challenges")).solutions) == [
        "three-down"
    ]


def test_a_challenge_from_a_hand_in_is_solved_also_after_a_reload(student, tmp_path):
    assignment = Assignment.parse("week4.challenges")
    step = challenges(None).items[0].step
    solution = Solution(step.revision, ((0.0, "timeout 2"), (1.0, "freeze")))
    upload = tmp_path / "hand-in.json"
    upload.write_text(HandIn(assignment, "amy", solutions={step.id: solution}).serialize())
    student.page.open(f"{student.address}?homework={assignment}")
    submit(student.page, "amy", upload)
    student.await_step(2)
    student.go_to(1)
    student.page.until(shows("solved earlier with 1 command"))
    student.reload()
    student.page.until(shows("solved earlier with 1 command"))
    student.page.click("#steps button", "next step")
    student.await_step(2)


def test_back_the_list_and_the_form_lead_to_the_homework_and_its_id(student):
    page = student.page
    page.open(student.address + HOMEWORK)
    submit(page, "amy")
    student.await_step(1)
    student.confirm("B")
    student.reload()
    assert (student.step, student.chosen) == (1, "B")
    is_in_lesson = f"{IS_LIVE} && document.getElementById('hand-in').hidden"
    student.open_from_list(load("elections").title)
    page.until(is_in_lesson)
    page.evaluate("history.back()")
    page.until(f"!document.getElementById('hand-in').hidden && {CHOSEN} === 'B'")
    student.open_from_list(load("elections").title)
    page.until(is_in_lesson)
    student.open_from_list("Homework week3")
    page.click("#sign-in button", "Continue as amy (1 answered)")
    student.await_step(2)


def test_a_phone_shows_the_notices_of_a_question_that_hides_the_picture(student):
    assignment = Assignment("week3", 1, 1, kinds=("possible",))
    student.open(f"?homework={assignment}&student=amy")
    student.choose("A")
    assert "the answer is then final" in student.text
    student.page.until(in_sight("#notice"))
    file = student.download()
    student.page.until(in_sight("#notice"))
    assert read_hand_in(file, assignment) == HandIn(assignment, "amy")
