"""The one rule for what a student may not see yet at some point of a step.

The screen, its text for screen readers and the guests' phones omit the parts that would show a
secret (``raftviz.presenter.hiding``). A guest's own explorer cannot, so it is paused. A file
cannot wait, so the students' copy lacks what is secret at the start, unless the player needs it.
"""

from __future__ import annotations

import enum
from dataclasses import replace
from typing import NamedTuple

from raftviz.lesson.lesson import Step

NEUTRAL_LOSS = "This attempt can no longer reach the goal."
"""Stands in for each text of ``lost`` in homework."""


class Secret(enum.Enum):
    """Something that would give away the answer to a question, or the way through a task."""

    ANSWER = enum.auto()
    """The right choice, and the reason for it."""
    COMMENTARY = enum.auto()
    """What interprets the cluster, and so can foretell how an experiment ends."""
    JUDGEMENTS = enum.auto()
    """What judges the cluster. A diagnosis needs that as its symptoms."""
    NEXT_EVENT = enum.auto()
    """The message or timer that is due."""
    FAULTS = enum.auto()
    """The injected faults, which the student is to diagnose."""
    SOLUTION = enum.auto()
    """The commands that solve a challenge."""
    SPOILERS = enum.auto()
    """The texts that can tell how a challenge is solved: its explanation, and any help."""


IN_THE_EVENTS = frozenset({Secret.COMMENTARY, Secret.JUDGEMENTS, Secret.NEXT_EVENT, Secret.FAULTS})
"""The secrets that any explorer shows if it gets the cluster's events."""


class StepProgress(NamedTuple):
    """How far a student has got in a step. The defaults describe its start."""

    is_past_question: bool = False
    has_begun_task: bool = False
    has_outcome: bool = False
    """Whether the step shows how its task ends: at the goal, or after the task was skipped."""
    is_solved: bool = False
    """Whether this attempt or an earlier one has reached the goal."""


AT_THE_START = StepProgress()


def secrets_of(step: Step, progress: StepProgress, *, is_graded: bool) -> frozenset[Secret]:
    """Return what a student who has got this far may not see."""
    secrets = _secrets_of_question(step, progress)
    if step.conceal and not progress.has_outcome:
        secrets.add(Secret.FAULTS)
    if step.par and not progress.is_solved:
        secrets.add(Secret.SOLUTION)
        if is_graded:
            secrets.add(Secret.SPOILERS)
    return frozenset(secrets)


def without_help(challenge: Step) -> Step:
    """Return a challenge as homework sets it: without hints, and without reasons for a loss.

    It also lacks a prediction, because homework gives every verdict at once.
    """
    lost = tuple(replace(dead_end, text=NEUTRAL_LOSS) for dead_end in challenge.lost)
    question = None if challenge.has_prediction else challenge.question
    return replace(challenge, hints=(), lost=lost, question=question)


def _secrets_of_question(step: Step, progress: StepProgress) -> set[Secret]:
    """Return what could answer the step's question before its time."""
    question = step.question
    if question is None:
        return set()
    everything = {Secret.ANSWER, Secret.COMMENTARY, Secret.NEXT_EVENT}
    if not step.conceal:
        everything.add(Secret.JUDGEMENTS)
    if not progress.is_past_question:
        return everything
    if not question.is_prediction or progress.has_outcome:
        return set()
    if not progress.has_begun_task:
        return everything
    if question.withholds_captions:
        return everything - {Secret.NEXT_EVENT}
    return {Secret.ANSWER}
