"""Text on the screen can be marked with the mouse, and copied."""

from __future__ import annotations

import pytest
from rich.cells import cell_len
from textual.events import MouseScrollUp
from textual.pilot import Pilot

from raft.core.messages import ServerId
from raftviz.lesson import Lesson, Step
from raftviz.model.events import ServerPaused, Warned
from tests.raftviz.tui.harness import explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import replication


async def drag(pilot: Pilot[None], first: str, last: str = "") -> None:
    """Mark ``first``, or all from there to the end of the next ``last``."""
    screen = text_of(pilot)
    start = screen.index(first)
    end = screen.index(last, start + len(first)) + len(last) - 1

    def cell(place: int) -> tuple[int, int]:
        line = screen.rfind("\n", 0, place) + 1
        return cell_len(screen[line:place]), screen.count("\n", 0, place)

    await pilot.mouse_down(offset=cell(start))
    await pilot.hover(offset=cell(end))
    await pilot.mouse_up(offset=cell(end))
    await show(pilot)


async def copied(pilot: Pilot[None]) -> str:
    await pilot.press("ctrl+c")
    await show(pilot)
    assert not pilot.app._exit, "it left instead of copying"
    return pilot.app.clipboard


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("first", "last", "text"),
    [
        ("currentTerm", "commitIndex", "currentTerm  3          commitIndex"),
        ("leader   pid", "", "leader   pid"),
        ("leader S2", "up", "leader S2   5 of 5 up"),
        ("S2 sends heartbeats", "", "S2 sends heartbeats"),
        ("███ = known", "committed", "███ = known committed"),
    ],
)
async def test_marked_text_is_copied(first: str, last: str, text: str) -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        await drag(pilot, first, last)
        assert "Ctrl-C copies" in text_of(pilot)
        assert await copied(pilot) == text
        assert "sent to the clipboard, unconfirmed" in text_of(pilot)
    assert lab.commands == []


@pytest.mark.thorough
async def test_wide_characters_are_copied_whole() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        lab.feed(Warned("漢字 is written"))
        await show(pilot)
        await drag(pilot, "漢字 is wri")
        assert await copied(pilot) == "漢字 is wri"


@pytest.mark.thorough
async def test_selected_text_is_not_redrawn_until_deselected() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        lab.feed(Warned("remember me"))
        await show(pilot)
        await drag(pilot, "remember me")
        lab.feed(*(ServerPaused(ServerId(1 + n % 5)) for n in range(60)))
        await show(pilot)
        assert await copied(pilot) == "remember me"
        assert "5 paused" in text_of(pilot), "the other panels keep updating"
        await pilot.press("escape")
        await show(pilot)
        assert "remember me" not in text_of(pilot)
        assert "clipboard" not in text_of(pilot)


@pytest.mark.thorough
async def test_scrolling_lets_go_of_marked_text() -> None:
    lab = lab_of(replication())
    lab.feed(*(ServerPaused(ServerId(1 + n % 5)) for n in range(60)))
    async with explorer(lab) as pilot:
        await drag(pilot, "is paused")
        feed = pilot.app.query_one("#feed").region
        pilot.app.post_message(
            MouseScrollUp(None, feed.x + 5, feed.y + 5, 0, 0, 0, False, False, False)
        )
        await show(pilot)
        assert "▼ 3 newer" in text_of(pilot)


@pytest.mark.thorough
async def test_without_marked_text_the_same_key_leaves() -> None:
    async with explorer(lab_of(replication())) as pilot:
        await drag(pilot, "currentTerm", "votedFor")
        await pilot.press("escape", "ctrl+c")
        assert pilot.app._exit


async def test_the_end_of_marking_is_not_a_click() -> None:
    async with explorer(lab_of(replication())) as pilot:
        await drag(pilot, "index", "t1")
        assert pilot.app.screen.selections
        assert pilot.app.state.selection.chosen is None


@pytest.mark.thorough
async def test_in_the_command_line_the_key_copies_what_is_marked_there() -> None:
    async with explorer(lab_of(replication())) as pilot:
        await pilot.press("colon", *"kill", "shift+home")
        assert await copied(pilot) == "kill"


@pytest.mark.thorough
async def test_help_and_lessons_can_be_copied() -> None:
    lesson = Lesson("copy", "To copy", 5, 0.1, (Step("One", "Type `partition 1 2 | 3 4 5` now."),))
    async with explorer(lab_of(replication()), lesson=lesson) as pilot:
        await pilot.pause()
        await drag(pilot, "partition 1 2", "3 4 5")
        assert await copied(pilot) == "partition 1 2 | 3 4 5"
        await pilot.press("question_mark")
        await pilot.pause()
        await drag(pilot, "answer a question", "on the answer")
        assert await copied(pilot) == "answer a question; or click on the answer"
        assert "help" in text_of(pilot)


async def test_marked_text_of_a_dialog_stays_legible() -> None:
    async with explorer(lab_of(replication())) as pilot:
        await pilot.press("question_mark")
        await pilot.pause()
        await drag(pilot, "kill a server")
        screen = pilot.app.screen
        rows = screen._compositor.render_strips(screen.size)
        before, marked = (
            next(piece.style for row in rows for piece in row if words in piece.text)
            for words in ("write a value", "kill a server")
        )
        assert marked.color == before.color
        assert marked.bgcolor not in (before.bgcolor, marked.color)
