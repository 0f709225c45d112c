"""The buttons of a lesson's panel, and which of them a page or a task needs."""

from __future__ import annotations

from raftviz.lesson import LessonRun
from raftviz.lesson.lesson import TimeControl
from raftviz.lesson.traits import traits_of
from raftviz.tui.state.keys import Button
from raftviz.tui.teaching.pages.pager import CurrentPage
from raftviz.tui.teaching.sheet import LessonSheet, next_button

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
    """
    control = traits_of(run.step).time
    buttons = []
    if frozen and control is TimeControl.STEP:
        buttons.append(Button("step", ".", "step"))
    if control is not TimeControl.NONE or (frozen and run.is_waiting):
        buttons.append(Button("freeze", "Space", "run" if frozen else "freeze"))
    return buttons
