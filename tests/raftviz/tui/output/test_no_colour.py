"""Without colours (NO_COLOR) the screen still stands, and shapes and words tell what colours do."""

from __future__ import annotations

import re

import pytest

from raftviz.lesson import load
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import frozen, partition, replication, split_vote


@pytest.fixture(autouse=True)
def no_colour(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NO_COLOR", "1")


@pytest.mark.thorough
@pytest.mark.parametrize("size", [NARROW, pytest.param(WIDE, marks=pytest.mark.slow), (20, 6)])
async def test_busy_scenes_are_drawn(size: tuple[int, int]) -> None:
    for scene in (replication, split_vote, partition, frozen):
        async with explorer(lab_of(scene()), size) as pilot:
            await pilot.press("question_mark", "escape", "colon", "k", "escape", "tab", "tab")
            await show(pilot)
            assert text_of(pilot).strip()


@pytest.mark.thorough
async def test_a_lesson_is_drawn() -> None:
    async with explorer(lab_of(replication()), WIDE, load("elections")) as pilot:
        await pilot.press("m", "j")
        await show(pilot)
        assert f"1/{len(load('elections').steps)}" in text_of(pilot)


async def test_shapes_and_words_tell_roles_and_what_is_committed() -> None:
    async with explorer(lab_of(split_vote())) as pilot:
        for expected in ("◇", "CANDIDATE", "× crashed", "follower"):
            assert expected in text_of(pilot)
    async with explorer(lab_of(replication())) as pilot:
        for expected in ("S2 ★", "★ LEADER"):
            assert expected in text_of(pilot)
        assert re.search(r"  t2 [\w=-]+  ", text_of(pilot))
        assert re.search(r"\[t3 [\w=-]+\]", text_of(pilot))
