"""Homework, played by keys on a real lab."""

import asyncio
import re
from pathlib import Path

import pytest

from raftviz.exam.homework import Assignment, HandIn
from raftviz.lesson import LessonRun
from raftviz.lesson.homework import SavedAnswers, read_hand_in
from raftviz.presenter.guides.proofs import ProofPlayback
from tests.gallery.student import student_of
from tests.raftviz.tui.harness import WIDE, text_of
from tests.raftviz.tui.output.slow_input import keys_of

WEEK = Assignment("week3", 3, 1)


@pytest.fixture
def answers(tmp_path, monkeypatch):
    monkeypatch.setattr(ProofPlayback, "pause", 60.0)
    return SavedAnswers(HandIn(WEEK, "alice"), tmp_path)


@pytest.mark.thorough
async def test_homework_resumes_saves_before_the_proof_and_keeps_a_skipped_question(answers):
    delivered = []
    answers.deliver = lambda path: delivered.append(path) or Path("/", path.name)
    answers.save({0: 2})
    async with student_of(answers.quiz(), WIDE) as student:
        assert student.run.index == 1
        await student.press("n", "n", "b", "b")
        assert student.run.step.question.why in student.navigator.sheet.text
        assert read_hand_in(answers.path, WEEK).answers == {0: 2, 2: 1}
        await student.press("c", "n")
        assert "Not answered yet: question 2." in student.box
        assert answers.path.name in student.navigator.sheet.text
    assert read_hand_in(answers.path, WEEK).answers == {0: 2, 2: 1}
    assert delivered == [answers.path]


async def test_a_second_sitting_has_the_earlier_answer_and_each_new_one_is_confirmed(answers):
    answers.save({0: 2})
    async with student_of(answers.quiz(), WIDE) as student:
        assert re.search("●●○ +2/3", student.box)
        await student.press("a", "b")
        assert "press b again to confirm" in student.app.state.prompt.notice
        assert "confirm B" in student.box
        await student.press(*keys_of("\x1b", "[", "B") * 2)  # Down, split twice
        student.navigator.point_at(1)
        assert answers == {0: 2}
        await student.press("b")
        assert answers == {0: 2, 1: 1}
        await student.press("n")
        student.navigator.point_at(0)
        await student.press("n")
    assert read_hand_in(answers.path, WEEK).answers == {0: 2, 1: 1, 2: 0}


@pytest.mark.thorough
async def test_no_proof_is_shown_for_an_answer_that_was_not_saved(answers):
    async with student_of(answers.quiz(), WIDE) as student:
        answers.path.write_text("my thesis")
        await student.press("a", "a")
        assert "left unchanged" in student.app.state.prompt.notice
        assert student.app.state.lesson.hides_captions
        answers.path.unlink()
        await student.press("b", "b")
    assert read_hand_in(answers.path, WEEK).answers == {0: 1}


@pytest.mark.thorough
async def test_a_letter_on_the_last_page_does_not_answer_a_skipped_question(answers):
    answers.save({0: 0, 1: 0})
    async with student_of(answers.quiz(), WIDE) as student:
        await student.press("n", "n", "a", "a")
        assert "Not answered yet: question 3." in student.box


@pytest.mark.thorough
async def test_a_question_waits_for_its_scene(answers, monkeypatch):
    may_continue, set_scene = asyncio.Event(), LessonRun._set_scene

    async def delayed(run, step):
        await may_continue.wait()
        await set_scene(run, step)

    async with student_of(answers.quiz(), WIDE) as student:
        monkeypatch.setattr(LessonRun, "_set_scene", delayed)
        await student.pilot.press("n", "n")
        await student.until(lambda: student.run.index == 1)
        asked = student.run.step.question.text
        await student.pilot.press("a", "a")
        assert (answers, asked in student.navigator.sheet.text) == ({}, False)
        may_continue.set()
        await student.until(lambda: asked in student.navigator.sheet.text)
        await student.press("a", "a")
    assert answers == {1: 0}


async def test_the_longest_logs_of_a_question_are_whole_at_a_phones_width(tmp_path):
    answers = SavedAnswers(HandIn(Assignment("week3", 12, 1), "s39"), tmp_path)
    async with student_of(answers.quiz(), (53, 40)) as student:
        assert re.search(r"index +1 +2 +3 +4 +5 +commit", text_of(student.pilot))
