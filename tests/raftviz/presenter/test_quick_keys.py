"""In a lesson, two quick keys both act, even if a command starts with their letters."""

import math
from dataclasses import replace

import pytest

from raftviz.tui.keyboard import shortcuts
from raftviz.tui.keyboard.key_filter import NEEDS_COLON
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, QUESTION, STEP
from tests.raftviz.tui.harness import NARROW

FIVE_CHOICES = replace(QUESTION, choices=("One.", "Two.", "Three.", "Four.", "Five."))
WITH_QUESTION = replace(LESSON, steps=(replace(STEP, question=FIVE_CHOICES),))
WITH_TASK = replace(LESSON, steps=(replace(STEP, question=None),))


def record_shortcuts(app):
    pressed = []
    app.actions.strike = pressed.append
    return pressed


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lesson", "keys", "acting"),
    [
        (WITH_QUESTION, "ch", ["heal"]),
        (WITH_QUESTION, "br", ["restart"]),
        (WITH_QUESTION, "di.", ["isolate", "step"]),
        (WITH_QUESTION, "ex", ["cut"]),
        (WITH_QUESTION, "ban.", ["next", "step"]),
        (WITH_TASK, "th.", ["timeout", "heal", "step"]),
        (WITH_TASK, "sh.", ["again", "heal", "step"]),
        (WITH_TASK, "snn", ["again", "next", "next"]),
        (WITH_TASK, "thn", ["timeout", "heal", "next"]),
        (WITH_TASK, "un", ["layout", "next"]),
    ],
)
async def test_quick_keys_all_act_in_order(lesson, keys, acting, monkeypatch):
    monkeypatch.setattr(shortcuts, "WORD_PAUSE", math.inf)
    async with student_of(lesson, NARROW) as student:
        pressed = record_shortcuts(student.app)
        await student.press(*keys)
        assert pressed == acting
        assert "a command" not in student.app.state.prompt.notice


async def test_a_waiting_key_acts_after_a_pause():
    async with student_of(WITH_TASK, NARROW) as student:
        pressed = record_shortcuts(student.app)
        await student.pilot.press("t", "h")
        await student.until(lambda: pressed == ["timeout", "heal"])


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lesson", "word", "acting"),
    [
        (WITH_QUESTION, "restart", ["restart"]),
        (WITH_TASK, "isolate", ["isolate"]),
        (WITH_TASK, "drop", []),
        (WITH_QUESTION, "leader", ["light"]),
        (WITH_QUESTION, "patrition", ["pause"]),
        (WITH_TASK, "read", ["restart"]),
        (WITH_QUESTION, "snapshot", ["again", "next"]),
    ],
)
async def test_the_second_letter_of_a_command_does_not_act(lesson, word, acting, monkeypatch):
    monkeypatch.setattr(shortcuts, "WORD_PAUSE", math.inf)
    async with student_of(lesson, NARROW) as student:
        pressed = record_shortcuts(student.app)
        box = student.box
        await student.press(*word, "enter")
        assert pressed == acting
        assert student.box == box
        assert NEEDS_COLON in student.text()
