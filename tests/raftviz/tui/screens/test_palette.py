"""The command palette offers what the tables of keys and commands offer."""

import pytest
from textual import events
from textual.command import CommandInput, CommandList

from raftviz.commands import language
from raftviz.commands.groups import COMMAND_GROUPS
from raftviz.tui.screens.palette import PaletteActions, palette_entries
from raftviz.viewer.keys import KEYS_BY_NAME, by_topic, offered
from raftviz.viewer.lab import LabStatus
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import replication


def names(*, watching=False, recorded=False):
    state = ScreenState(lab=LabStatus(watching=watching, recorded=recorded))
    keys = offered(lesson=False, watching=watching)
    return [entry.name for entry in palette_entries(keys, state, PaletteActions(str, str, str))]


async def burst(pilot, text, *more):
    """Open the palette and type, without a pause between the keys."""
    keys = [("ctrl+p", None), *((c, c) for c in text), *((key, None) for key in more)]
    for key, character in keys:
        pilot.app.post_message(events.Key("space" if key == " " else key, character))
    await show(pilot)


@pytest.mark.thorough
async def test_text_that_arrives_after_closing_starts_no_search():
    async with explorer(lab_of(replication()), NARROW) as pilot:
        await burst(pilot, "")
        palette = pilot.app.screen
        late = CommandInput.Changed(palette.query_one(CommandInput), "settings")
        before = set(pilot.app.workers)
        palette.dismiss()
        await palette._dispatch_message(late)
        assert set(pilot.app.workers) <= before


def test_every_key_and_command_has_exactly_one_topic():
    verbs = [spec.name for specs in COMMAND_GROUPS.values() for spec in specs]
    assert sorted(verbs) == sorted(spec.name for spec in language.TABLE)
    keys = [key.name for group in by_topic(KEYS_BY_NAME.values()).values() for key in group]
    assert sorted(keys) == sorted(KEYS_BY_NAME), "name each key once in _TOPICS"


@pytest.mark.parametrize("recorded", [False, True])
def test_a_watcher_is_offered_no_command_for_the_cluster(recorded):
    for_the_cluster = {"kill", "kill …", "thaw", "partition …", "lessons", "lesson …"}
    assert for_the_cluster <= set(names())
    listed = set(names(watching=True, recorded=recorded))
    assert not for_the_cluster & listed
    assert {"theme light", "why", "back …"} <= listed
    assert ("fork here" in listed, "fork …" in listed) == (recorded, recorded)


@pytest.mark.thorough
async def test_a_burst_of_keys_runs_the_best_match_and_no_shortcut():
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        await burst(pilot, "isolate", "enter")
        assert lab.commands == ["isolate 2"]
        await burst(pilot, "theme light", "enter")
        assert pilot.app.theme == "raftviz-light"
        assert lab.commands == ["isolate 2"]


@pytest.mark.thorough
async def test_a_command_with_arguments_opens_the_command_line():
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        await burst(pilot, "power", "enter")
        assert pilot.app.panels.line.value == "power "
        await pilot.press("1", "enter")
        await burst(pilot, "put X [b]", "enter")
        assert pilot.app.panels.line.value == "put X [b]"
        assert lab.commands == ["power 1"]


@pytest.mark.thorough
async def test_the_list_shows_topics_and_the_arrows_choose():
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        await burst(pilot, "layout")
        while pilot.app.screen.query_one(CommandList).option_count not in range(1, 20):
            await pilot.pause()
        await pilot.pause()
        assert "screen layout logs" in " ".join(text_of(pilot).split())
        await pilot.press("down", "down", "down", "enter")
        assert pilot.app.state.display.layout == "logs"
