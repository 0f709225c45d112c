"""The question that a lesson puts to the guests of a shared screen."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Poll:
    """A multiple-choice question on which the browsers that watch the screen can vote."""

    question: str
    choices: tuple[str, ...]
    answer: int | None = None
    """The index of the correct choice, or None until it is revealed. Revealing it ends the vote."""
    is_closed: bool = False
    """Whether the vote has ended before the answer is revealed, because an experiment decides."""
    identity: Hashable = None
    """What tells this question from all others, which may have the same words."""

    @property
    def takes_votes(self) -> bool:
        return self.answer is None and not self.is_closed
