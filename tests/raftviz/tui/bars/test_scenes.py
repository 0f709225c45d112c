"""The row of a walkthrough's scenes."""

import pytest

from raftviz.tui.bars.scenes import ScenesBar
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.bars.drawing import rows_of, words

TITLES = [f"Scene {number}" for number in range(1, 21)]


@pytest.mark.parametrize(
    ("current", "shown"),
    [
        (0, "Scene 1 ─ 2 ─ 3 ─ 4 ─ 5 ─ 6 ─ 7 ─ …"),
        (9, "… ─ 7 ─ 8 ─ 9 ─ Scene 10 ─ 11 ─ 12 ─ …"),
        (19, "… ─ 15 ─ 16 ─ 17 ─ 18 ─ 19 ─ Scene 20"),
    ],
)
def test_scenes_far_from_the_current_one_yield_to_an_ellipsis(current, shown):
    bar = ScenesBar(ScreenState(), TITLES, current=lambda: current, go_to=lambda scene: None)
    assert words(rows_of(bar, width=40)) == shown


@pytest.mark.parametrize(("current", "shown"), [(-1, "1 ── 2 ── 3"), (1, "1 ── Scene 2 ── 3")])
def test_only_the_current_scene_has_its_title(current, shown):
    bar = ScenesBar(ScreenState(), TITLES[:3], current=lambda: current, go_to=lambda scene: None)
    assert words(rows_of(bar, width=80)) == shown
