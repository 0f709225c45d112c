"""The header, the caption and ``y`` explain a stall, and a remedy ends it."""

import pytest

from raftviz.model.screen_parts import ScreenPart
from raftviz.tui.screens.menu import MenuScreen
from tests.raftviz.tui.harness import show, text_of
from tests.raftviz.tui.test_gestures import command
from tests.raftviz.tui.test_mouse import click
from tests.raftviz.tui.test_new_lab import explorer_with_new_labs, until
from tests.raftviz.viewer.presenting import present

SLOW_DISKS = "advance 500ms\ndisk all slow 400ms\nkill leader\nadvance 4s"


def header_of(pilot):
    return text_of(pilot).splitlines()[0]


def caption_of(pilot):
    rows = text_of(pilot).splitlines()
    return " ".join(row[3:].strip() for row in rows if row.startswith(" ▌"))


async def test_a_stall_is_explained_until_its_remedy_ends_it():
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        await command(pilot, SLOW_DISKS)
        assert "✓ safe" in header_of(pilot)
        assert "stalled" in header_of(pilot)
        assert caption_of(pilot) == f"{state.stall.headline}: {state.stall.cause.text}."
        assert "disk" in caption_of(pilot)
        await pilot.press("y")
        await show(pilot)
        dialog = " ".join(text_of(pilot).replace("│", " ").split())
        assert state.stall.evidence[0] in dialog
        assert all(remedy.text in dialog for remedy in state.stall.remedies)
        await pilot.press("enter")
        await until(pilot, lambda: state.prompt.last_command and state.prompt.last_command.answer)
        await command(pilot, "advance 1s")
        assert state.view.leader
        assert "stalled" not in text_of(pilot)


async def test_the_caption_names_removed_servers_and_has_room_for_both_remedies():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 3\nadvance 100ms\nmembers 3\nadvance 1500ms")
        assert caption_of(pilot).endswith(
            "S1, S2, S4 and S5 are removed but still call elections (§6); "
            "shut them down, or turn on CheckQuorum."
        )


@pytest.mark.thorough
async def test_the_menu_opens_with_its_evidence_so_that_the_remedies_do_not_move(monkeypatch):
    monkeypatch.setattr(MenuScreen, "follow", lambda *_, **__: None)  # no later frame adds it
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, SLOW_DISKS)
        await pilot.press("y")
        await show(pilot)
        assert pilot.app.state.stall.evidence[0] in text_of(pilot)


@pytest.mark.thorough
async def test_a_what_if_with_longer_timeouts_runs_on_to_its_first_election():
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        await command(pilot, f"{SLOW_DISKS}\nrate 1/1000")
        await pilot.press("y")
        await show(pilot)
        await pilot.press("down", "enter")
        await until(pilot, lambda: "no election timer has expired yet" in text_of(pilot))
        assert "they differ in: timer" in text_of(pilot)
        await until(pilot, lambda: not state.frozen)
        await command(pilot, "freeze\nstep until leader != 0")
        assert state.view.leader


@pytest.mark.thorough
async def test_the_header_the_caption_and_the_footer_lead_to_the_evidence_and_on_to_the_rules():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, SLOW_DISKS)
        for text in (" stalled ", "No leader for", "y why"):
            await click(pilot, text)
            assert isinstance(pilot.app.screen, MenuScreen), text
            await pilot.press("escape")
            await show(pilot)
        await pilot.press("y", "y")
        await until(pilot, lambda: pilot.app.panels.why.display)
        await pilot.press("escape")
        await until(pilot, lambda: not pilot.app.panels.why.display)
        assert not isinstance(pilot.app.screen, MenuScreen)


@pytest.mark.thorough
async def test_single_steps_and_crashes_keep_their_captions_during_a_stall():
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        await command(pilot, SLOW_DISKS)
        alive = next(server.id for server in state.view.servers.values() if server.process.alive)
        for move in (f"timeout {alive}", f"power {alive}"):
            await command(pilot, move)
            assert "stalled" in header_of(pilot)
            assert caption_of(pilot).startswith(state.caption.line.headline)
            assert f"S{alive}" in caption_of(pilot)


@pytest.mark.thorough
async def test_a_step_down_and_a_new_leader_keep_their_captions_during_a_stall():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 1\nadvance 500ms\ncut 1,2,3,4 -> 5\nadvance 3s")
        await command(pilot, "run until leader != 0\n")
        for condition, caption in ("leader == 0", "steps down"), ("leader != 0", "wins term"):
            await command(pilot, f"run until {condition}\n")
            assert "stalled" in header_of(pilot)
            assert caption in caption_of(pilot)


@pytest.mark.thorough
async def test_a_lesson_hides_the_cause_with_its_faults_and_the_stall_with_its_captions():
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        present(state, hidden=frozenset({ScreenPart.FAULTS}))
        await command(pilot, SLOW_DISKS)
        await pilot.press("y")
        await show(pilot)
        assert "No leader for" in text_of(pilot)
        assert "disk" not in text_of(pilot)
        await pilot.press("escape")
        present(state, hidden=frozenset({ScreenPart.CAPTION_TEXT}))
        await until(pilot, lambda: "stalled" not in text_of(pilot))
