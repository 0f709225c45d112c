"""Homework in a browser, on a small phone."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from raftviz.exam.homework import Assignment, HandIn
from tests.raftviz.web import test_sheet
from tests.raftviz.web.browser import ROWS, ChromiumPage, browser, drawn
from tests.raftviz.web.host import Link, served
from tests.raftviz.web.student import Student
from tests.raftviz.web.test_sheet import IS_ASKING, PHONE, WHOLE_SHEET, is_in_next_frame

pytestmark = test_sheet.pytestmark

WEEK = Assignment("week3", 12, 1)
HAS_FORM = "document.getElementById('sign-in')?.open"
NO_STORAGE = "Storage.prototype.setItem = () => { throw new Error('disabled') }"


@pytest.fixture
def link() -> Link:
    return Link()


@pytest.fixture
def address(page_folder, link) -> Iterator[str]:
    with served(page_folder, link) as found:
        yield found


@pytest.fixture
def page(tmp_path) -> Iterator[ChromiumPage]:
    with browser(tmp_path / "profile") as opened:
        opened.resize(*PHONE, touch=True, scale=2)
        opened.ask("Browser.setDownloadBehavior", behavior="deny")
        yield opened
        assert opened.errors == []


def asks(number):
    """Return the condition that the question with this number is open."""
    return (
        f"{IS_ASKING} && document.querySelector('#sheet small').innerText.startsWith('{number} ')"
    )


def submit(page, student, upload=None):
    """Fill in the open form, and start."""
    page.until(HAS_FORM)
    page.evaluate(f"document.querySelector('#sign-in [name=student]').value = {student!r}")
    if upload is not None:
        field = page.ask("Runtime.evaluate", expression="document.querySelector('[name=upload]')")
        page.ask("DOM.setFileInputFiles", files=[str(upload)], objectId=field["result"]["objectId"])
        page.until("document.querySelector('#sign-in [name=student]').value")
    page.click("#sign-in button", "Start")


def refusal(words):
    """Return the condition that the form is open, with these words in its error."""
    problem = "document.querySelector('#sign-in [role=alert]').innerText"
    return f"{HAS_FORM} && {problem}.includes({words!r})"


def stored_answers(page, student):
    text = page.evaluate(f"localStorage['raftviz {HandIn(WEEK, student).file_name}']")
    return HandIn.parse(text, WEEK).answers


def test_each_kind_of_question_is_in_sight_and_a_double_tap_only_chooses(page, address):
    questions = HandIn(WEEK, "s39").questions[:6]  # The first has the longest logs there are.
    assert len({drawn.kind for drawn in questions}) == 6
    page.open(f"{address}?homework={WEEK}&student=s39")
    for number, question in enumerate(questions, 1):
        page.until(asks(number))
        if question.kind != "possible":
            for server, log in enumerate(question.logs, 1):
                entries = "".join(f".*?t{term}" for term in log)
                row = json.dumps(rf"^\W*S{server}\D+\d+{entries}")
                page.until(f"{ROWS}.some((row) => RegExp({row}).test(row))")
            assert is_in_next_frame(page, "#screen canvas")
        assert is_in_next_frame(page, f"{WHOLE_SHEET}, #steps button")
        box = page.evaluate(
            "document.querySelector('.choice:last-of-type').getBoundingClientRect().toJSON()"
        )
        for _ in range(2):
            page.tap(box["right"] - 20, box["bottom"] - 5)
            page.until(
                "document.querySelector('.guessed') && document.querySelector('#steps .main')"
            )
        page.click("#sheet button.choice b", "A")
        page.click("#steps button", "confirm A")
        page.click("#steps button", "next question")
    assert stored_answers(page, "s39") == dict.fromkeys(range(6), 0)


@pytest.mark.parametrize("has_storage", [True, False])
def test_the_form_comes_before_python_and_takes_a_new_id_and_a_file(
    page, address, link, tmp_path, has_storage
):
    if not has_storage:
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=NO_STORAGE)
    link.has_python.clear()
    page.open(f"{address}?homework={WEEK}")
    page.until(HAS_FORM)
    assert is_in_next_frame(page, "#sign-in :is(input, button:not([hidden]))")
    submit(page, " ")
    link.has_python.set()
    page.until(refusal("not a student's ID"))
    submit(page, "alice")
    page.until(asks(1))
    page.click("#sheet button.choice b", "B")
    page.click("#steps button", "confirm B")
    page.until("document.querySelector('#sheet .choice.right')")

    page.click("#student")
    submit(page, "bob")
    page.until(asks(1))
    upload = tmp_path / "hand-in.json"
    upload.write_text(HandIn(WEEK, "alice", {1: 2}).serialize())
    page.click("#student")
    submit(page, "bob", upload)
    page.until(refusal("belongs to alice"))
    submit(page, "", upload)  # The file fills in its ID.
    page.until(asks(3))
    if has_storage:
        assert stored_answers(page, "alice") == {0: 1, 1: 2}
    assert "alice" not in page.evaluate("location.href")


def test_the_form_keeps_no_id_from_a_wrong_file_a_cancelled_attempt_or_the_link(
    page, address, tmp_path
):
    typed_id = "document.querySelector('#sign-in [name=student]').value"
    upload = tmp_path / "hand-in.json"
    upload.write_text(HandIn(Assignment("week2", 12, 1), "bob").serialize())
    page.open(f"{address}?homework={WEEK}&student=alcie")
    page.until(asks(1))
    page.click("#student")
    submit(page, "", upload)
    page.until(refusal("choose one again"))
    assert page.evaluate(typed_id) == ""
    page.click("#sign-in button", "Cancel")
    page.click("#student")
    assert page.evaluate(typed_id) == "alcie"
    submit(page, "alice")
    page.until("!location.search.includes('student')")


@pytest.mark.parametrize(
    "query",
    [
        "?quiz&about=elections&class",
        "?lesson=elections&class",
        "?lesson=core-quiz",
        "?question=commit.v1.3f9c0a7be1d24c55",
        "?homework=week4.challenges&student=alice",
    ],
)
def test_a_link_for_a_class_opens(page, address, query):
    page.open(address + query)
    page.until(f"document.getElementById('loading')?.hidden && {drawn('S1')}")


def test_the_list_of_questions_tells_right_answers_from_wrong_ones(page, address, tmp_path):
    first, second, *_ = HandIn(WEEK, "s39").questions
    student = Student(page, address, tmp_path)
    student.open(f"?homework={WEEK}&student=s39")
    student.confirm("BA"[first.answer != 0])
    student.go_to(2)
    student.confirm("ABCDE"[second.answer])
    page.click("#steps [name=steps]")
    page.until("document.getElementById('menu').open")
    rows = page.evaluate(
        "[...document.querySelectorAll('#menu .rows button')].map((row) => row.innerText)"
    )
    assert [row.strip()[-1] for row in rows[:2]] == ["×", "✓"]
