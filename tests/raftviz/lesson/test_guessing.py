"""Neither position, length nor wording predicts the answers of the shipped lessons."""

from dataclasses import replace

import pytest

from raftviz.lesson import library
from tests.raftviz.lesson.guessing import advantages, steps_with_questions

LIMIT = 8
"""The percentage points by which a strategy may beat chance."""


@pytest.fixture(scope="module")
def steps():
    return steps_with_questions(library.names())


@pytest.mark.thorough
@pytest.mark.parametrize("only_quiz", [False, True], ids=["lessons", "quiz"])
def test_no_strategy_beats_chance(steps, only_quiz):
    asked = [step for step in steps if not only_quiz or (step.question.quiz and step.goal)]
    assert len(asked) > 100
    assert {name: points for name, points in advantages(asked).items() if points > LIMIT} == {}


def test_a_lesson_whose_right_choices_are_the_longest_is_noticed():
    def padded(question):
        choices = list(question.choices)
        choices[question.answer] += " indeed" * 20
        return replace(question, choices=tuple(choices))

    steps = [
        replace(step, question=padded(step.question)) for step in steps_with_questions(["wire"])
    ]
    assert advantages(steps)["max characters"] > 40
