"""A change of the screen's state redraws it, and only the presenter changes the lesson's part."""

from dataclasses import FrozenInstanceError, dataclass, field
from types import SimpleNamespace

import pytest

from raftviz.model.screen_parts import ScreenPart
from raftviz.viewer.lesson import FREE_PLAY, LessonPresentation
from raftviz.viewer.redraw import watched_fields
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.harness import explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import frozen
from tests.raftviz.viewer.presenting import present


def test_a_new_field_is_watched_unless_it_opts_out():
    @dataclass
    class Options:
        is_bold: bool = False
        cache: int = field(default=0, compare=False)

    @dataclass
    class State:
        title: str = ""
        options: Options = field(default_factory=Options)
        scratch: Options = field(default_factory=Options, compare=False)

    assert list(watched_fields(State)) == ["title", "options.is_bold"]


async def test_a_changed_field_is_drawn_in_frozen_time():
    async with explorer(lab_of(frozen())) as pilot:
        assert "k kill" in text_of(pilot)
        pilot.app.state.lab.watching = True
        await show(pilot)
        assert "k kill" not in text_of(pilot)


def test_the_passing_of_time_does_not_redraw_the_whole_screen():
    state = ScreenState()
    before = state.redraw_key
    state.real_now = 1.0
    state.fold([], 2.0)
    assert state.redraw_key == before


async def test_each_frame_shows_what_the_presenter_returns():
    presenter = SimpleNamespace(presentation=FREE_PLAY)
    async with explorer(lab_of(frozen())) as pilot:
        pilot.app.state.follow(presenter)
        assert "LEADER" in text_of(pilot)
        presenter.presentation = LessonPresentation(hidden=frozenset({ScreenPart.ROLES}))
        await show(pilot)
        assert "LEADER" not in text_of(pilot)


def test_a_closed_lesson_leaves_nothing_behind():
    state = ScreenState()
    present(state, hidden=frozenset(ScreenPart), holds_picture=True, is_setting_up=True)
    assert state.shown.conceals
    state.follow(None)
    assert state.lesson == FREE_PLAY
    assert state.shown is state.live


def test_the_presentation_cannot_be_written():
    state = ScreenState()
    with pytest.raises(FrozenInstanceError):
        state.lesson.holds_picture = True
    with pytest.raises(AttributeError):
        state.lesson = FREE_PLAY
