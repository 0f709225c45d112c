"""A lesson before a class: one thing at a time, no answer too early, notes on another screen."""

from __future__ import annotations

from dataclasses import replace

import pytest

from raftviz.commands.language import parse
from raftviz.commands.teach import Teach
from raftviz.lesson import Step
from raftviz.model.events import StepTaught
from tests.raftviz.tui.harness import MIDDLE, NARROW, WIDE, explorer, text_of
from tests.raftviz.tui.teaching.test_lesson_panel import (
    LESSON,
    QUESTION,
    press,
    settle,
    whole_cluster,
)
from tests.support.cases import slow

STEP = Step(
    "Title",
    "Read this.",
    "Explained.",
    question=QUESTION,
    task="Kill S1.",
    goal="false",
    solution=("kill 1",),
    notes="Let them guess first.",
)
TAUGHT = replace(LESSON, steps=(STEP, Step("Second", "Read that.")))
WITHOUT_SOLUTION = replace(TAUGHT, steps=(replace(STEP, solution=()), *TAUGHT.steps[1:]))


@pytest.mark.thorough
@pytest.mark.parametrize("size", [slow(WIDE), slow(MIDDLE), NARROW])
async def test_one_key_leads_through_a_lesson_and_no_answer_comes_too_early(
    size: tuple[int, int],
) -> None:
    slides = (
        ("Read this.", QUESTION.text),
        (QUESTION.text, "B  another"),
        ("B  another", "✓ B"),
        ("✓ B another", "Kill S1."),
        ("► Kill S1.", "Explained."),
        ("The experiment was not run", QUESTION.text),
        ("Read that.", "Kill S1."),
    )
    async with explorer(whole_cluster(), size, WITHOUT_SOLUTION, in_class=True) as pilot:
        await settle(pilot)
        for shown, hidden in slides:
            lesson = text_of(pilot)
            assert shown in lesson
            assert hidden not in lesson
            await press(pilot, "pagedown")


@pytest.mark.thorough
async def test_the_guess_of_the_class_is_checked_on_the_next_slide() -> None:
    async with explorer(whole_cluster(), WIDE, TAUGHT, in_class=True) as pilot:
        await settle(pilot)
        await press(pilot, "n", "n", "a")
        assert "► A nobody" in text_of(pilot)
        assert "× A" not in text_of(pilot)
        await press(pilot, "n")
        for expected in ("× A nobody", "✓ B another", "A majority decides."):
            assert expected in text_of(pilot)
        await press(pilot, "N")
        assert "► A nobody" in text_of(pilot)


@pytest.mark.thorough
async def test_the_guess_of_the_class_is_not_carried_to_the_next_question() -> None:
    steps = Step("First", "Read this.", question=QUESTION), Step("Next", "On.", question=QUESTION)
    async with explorer(
        whole_cluster(), WIDE, replace(LESSON, steps=steps), in_class=True
    ) as pilot:
        await settle(pilot)
        await press(pilot, "n", "n", "a")
        while "On." not in text_of(pilot):
            await press(pilot, "n")
        await press(pilot, "n", "n")
        assert "A  nobody" in text_of(pilot)


@pytest.mark.thorough
async def test_notes_are_seen_by_others_who_attach_and_not_by_the_class() -> None:
    lab = whole_cluster()
    async with explorer(lab, WIDE, TAUGHT, in_class=True) as pilot:
        await settle(pilot)
        told = parse(next(text for text in lab.commands if text.startswith("teach")))
        assert isinstance(told, Teach)
        assert "Let them guess first." not in text_of(pilot)
    other = whole_cluster()
    async with explorer(other) as pilot:
        other.feed(StepTaught(told.lesson, told.step, told.notes))
        await settle(pilot)
        for expected in (
            *("teacher's notes", "A sample", "step 1 of 2", "Title"),
            *("Let them guess first.", "Answer: B  another", "Solution: kill 1"),
        ):
            assert expected in text_of(pilot)
        other.feed(StepTaught("", "", ""))
        await settle(pilot)
        assert "teacher's notes" not in text_of(pilot)


async def test_a_read_only_viewer_sees_no_notes() -> None:
    lab = whole_cluster()
    lab.watching = True
    async with explorer(lab) as pilot:
        lab.feed(StepTaught("A lesson", "step 1", "Let them guess first."))
        await settle(pilot)
        assert "Let them guess first." not in text_of(pilot)
