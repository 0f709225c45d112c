"""The editions of a lesson's deck."""

from __future__ import annotations

import enum

from raftviz.lesson.lesson import Step


class Edition(enum.Enum):
    """For whom a deck is."""

    CLASS = enum.auto()
    TEACHER = enum.auto()
    """The class's pages, and the teacher's notes after each step."""
    HANDOUT = enum.auto()
    """One page for each question and challenge, and no answers."""

    def includes(self, step: Step) -> bool:
        return self is not Edition.HANDOUT or step.question is not None or step.par > 0
