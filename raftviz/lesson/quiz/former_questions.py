"""Keeps a quiz's questions as they were released, after a built-in lesson has changed its own."""

from __future__ import annotations

import tomllib
from dataclasses import replace
from functools import cache
from importlib.resources import files
from typing import Any

from raftviz.lesson.lesson import Question, Step
from raftviz.lesson.library import course

FILE = "former_questions.toml"


def as_released(lesson: str, step: Step) -> Step:
    """Return a step of the lesson with this name, with the question that quizzes ask in it."""
    former = _former_questions().get(lesson, {}).get(step.id)
    if former is None or lesson in course():  # a teacher's lesson may replace a built-in one
        return step
    question = Question(
        text=former["text"],
        choices=tuple(former["choices"]),
        answer=former["answer"] - 1,
        why=former["why"],
        numbers=tuple(number - 1 for number in former["numbers"]),
    )
    return replace(step, question=question)


@cache
def _former_questions() -> dict[str, dict[str, Any]]:
    return tomllib.loads((files(__package__) / FILE).read_text(encoding="utf-8"))
