"""A tour plays its steps by itself, on one cluster, and reaches the same moments by any way."""

from __future__ import annotations

import asyncio
import re
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lesson import LessonError, load, outlines
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.lesson.tour import TourCluster
from raftviz.model.conditions.variables import variables
from raftviz.model.events import LabStarted
from raftviz.presenter.navigator import LessonNavigator
from raftviz.tui.explorer import Explorer
from raftviz.web.address import parse_link
from tests.compatibility.test_stored_progress import GOLDEN
from tests.gallery.stage import settle
from tests.raftviz.tui.harness import NARROW, promise, show, text_of

TOUR = load("tour")
IDS = [step.id for step in TOUR.steps]


def tour_of(*blocks):
    steps = (
        f'## Step\n```toml\nid = "s{n}"\n{block}\n```\nText.\n' for n, block in enumerate(blocks)
    )
    return parse("t", '+++\nformat = 4\ntitle = "T"\n+++\n' + "".join(steps), "t.md")


@asynccontextmanager
async def touring(at, lesson=TOUR, size=NARROW, *, picture_only=False):
    """Open a tour at a step. Yield the pilot, and the list of clusters begun from then on."""
    lab = await EmbeddedLab().start(LabOptions(rate=0.1, in_process=True))
    try:
        app = Explorer(promise(lab), lesson)
        app.panels.picture_only = picture_only
        navigator, begun = app.panels.lesson, []
        navigator.opens_at = IDS.index(at) + 1
        async with app.run_test(size=size) as pilot:
            await settle(pilot)
            follow = navigator.view_changed

            def spy(events):
                begun.extend(event for event in events if isinstance(event.what, LabStarted))
                follow(events)

            navigator.view_changed = spy
            yield pilot, begun
    finally:
        await lab.close()


async def until_drawn(pilot):
    """Wait until a frame has shown the step's sentence, as next does."""
    while pilot.app.state.lesson.is_setting_up:
        await show(pilot)
    await show(pilot)


def moment(pilot):
    return variables(pilot.app.state.view)


def test_the_tour_is_listed_first_and_has_one_short_sentence_per_step():
    assert outlines()[0].name == "tour"
    for step in TOUR.steps:
        assert len(re.findall(r"\.(\s|$)", step.narrative)) == 1
        assert len(step.narrative.split()) <= 25


def test_a_scene_replays_the_earlier_steps():
    first = 'leader = 2\nplay = ["kill 1"]'
    second = tour_of(first, 'scene = ["kill 3"]\nplay = ["advance 1s"]').steps[1]
    assert [line for line in second.scene if line != "freeze"] == ["kill 1", "kill 3"]
    assert (second.leader, second.solution) == (2, ("advance 1s",))


@pytest.mark.parametrize(
    ("block", "complaint"),
    [
        ("", "does not fit into a tour"),
        ('play = []\ntask = "Do."', "does not fit into a tour"),
        ("play = []\nleader = 3", "only one cluster"),
        ('play = []\nsettings = "pre-vote"', "only one cluster"),
        ('play = ["run until leader != 0"]', "needs running time"),
    ],
)
def test_a_step_that_cannot_be_played_is_refused(block, complaint):
    with pytest.raises(LessonError, match=complaint):
        tour_of("play = []", block)


@pytest.mark.thorough
async def test_the_first_step_shows_only_servers_a_sentence_and_its_own_keys():
    async with touring("servers") as (pilot, _):
        screen = text_of(pilot)
        assert screen.count("server ") == 5
        assert not re.search(r"(?i)term|leader|follower|heartbeat|commit|index|frozen", screen)
        assert (
            " ".join(screen.splitlines()[-1].split())
            == "n continue s replay N back ^P more ? help q quit"
        )


@pytest.mark.thorough
async def test_early_presses_keep_the_cluster_and_reach_the_moment_that_a_link_opens():
    async with touring("election") as (pilot, _):
        linked = moment(pilot)
    async with touring("leader") as (pilot, begun):
        for _ in range(4):
            await pilot.press("n")
            await until_drawn(pilot)
        await settle(pilot)
        assert (moment(pilot), begun) == (linked, [])
        assert pilot.app.state.frozen


@pytest.mark.thorough
async def test_the_next_step_undoes_a_command_of_the_reader():
    async with touring("leader") as (pilot, begun):
        await pilot.press("k")
        await settle(pilot)
        await pilot.press("n")
        await settle(pilot)
        assert (moment(pilot)["alive"], moment(pilot)["leader"], len(begun)) == (5, 1, 1)


@pytest.mark.thorough
async def test_a_step_that_fails_says_why():
    failing = replace(TOUR.steps[0], solution=("expect alive == 0",))
    async with touring("servers", replace(TOUR, steps=(failing,))) as (pilot, _):
        assert "does not hold" in text_of(pilot)


@pytest.mark.thorough
async def test_the_tour_ends_with_equal_logs_and_hands_over_the_running_cluster():
    async with touring("repair") as (pilot, begun):
        logs = [
            [entry["command"] for entry in server["log"]] for server in moment(pilot)["servers"]
        ]
        assert (logs, moment(pilot)["term"]) == ([["x=1", "x=2", "x=4"]] * 5, 7)
        await pilot.press("n")
        await settle(pilot)
        state = pilot.app.state
        assert (state.frozen, state.lesson.hidden, begun) == (False, frozenset(), [])
        assert "The cluster is yours" in text_of(pilot)


async def test_the_ending_does_not_say_frozen_while_the_last_step_still_plays(monkeypatch):
    async with touring("servers", replace(TOUR, steps=TOUR.steps[:1])) as (pilot, _):
        never = asyncio.Event()
        monkeypatch.setattr(TourCluster, "play_step", lambda *_: never.wait())
        await pilot.press("s")
        await until_drawn(pilot)
        await pilot.press("n")
        await show(pilot)
        assert "The cluster is yours" in text_of(pilot)
        assert pilot.app.state.frozen
        assert "frozen" not in text_of(pilot)


@pytest.mark.parametrize("key", [LessonNavigator.next, LessonNavigator.back])
async def test_a_key_before_the_first_picture_skips_no_step(key, monkeypatch):
    start = LessonNavigator.start

    def start_and_press(navigator, lab):
        if navigator.run is None:
            start(navigator, lab)
            key(navigator)

    monkeypatch.setattr(LessonNavigator, "start", start_and_press)
    async with touring("copies") as (pilot, _):
        assert pilot.app.panels.lesson.run.step.id == "copies"


RELEASED_SCENES = """
    servers copies failure leader heartbeats silence election terms log commit apply crash
    restart partition minority majority two-leaders heal repair
"""


def test_a_link_to_a_released_scene_opens_it_by_id_and_by_number():
    for number, scene in enumerate(RELEASED_SCENES.split(), 1):
        for given in (scene, number):
            assert IDS[parse_link(f"?lesson=tour&step={given}").step - 1] == scene


def test_a_tour_that_was_finished_in_a_release_stays_finished():
    stored = GOLDEN / "progress/348488fd/progress.json"
    assert ProgressStore(stored).load("tour").mark(IDS) == "✓"


@pytest.mark.thorough
async def test_the_scenes_do_not_depend_on_the_seed_of_a_link():
    async with touring("log", replace(TOUR, seed=9)) as (pilot, _):
        assert (moment(pilot)["leader"], moment(pilot)["term"]) == (2, 4)


@pytest.mark.thorough
async def test_a_scene_says_whether_it_is_playing_and_one_key_plays_it_again(monkeypatch):
    async with touring("failure") as (pilot, _):
        assert ("■ ended" in text_of(pilot), moment(pilot)["alive"]) == (True, 4)
        monkeypatch.setattr("raftviz.presenter.guides.tour.HEAD_START", 3600)
        pilot.app.state.animation.animates_steps = True
        await pilot.press("s")
        while "► playing" not in text_of(pilot):
            await show(pilot)
        assert (moment(pilot)["alive"], "crashed" in text_of(pilot)) == (5, False)


@pytest.mark.thorough
async def test_after_an_early_press_the_next_sentence_appears_with_its_own_picture(monkeypatch):
    monkeypatch.setattr("raftviz.presenter.guides.tour.HEAD_START", 3600)
    async with touring("heartbeats") as (pilot, _):
        pilot.app.state.animation.animates_steps = True
        for key, sentence in (("next", "the heartbeats stop"), ("next", "random length")):
            pilot.app.actions.press(key)
            pilot.app.panels.repaint()
            while sentence not in text_of(pilot):
                await show(pilot)
        assert "× crashed" in text_of(pilot)


async def test_the_footer_names_esc_while_a_panel_is_enlarged():
    async with touring("servers", size=(90, 13)) as (pilot, _):
        await pilot.press("z", "n")
        await settle(pilot)
        assert "Esc all panels" in text_of(pilot).splitlines()[-1]
        await pilot.press("escape")
        await settle(pilot)
        assert "Esc" not in text_of(pilot)
        assert f"2/{len(IDS)}" in text_of(pilot)
