"""Derives what the trail keeps of the reader's situation: its place, and what is on screen."""

from __future__ import annotations

from copy import copy
from dataclasses import replace

from raft.printable import printable
from raftviz.tui.teaching.buttons import (
    AGAIN,
    BACK,
    STEPS,
)
from raftviz.tui.teaching.composition import sheet_of
from raftviz.tui.teaching.presentation import presentation_of
from raftviz.tui.teaching.sheet import LessonSheet, next_button
from raftviz.tui.teaching.situation import ReaderSituation
from raftviz.tui.teaching.stages import Stage, heading_of
from raftviz.tui.teaching.trail import TaskState, Visit, Waypoint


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


def visit_of(situation: ReaderSituation) -> Visit:
    """Return what the screen shows of the present."""
    state = situation.state
    return Visit(
        place=place_of(situation),
        sheet=_sheet_for_revisit(situation),
        presentation=presentation_of(situation),
        caption=copy((state.masked or state.live).caption),
        event=None if situation.is_unwatched else state.live.view.sequence,
        scene_end=state.set_up_end,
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
