"""The core path: what a beginner takes first. No part of it relies on an elective.

Its quiz and its challenges are composed when they are loaded, and open by name as any lesson does.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, TypeVar

from raftviz.lesson import library
from raftviz.lesson.lesson import Lesson, Outline

if TYPE_CHECKING:
    from raftviz.lesson.quiz.questions import Quiz
    from raftviz.lesson.saved_progress import LessonProgress

_Part = TypeVar("_Part", bound=Lesson)

LESSONS = ("elections", "replication", "log-repair", "figure-8")
"""The lessons of the path, which follow the tour."""

QUIZ_QUESTIONS = 8
QUIZ = Outline(
    name="core-quiz",
    title="Quiz on the core path",
    steps=("Question",) * QUIZ_QUESTIONS,
    topic="Practice",
    minutes=9,
    place=0,
    ids=tuple(f"question-{number}" for number in range(1, QUIZ_QUESTIONS + 1)),
)

CHALLENGES = Outline(
    name="core-challenges",
    title="Two challenges: find the way yourself",
    steps=("Three leaders", "An entry on three servers"),
    topic="Practice",
    minutes=12,
    place=0,
    ids=("three-leaders", "on-three-servers"),
)
CHALLENGES_INTRODUCTION = "**Par** is the number of commands that suffice."
CHALLENGES_SUMMARY = (
    "Raft allows several leaders at once, but at most one per term.",
    "An entry on a majority can be overwritten, but a committed one cannot.",
)

COMPOSED = (QUIZ, CHALLENGES)
"""The parts that have no file."""
PARTS = (library.TOUR, *LESSONS, QUIZ.name, CHALLENGES.name)
"""The names of the path's parts, in order."""


def load(name: str) -> Lesson:
    """Load the built-in lesson ``name``, or the file ``name`` if that ends in .md.

    Raises LessonError, also when there is no such lesson.
    """
    compose = {QUIZ.name: quiz, CHALLENGES.name: _challenges}.get(name)
    if compose is None or name in library.course():
        return library.load(name, other_names=[part.name for part in COMPOSED])
    return compose()


def quiz(progress: LessonProgress | None = None) -> Quiz:
    """Return the quiz on the path's lessons, with the questions that ``progress`` answers."""
    from raftviz.lesson.curriculum.core_quiz import quiz_on  # slow to import

    answers = {} if progress is None else progress.answers
    return _described_by(QUIZ, quiz_on(LESSONS, QUIZ.ids, answers))


def _challenges() -> Lesson:
    """Return the path's selection from the built-in challenges."""
    lesson = library.load(library.CHALLENGES)
    by_id = {step.id: step for step in lesson.steps}
    first, *others = (by_id[id] for id in CHALLENGES.ids)
    first = replace(first, narrative=f"{first.narrative} {CHALLENGES_INTRODUCTION}")
    selection = replace(lesson, steps=(first, *others), summary=CHALLENGES_SUMMARY, reading="")
    return _described_by(CHALLENGES, selection)


def _described_by(outline: Outline, lesson: _Part) -> _Part:
    """Return the lesson with the outline's metadata."""
    return replace(
        lesson,
        name=outline.name,
        title=outline.title,
        topic=outline.topic,
        minutes=outline.minutes,
        place=outline.place,
    )
