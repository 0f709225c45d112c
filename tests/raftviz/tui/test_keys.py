"""Every key gives the command that one could have typed, and the screen shows it."""

from __future__ import annotations

import re
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

import pytest
from textual.pilot import Pilot

from raft.core.messages import ServerId
from raftviz.commands import language
from raftviz.model.events import ClockChanged, MessageSent, ServerExited, ServerPaused
from raftviz.tui.explorer import Explorer
from raftviz.tui.keyboard.bindings import CHOICES
from raftviz.tui.screens.palette import PaletteScreen
from raftviz.viewer.keys import KEYS, KEYS_BY_NAME, PROGRAM_KEYS
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import AT, beat, clock, frozen, replication
from tests.support.fake_lab import FakeLab

PLAIN = {
    "k": "kill 2",
    "r": "restart 2",
    "p": "pause 2",
    "i": "isolate 2",
    "h": "heal all",
    "t": "timeout 2",
    "space": "freeze",
    "full_stop": "step",
    "greater_than_sign": "step event",
    "plus": "rate 1/10",
    "equals_sign": "rate 1/10",
    "minus": "rate 1/50",
    "at": "rate auto",
}
"""What keys mean while S2 leads, nothing is selected by hand, and time runs at 1/20."""


async def press(pilot: Pilot[None], *keys: str) -> None:
    await pilot.press(*keys)
    await show(pilot)


def app_of(pilot: Pilot[None]) -> Explorer:
    assert isinstance(pilot.app, Explorer)
    return pilot.app


@pytest.mark.thorough
async def test_each_key_gives_its_command() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        for key, command in PLAIN.items():
            lab.commands.clear()
            await press(pilot, key)
            freezes_first = key in ("full_stop", "greater_than_sign")
            assert lab.commands == (["freeze", command] if freezes_first else [command]), key
            is_echoed = command.startswith(("step", "rate")) or key == "h"  # nothing is to heal
            assert (f": {command}" in text_of(pilot)) == is_echoed, key


def test_every_key_that_gives_a_command_is_tested() -> None:
    undo = KEYS_BY_NAME["undo"]  # the screen executes this command itself
    tested = {key for key in KEYS if PLAIN.keys() & {*key.keys}}
    assert {key for key in KEYS if key.command is not None} - tested == {undo}, "add it to PLAIN"


@pytest.mark.parametrize("command", PLAIN.values())
def test_commands_bound_to_keys_are_in_the_language(command: str) -> None:
    assert str(language.parse(command)) == command


@pytest.mark.thorough
async def test_a_number_selects_the_server_that_keys_speak_of() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, "4", "k")
        assert "►S4" in text_of(pilot)
        await press(pilot, "0", "k")
        assert "►S4" not in text_of(pilot)
    assert lab.commands == ["kill 4", "kill 2"]


@pytest.mark.thorough
async def test_the_number_of_an_unknown_server_is_refused() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, "9")
        assert "there is no such server" in text_of(pilot)
        await press(pilot, "k")
    assert lab.commands == ["kill 2"], "the selection moved to a server that is not there"


@pytest.mark.thorough
async def test_pause_is_resume_for_a_paused_server() -> None:
    lab = lab_of(replication())
    lab.feed(ServerPaused(ServerId(3)))
    async with explorer(lab) as pilot:
        await press(pilot, "3")
        assert "PAUSED" in text_of(pilot)
        assert "p resume" in text_of(pilot)
        await press(pilot, "p")
    assert lab.commands == ["resume 3"]


@pytest.mark.thorough
async def test_the_space_bar_thaws_what_is_frozen() -> None:
    lab = lab_of(frozen())
    async with explorer(lab) as pilot:
        assert "frozen" in text_of(pilot).splitlines()[0]
        await press(pilot, "space", "full_stop")
    assert lab.commands == ["thaw", "step"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("rate", "faster", "slower"), [(1.0, "2", "1/2"), (10.0, "10", "5")])
async def test_rates_go_up_and_down_a_ladder(rate: float, faster: str, slower: str) -> None:
    lab = lab_of([*replication(), (12.34, clock(rate))])
    async with explorer(lab) as pilot:
        await press(pilot, "plus", "minus")
    assert lab.commands == [f"rate {faster}", f"rate {slower}"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("keys", "command"), [(("1", "x", "3"), "cut 1 3"), (("1", "X", "3"), "cut 1 -> 3")]
)
async def test_a_link_is_cut_to_the_server_named_next(keys: tuple[str, ...], command: str) -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, *keys[:2])
        assert "cut S1 from" in text_of(pilot)
        await press(pilot, keys[2])
        assert "cut S1 from" not in text_of(pilot)
    assert lab.commands == [command]


@pytest.mark.thorough
async def test_escape_gives_up_a_cut() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, "1", "x", "escape", "3")
        assert "►S3" in text_of(pilot)
    assert lab.commands == []


@pytest.mark.thorough
async def test_any_other_key_gives_up_a_cut() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, "1", "x", "k", "3")
        assert "►S3" in text_of(pilot)
    assert lab.commands == ["kill 1"]


@pytest.mark.thorough
async def test_a_server_has_no_link_to_itself() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, "1", "x", "1")
        assert "there is no such link" in text_of(pilot)
    assert lab.commands == []


@pytest.mark.thorough
@pytest.mark.parametrize(("key", "text", "command"), [("w", "x 1", "put x 1"), ("g", "x", "get x")])
async def test_writing_and_reading_begin_a_command(key: str, text: str, command: str) -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, key, *("space" if c == " " else c for c in text), "enter")
    assert lab.commands == [command]


@pytest.mark.thorough
@pytest.mark.parametrize("size", [WIDE, NARROW])
async def test_a_read_only_viewer_is_offered_no_commands(size: tuple[int, int]) -> None:
    lab = lab_of(frozen())
    lab.watching = True
    async with explorer(lab, size) as pilot:
        shown = text_of(pilot).splitlines()
        assert "you can only watch" in shown[-2]
        assert "? help" in shown[-1]
        refused = ("kill", "cut", "thaw", "step", "messages", "write", "command")
        assert [word for word in refused if word in shown[-1]] == []
        await press(pilot, "m")
        assert "you can only watch" in text_of(pilot).splitlines()[-2]
        await press(pilot, "question_mark")
        assert "kill the selected server" not in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize("size", [WIDE, NARROW])
async def test_the_screen_says_by_which_name_others_find_the_lab(
    size: tuple[int, int],
) -> None:
    lab = lab_of(replication())
    lab.name = "k3x9q"
    async with explorer(lab, size) as pilot:
        await press(pilot, "question_mark")
        assert "lab k3x9q" in text_of(pilot)
        await press(pilot, *"--lab")
        assert "raftviz do --lab k3x9q" in text_of(pilot)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("key", ["q", "ctrl+c", "ctrl+q"])
async def test_leaving_needs_no_second_key(key: str) -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await pilot.press(key)
        assert app_of(pilot)._exit
    assert app_of(pilot).return_code == 0


@pytest.mark.thorough
async def test_ctrl_c_leaves_from_the_command_line_and_from_help() -> None:
    for before in ("colon", "question_mark"):
        lab = lab_of(replication())
        async with explorer(lab) as pilot:
            await pilot.press(before, "ctrl+c")
            assert app_of(pilot)._exit, f"after {before}"


@pytest.mark.thorough_variants
@pytest.mark.parametrize("dialog", ["help", "glossary", "palette", "menu", "lessons"])
async def test_tab_in_a_dialog_leaves_the_panels_alone(dialog) -> None:
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await pilot.press(KEYS_BY_NAME[dialog].keys[0], "tab", "escape")
        await show(pilot)
        assert "─Logs" in text_of(pilot)


async def test_a_typed_find_shows_the_events_that_it_filters() -> None:
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await pilot.press("colon", *"find", "space", *"vote", "enter")
        await show(pilot)
        assert "vote · Esc shows all" in text_of(pilot)


@pytest.mark.thorough
async def test_tab_lets_every_panel_have_its_turn_on_a_small_screen() -> None:
    async with explorer(lab_of(replication()), NARROW) as pilot:
        tops = []
        for _ in range(4):
            tops += re.findall("Logs|Events|Selected server", text_of(pilot).splitlines()[1])
            await press(pilot, "tab")
    assert tops == ["Logs", "Events", "Selected server", "Logs"]


async def test_arrows_look_at_older_entries_and_come_back() -> None:
    async with explorer(lab_of(replication()), (60, 24)) as pilot:
        assert "3 z=7" in text_of(pilot).partition("─Logs")[2]
        await press(pilot, "left")
        assert "3 z=7" not in text_of(pilot).partition("─Logs")[2]
        assert "►" in next(row for row in text_of(pilot).splitlines() if "index" in row)
        await press(pilot, "right")
        assert "3 z=7" in text_of(pilot).partition("─Logs")[2]


@pytest.mark.thorough
async def test_the_feed_scrolls_back_and_announces_newer_lines() -> None:
    lab = lab_of(replication())
    lab.feed(*(ServerPaused(ServerId(1 + n % 5)) for n in range(60)))
    async with explorer(lab) as pilot:
        await press(pilot, "up", "up")
        assert "▼ 2 newer" in text_of(pilot)
        lab.feed(ServerPaused(ServerId(1)))
        await show(pilot)
        assert "▼ 3 newer" in text_of(pilot), "a scrolled feed must not move"
        await press(pilot, "down", "down", "down")
        assert "newer" not in text_of(pilot)


@pytest.mark.thorough
async def test_routine_messages_are_shown_on_demand() -> None:
    lab = lab_of(replication())
    lab.feed(MessageSent(70, beat(2, 4, 3), AT + 0.01), at=AT)
    async with explorer(lab) as pilot:
        line = "S2 ► S4  AppendEntries  term 3"
        assert line not in text_of(pilot)
        await press(pilot, "v")
        assert line in text_of(pilot)


@pytest.mark.thorough
async def test_light_and_dark() -> None:
    async with explorer(lab_of(replication())) as pilot:
        dark = app_of(pilot).state.palette.text
        await press(pilot, "l")
        assert app_of(pilot).theme == "raftviz-light"
        assert app_of(pilot).state.palette.text != dark
        await press(pilot, "l")
        assert app_of(pilot).theme == "raftviz-dark"


@pytest.mark.thorough
async def test_the_status_line_says_what_happened_to_the_command() -> None:
    lab = FakeLab()
    lab = lab_of(replication())
    lab.react(
        "kill 2",
        ServerExited(ServerId(2), 82, "killed (SIGKILL)", True, status=-9),
        answer="S2 killed",
    )
    lab.react("restart 2", ok=False, answer="S2 is not dead")
    async with explorer(lab) as pilot:
        await press(pilot, *":kill 2", "enter")
        assert ": kill 2  ✓ S2 killed" in text_of(pilot)
        assert "crashed" in text_of(pilot)
        await press(pilot, "2", "r")
        assert ": restart 2  × S2 is not dead" in text_of(pilot)


@pytest.mark.thorough
async def test_the_clock_runs_by_the_frames_not_by_events() -> None:
    lab = lab_of([*replication(), (12.34, ClockChanged(12.34, -1.0, 0.5))])
    async with explorer(lab) as pilot:
        assert "13.34 s" in text_of(pilot)


@pytest.mark.thorough
async def test_a_screenshot_is_saved_as_svg(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "resvg_py", None)
    async with explorer(lab_of(replication())) as pilot:
        await press(pilot, "P")
        assert f"saved raftviz-{AT:.3f}s.svg · for slides, :screenshot cluster" in text_of(pilot)
        assert pilot.app.state.prompt.notice.endswith(f"in {tmp_path}")
        await press(pilot, "P")
        gone = tmp_path / "gone"
        gone.mkdir()
        monkeypatch.chdir(gone)
        gone.rmdir()
        await press(pilot, "P")
        assert "cannot save the screenshot: No such file" in text_of(pilot)
    second, first = sorted(tmp_path.iterdir())
    assert second.name == f"raftviz-{AT:.3f}s-2.svg"
    assert "LEADER" in "".join(ElementTree.parse(first).getroot().itertext())


@pytest.mark.thorough
async def test_a_screenshot_is_also_saved_as_png_if_possible(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftviz.tui.output.screenshot.png_of", str.encode)
    async with explorer(lab_of(replication())) as pilot:
        await press(pilot, "P")
        if saving := [worker for worker in pilot.app.workers if worker.group == "save"]:
            await pilot.app.workers.wait_for_complete(saving)
        pixels, lines = sorted(tmp_path.iterdir())
    assert (pixels.suffix, pixels.read_text()) == (".png", lines.read_text())


@pytest.mark.thorough
async def test_keys_work_with_caps_lock_and_other_layouts_but_typed_text_stays() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await press(pilot, "ก")
        assert "ก is not a shortcut: switch to a Latin keyboard layout" in text_of(pilot)
        await press(pilot, "K", "к", "Р", "ц", "Л", "space", "K", "enter")
        assert "Latin" not in text_of(pilot)
        assert lab.commands == ["kill 2", "restart 2", "heal all", "put Л K"]
        await press(pilot, "T", "V")
        assert (lab.commands[-1], pilot.app.state.display.verbose) == ("timeout 2", True)


@pytest.mark.thorough
async def test_restart_takes_a_crashed_server_unless_the_user_chose_one() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        lab.feed(ServerExited(ServerId(1), 85, "killed (SIGKILL)", True, status=-9))
        await show(pilot)
        await press(pilot, "r", "2", "r")
        assert lab.commands == ["restart 1", "restart 2"]


@pytest.mark.thorough
async def test_the_footer_offers_the_keys_of_an_open_command_line() -> None:
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await press(pilot, "w")
        rows = text_of(pilot).splitlines()
        assert rows[-1].split() == ["Enter", "run", "Tab", "complete", "Esc", "close"]
        await pilot.click(offset=(rows[-1].index("Esc"), len(rows) - 1))
        await show(pilot)
        assert not pilot.app.state.prompt.typing


@pytest.mark.thorough
async def test_a_click_on_the_footer_opens_the_palette() -> None:
    async with explorer(lab_of(replication())) as pilot:
        rows = text_of(pilot).splitlines()
        await pilot.click(offset=(rows[-1].index("more"), len(rows) - 1))
        await show(pilot)
        assert isinstance(pilot.app.screen, PaletteScreen)


async def test_every_key_without_a_command_has_an_action() -> None:
    async with explorer(lab_of(replication())) as pilot:
        handled = app_of(pilot).actions.screen_keys.handlers().keys()
    expected = {key.name for key in (*KEYS, *PROGRAM_KEYS) if key.command is None}
    assert handled == expected, "give the key an action in ScreenKeys.handlers"


def test_no_two_shortcuts_share_a_key() -> None:
    uses = Counter(name for key in KEYS_BY_NAME.values() for name in key.keys)
    uses.update(CHOICES + CHOICES.upper() + "123456789")
    uses["m"] -= 1  # in a lesson it shows a hint, and M the messages
    assert [name for name, count in uses.items() if count > 1] == [], "choose a free key"
