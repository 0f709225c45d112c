"""Words the lab's answers to commands for the screen."""

from __future__ import annotations

PENDING = "pending: time is frozen"
"""The answer that stands for a later outcome. Recordings store this mark, so it must not change."""


def answer_text(answer: str) -> str:
    """Return an answer as it is shown.

    A pending command names no cause, because it may also lack a leader or a majority.
    """
    return "pending" if answer == PENDING else answer
