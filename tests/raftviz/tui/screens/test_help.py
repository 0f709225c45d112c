"""Help opens on what a newcomer needs, and finds the rest."""

import pytest

from raftviz.model.tally import C_OLD_NEW
from raftviz.picture.cells.logs.cells import NO_ENTRY, UNSYNCED_MARK
from raftviz.picture.content.entries import SKIPPED
from raftviz.picture.content.faces import CardStatus
from raftviz.tui.screens.help import HelpScreen
from raftviz.tui.widgets.timeline.marks import SIGNS
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, text_of
from tests.raftviz.tui.scenes import replication

STORY_KEYS = "w write", "k kill", "r restart", "% partition", "h heal"
TIME_KEYS = "Space freeze", "n go to the next event", "- slow", "+ speed"


def words_of(pilot):
    return " ".join(text_of(pilot).split())


@pytest.mark.thorough
async def test_the_first_page_is_whole_on_a_small_terminal():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await pilot.press("question_mark")
        lines = [" ".join(line.plain.split()) for line in pilot.app.screen.lines(NARROW[0] - 6)]
        first_page = lines[: lines.index("Keys: general")]
        for key in (*STORY_KEYS, *TIME_KEYS, "y explain a decision", "L take a lesson"):
            assert key in " ".join(first_page)
        assert [line for line in first_page if line not in words_of(pilot)] == []


@pytest.mark.thorough
async def test_typing_searches_and_runs_no_shortcut():
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("question_mark", *"killx", "backspace")
        assert "Keys: servers" in words_of(pilot)
        assert "kill SERVERS crash" in words_of(pilot)
        assert "restart" not in words_of(pilot)
        await pilot.press("escape", "slash", *"qq")
        assert "No key, command or symbol matches" in words_of(pilot)
        await pilot.press("escape", "q")
        assert len(pilot.app.screen_stack) == 1
        assert pilot.app.is_running
    assert lab.commands == []


@pytest.mark.thorough
async def test_the_header_s_verdict_is_explained_with_what_a_client_can_suffer():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await pilot.press("question_mark", *"header")
        for start in ("✓ safe Raft's five", "stale read a read", "ran twice a write"):
            assert start in words_of(pilot)


@pytest.mark.parametrize(
    ("topic", "samples"),
    [
        ("servers", [CardStatus.STEPPED_DOWN.word, "removed", "deposed", "lease"]),
        ("clients", ["not latest", "#2", "×"]),
        ("logs", [NO_ENTRY, UNSYNCED_MARK, SKIPPED, C_OLD_NEW, "config", "commit pending"]),
        ("timeline", [*SIGNS.values(), "◇", "■", "▲"]),
    ],
)
def test_a_search_explains_the_symbols_that_the_first_page_has_no_room_for(topic, samples):
    found = HelpScreen([], ScreenState()).matches(f"more symbols {topic}", NARROW[0])
    rows = [row.plain.strip() for row in found]
    assert rows[0] == f"More symbols: {topic}"
    for sample in samples:
        assert any(row.startswith(sample) for row in rows), sample


async def test_the_empty_command_line_lists_the_verbs_by_topic():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await pilot.press("colon")
        assert "clients put get delete cas load membership add" in words_of(pilot)
