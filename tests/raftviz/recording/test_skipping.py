"""Rewind, undo and forks do not read the chapters that they have no use for."""

from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.recording import chapters
from raftviz.tui.actions.undo import _last_change
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel


@pytest.fixture
async def lab(monkeypatch):
    """Yield a lab with many quiet chapters around a change. It counts its recalls."""
    monkeypatch.setattr(chapters, "CHAPTER_EVENTS", 30)
    monkeypatch.setattr(chapters, "CHAPTER_SHARE", 0)
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=5, rate=0.0))
    assert (await lab.command("thaw\nwait 2s\nput x 1\nwait 2s\nfreeze")).ok
    lab.recall = AsyncMock(wraps=lab.recall)
    yield lab
    await lab.close()


async def there_and_back(lab, events):
    """Step to the start and back. Return the stops, and the most chapters that a step fetched."""
    state = ScreenState()
    state.live.fold(events)
    travel = TimeTravel(state)
    travel.lab = lab
    stops = []
    fetched = 0
    for step in (travel.earlier, travel.later):
        origin = None
        while origin != travel.position:
            origin = travel.position
            lab.recall.reset_mock()
            await step()
            stops.append(travel.position)
            fetched = max(fetched, lab.recall.call_count)
    return stops, fetched


@pytest.mark.thorough
async def test_stepping_skips_quiet_chapters_and_misses_no_stop(lab):
    events = await lab.next_events()
    stops, fetched = await there_and_back(lab, events)

    async def without_hints(event):
        return replace(await EmbeddedLab.recall(lab, event), quiet_before=0, quiet_after=0)

    lab.recall = AsyncMock(wraps=without_hints)
    all_stops, fetched_without_hints = await there_and_back(lab, events)
    assert stops == all_stops
    assert fetched <= 4 < fetched_without_hints


async def test_undo_fetches_only_the_newest_chapter_and_that_of_the_change(lab):
    change = await _last_change(lab, lab._current.handle.stream.sequence)
    assert change.text == "put x 1"
    assert lab.recall.call_count == 2


@pytest.mark.thorough
async def test_renumbering_patches_only_the_chapters_that_are_read(lab, monkeypatch):
    monkeypatch.setattr(chapters, "_shifted", Mock(wraps=chapters._shifted))
    before = (await lab.recall(100)).events
    for by in (1000, 7):
        lab._current.laboratory.renumber(by)
    after = (await lab.recall(1107)).events
    assert after == tuple(replace(event, sequence=event.sequence + 1007) for event in before)
    assert chapters._shifted.call_count == 1
