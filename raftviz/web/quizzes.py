"""The page's quizzes with a seed: their links, and those that a visitor has left unfinished."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from raftviz.lesson.quiz.questions import Quiz
    from raftviz.lesson.saved_progress import ProgressStore

QUIZ_QUESTIONS = 10
_LINK = re.compile(r"\?quiz=(?P<seed>[0-9]{1,9})(&about=(?P<lessons>.+))?")


class QuizChoice(NamedTuple):
    """What decides the questions of a quiz."""

    seed: int
    lessons: tuple[str, ...] | None = None
    """The lessons that the quiz is about; None for all."""

    @property
    def link(self) -> str:
        """The query string that opens the quiz. Its answers are saved under this name."""
        about = "" if self.lessons is None else f"&about={','.join(self.lessons)}"
        return f"?quiz={self.seed}{about}"

    def quiz(self) -> Quiz:
        """Draw the questions."""
        from raftviz.lesson.quiz.questions import draw, pool_of

        return replace(draw(pool_of(self.lessons), self.seed, QUIZ_QUESTIONS), link=self.link)


class UnfinishedQuiz(NamedTuple):
    """A quiz of which some questions are answered, and some are not."""

    choice: QuizChoice
    answered: int
    questions: int


def random_seed() -> int:
    """Return the seed of a new quiz."""
    return int.from_bytes(os.urandom(2))


def unfinished_quizzes(progress: ProgressStore) -> Iterator[UnfinishedQuiz]:
    """Yield the visitor's unfinished quizzes, the most recently used first."""
    for found in filter(None, map(_LINK.fullmatch, progress.names())):
        lessons = tuple(found["lessons"].split(",")) if found["lessons"] else None
        answered = len(progress.load(found.string).answers)
        if not 0 < answered < QUIZ_QUESTIONS:
            continue
        questions = _count_questions(lessons)
        if answered < questions:
            yield UnfinishedQuiz(QuizChoice(int(found["seed"]), lessons), answered, questions)


def _count_questions(lessons: tuple[str, ...] | None) -> int:
    """Return the length of a quiz about these lessons; 0 if this page lacks one of them."""
    if lessons is None:
        return QUIZ_QUESTIONS  # without loading every lesson, which is slow
    from raftviz.lesson.curriculum.listing import listed_names
    from raftviz.lesson.quiz.questions import pool_of

    if not set(lessons) <= set(listed_names()):
        return 0
    return min(len(pool_of(lessons)), QUIZ_QUESTIONS)
