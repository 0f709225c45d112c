"""Composes a lesson's sheet, and the keys that go with it, from the reader's situation."""

from __future__ import annotations

from raft.printable import printable
from raftviz.lesson.notices import RESET, NoticeKind
from raftviz.lesson.traits import keys_of_store
from raftviz.model.screen_parts import ScreenPart
from raftviz.presenter.buttons import (
    AGAIN,
    BACK,
    CONFIRM_LEAVING,
    EARLIER,
    GLOSSARY,
    LESSONS,
    SKIP_ANYWAY,
    STEPS,
    WHY,
    answer_buttons,
    page_buttons,
    task_needs,
    task_time_buttons,
)
from raftviz.presenter.guides.protocols import PollState
from raftviz.presenter.pages.pager import CurrentPage
from raftviz.presenter.sheet import SETTING_THE_SCENE, Blocks, Kind, LessonSheet, next_button
from raftviz.presenter.situation import ReaderSituation
from raftviz.presenter.stages import Parts, Reading, Stage, block, heading_of
from raftviz.viewer.keys import Button

SKIPPING_LEAVES_OPEN = "Skipping leaves it open"
SKIPPING_KEEPS_SOLVED = "Skipping keeps it solved"
VOTE_CLOSED = "The vote is closed."


def sheet_of(situation: ReaderSituation, *, can_go_back: bool) -> LessonSheet:
    """Return the sheet of the present stage, or of the lesson's ending."""
    run = situation.run
    if situation.is_finished:
        heading, parts = situation.guide.ending(run, situation.next_lesson)
    else:
        heading = _heading(situation)
        parts = _current_parts(situation)
    sheet = LessonSheet(
        printable(heading),
        step=run.index + 1,
        steps=len(run.lesson.steps),
        done=frozenset(index + 1 for index in run.done),
        premise=parts.premise,
        prompt=parts.prompt,
        buttons=_buttons(situation, can_go_back=can_go_back),
        folded=parts.folded,
        outcome=parts.outcome,
        pinned=parts.pinned,
        is_narrative_past=run.ready and run.has_begun_task,
        lesson=printable(run.lesson.title),
        language=run.lesson.language,
        needs=_needs(situation),
        is_ending=situation.is_finished,
        variables=keys_of_store(run.step),
    )
    if situation.guide.playback is None or situation.is_finished or situation.error:
        return sheet
    return situation.guide.playback.adapt(sheet, run)


def _heading(situation: ReaderSituation) -> str:
    """Return the step's title, or its stage while the title could answer the question."""
    if situation.awaits_second_press:
        return _warning_about_skipping(situation)
    view = situation.view
    if situation.awaits_answer and not (situation.run.ready or situation.error):
        return SETTING_THE_SCENE
    return heading_of(situation.run.step, view.stage, view.answer)


def _warning_about_skipping(situation: ReaderSituation) -> str:
    if situation.guide.quiz_answers is not None:
        return "Not answered yet"
    return SKIPPING_KEEPS_SOLVED if situation.run.was_solved_earlier else SKIPPING_LEAVES_OPEN


def _current_parts(situation: ReaderSituation) -> Parts:
    """Return the text of the step's stage (question, task or explanation), or its error."""
    if situation.error:
        remedy = block(Kind.REMARK, RESET)
        return Parts(prompt=(*block(Kind.BAD, situation.error), *remedy))
    view = situation.view
    feedback = situation.feedback
    is_status_passing = situation.is_for_revisit and situation.is_playing
    status = () if is_status_passing else feedback.status
    reading = Reading(
        answer=view.answer,
        votes=situation.state.sharing.votes,
        turnout=_turnout(situation),
        status=(*status, *standing_of(situation)),
        notice=feedback.notice,
        is_class=situation.state.display.in_class,
    )
    return situation.guide.parts(situation.run.step, view.stage, reading)


def _turnout(situation: ReaderSituation) -> Blocks:
    """Return a remark on how many guests have voted, without revealing for what.

    Of a closed vote, it says only that it is closed.
    """
    if situation.state.sharing.guests is None:
        return ()
    if situation.is_for_revisit or situation.view.poll is PollState.CLOSED:
        is_final = situation.guide.quiz_answers is not None
        return block(Kind.REMARK, VOTE_CLOSED if is_final else f"{VOTE_CLOSED} {RESET}")
    if not situation.state.sharing.guests:
        return ()
    votes = sum(situation.state.sharing.votes)
    return block(
        Kind.REMARK, f"{votes} of {max(situation.state.sharing.guests, votes)} have voted."
    )


def standing_of(situation: ReaderSituation) -> Blocks:
    """Return a challenge's rules and its count of commands; nothing in any other step."""
    standing = situation.guide.rules.standing(situation.run.step, is_solved=situation.run.goal_met)
    return block(Kind.REMARK, standing)


def _needs(situation: ReaderSituation) -> tuple[str, ...]:
    """Return what the task needs now, if it is open. A refused move leaves it as it was."""
    run = situation.run
    if not (run.ready and situation.is_readers_turn):
        return ()
    if run.notice and run.notice.kind is not NoticeKind.REFUSED:
        return ()
    return task_needs(run, situation.hint or "", situation.state)


def _buttons(situation: ReaderSituation, *, can_go_back: bool) -> tuple[Button, ...]:
    """Return the sheet's buttons, from left to right."""
    if situation.is_finished:
        onward = next_button("next lesson") if situation.next_lesson else LESSONS
        if situation.awaits_second_press:
            onward = CONFIRM_LEAVING
        return onward, BACK, STEPS
    view = situation.view
    label = _onward_label(situation) if situation.error or view.is_last else view.next_label
    onward = next_button(label, is_expected=view.expects_next or bool(situation.error))
    if situation.awaits_second_press:
        onward = SKIP_ANYWAY
    back = [BACK] if can_go_back else []
    if situation.error:
        return onward, AGAIN, *back, STEPS
    return onward, *situation.feedback.buttons, *back, STEPS


def _onward_label(situation: ReaderSituation) -> str:
    """Return the label of the button that leaves the current step."""
    is_last = situation.run.index == len(situation.run.lesson.steps) - 1
    return situation.guide.last_label if is_last else situation.guide.next_label


def _time_buttons(situation: ReaderSituation) -> list[Button]:
    """Return the buttons that step, freeze or resume time, if the open task needs them."""
    if not situation.is_readers_turn:
        return []
    return task_time_buttons(situation.run, frozen=situation.state.frozen)


def stage_keys(situation: ReaderSituation, sheet: LessonSheet, page: CurrentPage) -> list[Button]:
    """Return the keys that the footer offers after the buttons of the open page."""
    buttons = []
    if situation.awaits_answer and not page.precedes_prompt:
        buttons += answer_buttons(sheet)
    buttons += _time_buttons(situation)
    if _shows_deciding_picture(situation):
        buttons.append(WHY)
    if page.number > 0 and not situation.state.display.in_class:
        buttons.append(EARLIER)
    if situation.is_finished and not situation.guide.is_tour:
        onward, *_ = page_buttons(sheet, page)
        buttons += [button for button in (STEPS, LESSONS) if button is not onward]
    elif not situation.is_finished and situation.stage is Stage.EXPLANATION:
        buttons += [GLOSSARY, STEPS]
    return buttons


def _shows_deciding_picture(situation: ReaderSituation) -> bool:
    """Return whether the goal is reached, and the reader may ask for the servers' reasons."""
    withholds_reasons = ScreenPart.REASONS in situation.state.lesson.hidden
    return situation.run.goal_met and not (withholds_reasons or situation.is_finished)
