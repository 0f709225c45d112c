"""The order of a question's choices, and what saved progress remembers of them."""

from collections import Counter

import pytest

from raftviz.lesson import LessonError
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.saved_progress import LessonProgress, Position


def lesson_with(keys="", *, text="Q", version=4):
    question = f'text = "{text}"\nchoices = ["a", "b", "c"]\nanswer = 2\nwhy = "W"\n{keys}'
    step = f'## S\n```toml\nid = "s"\n[question]\n{question}\n```\nText.\n'
    return parse("t", f'+++\ntitle = "T"\nformat = {version}\n+++\n{step}', "t.md")


def test_an_author_who_always_writes_b_gets_every_position():
    questions = [lesson_with(text=f"Q{n}").steps[0].question for n in range(90)]
    assert {question.choices[question.answer] for question in questions} == {"b"}
    positions = Counter(question.answer for question in questions)
    assert min(positions[index] for index in range(3)) >= 20


@pytest.mark.parametrize(("keys", "version"), [("", 3), ("shuffle = false", 4)])
def test_an_older_lesson_or_the_author_keeps_the_order(keys, version):
    lessons = [lesson_with(keys, text=f"Q{n}", version=version) for n in range(10)]
    assert {lesson.steps[0].question.choices for lesson in lessons} == {("a", "b", "c")}


@pytest.mark.parametrize("text", ["Q1", "Q2", "Q3", "Q4"])
@pytest.mark.parametrize("choice", range(3))
def test_an_answer_saved_before_the_shuffle_names_the_same_choice(text, choice):
    saved = LessonProgress.of(lesson_with(version=3), Position(0, set(), {0: choice}))
    lesson = lesson_with(text=text)
    position = saved.position_in(lesson)
    assert lesson.steps[0].question.choices[position.answers[0]] == "abc"[choice]
    assert LessonProgress.of(lesson, position) == saved


def test_an_answer_to_a_replaced_choice_is_asked_again():
    lesson = lesson_with("numbers = [1, 2, 4]")
    assert LessonProgress("s", answers={"s": 2}).position_in(lesson).answers == {}
    answers = LessonProgress("s", answers={"s": 3}).position_in(lesson).answers
    assert lesson.steps[0].question.choices[answers[0]] == "c"


@pytest.mark.parametrize(
    "numbers", ["[1, 2]", "[1, 1, 2]", "[0, 1, 2]", "[1, 2, nan]", "[1, 2, 3.5]"]
)
def test_invalid_numbers_are_reported(numbers):
    with pytest.raises(LessonError, match="line 13: numbers: does not number each choice; write 3"):
        lesson_with(f"numbers = {numbers}")


def test_numbers_need_format_4():
    with pytest.raises(LessonError, match="numbers: needs lesson format 4"):
        lesson_with("numbers = [1, 2, 4]", version=3)


@pytest.mark.parametrize(
    ("keys", "version", "message"),
    [
        ('verdict = "after-task"', 5, "verdict: needs lesson format 6"),
        ('verdict = "later"', 6, "verdict: .*at-once.*after-task"),
        ('verdict = "after-task"', 6, 'verdict = "after-task" in a step without a goal; add goal'),
        ('captions = "after-task"', 6, "captions: has no effect .*; add verdict"),
    ],
)
def test_a_prediction_that_cannot_work_is_reported(keys, version, message):
    with pytest.raises(LessonError, match=message):
        lesson_with(keys, version=version)
