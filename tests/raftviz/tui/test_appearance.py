"""The theme, the layout and the invitation follow the user's choices, and are remembered."""

import asyncio
from contextlib import asynccontextmanager

import pytest

from raftviz.api.trust import Trusted
from raftviz.commands.language import CommandText
from raftviz.commands.screen import LAYOUT_NAMES, THEME_NAMES
from raftviz.style.theme import THEMES
from raftviz.tui.explorer import Explorer
from raftviz.viewer.panel_names import LAYOUTS
from raftviz.viewer.preferences.document import Preferences
from raftviz.viewer.preferences.store import MemoryStore
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, promise, show, text_of
from tests.raftviz.tui.scenes import replication
from tests.raftviz.tui.test_gestures import quiet_lab
from tests.raftviz.tui.test_mouse import click
from tests.support.fake_lab import cluster

SAVED = 'theme = "light"\nlayout = "logs"\n'


@asynccontextmanager
async def started(store, lab=None):
    app = Explorer(promise(lab or lab_of(replication())), preferences=store, now=lambda: 0.0)
    async with app.run_test(size=NARROW) as pilot:
        await show(pilot)
        yield pilot


def unstarted(**options):
    return Explorer(asyncio.Future(), **options)


def test_the_commands_name_every_theme_and_layout():
    assert [f"raftviz-{name}" for name in THEME_NAMES] == [theme.name for theme in THEMES]
    assert set(LAYOUT_NAMES) == set(LAYOUTS)


async def test_a_flag_overrides_the_environment_and_that_the_file(monkeypatch):
    monkeypatch.setenv("TEXTUAL_THEME", "unknown")
    store = MemoryStore(SAVED)
    app = unstarted(preferences=store)
    assert (app.theme, app.state.display.layout) == ("raftviz-light", "logs")
    monkeypatch.setenv("TEXTUAL_THEME", "nord")
    assert unstarted(preferences=store).theme == "nord"
    app = unstarted(preferences=store, overrides=Preferences("high-contrast", "cluster"))
    assert (app.theme, app.state.display.layout) == ("raftviz-high-contrast", "cluster")
    assert store.load()[0] == Preferences("light", "logs")


async def test_a_terminal_without_utf8_gets_ascii_unless_a_flag_forbids_it():
    assert not unstarted().appearance.is_ascii
    assert unstarted(preferences=MemoryStore("ascii = false"), is_utf8=False).appearance.is_ascii
    assert not unstarted(overrides=Preferences(ascii=False), is_utf8=False).appearance.is_ascii


@pytest.mark.thorough
async def test_keys_and_commands_change_the_appearance_and_save_it():
    store = MemoryStore(SAVED)
    async with started(store) as pilot:
        app = pilot.app
        await pilot.press("asterisk", "u", "z")
        assert (app.theme, app.state.display.layout) == ("raftviz-high-contrast", "projector")
        assert store.load()[0] == Preferences("high-contrast", "projector")
        assert app.state.display.enlarged == "cluster"
        await pilot.press("escape")
        assert app.state.display.enlarged is None
        app.actions.commands.run_typed(
            Trusted(CommandText("layout cluster")), Trusted(CommandText("ascii on"))
        )
        await show(pilot)
        assert store.load()[0] == Preferences("high-contrast", "cluster", ascii=True)
        assert text_of(pilot).isascii()
        app.actions.commands.run_typed(Trusted(CommandText("ascii off")))
        await show(pilot)
        assert "★" in text_of(pilot)


@pytest.mark.thorough
async def test_only_the_user_writes_settings_or_screenshots(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written = []
    async with started(MemoryStore(keep=written.append)) as pilot:
        for command in ("theme light", "layout logs", "ascii on", "screenshot"):
            pilot.app.actions.run(command)
            assert "must be typed" in pilot.app.state.prompt.last_command.answer.text
        await show(pilot)
    assert written == list(tmp_path.iterdir()) == []


@pytest.mark.thorough
async def test_the_explorer_starts_despite_a_mistake_and_shows_it():
    async with started(MemoryStore("\ntheme = light")) as pilot:
        assert "settings: line 2: invalid value" in text_of(pilot)
        await pilot.press("l")
        await show(pilot)
        assert pilot.app.theme == "raftviz-light"
        assert "not saved: settings: line 2" in text_of(pilot)


async def test_only_a_plain_first_start_shows_the_invitation():
    assert unstarted(preferences=MemoryStore()).state.invitation.is_shown
    assert unstarted(invite=True).state.invitation.is_shown
    assert not unstarted().state.invitation.is_shown
    assert not unstarted(
        preferences=MemoryStore(), first=Trusted(CommandText("share"))
    ).state.invitation.is_shown
    assert not unstarted(preferences=MemoryStore("invitation = false")).state.invitation.is_shown


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("keys", "commands", "is_dismissed"),
    [
        (["k"], ["kill leader"], False),
        (["escape"], [], True),
        (["4", "k"], ["kill 4"], False),
        (["4", "escape"], [], False),
    ],
)
async def test_the_invitation_stays_until_the_user_hides_it(keys, commands, is_dismissed):
    store, lab = MemoryStore(), lab_of(replication())
    async with started(store, lab) as pilot:
        await pilot.press("x", "escape")
        assert "Esc hides" in text_of(pilot)
        await pilot.press(*keys)
        await show(pilot)
        assert pilot.app.state.invitation.is_shown != is_dismissed
    assert lab.commands == commands
    assert (store.load()[0].invitation is False) == is_dismissed


@pytest.mark.thorough
async def test_the_invitation_outlasts_a_refused_kill_and_leads_to_the_first_lesson():
    store, lab = MemoryStore(), lab_of(replication())
    lab.react("kill leader", ok=False, answer="there is no leader")
    async with started(store, lab) as pilot:
        await pilot.press("k")
        assert pilot.app.state.invitation.is_shown
        await pilot.press("L")
        await show(pilot)
        assert pilot.app.panels.lesson is not None
        assert len(pilot.app.screen_stack) == 1
    assert store.load()[0].invitation is False


async def test_a_kill_before_the_first_election_is_answered_like_a_refused_command():
    lab = lab_of([(0.0, told) for told in cluster(3)])
    async with started(MemoryStore(), lab) as pilot:
        await pilot.press("k")
        await show(pilot)
        [status] = [line for line in text_of(pilot).splitlines() if "no leader yet" in line]
        assert "kill leader" in status
    assert lab.commands == []


async def test_a_watcher_is_not_invited_and_dismisses_nothing():
    store, lab = MemoryStore(), lab_of(replication())
    lab.watching = True
    async with started(store, lab) as pilot:
        assert not pilot.app.state.invitation.is_shown
        await pilot.press("escape")
    assert store.load()[0] == Preferences()


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [(80, 24), (40, 12)])
async def test_the_invitation_can_be_clicked(size):
    lab = quiet_lab()
    async with explorer(lab, size) as pilot:
        pilot.app.state.invitation.is_shown = True
        await show(pilot)
        await click(pilot, "Write a value")
        await click(pilot, "Send the write")
        assert lab.commands == ["put x 1"]
        assert "L tour" in text_of(pilot)
        await click(pilot, "Esc hides")
        assert "L tour" not in text_of(pilot)
