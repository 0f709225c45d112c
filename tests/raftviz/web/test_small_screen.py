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
FINGER = 44
"""The least height of what is to be tapped, in CSS pixels."""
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


def test_a_double_tap_on_a_step_of_the_list_spares_the_picture(student):
    page = student.page
    student.open("?lesson=elections")
    tap(page, "#steps [name=steps]")
    row = "#menu .rows button:nth-child(2)"
    page.until(in_sight(row))
    assert page.evaluate(f"document.querySelector({row!r}).offsetHeight") >= FINGER
    x, y = page.evaluate(middle(row))
    page.evaluate("""window.presses = 0;
        document.querySelector("#screen canvas").addEventListener("mousedown", () => presses++)""")
    is_over_picture = f"document.elementFromPoint({x}, {y}).matches('#screen canvas')"
    page.double_tap((x, y), is_over_picture)
    student.await_step(2)
    assert page.evaluate("presses") == 0
    page.until(is_over_picture)
    page.tap(x, y)
    page.until("presses === 1")


def test_a_double_tap_on_hand_in_downloads_once(student):
    student.open(f"?homework={Assignment('week3', 2, 1, kinds=('vote',))}&student=amy")
    assert presses_of_double_tap(student.page, "#hand-in") == ["Hand-in"]


def test_the_choices_of_a_closed_question_are_no_buttons(student):
    page = student.page
    student.open("?lesson=unknown-outcome")
    student.choose("A")
    page.click("#steps [name=back]")
    page.until("document.querySelector('#sheet.closed div.choice')")
    assert not page.evaluate("Boolean(document.querySelector('#sheet button.choice'))")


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
