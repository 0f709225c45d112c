"""Any terminal shows something useful, or says what it needs; none makes the screen fail."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from raftviz.lesson import load
from raftviz.viewer.panel_names import LAYOUTS
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import replication, split_vote
from tests.support.cases import only
from tests.support.fake_lab import cluster

USUAL = [NARROW, (100, 28), (120, 30), WIDE]
SIZES = [
    (1, 1),
    (10, 3),
    (20, 6),
    (39, 12),
    (40, 11),
    (40, 12),
    (60, 20),
    (80, 24),
    (100, 30),
    (100, 60),
    (119, 50),
    (120, 34),
    (160, 30),
    (160, 48),
    (300, 100),
]


@pytest.mark.thorough
@pytest.mark.parametrize(
    "size", only(SIZES, (1, 1), (20, 6), (39, 12), (40, 11), (40, 12), SIZES[-1])
)
async def test_no_size_makes_the_screen_fail(size: tuple[int, int]) -> None:
    async with explorer(lab_of(replication()), size) as pilot:
        await pilot.press(
            "z", "tab", "z", "u", "tab", "colon", "k", "escape", "question_mark", "escape"
        )
        await show(pilot)


@pytest.mark.thorough
async def test_it_follows_a_terminal_that_changes() -> None:
    async with explorer(lab_of(split_vote()), WIDE) as pilot:
        for size in (NARROW, (20, 6), (40, 12), WIDE):
            await pilot.resize_terminal(*size)
            await show(pilot)
            shown = text_of(pilot)
            assert ("raftviz needs" in shown) == (size == (20, 6))
            assert ("Votes" in shown) == (size in (NARROW, WIDE))


def text_in(pilot, name):
    region = pilot.app.query_one(f"#{name}").region
    lines = text_of(pilot).splitlines()[region.y : region.bottom]
    return "\n".join(line[region.x : region.right] for line in lines)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("servers", only(range(1, 10), 1, 9))
@pytest.mark.parametrize("size", [(40, 12), NARROW])
async def test_every_server_is_in_the_picture(servers: int, size: tuple[int, int]) -> None:
    lab = lab_of((0.0, emitted) for emitted in cluster(servers, leader=1, term=2))
    async with explorer(lab, size) as pilot:
        shown = text_in(pilot, "cluster")
    assert "★" in shown
    assert len(re.findall(r"S[\d ]", shown)) >= servers, "a card names its server, or draws a digit"


@pytest.mark.thorough
@pytest.mark.parametrize("size", only(USUAL, NARROW, (100, 28)))
@pytest.mark.parametrize("has_lesson", [False, True])
async def test_no_layout_drops_roles_terms_values_or_the_caption(size, has_lesson) -> None:
    lesson = load("elections")
    # An open question would withhold the caption and the title.
    step = replace(lesson.steps[0], question=None, hidden=frozenset(), marks=None)
    lesson = replace(lesson, steps=(step,))
    async with explorer(lab_of(replication()), size, lesson if has_lesson else None) as pilot:
        for layout in LAYOUTS:
            pilot.app.state.display.layout = layout
            await show(pilot)
            picture = text_in(pilot, "logs" if layout == "logs" else "cluster")
            assert "★" in picture, layout
            assert len(re.findall(r"term 3|t3", picture)) >= 5, layout
            if layout != "projector" or has_lesson:  # otherwise the cluster fills the screen
                assert "x=9" in text_in(pilot, "logs"), layout
                # A lesson and a timeline together leave no line for the newest commands.
                is_full = has_lesson and layout == "everything"
                assert is_full or "z=7" in text_in(pilot, "logs"), layout
            assert "S2 sends heartbeats" in text_in(pilot, "caption"), layout
            assert ("^P more" if has_lesson else "& menu") in text_in(pilot, "keys"), layout
            if has_lesson:
                assert lesson.steps[0].title in text_in(pilot, "lesson"), layout


async def test_the_smallest_screen_shows_a_lesson_and_the_cluster() -> None:
    lesson = load("elections")
    async with explorer(lab_of(replication()), (40, 12), lesson) as pilot:
        while pilot.app.state.lesson.is_setting_up:
            await show(pilot)
        await show(pilot)
        assert lesson.steps[0].narrative[:20] in text_in(pilot, "lesson")
        assert "★" in text_in(pilot, "cluster")
