"""Homework in the web page, without a browser."""

import json
import time

import pytest

from raftviz.exam.homework import Assignment, HandIn, Solution
from raftviz.web.address import AddressError, parse_link
from raftviz.web.start import Page, sign_in
from tests.support.deadline import DEADLINE

WEEK = Assignment("week3", 2, 1)
LINK = f"?homework={WEEK}"


def test_a_link_gives_the_questions_of_the_command_line():
    steps = parse_link(f"{LINK}&student=+ALICE&utm_source=mail").guide.steps
    assert [step.question.why for step in steps] == [
        question.why for question in HandIn(WEEK, "alice").questions
    ]


@pytest.mark.parametrize(
    ("link", "problem"),
    [
        (LINK, "needs your ID"),
        (f"{LINK}&student=%1b", "not a student's ID"),
        ("?homework=week3&student=a", "not an assignment"),
        ("?homework=week3.q2.v999&student=a", "upgrade raftviz"),
    ],
)
def test_an_unusable_link_is_refused(link, problem):
    with pytest.raises(AddressError, match=problem):
        parse_link(link)


def signed_in(stored, upload, student="Alice"):
    """Return the form's verdict, and the hand-in that the browser has afterwards."""
    kept = {stored.file_name: stored.serialize()}
    link = f"?homework={stored.assignment}&student={student}"
    verdict = json.loads(sign_in(link, kept.__setitem__, json.dumps(kept), upload))
    (text,) = kept.values()
    return verdict, HandIn.parse(text, stored.assignment)


def test_an_upload_adds_its_answers_and_changes_none(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    week = Assignment("week3", 3, 1)
    stored = HandIn(week, "alice", {0: 0, 1: 0})
    upload = HandIn(week, "alice", {1: 1, 2: 1}).serialize().encode("utf-8-sig")
    verdict, after = signed_in(stored, upload)
    assert (verdict, after.answers) == ({"file": stored.file_name}, {0: 0, 1: 0, 2: 1})


def test_an_upload_adds_its_better_solutions(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    week = Assignment.parse("week4.challenges")
    short = Solution(1, ((0.0, "kill 1"),))
    long = Solution(1, short.commands * 2)
    revised = Solution(2, long.commands)
    stored = HandIn(week, "alice", solutions={"a": short, "b": long, "c": short, "d": long})
    upload = HandIn(week, "alice", solutions={"a": long, "b": short, "c": revised, "e": long})
    _, after = signed_in(stored, upload.serialize().encode())
    assert after.solutions == {"a": short, "b": short, "c": revised, "d": long, "e": long}


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("student", "upload", "problem"),
    [
        ("+", None, "not a student's ID"),
        ("alice", b"", "not a hand-in"),
        ("alice", b"PK\x03\x04\xff", "not a hand-in"),
        ("alice", HandIn(WEEK, "bob", {1: 0}).serialize().encode(), "belongs to bob"),
        ("alice", HandIn(Assignment("week2", 2, 1), "alice").serialize().encode(), "to week2"),
        ("alice", HandIn(WEEK, "alice", {1: 20}).serialize().encode(), "expected a choice"),
    ],
)
def test_a_refused_form_leaves_the_stored_answers(tmp_path, monkeypatch, student, upload, problem):
    monkeypatch.chdir(tmp_path)
    stored = HandIn(WEEK, "alice", {0: 1})
    verdict, after = signed_in(stored, upload, student)
    assert problem in verdict["problem"]
    assert after == stored


@pytest.mark.thorough
def test_the_page_resumes_from_storage_and_offers_the_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    earlier = HandIn(WEEK, "alice", {0: 1})
    kept, downloads, said = {earlier.file_name: earlier.serialize()}, {}, []
    storage = kept.__setitem__, json.dumps(kept), downloads.__setitem__
    page = Page(f"{LINK}&student=alice", 160, 48, len, said.append, lambda: None, *storage)

    def until(holds):
        deadline = time.monotonic() + DEADLINE
        while page.explorer is None or not holds():
            assert time.monotonic() < deadline, said[-5:]
            time.sleep(page.turn() / 1000)

    question = earlier.questions[1]
    until(lambda: question.prompt in page.explorer.panels.lesson.sheet.text)
    page.typed("cc")
    until(lambda: HandIn.parse(kept[earlier.file_name], WEEK).answers == {0: 1, 1: 2})
    until(lambda: question.why in page.explorer.panels.lesson.sheet.text)
    page.typed("n")
    until(lambda: downloads)
    assert downloads == {"raftviz-week3.q2.v1-alice-complete.json": kept[earlier.file_name]}
    assert page.address() == LINK
    page.act("quit", "")
    while page.turn() >= 0:
        pass
    page.loop.close()
