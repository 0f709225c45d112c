"""The places that next must not pass by accident, because back cannot repair that.

Such a *barrier* is an open question, a class's votes, an unsolved challenge or a class's summary.
So is each step of a tour, which has no other stage.
The key for next passes one only after the screen has shown it.
"""

from __future__ import annotations

import enum
from string import ascii_lowercase

from raftviz.presenter.situation import ReaderSituation
from raftviz.presenter.stages import Stage

UNANSWERED = "choose an answer, or press n again to skip the question"
UNSOLVED = "press n again to skip the challenge"
UNSOLVED_AND_FROZEN = "press Space to let time pass, or n again to skip the challenge"
LEAVING = "press n again to leave this lesson; back does not return to it"


class Barrier(enum.Enum):
    """A place that next passes only after it has been drawn."""

    QUESTION = enum.auto()
    VOTES = enum.auto()
    CHALLENGE = enum.auto()
    CLASS_SUMMARY = enum.auto()
    TOUR_STEP = enum.auto()


def barrier_at(situation: ReaderSituation) -> Barrier | None:
    """Return the barrier at which the reader stands, if any."""
    if situation.is_finished:
        leads_class_on = situation.state.display.in_class and situation.next_lesson is not None
        return Barrier.CLASS_SUMMARY if leads_class_on else None
    if situation.error:
        return None
    if situation.guide.is_tour:
        return Barrier.TOUR_STEP
    if situation.stage is Stage.CHOICES:
        return Barrier.QUESTION
    if situation.stage is Stage.VOTES:
        return Barrier.VOTES
    if situation.run.step.par and situation.is_readers_turn:
        return Barrier.CHALLENGE
    return None


def second_press_request(situation: ReaderSituation) -> str:
    """Return the notice that asks for a second press of next; empty if one press suffices."""
    state = situation.state
    match barrier_at(situation):
        case Barrier.QUESTION:
            submits_answer = state.display.in_class or situation.view.needs_confirmation
            return "" if submits_answer else UNANSWERED
        case Barrier.CHALLENGE:
            return UNSOLVED_AND_FROZEN if state.frozen else UNSOLVED
        case Barrier.CLASS_SUMMARY:
            return LEAVING
        case Barrier.VOTES | Barrier.TOUR_STEP | None:
            return ""


def confirmation_request(situation: ReaderSituation) -> str:
    """Return the notice that asks to confirm the marked choice; empty if none awaits that."""
    view = situation.view
    if not view.needs_confirmation or view.answer is None:
        return ""
    letter = ascii_lowercase[view.answer]
    if situation.state.has_keyboard:
        return f"press {letter} again to confirm; the answer is then final"
    return f"confirm {letter.upper()}; the answer is then final"
