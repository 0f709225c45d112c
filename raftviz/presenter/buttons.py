"""The buttons of a lesson's panel, and which of them a page or a task needs."""

from __future__ import annotations

from raftviz.lesson import LessonRun
from raftviz.lesson.lesson import TimeControl
from raftviz.lesson.next_move import next_move
from raftviz.lesson.referee.effects import as_action
from raftviz.lesson.traits import traits_of
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.pages.pager import CurrentPage
from raftviz.presenter.sheet import LessonSheet, next_button
from raftviz.viewer.keys import Button
from raftviz.viewer.screen import ScreenState

BACK = Button("back", "N", "back")
MORE = next_button("more ▼")
SKIP_ANYWAY = Button("next", "n", "skip anyway")
CONFIRM_LEAVING = next_button("confirm next lesson")
EARLIER = Button("up", "▲", "earlier")
HINT = Button("hint", "m", "hint")
STEPS = Button("steps", "j", "steps")
AGAIN = Button("again", "s", "reset")
REPLAY = Button(AGAIN.name, AGAIN.key, "replay")
WHY = Button("why", "y", "why")
GLOSSARY = Button("glossary", ";", "glossary")
LESSONS = Button("lessons", "L", "lessons")
STEP = Button("step", ".", "step")
RUN = Button("freeze", "Space", "run")
FREEZE = Button(RUN.name, RUN.key, "freeze")


def page_buttons(sheet: LessonSheet, page: CurrentPage) -> list[Button]:
    """Return the buttons of the open page. Before the last page, next offers more text."""
    buttons = [button for button in sheet.buttons if button is not STEPS]
    if not page.is_last:
        buttons = [MORE, *(button for button in buttons if button.name in (AGAIN.name, BACK.name))]
    return buttons


def answer_buttons(sheet: LessonSheet) -> list[Button]:
    """Return a button that names the letters of the sheet's choices, if it has any."""
    letters = [choice.letter.lower() for choice in sheet.prompt if choice.letter]
    return [Button("answer", f"a-{letters[-1]}", "answer")] if letters else []


def task_time_buttons(run: LessonRun, *, frozen: bool) -> list[Button]:
    """Return the buttons that step, freeze or resume time, if the step's task needs them.

    It does if its model solution controls time, or if the reader only waits while time is frozen.
    In homework that would be a hint, so every challenge gets the same buttons.
    """
    if run.lesson.is_graded and run.step.par:
        return [RUN, STEP] if frozen else [FREEZE]
    control = traits_of(run.step).time
    buttons = []
    if frozen and control is TimeControl.STEP:
        buttons.append(STEP)
    if control is not TimeControl.NONE or (frozen and run.is_waiting):
        buttons.append(RUN if frozen else FREEZE)
    return buttons


def task_needs(run: WatchedRun, hint: str, state: ScreenState) -> tuple[str, ...]:
    """Return the task's next move and the key that advances frozen time, in the task's order.

    The move is left out if finding it is the task. ``hint`` is the one on the screen.
    """
    time_buttons = task_time_buttons(run, frozen=True) if state.frozen else []
    time_keys = [button.name for button in time_buttons[:1]]
    move = next_move(run.attempt, hint, is_action_running=_is_action_running(state))
    if move is None or run.step.conceal:
        return tuple(time_keys)
    return (*time_keys, move.text) if move.follows_time else (move.text, *time_keys)


def _is_action_running(state: ScreenState) -> bool:
    """Return whether the reader's last command changes the cluster, and is yet to be seen whole.

    Its answer may arrive before its events, from which the referee learns of it.
    """
    last = state.prompt.last_command
    if last is None or as_action(last.line.parsed) is None:
        return False
    return last.answer is None or last.answer.sequence > state.live.view.sequence
