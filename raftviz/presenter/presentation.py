"""Derives what a lesson asks of the rest of the screen: its subject, and what to hide."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from raft.core.messages import ServerId
from raftviz.lesson.challenge.allowed import AllowedMoves
from raftviz.lesson.lesson import Step
from raftviz.lesson.referee.moves import ANY
from raftviz.model.screen_parts import FigureMark, PictureOption, ScreenPart, Staging
from raftviz.presenter.hiding import HIDDEN_IN_TOUR, NOTHING, hidden_in, secrets_in
from raftviz.presenter.situation import ReaderSituation
from raftviz.presenter.stages import Stage
from raftviz.script.subject import resolve_subject
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.panel_names import CLUSTER

_FOR_BEGINNERS = frozenset(
    {PictureOption.RESULTS_ON_CARDS, PictureOption.CLEAR_WIRES, PictureOption.PLAIN_LOGS}
)


def presentation_of(situation: ReaderSituation) -> LessonPresentation:
    """Return how the rest of the screen presents the step."""
    run = situation.run
    subject = run.step.subject if run.ready and not situation.is_finished else ""
    playback = situation.guide.playback
    plays = situation.guide.is_tour and not situation.is_finished
    keeps_scene = plays or (playback is not None and playback.repeats_scene)
    usual = step_presentation(run.step, run.index, plays=plays)
    is_quiz = situation.guide.quiz_answers is not None
    return replace(
        usual,
        options=usual.options | {PictureOption.STACKED_ENTRIES} if is_quiz else usual.options,
        hidden=_hidden(situation),
        subject=resolve_subject(subject, situation.state.live.view.leader),
        verbs=_verbs(situation),
        targets=frozenset() if run.step.conceal else _ids_in(run.pending_moves[:1]),
        allowed_moves=_allowed_moves(situation),
        leaves_targets_open=run.lesson.is_graded and bool(run.step.par),
        is_on_script=plays and not situation.has_left_script,
        is_setting_up=situation.is_unwatched,
        holds_picture=situation.is_unwatched and keeps_scene,
        keeps_news=situation.is_hurried,
        is_voting=situation.state.display.in_class and situation.awaits_answer,
        shows_task=situation.stage is Stage.TASK,
        holds_goal=run.holds_goal,
    )


def step_presentation(step: Step, index: int, *, plays: bool) -> LessonPresentation:
    """Return what a step does to the picture in all its stages, on the screen or in a deck.

    ``plays`` says whether the step plays by itself, as in a tour.
    """
    options = {PictureOption.PUBLIC_VERDICTS}
    if plays:
        options |= _FOR_BEGINNERS
    if FigureMark.TIMERS in (step.figure_marks or ()):
        options.add(PictureOption.CLOCK)
    return LessonPresentation(
        options=frozenset(options),
        staging=Staging.TEXT_BELOW if plays else _staging(step),
        main_picture=CLUSTER if step.is_text_only else step.layout,
        step=index,
        commands=step.solution,
        marks=step.marks,
        example=step.example,
        is_guided=True,
        is_on_script=plays,
        has_goal_caption=step.goal_caption,
    )


def _staging(step: Step) -> Staging:
    if step.is_text_only:
        return Staging.TEXT_ONLY
    return Staging.WITH_CLUSTER if step.par else Staging.USUAL


def _hidden(situation: ReaderSituation) -> frozenset[ScreenPart]:
    """Return what the screen hides now. A quiz withholds answers until it has all of them."""
    run = situation.run
    if not situation.is_finished:
        hidden = hidden_in(run.step, secrets_in(situation.stage, run))
    elif situation.guide.is_tour and situation.is_playing:
        hidden = HIDDEN_IN_TOUR  # the last step plays to its end
    else:
        hidden = NOTHING
    is_answered = situation.is_finished and len(run.answers) == len(run.lesson.steps)
    if situation.guide.quiz_answers is not None and not is_answered:
        return hidden | {ScreenPart.ANSWERS}
    return hidden


def _verbs(situation: ReaderSituation) -> frozenset[str] | None:
    """Return the verb of the task's next move, or those that a challenge allows.

    Return None after the tour, and if finding the right command is the task.
    """
    run = situation.run
    if situation.is_finished and situation.guide.is_tour:
        return None
    if not situation.is_readers_turn:
        return frozenset()
    patterns = run.step.allow if run.step.par else run.pending_moves[:1]
    if run.step.conceal or ANY in patterns:
        return None
    return frozenset(pattern.split()[0] for pattern in patterns)


def _allowed_moves(situation: ReaderSituation) -> AllowedMoves | None:
    run = situation.run
    is_in_force = run.step.par and run.attempt.rules_in_force is not None
    return AllowedMoves.of(run.step) if is_in_force else None


def _ids_in(moves: Sequence[str]) -> frozenset[ServerId]:
    """Return the ids in the patterns of moves, such as ``kill 1 2``."""
    words = (word for move in moves for word in move.split())
    return frozenset(ServerId(int(word)) for word in words if word.isdecimal())
