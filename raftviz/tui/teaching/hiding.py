"""Chooses the parts of the screen that a lesson's step hides in each of its stages."""

from __future__ import annotations

from raftviz.lesson import LessonRun
from raftviz.lesson.lesson import PARTS
from raftviz.model.screen_parts import ScreenPart
from raftviz.tui.teaching.stages import BEFORE_THE_ANSWER, Stage

NOTHING: frozenset[ScreenPart] = frozenset()
COMMENTARY = frozenset({ScreenPart.CAPTION_TEXT, ScreenPart.REASONS, ScreenPart.REMARKS})
"""The parts that interpret the cluster, and so can foretell how an experiment ends."""
JUDGEMENTS = frozenset({ScreenPart.SAFETY, ScreenPart.BROKEN, ScreenPart.SIDES})
"""The parts that judge the cluster. A diagnosis needs them as its symptoms."""
HIDDEN_IN_TOUR = frozenset({ScreenPart.RATE, ScreenPart.SAFETY})
"""The rate would say "frozen" above a moving picture, and no scene explains the verdict."""


def hidden_in(stage: Stage, run: LessonRun) -> frozenset[ScreenPart]:
    """Return all that the run's current step hides in a stage."""
    step = run.step
    not_introduced = frozenset(part for part in PARTS if part in step.hidden)
    hidden = not_introduced | _giving_away_the_answer(stage, run)
    if step.conceal and not _has_outcome(stage, run):
        hidden |= {ScreenPart.FAULTS, ScreenPart.ANSWERS}
    if step.par and not run.goal_met:
        hidden |= {ScreenPart.ANSWERS}
    if step.plays and step.hidden:
        hidden |= HIDDEN_IN_TOUR
    return hidden


def _giving_away_the_answer(stage: Stage, run: LessonRun) -> frozenset[ScreenPart]:
    """Return the parts that could answer the step's question before its time."""
    question = run.step.question
    if question is None:
        return NOTHING
    judgements = NOTHING if run.step.conceal else JUDGEMENTS
    everything = COMMENTARY | judgements | {ScreenPart.NEXT_STEP, ScreenPart.ANSWERS}
    if stage in BEFORE_THE_ANSWER:
        return everything
    if not question.is_prediction or _has_outcome(stage, run):
        return NOTHING
    if not run.has_begun_task:
        return everything
    if question.withholds_captions:
        return everything - {ScreenPart.NEXT_STEP}
    return frozenset({ScreenPart.ANSWERS})


def _has_outcome(stage: Stage, run: LessonRun) -> bool:
    """Return whether the stage shows how the task ends: at its goal, or after it was skipped."""
    if stage in BEFORE_THE_ANSWER:
        return False
    if stage is Stage.VERDICT and run.step.has_prediction:
        return True
    return stage is Stage.EXPLANATION or run.goal_met
