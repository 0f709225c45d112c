"""The question that a reset asks before it erases a quiz's answers."""

from __future__ import annotations

from dataclasses import replace

from raftviz.presenter.buttons import AGAIN
from raftviz.presenter.sheet import Kind, LessonSheet, next_button
from raftviz.presenter.stages import block
from raftviz.viewer.keys import Button

QUESTION = "Erase your answers and your score?"
KEEP = next_button("keep answers")
ERASE = Button(AGAIN.name, AGAIN.key, "erase answers")


def asking_to_erase(score: LessonSheet) -> LessonSheet:
    """Return the sheet that takes the place of the score, until the reader decides."""
    prompt = (
        *block(Kind.QUESTION, QUESTION),
        *block(Kind.REMARK, "`s` starts the quiz again. `n` returns to the score."),
    )
    return replace(score, premise=(), prompt=prompt, buttons=(KEEP, ERASE))
