"""The keys that lesson format 7 adds, and the errors that they can cause."""

from dataclasses import replace

import pytest

from raftviz.lesson import LessonError, load, names
from raftviz.lesson.curriculum.former_questions import as_released
from raftviz.lesson.parsing.parser import parse
from raftviz.model.screen_parts import ALL_MARKS, LogMark
from tests.raftviz.lesson.test_format_2 import TASK, text_with


def step_with(keys, version=7):
    (step,) = parse("t", text_with(f'id = "a"\n{keys}', f"format = {version}"), "t.md").steps
    return step


@pytest.mark.parametrize(
    ("keys", "marks"),
    [("", None), ("marks = []", set()), ('marks = ["state", "Checks"]', {"checks", "state"})],
)
def test_marks_are_read(keys, marks):
    assert step_with(keys).marks == marks


def test_a_goal_has_a_caption_by_default():
    assert step_with(TASK).goal_caption
    assert not step_with(f"{TASK}\ngoal_caption = false").goal_caption


@pytest.mark.parametrize(
    ("keys", "version", "error"),
    [
        ("marks = []", 6, "marks: needs lesson format 7; write format = 7"),
        ("goal_caption = false", 6, "goal_caption: needs lesson format 7"),
        ('marks = ["commit"]', 7, "`commit` is not a mark; choose from commit-index, "),
        ('marks = ["timers"]', 7, "`timers` is not a mark of format 7; write format = 9"),
        ('marks = [""]', 7, "marks: `` is not a mark"),
        ("marks = false", 7, "is of the wrong kind"),
        ('marks = ["pointers"]', 7, "`pointers` has no index to point at; add match-index or"),
        ('goal_caption = "no"', 7, "is of the wrong kind; write true or false"),
        ("goal_caption = false", 7, "goal_caption: has no effect without a goal"),
    ],
)
def test_an_invalid_key_is_reported_on_its_line(keys, version, error):
    with pytest.raises(LessonError, match=f"line 8: .*{error}"):
        step_with(keys, version)


def test_only_a_former_question_gets_all_marks_and_its_caption():
    kinds = set()
    for step in load("figure-8").steps:
        released = as_released("figure-8", replace(step, marks=frozenset(), goal_caption=False))
        is_former = released.question is not step.question
        assert (released.marks == ALL_MARKS) == released.goal_caption == is_former
        kinds.add(is_former)
    assert kinds == {False, True}


def test_parts_of_the_screen_are_read_in_any_case():
    assert step_with('reveal = ["Captions"]') == step_with('reveal = ["captions"]')


MARK_OF_INDEX = {
    "matchIndex": LogMark.MATCH_INDEX,
    "nextIndex": LogMark.NEXT_INDEX,
    "commitIndex": LogMark.COMMIT_INDEX,
}
NAMED_WITHOUT_MARK = {
    ("lost-disk", "not-counted", "commitIndex"): (
        "a wrong choice calls it persistent, which no value of it can refute"
    ),
}


def indexes_named_without_mark(step):
    question = (step.question.text, *step.question.choices) if step.question else ()
    text = " ".join([step.task or "", *question])
    marks = ALL_MARKS if step.marks is None else step.marks
    return [index for index, mark in MARK_OF_INDEX.items() if index in text and mark not in marks]


def test_a_built_in_step_shows_each_index_that_it_names():
    omitted = {
        (name, step.id, index)
        for name in names()
        for step in load(name).steps
        for index in indexes_named_without_mark(step)
    }
    assert omitted == NAMED_WITHOUT_MARK.keys()
