"""Draws the questions of a quiz from the lessons."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import zip_longest
from typing import NamedTuple

from raftviz.commands import language
from raftviz.commands.syntax.reader import format_rate
from raftviz.lesson.curriculum.former_questions import as_released
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.library import course, load, outlines
from raftviz.model.pace import rate_fields


class QuizItem(NamedTuple):
    """A step with a question, and the lesson that it belongs to."""

    lesson: Lesson
    step: Step


@dataclass(frozen=True, slots=True)
class Quiz(Lesson):
    """A lesson composed of steps from other lessons."""

    items: tuple[QuizItem, ...] = ()
    """The origin of each step."""
    answers: dict[int, int | None] = field(default_factory=dict, compare=False)
    """The reader's choice by step index, filled in during the quiz. None is a skipped question."""
    link: str = ""
    """The query string that opens these questions in the web page, which saves the answers."""


def eligible(lessons: Iterable[Lesson] | None = None) -> list[QuizItem]:
    """Return the questions that stand alone and have a proof; by default, the built-in ones."""
    if lessons is None:  # a teacher's course must not change the questions of a seed
        lessons = (load(outline.name) for outline in outlines() if outline.name not in course())
    return [
        QuizItem(lesson, as_released(lesson.name, step))
        for lesson in lessons
        for step in lesson.steps
        if step.question is not None and step.question.quiz and step.goal is not None
        if not step.withheld
    ]


def pool_of(lessons: Iterable[str] | None) -> list[QuizItem]:
    """Return the eligible questions of the lessons with these names; with None, of all."""
    return eligible(None if lessons is None else map(load, lessons))


def draw(pool: Sequence[QuizItem], seed: int, count: int) -> Quiz:
    """Return a quiz of at most ``count`` questions, in the order of ``pool``.

    The topics take turns, as do the lessons within a topic.
    """

    def lot(item: QuizItem) -> bytes:
        # Unlike random.shuffle, a hash gives the same order in every version of Python.
        return hashlib.sha256(f"{seed} {item.lesson.name} {item.step.id}".encode()).digest()

    topics: dict[str, dict[str, list[int]]] = {}
    for index in sorted(range(len(pool)), key=lambda index: lot(pool[index])):
        lesson = pool[index].lesson
        topics.setdefault(lesson.topic, {}).setdefault(lesson.name, []).append(index)
    drawn = _interleave(_interleave(lessons.values()) for lessons in topics.values())[:count]
    return compose([pool[index] for index in sorted(drawn)], f"Quiz, seed {seed}")


def compose(items: Sequence[QuizItem], title: str = "Quiz") -> Quiz:
    """Return a quiz of these questions, of which there must be at least one."""
    first, steps = items[0].lesson, tuple(map(_standalone, items))
    rate = rate_fields(first.stated_rate)
    languages = {item.lesson.language for item in items}
    return Quiz(
        "",
        title,
        first.servers,
        steps=steps,
        simulation=first.simulation,
        language=first.language if len(languages) == 1 else "",
        is_strict=True,
        items=tuple(items),
        **rate,
    )


def _interleave(groups: Iterable[list[int]]) -> list[int]:
    return [index for turn in zip_longest(*groups) for index in turn if index is not None]


def _standalone(item: QuizItem) -> Step:
    """Return the step with its lesson's servers, seed, simulation and rate as its own settings.

    A quiz gives every verdict at once, and then plays the proof.
    """
    lesson, step = item
    if step.question is not None:
        step = replace(step, question=replace(step.question, is_prediction=False))
    begin = language.parse_settings(step.settings)
    seed = lesson.seed if begin.seed is None else begin.seed
    begin = replace(
        begin,
        servers=begin.servers or lesson.servers,
        seed=seed,
        simulation=begin.simulation or lesson.simulation,
    )
    return replace(
        step,
        id=f"{lesson.name}-{step.id}",
        hidden=frozenset(),
        settings=str(begin).removeprefix("begin "),
        scene=(f"rate {format_rate(lesson.stated_rate)}", *step.scene),
    )
