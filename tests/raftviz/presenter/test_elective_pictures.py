"""At 80×24, the pictures of the electives show their marks whole, and in words."""

import pytest

from raftviz.lesson import load
from tests.gallery.student import student_of
from tests.raftviz.tui.harness import NARROW


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "step_id", "mark"),
    [
        ("members", "learner", "learner S4"),
        ("members", "joint-consensus", "no C_old majority"),
        ("timeouts", "too-short", "delay 300 ms"),
    ],
)
async def test_a_solved_step_shows_its_mark(name, step_id, mark):
    lesson = load(name)
    number = [step.id for step in lesson.steps].index(step_id) + 1
    async with student_of(lesson, NARROW) as student:
        student.app.state.animation.enabled = False
        await student.press("j", *str(number), "enter")
        student.run.answer(student.run.step.question.answer)
        assert await student.solve()
        assert mark in "\n".join(student.text().splitlines()[: student.panel.region.y])
