"""The picker: any message in flight, and what becomes of it."""

from __future__ import annotations

import pytest

from raft.core.messages import AppendEntries, Granted
from raftviz.model.events import ClockChanged, MessageDelivered, MessageHeld, MessageSent
from raftviz.tui.explorer import Explorer
from raftviz.tui.screens.messages import MessagesScreen
from raftviz.viewer.messages import arrival
from tests.raftviz.tui import scenes
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.teaching.test_lesson_panel import LESSON


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("key", "verb", "size"),
    [
        ("enter", "deliver", WIDE),
        ("d", "drop", NARROW),
        ("c", "duplicate", NARROW),
        ("h", "hold", NARROW),
    ],
)
async def test_a_message_is_picked_by_key(key: str, verb: str, size: tuple[int, int]) -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab, size) as pilot:
        await pilot.press("m")
        await pilot.pause()
        screen = pilot.app.screen
        assert isinstance(screen, MessagesScreen)
        shown = text_of(pilot)
        assert "messages in flight" in shown
        assert "Enter delivers" in shown
        second = screen._flights[1].message_id
        assert f"#{second}" in shown
        await pilot.press("down", key)
        await pilot.pause()
        assert lab.commands == [f"{verb} #{second}"]
        assert pilot.app.screen is screen, "there may be more to do"


@pytest.mark.thorough
async def test_one_message_after_the_other_is_picked() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab) as pilot:
        app = pilot.app
        assert isinstance(app, Explorer)
        numbers = [flight.message_id for flight in sorted(app.state.pickable, key=arrival)]
        answer = scenes.vote(5, 3, 3, Granted())
        lab.react(
            f"deliver #{numbers[0]}", MessageDelivered(numbers[0]), MessageSent(9, answer, 99)
        )
        await pilot.press("m", "enter", "d")
        await show(pilot)
        assert lab.commands == [f"deliver #{numbers[0]}", f"drop #{numbers[1]}"]
        assert f"#{numbers[0]} " not in text_of(pilot)
        assert "#9 " in text_of(pilot), "what an answer to it sends is there, too"
        for number in (*numbers[1:], 9):
            lab.feed(MessageDelivered(number))
        await show(pilot)
        assert "no message is in flight" in text_of(pilot)
        await pilot.press("enter", "escape", "k")
        assert lab.commands[2:] == ["kill 5"]


@pytest.mark.thorough
async def test_held_messages_are_listed_last_and_can_be_released() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab) as pilot:
        app = pilot.app
        assert isinstance(app, Explorer)
        first = min(app.state.view.flights.values(), key=lambda flight: flight.due).message_id
        lab.feed(MessageHeld(first))
        await show(pilot)
        await pilot.press("m", "end", "h")
        await pilot.pause()
        assert lab.commands == [f"release #{first}"]


async def test_it_can_be_left_alone() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab) as pilot:
        await pilot.press("m", "escape")
        await pilot.pause()
        assert lab.commands == []
        assert not isinstance(pilot.app.screen, MessagesScreen)


@pytest.mark.thorough
async def test_a_click_highlights_a_message_and_a_second_one_delivers_it() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab) as pilot:
        await pilot.press("m")
        await pilot.pause()
        await pilot.click("OptionList", offset=(5, 1))
        await pilot.pause()
        assert lab.commands == []
        await pilot.click("OptionList", offset=(5, 1))
        await pilot.pause()
        assert len(lab.commands) == 1
        assert lab.commands[0].startswith("deliver #")


@pytest.mark.thorough
async def test_while_time_runs_a_message_stays_to_be_read_but_is_not_picked() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab, NARROW) as pilot:
        request = AppendEntries(5, 1, 2, 4, 2, (), leader_commit=3)
        lab.feed(MessageSent(9, request, 99), ClockChanged(scenes.AT, 0.0, 1.0))
        await show(pilot)
        await pilot.press("m", "end", "enter")
        await show(pilot)
        assert "Space freezes" in text_of(pilot)
        lab.feed(*map(MessageDelivered, list(pilot.app.state.view.flights)))
        await show(pilot)
        for shown in ("prevLogIndex  4", "leaderCommit  3", "no longer in flight"):
            assert shown in text_of(pilot)
        await pilot.press("d", "space")
        assert lab.commands == ["freeze"]


@pytest.mark.thorough
async def test_in_a_lesson_the_small_letter_is_for_hints() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab, lesson=LESSON) as pilot:
        await pilot.press("m")
        await pilot.pause()
        assert not isinstance(pilot.app.screen, MessagesScreen)
        await pilot.press("M")
        await pilot.pause()
        assert isinstance(pilot.app.screen, MessagesScreen)


@pytest.mark.thorough
async def test_an_empty_list_gets_the_next_message_while_time_runs() -> None:
    lab = lab_of(scenes.frozen())
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("m")
        delivered = map(MessageDelivered, list(pilot.app.state.view.flights))
        lab.feed(*delivered, ClockChanged(scenes.AT, 0.0, 1.0))
        await show(pilot)
        assert "no message is in flight" in text_of(pilot)
        lab.feed(MessageSent(9, AppendEntries(5, 1, 2, 4, 2, (), leader_commit=3), 99))
        await show(pilot)
        assert "#9 " in text_of(pilot)
