"""On a phone, a double tap presses one button, and what the reader needs is whole and in sight."""

import pytest

from raftviz import lesson
from raftviz.exam.homework import Assignment
from tests.raftviz.web import test_sheet
from tests.raftviz.web.browser import drawn
from tests.raftviz.web.student import student_at
from tests.raftviz.web.test_page import written
from tests.raftviz.web.test_sheet import WHOLE_SHEET, address, in_sight, middle, tap  # noqa: F401

pytestmark = test_sheet.pytestmark

PHONE = 390, 720
RECORD_PRESSES = """if (!window.presses) {
        document.body.addEventListener("click", ({ target }) => presses.push(target.textContent));
        addEventListener("click", () => taps++, { capture: true });
    }
    [window.presses, window.taps] = [[], 0]"""
"""Counts the taps that the browser reports, and notes the labels of those that reach a button."""


@pytest.fixture
def student(address, tmp_path):  # noqa: F811
    with student_at(address, tmp_path) as student:
        student.page.resize(*PHONE, touch=True)
        yield student


def presses_of_double_tap(page, selector, between="true"):
    page.until(in_sight(selector))
    page.evaluate(RECORD_PRESSES)
    page.double_tap(page.evaluate(middle(selector)), between)
    page.until("taps === 2")
    return page.evaluate("presses")


def test_a_double_tap_repeats_a_button_that_stays_but_spares_one_that_appears(student):
    page = student.page
    page.open(f"{student.address}?seed=7&rate=1")
    page.until(f"{drawn('LEADER')} && {written('#keys', 'kill S')}")
    assert presses_of_double_tap(page, "#keys [name=step]") == ["step", "step"]
    tap(page, "#keys [name=back]")
    is_in_present = "document.querySelector('#keys [name=kill]')"
    assert presses_of_double_tap(page, "#keys [name=leave]", is_in_present) == ["leave"]
    has_menu = "document.getElementById('menu').open"
    assert presses_of_double_tap(page, "#keys [name=actions]", has_menu) == ["more …"]
    assert page.evaluate(has_menu)

    page.click("#menu form button")
    page.evaluate("""document.getElementById("words").append(
        ...Array.from({ length: 50 }, () => document.createElement("li")))""")
    tap(page, "#in-words")
    page.until("words.scrollTop > 0 && words.scrollTop + words.clientHeight >= words.scrollHeight")


def test_a_double_tap_on_confirm_shows_the_verdict_however_fast_python_is(student):
    page = student.page
    student.open(f"?homework={Assignment('week3', 2, 1, kinds=('vote',))}&student=amy")
    for number, between in enumerate((written("#steps", "next question"), "true"), 1):
        student.await_step(number)
        student.choose("A")
        page.until(f"{drawn('the answer is then final')} && {written('#steps', 'confirm A')}")
        assert presses_of_double_tap(page, "#steps [name=next]", between) == ["confirm A"]
        page.until(in_sight("#sheet .choice.right"))
        tap(page, "#steps [name=next]")


def test_a_score_is_in_sight_and_is_the_only_count(student):
    page = student.page
    student.open("?lesson=core-quiz")
    for number, step in enumerate(lesson.load("core-quiz").steps, 1):
        student.await_step(number)
        student.choose("B" if step.question.answer == 0 else "A")
        page.click("#steps [name=next]")
    page.until(f"{written('#sheet', '0 of 8 correct')} && {in_sight(WHOLE_SHEET)}")
    assert "8 of 8" not in student.text


def test_a_guests_header_cuts_nothing_but_a_long_question(student):
    page = student.page
    student.open("?lesson=elections")
    page.evaluate("""document.getElementById("share").hidden = true;
        document.getElementById("class").hidden = false""")
    cut = """[...document.querySelectorAll("header :is(a, button)")]
        .filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.id)"""
    assert page.evaluate(cut) == []
    page.evaluate("document.getElementById('class').textContent = 'Vote: what happens? '.repeat(9)")
    assert page.evaluate(cut) == ["class"]
