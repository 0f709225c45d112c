"""Chooses the parts of the screen that a lesson's step hides in each of its stages."""

from __future__ import annotations

from typing import assert_never

from raftviz.lesson.lesson import PARTS, Step
from raftviz.lesson.secrecy import IN_THE_EVENTS, Secret, StepProgress, secrets_of
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.screen_parts import ScreenPart
from raftviz.presenter.stages import BEFORE_THE_ANSWER, Stage

NOTHING: frozenset[ScreenPart] = frozenset()
HIDDEN_IN_TOUR = frozenset({ScreenPart.RATE, ScreenPart.SAFETY})
"""The rate would say "frozen" above a moving picture, and no scene explains the verdict."""


def secrets_in(stage: Stage, run: WatchedRun) -> frozenset[Secret]:
    """Return what the student may not see in a stage of the run's current step."""
    progress = StepProgress(
        is_past_question=stage not in BEFORE_THE_ANSWER,
        has_begun_task=run.has_begun_task,
        has_outcome=_has_outcome(stage, run.step, is_goal_met=run.goal_met),
        is_solved=run.goal_met or run.was_solved_earlier,
    )
    return secrets_of(run.step, progress, is_graded=run.lesson.is_graded)


def secrets_on_page(stage: Stage, step: Step, *, is_task_done: bool) -> frozenset[Secret]:
    """Return what a page of a deck may not show. Its task is either done or not yet begun."""
    progress = StepProgress(
        is_past_question=stage not in BEFORE_THE_ANSWER,
        has_begun_task=is_task_done,
        has_outcome=_has_outcome(stage, step, is_goal_met=is_task_done),
        is_solved=is_task_done,
    )
    return secrets_of(step, progress, is_graded=False)


def hidden_in(step: Step, secrets: frozenset[Secret]) -> frozenset[ScreenPart]:
    """Return the parts that would show a step's secrets, and those that are not introduced yet."""
    hidden = {part for part in PARTS if part in step.hidden}
    for secret in secrets:
        hidden |= _parts_that_show(secret)
    if not secrets.isdisjoint(IN_THE_EVENTS):
        hidden.add(ScreenPart.EVENTS)
    if step.plays and step.hidden:
        hidden |= HIDDEN_IN_TOUR
    return frozenset(hidden)


def _parts_that_show(secret: Secret) -> set[ScreenPart]:
    match secret:
        case Secret.ANSWER | Secret.SOLUTION | Secret.SPOILERS:
            return {ScreenPart.ANSWERS}
        case Secret.COMMENTARY:
            return {ScreenPart.CAPTION_TEXT, ScreenPart.REASONS, ScreenPart.REMARKS}
        case Secret.JUDGEMENTS:
            return {ScreenPart.SAFETY, ScreenPart.BROKEN, ScreenPart.SIDES}
        case Secret.NEXT_EVENT:
            return {ScreenPart.NEXT_STEP}
        case Secret.FAULTS:
            return {ScreenPart.FAULTS, ScreenPart.ANSWERS}
        case _:
            assert_never(secret)


def _has_outcome(stage: Stage, step: Step, *, is_goal_met: bool) -> bool:
    """Return whether the stage shows how the task ends: at its goal, or after it was skipped."""
    if stage in BEFORE_THE_ANSWER:
        return False
    if stage is Stage.VERDICT and step.has_prediction:
        return True
    return stage is Stage.EXPLANATION or is_goal_met
