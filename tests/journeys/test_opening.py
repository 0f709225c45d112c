"""A newcomer sees full timers, has time to read what they are, and then sees one candidate."""

from contextlib import contextmanager
from dataclasses import replace

import pytest

from raft.core.events import Role, RoleChanged
from raftviz.api.flags import resolve_options
from raftviz.api.opening import with_opening
from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.pace import TIMEOUT_SECONDS
from raftviz.tui import app
from raftviz.viewer.preferences.file import SettingsFile
from tests.journeys.audience import _watching
from tests.raftviz.diagnosis.stall_runs import watch

SPREAD = 0.003
SECONDS_TO_READ = 4.0
SECONDS_TO_LEADER = 15.0


@contextmanager
def first_start(*, starts_time=True):
    options = resolve_options({"in_process": True, "delay_spread": SPREAD}, on_screen=True)
    lab = EmbeddedLab()
    starting = lab.start(with_opening(options, is_invited=True))
    with _watching(lab, starting, (80, 24), invite=True) as audience:
        audience.recorder.explorer.starts_time = starts_time
        yield audience


def test_time_stands_until_the_first_frame_is_reported():
    with first_start(starts_time=False) as audience:
        audience.wait_for("5 of 5 up")
        audience.look_after(SECONDS_TO_READ)
        assert audience.state.virtual == 0
        assert not audience.state.frozen


@pytest.mark.thorough
def test_the_timers_are_explained_before_one_candidate_wins():
    with first_start() as audience:
        audience.wait_for("wins term 1")
        seed = audience.state.view.settings.seed
        assert audience.now < SECONDS_TO_LEADER, seed
        audience.reads("Bars are election timers", after=0, seconds=SECONDS_TO_READ)
        assert not any(picture.shows("compete") for picture in audience.pictures), seed
        audience.press(":fork 10ms", "Space")  # a replay does not wait for a frame
        audience.wait_for("There is no leader")
        audience.wait_for("wins term 1")


def test_a_command_does_not_wait_until_the_timers_have_been_explained():
    with first_start() as audience:
        audience.wait_for("5 of 5 up")
        audience.press(":run until time >= 0.14")  # no timer has run out by then
        given = audience.now
        audience.wait_until(lambda: audience.state.virtual >= 0.14)
        assert audience.now - given < TIMEOUT_SECONDS


def test_the_key_for_next_does_not_wait_either():
    with first_start() as audience:
        audience.wait_for("5 of 5 up")
        audience.press("n")
        pressed = audience.now
        audience.wait_until(lambda: audience.state.virtual >= 0.14)
        assert audience.now - pressed < TIMEOUT_SECONDS


@pytest.mark.parametrize(
    "settings", [{"delay_spread": SPREAD}, {"servers": 9}, {"pre_vote": True}], ids=str
)
def test_a_drawn_seed_has_one_first_candidate(settings):
    for _ in range(8):
        seed = with_opening(LabOptions(**settings), is_invited=True).seed
        events = watch("wait 350ms", seed=seed, **settings).events
        roles = [event.what.role for event in events if isinstance(event.what, RoleChanged)]
        assert roles.count(Role.CANDIDATE) == roles.count(Role.LEADER) == 1, seed


@pytest.mark.parametrize(
    ("options", "is_invited"),
    [(LabOptions(seed=7), True), (LabOptions(), False), (LabOptions(delay=1.0), True)],
    ids=["stated seed", "no invitation", "no such seed"],
)
def test_any_other_start_keeps_its_seed(options, is_invited):
    assert with_opening(options, is_invited=is_invited) == replace(options, awaits_frame=True)


@pytest.mark.parametrize("is_dismissed", [False, True])
def test_the_terminal_draws_a_seed_only_for_a_newcomer(monkeypatch, is_dismissed):
    async def explore(options, overrides, *, starts_time, **how):
        assert starts_time
        assert options.awaits_frame
        assert (options.seed is None) == is_dismissed
        return 0

    SettingsFile().save("invitation", not is_dismissed)
    monkeypatch.setattr(app, "_explore", explore)
    assert app.run(LabOptions(), start=lambda options: options) == 0
