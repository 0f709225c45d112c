"""Chooses the parts of the screen that a lesson's step hides in each of its stages."""

from __future__ import annotations

from raftviz.lesson import LessonRun
from raftviz.tui.state.lesson import Withheld
from raftviz.tui.teaching.stages import BEFORE_THE_ANSWER, Stage

NOTHING: frozenset[str] = frozenset()
COMMENTARY = frozenset({Withheld.CAPTIONS, Withheld.REASONS, Withheld.REMARKS})
"""The parts that interpret the cluster, and so can foretell how an experiment ends."""
JUDGEMENTS = frozenset({Withheld.SAFETY, Withheld.BROKEN, Withheld.SIDES})
"""The parts that judge the cluster. A diagnosis needs them as its symptoms."""
HIDDEN_IN_TOUR = frozenset({Withheld.RATE, Withheld.SAFETY})
"""The rate would say "frozen" above a moving picture, and no scene explains the verdict."""


def hidden_in(stage: Stage, run: LessonRun) -> frozenset[str]:
    """Return all that the run's current step hides in a stage."""
    step = run.step
    hidden = step.hidden | _giving_away_the_answer(stage, run)
    if step.conceal and not _has_outcome(stage, run):
        hidden |= {Withheld.FAULTS, Withheld.ANSWERS}
    if step.par and not run.goal_met:
        hidden |= {Withheld.ANSWERS}
    if step.plays and step.hidden:
        hidden |= HIDDEN_IN_TOUR
    return hidden


def _giving_away_the_answer(stage: Stage, run: LessonRun) -> frozenset[str]:
    """Return the parts that could answer the step's question before its time."""
    question = run.step.question
    if question is None:
        return NOTHING
    judgements = NOTHING if run.step.conceal else JUDGEMENTS
    everything = COMMENTARY | judgements | {Withheld.NEXT_STEP, Withheld.ANSWERS}
    if stage in BEFORE_THE_ANSWER:
        return everything
    if not question.is_prediction or _has_outcome(stage, run):
        return NOTHING
    if not run.has_begun_task:
        return everything
    if question.withholds_captions:
        return everything - {Withheld.NEXT_STEP}
    return frozenset({Withheld.ANSWERS})


def _has_outcome(stage: Stage, run: LessonRun) -> bool:
    """Return whether the stage shows how the task ends: at its goal, or after it was skipped."""
    if stage in BEFORE_THE_ANSWER:
        return False
    if stage is Stage.VERDICT and run.step.has_prediction:
        return True
    return stage is Stage.EXPLANATION or run.goal_met
