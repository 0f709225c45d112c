"""The arrangement of the panels, over sizes, layouts and activities."""

from __future__ import annotations

import random
from dataclasses import replace
from itertools import combinations

import pytest
from textual.geometry import Region

from raftviz.model.screen_parts import Staging
from raftviz.tui.layout.arrangement import Situation
from raftviz.tui.layout.cutter import CLUSTER_ROWS
from raftviz.tui.layout.regions import MIN_HEIGHT, MIN_WIDTH, arrange, resolve
from raftviz.viewer.panel_names import LAYOUTS
from tests.support import sample

USUAL = [(80, 24), (100, 28), (120, 30), (160, 48)]
PANELS = ["cluster", "logs", "feed", "server", "why", "diagram"]


def needs(**rows):
    rows = {"logs": 14, "lesson": 7, "votes": 0} | rows
    return lambda name, _width: rows[name]


def regions(size, rows=None, **situation):
    return arrange(*size, Situation(**situation), rows or needs()).regions


def random_case(rng):
    size = rng.choice(
        [
            rng.choice([(MIN_WIDTH, MIN_HEIGHT), *USUAL]),
            (rng.randint(MIN_WIDTH, 130), rng.randint(MIN_HEIGHT, 34)),
            (rng.randint(MIN_WIDTH, 300), rng.randint(MIN_HEIGHT, 100)),
        ]
    )
    text = rng.choice([None, None, "lesson", "class", "walkthrough"])
    servers = rng.choice([1, 3, 5, 5, 9, 25, 101])
    situation = Situation(
        layout=rng.choice(list(LAYOUTS)),
        servers=servers,
        tab=rng.choice([None] * 6 + PANELS),
        enlarged=rng.choice([None] * 24 + PANELS + ["graphs", "timeline"]),
        has_lesson=text is not None,
        is_class=text == "class",
        staging=Staging.SCENES if text == "walkthrough" else Staging.USUAL,
        main_picture=rng.choice(["cluster", "logs"]) if text else "cluster",
        is_past=rng.random() < 0.3,
        is_loaded=rng.random() < 0.3,
        is_partitioned=rng.random() < 0.3,
        is_inviting=rng.random() < 0.3,
        picture_only=rng.random() < 0.1,
    )
    rows = needs(
        logs=(3 if situation.main == "logs" else 2) * servers + 3,
        lesson=rng.randint(3, 40),
        votes=rng.choice([0, 2, 6, 11]),
    )
    return size, situation, rows


def check(size, situation, rows):
    found = arrange(*size, situation, rows)
    placed = found.regions
    tiles = [*placed.values(), *(margin for margin in found.margins if margin.area)]
    assert sum(region.area for region in tiles) == size[0] * size[1]
    assert not any(area.overlaps(other) for area, other in combinations(tiles, 2))
    for name, region in placed.items():
        assert Region(0, 0, *size).contains_region(region)
        assert region.height > {"boxed": 2, "ruled": 1, None: 0}[found.frames.get(name)], name
    assert {"header", "status"} <= placed.keys()
    assert ("keys" in placed) != situation.picture_only
    assert "caption" in placed or (situation.staging is Staging.SCENES and "lesson" in placed)
    if situation.enlarged is not None:
        assert situation.enlarged in placed
    elif situation.tab is None:
        assert situation.main in placed
    if situation.enlarged is None and situation.tab in ("why", "diagram", *found.tabs):
        assert situation.tab in placed
    if situation.enlarged is None and not situation.picture_only:
        assert ("lesson" in placed) == situation.has_lesson
        assert "timeline" in placed or not situation.is_past
        if size[0] >= 80 and size[1] >= 24:
            assert "graphs" in placed or not situation.is_loaded
    if situation.is_inviting and not (situation.has_lesson or situation.picture_only):
        assert placed["invitation"] == Region(0, size[1] - 2, size[0], 1)
    if found.shares_boundary:
        assert placed["cluster"].right == placed["logs"].x
        assert placed["cluster"].line_span == placed["logs"].line_span


@pytest.mark.thorough
@pytest.mark.parametrize("cases", [2_000, pytest.param(100_000, marks=pytest.mark.slow)])
def test_panels_tile_the_screen_and_the_essential_ones_are_never_dropped(cases):
    rng = random.Random(sample.seed(cases))
    for _ in range(sample.size(cases)):
        size, situation, rows = random_case(rng)
        try:
            check(size, situation, rows)
        except AssertionError as error:
            error.add_note(f"{size} {situation}")
            raise


def test_the_invitation_leaves_rows_to_the_logs_on_the_lowest_screen():
    situation = Situation(layout="projector", servers=1, is_inviting=True)
    check((249, MIN_HEIGHT), situation, needs(logs=5))


def test_an_election_never_moves_the_picture():
    rng = random.Random(1)
    for _ in range(500):
        size, situation, _ = random_case(rng)
        calm, voting = (arrange(*size, situation, needs(votes=n)).regions for n in (0, 6))
        for name in ("cluster", "caption"):
            assert calm.get(name) == voting.get(name), (size, situation)
        assert calm.get("logs", ())[:3] == voting.get("logs", ())[:3], (size, situation)


@pytest.mark.parametrize("size", USUAL[:2])
def test_a_narrow_column_has_the_logs_and_votes_but_no_events(size):
    assert "feed" not in regions(size)
    assert "feed" in regions(size, tab="feed")
    assert regions(size, needs(votes=6))["votes"].height >= 6


@pytest.mark.parametrize("size", [(MIN_WIDTH - 1, 50), (200, MIN_HEIGHT - 1), (1, 1)])
def test_a_terminal_below_the_minimum_has_no_arrangement(size):
    assert arrange(*size, Situation(), needs()) is None


@pytest.mark.parametrize(
    ("size", "cluster"), list(zip(USUAL, [(50, 20), (54, 24), (62, 25), (108, 23)], strict=True))
)
def test_the_cluster_keeps_its_size_through_a_partition(size, cluster):
    whole, divided = (
        arrange(*size, Situation(is_partitioned=is_partitioned), needs())
        for is_partitioned in (False, True)
    )
    assert whole.regions["cluster"].size == cluster
    width, height = divided.regions["cluster"].size
    lost_spare_rows = whole.spare_cluster_rows - divided.spare_cluster_rows
    assert (width, height + lost_spare_rows) == cluster


@pytest.mark.parametrize("size", [(90, 13), *USUAL, (200, 50)])
def test_the_invitation_displaces_no_panel(size):
    assert regions(size, is_inviting=True).keys() == {*regions(size), "invitation"}


@pytest.mark.parametrize("is_class", [False, True])
def test_a_lesson_takes_the_rows_it_needs_and_the_picture_gets_the_rest(is_class):
    def heights(wanted):
        placed = regions((100, 28), needs(lesson=wanted), has_lesson=True, is_class=is_class)
        return placed["lesson"].height, placed["cluster"].height

    assert heights(4) == (4, 20)
    assert heights(9) == (9, 15)
    assert heights(40) == (11, CLUSTER_ROWS)


@pytest.mark.parametrize(
    ("size", "situation", "width"),
    [
        ((119, 40), {}, 119),
        ((120, 26), {}, 120),
        ((120, 27), {}, 40),
        ((300, 80), {}, 60),
        ((139, 30), {"is_class": True}, 139),
        ((140, 30), {"is_class": True}, 46),
        ((120, 30), {"is_class": True, "hidden": frozenset({"logs"})}, 40),
        ((120, 30), {"is_class": True, "main_picture": "logs"}, 40),
        ((120, 30), {"staging": Staging.SCENES, "main_picture": "logs"}, 40),
        ((200, 50), {"staging": Staging.TEXT_BELOW}, 200),
    ],
)
def test_the_text_is_a_column_on_the_left_if_the_picture_keeps_its_room(size, situation, width):
    text = regions(size, has_lesson=True, **situation)["lesson"]
    assert (text.x, text.width) == (0, width)


@pytest.mark.parametrize("size", USUAL)
def test_a_hidden_panel_gets_neither_room_nor_a_tab(size):
    situation = Situation(has_lesson=True, hidden=frozenset({"logs"}), tab="feed", layout="logs")
    found = arrange(*size, situation, needs())
    assert found.regions.keys() == {"header", "lesson", "cluster", "caption", "status", "keys"}
    assert found.tabs == ("cluster",)


@pytest.mark.parametrize("size", USUAL)
@pytest.mark.parametrize("staging", [Staging.USUAL, Staging.SCENES])
def test_a_step_about_logs_shows_only_logs_and_a_rewind_leaves_their_room(size, staging):
    step = {"has_lesson": True, "main_picture": "logs", "staging": staging}
    placed = regions(size, **step)
    assert not placed.keys() & {"cluster", "feed", "server"}
    assert regions(size, is_past=True, **step)["logs"] == placed["logs"]


def test_auto_follows_size_and_activity():
    lesson = Situation(has_lesson=True)
    assert [resolve(*size, Situation()) for size in USUAL] == ["cluster"] * 3 + ["everything"]
    assert resolve(160, 48, lesson) == "lesson"
    assert resolve(160, 48, replace(lesson, is_class=True)) == "projector"
    assert resolve(160, 48, replace(lesson, staging=Staging.SCENES)) == "projector"
    assert resolve(80, 24, Situation(layout="lesson")) == "cluster"


def test_the_projector_shows_nothing_but_the_picture():
    placed = regions((160, 48), needs(votes=6), layout="projector")
    assert placed.keys() == {"header", "cluster", "logs", "caption", "status", "keys"}


@pytest.mark.parametrize("size", USUAL)
def test_the_projector_has_the_biggest_picture(size):
    assert regions(size, layout="projector")["cluster"].area > regions(size)["cluster"].area


def test_sparklines_do_not_touch_the_caption():
    placed = regions((80, 24), is_loaded=True, servers=15, rows=needs(logs=33))
    assert placed["caption"].y - placed["graphs"].y == 2


def test_a_phone_shows_the_picture_without_the_lesson():
    placed = regions((54, 30), has_lesson=True, is_inviting=True, picture_only=True)
    assert placed.keys() == {"header", "cluster", "logs", "caption", "status"}
    assert placed["cluster"].width == 54


@pytest.mark.parametrize(
    ("size", "is_beside"), [((120, 25), True), ((102, 32), False)], ids=["laptop", "upright tablet"]
)
def test_the_page_has_a_lessons_logs_beside_the_cluster_only_on_a_wide_screen(size, is_beside):
    placed = regions(size, has_lesson=True, picture_only=True)
    assert (placed["logs"].x == placed["cluster"].right) == is_beside


@pytest.mark.parametrize("is_past", [False, True])
def test_the_cluster_above_a_lesson_keeps_its_ring_in_the_past(is_past):
    placed = regions((80, 24), needs(lesson=20), has_lesson=True, is_past=is_past)
    assert placed["cluster"].size == (50, CLUSTER_ROWS)


@pytest.mark.parametrize("size", USUAL)
def test_neither_a_long_caption_nor_the_past_moves_the_cards(size):
    heights = set()
    for situation in (Situation(), Situation(has_long_caption=True), Situation(is_past=True)):
        found = arrange(*size, situation, needs())
        heights.add(found.regions["cluster"].height - found.spare_cluster_rows)
    assert len(heights) == 1


def test_a_challenge_about_logs_has_the_cluster_too_if_it_fits():
    challenge = {"has_lesson": True, "main_picture": "logs", "staging": Staging.WITH_CLUSTER}
    assert {"logs", "cluster"} <= regions((200, 50), **challenge).keys()
    assert "cluster" not in regions((120, 30), **challenge)
