"""What can be typed after ``:`` reaches the lab; what cannot is explained on the spot."""

from __future__ import annotations

import pytest
from textual.events import Key, Paste
from textual.pilot import Pilot

from raftviz.commands import language
from raftviz.commands.syntax.spec import Scope
from raftviz.tui.explorer import Explorer
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import frozen, replication

NAMES = {
    "\r": "enter",
    "\t": "tab",
    "\x1b": "escape",
    ":": "colon",
    " ": "space",
    "|": "vertical_line",
    "@": "at",
    "/": "slash",
    ">": "greater_than_sign",
}
NEED_A_MACHINE = ("propose", "query")
LAB = [
    spec.example
    for spec in language.TABLE
    if spec.scope is Scope.LAB and spec.name not in NEED_A_MACHINE
]
SCRIPT = [spec.example for spec in language.TABLE if spec.scope is Scope.SCRIPT]


async def type_in(pilot: Pilot[None], text: str, *keys: str) -> None:
    app = pilot.app
    assert isinstance(app, Explorer)
    await pilot.press("colon")
    app.panels.line.insert_text_at_cursor(text)
    await pilot.press(*keys)
    await show(pilot)


@pytest.mark.thorough
async def test_every_command_reaches_the_lab_as_typed() -> None:
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        for example in LAB:
            lab.commands.clear()
            await type_in(pilot, example, "enter")
            assert f": {example}" in text_of(pilot)
            assert lab.commands == [example]


@pytest.mark.thorough
async def test_typing_key_by_key() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await pilot.press("colon", *(NAMES.get(c, c) for c in "partition 1 2 | 3 4 5"), "enter")
        await show(pilot)
    assert lab.commands == ["partition 1 2 | 3 4 5"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("keys", "commands"),
    [
        (":kill 5\r", ["kill 5"]),
        (":cut 1 4\rm", ["cut 1 4"]),
        (":kill 5\r4k", ["kill 5", "kill 4"]),
        (":cut 1 4\r:heal all\r", ["cut 1 4", "heal all"]),
        (":thaw\t\r", ["thaw"]),
        (":isol\t 4\r", ["isolate 4"]),
        (":kill 5\x1bk", ["kill 2"]),
        (":select 4\rk", ["kill 4"]),
        (":kill lader\r\t\r", ["kill leader"]),
        ("wx 1\rgx\r", ["put x 1", "get x"]),
    ],
)
async def test_keys_that_come_at_once_do_what_they_do_one_by_one(
    keys: str, commands: list[str]
) -> None:
    """A paste, a slow connection, a busy machine: a terminal hands over many keys in one piece."""
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        for character in keys:
            pilot.app.post_message(Key(NAMES.get(character, character), character))
        await pilot.pause()
        await show(pilot)
    assert lab.commands == commands


@pytest.mark.thorough_variants
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
async def test_pasted_lines_are_given_one_after_the_other(end: str) -> None:
    lab = lab_of(replication())
    lines = ("cut 1 4", "", "# and back", ":heal all", "sel")
    async with explorer(lab) as pilot:
        pilot.app.post_message(Paste(end.join(lines)))
        await show(pilot)
        assert lab.commands == ["cut 1 4", "heal all"]
        assert ": select" in text_of(pilot), "nobody has ended the last line"
        pilot.app.post_message(Paste(f"ect 4{end}kill 4{end}"))
        await show(pilot)
        assert "►S4" in text_of(pilot)
    assert lab.commands == ["cut 1 4", "heal all", "kill 4"]


@pytest.mark.thorough
async def test_pasted_lines_wait_behind_a_mistake_until_it_is_corrected() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        pilot.app.post_message(Paste("cut 1 4\nkill lader\nheal all\n"))
        await show(pilot)
        assert ": kill lader" in text_of(pilot)
        assert "1 more pasted after it" in text_of(pilot)
        assert lab.commands == ["cut 1 4"]
        await pilot.press("tab", "enter")
        await show(pilot)
    assert lab.commands == ["cut 1 4", "kill leader", "heal all"]


@pytest.mark.thorough
async def test_pasted_lines_are_dropped_with_an_abandoned_mistake() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        pilot.app.post_message(Paste("kill lader\nheal all\n"))
        await show(pilot)
        await pilot.press("escape", "colon", *"kill 1", "enter")
        await show(pilot)
    assert lab.commands == ["kill 1"]


async def test_the_pages_field_refuses_a_comparison_that_can_never_hold() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        for leader in ('"S1"', "1"):
            pilot.app.actions.commands.run_from_palette(f"step until leader != {leader}")
        await show(pilot)
    assert lab.commands == ["step until leader != 1"]


@pytest.mark.thorough
async def test_text_pasted_over_help_is_not_typed() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await pilot.press("question_mark")
        pilot.app.post_message(Paste("kill 1\n"))
        await pilot.press("escape")
        await show(pilot)
    assert lab.commands == []


@pytest.mark.thorough_variants
@pytest.mark.parametrize("example", SCRIPT)
async def test_a_command_for_scripts_says_where_it_belongs(example: str) -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await type_in(pilot, example, "enter")
        assert "raftviz run FILE" in text_of(pilot)
    assert lab.commands == []


@pytest.mark.thorough
async def test_the_screens_own_commands() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await type_in(pilot, "select 4", "enter")
        assert "►S4" in text_of(pilot)
        await type_in(pilot, "select leader", "enter")
        assert "►S2" in text_of(pilot)
        await type_in(pilot, "select candidate", "enter")
        assert "there is no such server now" in text_of(pilot)
        await type_in(pilot, "help cut", "enter")
        assert "for example: cut" in text_of(pilot)
        await pilot.press("escape")
        await type_in(pilot, "quit", "enter")
        assert pilot.app._exit
    assert lab.commands == []


@pytest.mark.thorough
async def test_a_mistake_is_shown_where_it_is_and_can_be_corrected() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await type_in(pilot, "kill lader", "enter")
        lines = text_of(pilot).splitlines()
        line = next(n for n, text in enumerate(lines) if text.startswith(": kill lader"))
        assert lines[line - 1].index("▼") == lines[line].index("lader")
        assert "nearest: kill leader" in lines[line - 2]
        assert 'found "lader"' in text_of(pilot)
        await pilot.press("tab", "enter")
        await show(pilot)
        assert "nearest" not in text_of(pilot)
    assert lab.commands == ["kill leader"]


async def test_a_mistake_goes_away_when_one_types_on() -> None:
    async with explorer(lab_of(replication())) as pilot:
        await type_in(pilot, "kill lader", "enter")
        await pilot.press("backspace")
        await show(pilot)
        assert "nearest" not in text_of(pilot)
        assert "kill SERVERS" in text_of(pilot)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [NARROW, (40, 12)])
async def test_a_mistake_is_readable_on_small_screens(size: tuple[int, int]) -> None:
    async with explorer(lab_of(replication()), size) as pilot:
        await type_in(pilot, "rate fast", "enter")
        assert "nearest:" in text_of(pilot)
        assert "▼" in text_of(pilot)


@pytest.mark.thorough
async def test_completion_knows_the_servers_and_the_messages_that_there_are() -> None:
    lab = lab_of(frozen())
    async with explorer(lab) as pilot:
        await type_in(pilot, "drop ")
        numbers = [f"#{number}" for number in range(1, 5)]
        offered = " ".join(text_of(pilot).splitlines()[-5:]).split()
        assert set(numbers) <= set(offered)
        await pilot.press("escape")
        await type_in(pilot, "kill ")
        offered = text_of(pilot).splitlines()[-3].split()
        assert "5" in offered
        assert "6" not in offered


@pytest.mark.thorough
async def test_completion_offers_and_takes() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await type_in(pilot, "part", "tab")
        line = pilot.app.query_one("#line")
        assert getattr(line, "value", "").startswith("partition")
        await pilot.press("escape")
        await type_in(pilot, "kill ")
        assert "leader" in text_of(pilot).splitlines()[-3]
        await pilot.press("escape")
        await show(pilot)
        await pilot.press("k")
        await show(pilot)
    assert lab.commands == ["kill 2"], "after Escape keys are keys again"


@pytest.mark.thorough
async def test_history_walks_back_and_forth_and_keeps_the_draft() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        for text in ("kill 1", "kill 3", "kill 1"):
            await type_in(pilot, text, "enter")
        line = pilot.app.query_one("#line")
        await type_in(pilot, "draft", "up")
        assert getattr(line, "value") == "kill 1"  # noqa: B009
        await pilot.press("up")
        assert getattr(line, "value") == "kill 3", "what was given twice stands once"  # noqa: B009
        await pilot.press("up", "down", "down", "down")
        assert getattr(line, "value") == "draft"  # noqa: B009


async def test_an_empty_line_does_nothing() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await type_in(pilot, "   ", "enter")
        assert not text_of(pilot).splitlines()[-2].startswith(":")
    assert lab.commands == []
