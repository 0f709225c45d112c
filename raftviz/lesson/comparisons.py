"""Finds the comparisons in a step's conditions whose result never depends on the cluster.

Such a lesson loads and plays, but ``raftviz lesson check`` fails.
"""

from __future__ import annotations

from collections.abc import Iterator

from raftviz.commands import language
from raftviz.commands.scripts import Expect
from raftviz.commands.time import RunUntil, StepUntil
from raftviz.lesson.lesson import Step
from raftviz.model.conditions.condition import Condition


def impossible_comparisons(step: Step) -> Iterator[str]:
    """Yield each such comparison's condition, with the reason."""
    for text in conditions_of(step):
        for comparison in Condition(text).impossible:
            yield f"`{' '.join(text.split())}`: {comparison.reason}"


def conditions_of(step: Step) -> list[str]:
    """Return each of a step's conditions once, including those in its commands."""
    texts = [step.goal, step.holds, step.premise]
    texts += (advice.condition for advice in (*step.hints, *step.lost))
    for command in map(language.try_parse, (*step.scene, *step.solution)):
        if isinstance(command, Expect | RunUntil | StepUntil):
            texts.append(command.condition)
    return list(dict.fromkeys(filter(None, texts)))
