"""The core path's quiz and the list of lessons, played by keys on a real lab."""

import re

import pytest

from raftviz.lesson import load
from raftviz.lesson.curriculum.listing import listed
from raftviz.lesson.saved_progress import SKIPPED, LessonProgress, ProgressStore
from raftviz.presenter.guides.solutions import WORKERS
from tests.gallery.student import student_of
from tests.raftviz.tui.harness import NARROW


@pytest.fixture
def progress(tmp_path):
    return ProgressStore(tmp_path / "progress.json")


@pytest.mark.thorough
async def test_the_quiz_resumes_with_its_answers_and_leads_to_the_challenges(progress):
    async with student_of(load("core-quiz"), NARROW, progress=progress) as student:
        first = student.run.step.question
        await student.answer(first.answer)
        await student.press("n")
    async with student_of(load("core-quiz"), NARROW, progress=progress) as student:
        assert student.run.index == 1
        await student.press("j", "8", "enter", "n", "n")
        async for _ in student.pages():
            pass
        await student.press("n")
        assert "1 of 2 correct, 6 not attempted" in student.box
        proofs = [worker for worker in student.panel.workers if worker.group == WORKERS]
        assert all(proof.is_cancelled or proof.is_finished for proof in proofs)
        await student.press("n")
        await student.until(lambda: student.navigator.position == ("core-challenges", 1))
    assert progress.load("core-quiz") == LessonProgress(
        at="question-8",
        done={"question-1"},
        answers={"question-1": first.saved_as[first.answer], "question-8": SKIPPED},
    )


async def test_the_list_marks_progress_and_offers_the_first_unfinished_part(progress):
    for part in listed()[:2]:
        progress.save(part.name, LessonProgress(done=frozenset(part.ids)))
    async with student_of(load("majorities"), NARROW, progress=progress) as student:
        await student.press("L")
        path, electives = student.text().split("Electives")
        assert "Core path, about 90 minutes" in path
        assert re.findall(r"✓ +\d+ min +(\d)", path) == ["1", "2"]
        assert "Two challenges" in path
        assert "Timeouts" in electives
        await student.press("enter")
        await student.until(lambda: student.navigator.position == ("replication", 1))
