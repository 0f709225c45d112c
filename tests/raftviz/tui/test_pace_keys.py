"""Time in the explorer: the keys of the automatic rate, replays, animated scenes and lessons."""

import asyncio
from dataclasses import replace
from types import SimpleNamespace

import pytest

from raft.core.events import Role, RoleChanged, RoleReason
from raft.core.messages import ServerId, Term
from raftviz.lesson import Lesson, LessonError, Step
from raftviz.lesson.parsing.parser import parse
from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, ServerExited
from raftviz.model.pace import HOP, NOMINAL_RATE
from raftviz.presenter.walkthrough import playback
from raftviz.tui import explorer as explorer_module
from raftviz.viewer import time_travel
from tests.raftviz.tui.harness import NARROW, explorer, show, text_of
from tests.raftviz.tui.teaching.test_lesson_panel import settle
from tests.raftviz.tui.teaching.test_walkthrough import story
from tests.support.fake_lab import FakeLab, cluster, entries, started

AUTOMATIC = ClockChanged(0.0, 0.0, NOMINAL_RATE, auto_rate=True)
KILLED = ServerExited(ServerId(1), 81, "killed (SIGKILL)", expected=True, status=-9)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("key", "delay", "command"),
    [
        ("plus", 0.01, "rate 1/10"),
        ("minus", 0.01, "rate 1/200"),
        ("minus", 0.0, "rate 1/20"),
        ("at", 0.01, "rate auto"),
    ],
)
async def test_the_keys_of_speed_start_from_the_automatic_rate(key, delay, command):
    lab = FakeLab(replace(started(3), delay=delay), *cluster(3, leader=1, term=1)[1:], AUTOMATIC)
    async with explorer(lab, NARROW) as pilot:
        assert "► auto" in text_of(pilot)
        await pilot.press(key)
        assert lab.commands == [command]


async def test_the_footer_offers_the_way_back_from_a_fixed_rate():
    lab = FakeLab(replace(started(3), auto_rate=True), *cluster(3, leader=1, term=1)[1:], AUTOMATIC)
    async with explorer(lab, NARROW) as pilot:
        assert "auto rate" not in text_of(pilot)
        lab.feed(ClockChanged(0.0, 0.0, 0.005))
        await show(pilot)
        assert "@ auto rate" in text_of(pilot)


# --- Replays ---------------------------------------------------------------------------------


@pytest.fixture
def replay_may_go_on(monkeypatch):
    """Replace the pauses of a replay by an event that the test sets."""
    gate = asyncio.Event()
    monkeypatch.setattr(time_travel, "asyncio", SimpleNamespace(sleep=lambda _: gate.wait()))
    return gate


def after_an_election():
    lab = FakeLab(*cluster(3))
    lab.feed((1, RoleChanged(Role.CANDIDATE, Term(1), RoleReason.ELECTION_TIMEOUT)), at=0.2)
    lab.feed((1, RoleChanged(Role.LEADER, Term(1), RoleReason.WON_ELECTION)), at=0.22)
    lab.feed(KILLED, at=0.5)
    return lab


@pytest.mark.thorough
@pytest.mark.parametrize("presses", [1, 2])
async def test_backspace_replays_the_election_and_returns(replay_may_go_on, presses):
    async with explorer(after_an_election(), NARROW) as pilot:
        await pilot.press(*["backspace"] * presses)
        await show(pilot)
        assert "◄ replay" in text_of(pilot)
        assert "3 of 3 up" in text_of(pilot)
        replay_may_go_on.set()
        await show(pilot)
        assert pilot.app.state.past is None


@pytest.mark.thorough
async def test_a_replay_in_the_past_returns_to_that_moment(replay_may_go_on):
    async with explorer(after_an_election(), NARROW) as pilot:
        await pilot.press("comma")
        position = pilot.app.travel.position
        await pilot.press("backspace")
        assert pilot.app.travel.position < position
        replay_may_go_on.set()
        await show(pilot)
        assert pilot.app.travel.position == position
        assert "◄ past" in text_of(pilot)


async def test_without_an_election_there_is_nothing_to_replay():
    async with explorer(FakeLab(*cluster(3)), NARROW) as pilot:
        await pilot.press("backspace")
        assert "no recent election or commit" in pilot.app.state.prompt.notice


# --- Walkthroughs ----------------------------------------------------------------------------

SCENE = "# A title.\n\n# @scene Crash\n# S1 is down.\nadvance 100ms\nkill 1\n"


class SteppingLab(FakeLab):
    """A frozen lab in which ``advance`` moves time."""

    def __init__(self):
        super().__init__(*cluster(3, leader=1, term=1, rate=0.0))

    def _execute(self, text):
        if text.startswith("advance"):
            self.feed(CommandBegun(1, text))
            self.feed(ClockChanged(0.1, 0.0, 0.0), at=0.1)
        return super()._execute(text)


@pytest.fixture
def real_time(monkeypatch):
    """Return the explorer's real clock, which only the test moves."""
    clock = SimpleNamespace(now=0.0, monotonic=lambda: clock.now)
    monkeypatch.setattr(explorer_module, "time", clock)
    monkeypatch.setattr(playback, "COMMAND_INTERVAL", 0.0)
    return clock


async def frames(pilot):
    for _ in range(4):
        await show(pilot)


@pytest.mark.thorough
async def test_a_scene_goes_on_only_after_its_movement(real_time):
    lab = SteppingLab()
    async with explorer(lab, NARROW, story(SCENE)) as pilot:
        pilot.app.state.animation.animates_steps = True
        await pilot.press("n")
        await frames(pilot)
        assert (lab.commands, pilot.app.state.view.time) == (["advance 100ms"], 0.0)
        real_time.now += HOP
        await frames(pilot)
        assert lab.commands == ["advance 100ms", "kill 1"]
        assert "S1 is down." in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.usefixtures("real_time")
async def test_two_presses_in_one_frame_skip_the_movement():
    lab = SteppingLab()
    lab.react("begin", *cluster(3, leader=1, term=1, rate=0.0))
    async with explorer(lab, NARROW, story(SCENE)) as pilot:
        state, navigator = pilot.app.state, pilot.app.panels.lesson
        state.animation.animates_steps = True
        navigator.next()
        navigator.next()
        await frames(pilot)
        assert "S1 is down." in text_of(pilot)
        assert not state.lesson.is_setting_up


# --- Lessons ---------------------------------------------------------------------------------


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("last_line", "waits"), [("wait 1s", True), ("step", False), ("timeout 2", False)]
)
async def test_a_lesson_hurries_once_its_reader_has_only_to_wait(last_line, waits):
    solution = "kill 1", last_line
    step = Step("Kill", "Text", goal="term == 2", task="Do.", solution=solution, moves=("kill 1",))
    lab = FakeLab(*cluster(3, leader=1, term=1, log=entries(1)))
    lesson = Lesson("sample", "A sample", 3, NOMINAL_RATE, (step,), is_strict=True, auto_rate=True)
    async with explorer(lab, NARROW, lesson) as pilot:
        await settle(pilot)
        view = pilot.app.state.view
        assert "rate auto" in lab.commands
        assert not view.lesson_step.is_waiting
        lab.feed(CommandBegun(1, "kill 1"), KILLED, CommandGiven("kill 1", True, "", number=1))
        await frames(pilot)
        assert view.lesson_step.is_waiting == waits


def lesson_text(version, rate):
    front = f'+++\nformat = {version}\ntitle = "T"\nrate = "{rate}"\n+++\n'
    return f'{front}\n## One\n\n```toml\nid = "one"\n```\n\nText.\n'


def test_a_lesson_of_format_2_keeps_its_rate_and_cannot_say_auto():
    assert parse("t", lesson_text(2, "1/10"), "t.md").stated_rate == 0.1
    with pytest.raises(LessonError, match="auto needs lesson format 3"):
        parse("t", lesson_text(2, "auto"), "t.md")
