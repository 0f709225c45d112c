"""Finds the logs that a question gives as text, because no run may be able to produce them."""

from __future__ import annotations

from raftviz.lesson.lesson import Step
from raftviz.lesson.quiz.generated import LOG_NOTATION


def given_logs(step: Step) -> str:
    """Return the logs that a step prints, one on each line; empty if its cluster has them."""
    _, _, fenced = step.narrative.partition(LOG_NOTATION)
    return fenced.strip("`\n ")


def without_given_logs(narrative: str) -> str:
    """Return the text that goes below those logs."""
    situation, notation, _ = narrative.partition(LOG_NOTATION)
    return situation + notation
