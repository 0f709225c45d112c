"""The result of a quiz."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass

from raftviz.lesson.quiz.questions import Quiz


@dataclass(frozen=True, slots=True)
class Score:
    """The numbers of questions by topic, and the names of the lessons with a missed question."""

    right: Counter[str]
    asked: Counter[str]
    revisit: tuple[str, ...]
    unseen: int
    """The number of questions that the reader has neither answered nor skipped."""

    @classmethod
    def of(cls, quiz: Quiz) -> Score:
        """Score the answers so far. A skipped question counts as missed."""
        right, asked, missed = Counter[str](), Counter[str](), []
        for index, choice in sorted(quiz.answers.items()):
            lesson, step = quiz.items[index]
            asked[lesson.topic] += 1
            if step.question is not None and choice == step.question.answer:
                right[lesson.topic] += 1
            else:
                missed.append(lesson.name)
        return cls(right, asked, tuple(dict.fromkeys(missed)), len(quiz.steps) - asked.total())

    @property
    def total(self) -> str:
        """The overall result, such as ``7 of 10 correct``."""
        unseen = f", {self.unseen} not attempted" if self.unseen else ""
        return f"{self.right.total()} of {self.asked.total()} correct{unseen}"

    @property
    def by_topic(self) -> list[str]:
        """The result of each topic, such as ``Elections 1/2``."""
        return [f"{topic} {self.right[topic]}/{asked}" for topic, asked in self.asked.items()]
