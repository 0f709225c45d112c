"""Derives what the trail and a bookmark keep of the reader's situation, and leads back to it."""

from __future__ import annotations

from dataclasses import replace

from raft.printable import printable
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.bookmark import StepState
from raftviz.presenter.buttons import (
    AGAIN,
    BACK,
    STEPS,
)
from raftviz.presenter.composition import sheet_of
from raftviz.presenter.presentation import presentation_of
from raftviz.presenter.sheet import LessonSheet, next_button
from raftviz.presenter.situation import ReaderSituation
from raftviz.presenter.stages import BEFORE_THE_ANSWER, Stage, heading_of
from raftviz.presenter.trail import LessonVisit, TaskState, Waypoint
from raftviz.viewer.copies import copy_of


def place_of(situation: ReaderSituation) -> Waypoint:
    """Return the present place."""
    run = situation.run
    stage = None if situation.is_finished else situation.stage
    if stage is not Stage.TASK:
        return Waypoint(run.index, stage)
    if run.goal_met:
        return Waypoint(run.index, stage, TaskState.DECIDED)
    has_begun = run.has_begun_task or not situation.is_readers_turn
    return Waypoint(run.index, stage, TaskState.UNDER_WAY if has_begun else TaskState.AHEAD)


def state_of(situation: ReaderSituation) -> StepState:
    """Return how far the reader has got in the present step."""
    run, view = situation.run, situation.view
    return StepState(
        stage=view.stage,
        disclosure=run.attempt.disclosure,
        guess=view.answer,
        has_result=run.goal_met,
        is_revisit=run.revisits,
        is_finished=situation.is_finished,
    )


def approach(situation: ReaderSituation, state: StepState) -> bool:
    """Lead a step whose scene is set towards a bookmark's state. Return whether it has arrived.

    The solution supplies the picture of a result. If it cannot, as in a challenge, the step
    opens as one that was done earlier.
    """
    run, playback = situation.run, situation.guide.playback
    can_play = not (run.is_demonstrated or situation.error)
    if state.has_result and can_play and playback is not None:
        playback.show_result(run)
    if situation.is_playing:
        return False
    if _is_solved_without_answer(run, state):
        run.attempt.disclosure = state.disclosure
        run.revisits = True
    elif state.has_result and not run.goal_met:
        run.revisit_if_done(run.index)
    else:
        run.attempt.disclosure = state.disclosure
    choices = () if run.step.question is None else run.step.question.choices
    guess = state.guess if state.guess in range(len(choices)) else None
    situation.guide.flow.return_to(run, state.stage, guess)
    return True


def _is_solved_without_answer(run: WatchedRun, state: StepState) -> bool:
    """Return whether a bookmark shows a challenge as solved, after its question was skipped."""
    shows_solved = state.has_result or state.is_revisit
    return shows_solved and run.was_solved_earlier and run.asks


def visit_of(situation: ReaderSituation) -> LessonVisit:
    """Return what the screen shows of the present."""
    state = situation.state
    place = place_of(situation)
    moment = copy_of(state.masked or state.live)
    moment.traffic.forget_deliveries()
    if place.stage in BEFORE_THE_ANSWER or place.experiment is TaskState.AHEAD:
        moment.traffic.ended.clear()  # these messages were lost during the set-up
    return LessonVisit(
        place=place,
        moment=moment,
        state=state_of(situation),
        sheet=_sheet_for_revisit(situation),
        presentation=presentation_of(situation),
        has_scene=not situation.is_unwatched,
        set_up_end=state.set_up_end,
        poll=situation.view.poll,
    )


def _sheet_for_revisit(situation: ReaderSituation) -> LessonSheet:
    view = situation.view
    sheet = sheet_of(situation._replace(is_for_revisit=True), can_go_back=True)
    onward, *_ = sheet.buttons
    if view.stage is Stage.CHOICES:  # its button may offer to skip or to confirm
        onward = next_button("next")
    return replace(
        sheet,
        title=printable(heading_of(situation.run.step, view.stage, view.answer)),
        buttons=(next_button(onward.label), BACK, AGAIN, STEPS),
        needs=(),
    )
