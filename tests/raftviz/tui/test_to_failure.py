"""With ``play --to-failure``, the verdict is the caption only of the moment that it describes."""

import asyncio

import pytest

from raftviz.presenter.walkthrough.captions import BEFORE_END, LEFT_SCRIPT
from tests.raftviz.script.test_failure import find
from tests.raftviz.tui.test_new_lab import explorer_with_new_labs, until
from tests.raftviz.tui.test_way_back import undo

SCRIPT = "rate 1\nkill 2 3\nexpect term == 99 within 400ms\n"


@pytest.mark.thorough_variants
@pytest.mark.parametrize("heading", ["", "# @scene Alone\n"], ids=["plain", "staged"])
async def test_the_verdict_is_not_the_caption_of_the_past_or_after_an_undo(heading):
    walkthrough = await asyncio.to_thread(find, heading + SCRIPT)
    verdict = walkthrough.scenes[-1].caption
    async with explorer_with_new_labs(walkthrough) as (pilot, _):
        state, panel = pilot.app.state, pilot.app.panels.lesson

        def shows_verdict():
            is_open = state.frozen and state.view.time > 0 and not state.lesson.is_setting_up
            return is_open and panel.spoken_lines[0] == verdict

        await until(pilot, shows_verdict)
        await pilot.press("comma")
        await until(pilot, lambda: state.past)
        assert verdict not in panel.spoken_lines
        assert panel.spoken_lines[-1] == BEFORE_END

        await pilot.press("escape")
        await until(pilot, shows_verdict)

        assert (await undo(pilot)).startswith("undid kill")
        assert verdict not in panel.spoken_lines
        assert panel.spoken_lines[-1] == f"{LEFT_SCRIPT}."
