"""The glossary dialog."""

import pytest

from raftviz.lesson import Lesson, Step
from raftviz.tui.output.screenshot import rows_of
from tests.raftviz.tui.harness import NARROW, explorer, show, text_of
from tests.raftviz.tui.teaching.test_lesson_panel import settle, whole_cluster


@pytest.mark.thorough
async def test_the_terms_of_the_step_come_first_and_typing_searches():
    step = Step("Title", "It saves **votedFor**.", "Later: a snapshot.", goal="false")
    async with explorer(whole_cluster(), NARROW, Lesson("x", "X", 5, 0.1, (step,))) as pilot:
        await settle(pilot)
        await pilot.press("semicolon")
        first, _, others = text_of(pilot).partition("Other terms")
        assert "votedFor  Figure 2" in first
        assert "snapshot" not in first, "the explanation is not shown yet"
        assert "AppendEntries" in others
        await pilot.press(*"quo")
        assert "large enough to make a decision" in text_of(pilot)
        await pilot.press("escape", "semicolon")
        assert len(pilot.app.screen_stack) == 1
        await pilot.press("n")  # the explanation offers the key
        await settle(pilot)
        assert "; glossary" in text_of(pilot).splitlines()[-1]


async def test_an_open_dialog_follows_the_theme():
    async with explorer(whole_cluster(), NARROW) as pilot:
        await pilot.press("question_mark")
        dark = pilot.app.state.palette.text.bgcolor
        pilot.app.theme = "raftviz-light"
        await show(pilot)
        assert "write a value" in text_of(pilot)
        assert dark not in {segment.style.bgcolor for row in rows_of(pilot.app) for segment in row}
