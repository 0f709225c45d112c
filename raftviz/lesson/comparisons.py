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
    for text in dict.fromkeys(filter(None, _conditions(step))):
        for comparison in Condition(text).impossible:
            yield f"`{' '.join(text.split())}`: {comparison.reason}"


def _conditions(step: Step) -> Iterator[str | None]:
    yield from (step.goal, step.holds, step.premise)
    yield from (advice.condition for advice in (*step.hints, *step.lost))
    for command in map(language.try_parse, (*step.scene, *step.solution)):
        if isinstance(command, Expect | RunUntil | StepUntil):
            yield command.condition
