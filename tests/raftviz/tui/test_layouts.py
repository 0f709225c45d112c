"""The keys and clicks that change the layout."""

from __future__ import annotations

import pytest

from raftviz.model.faults import LoadChanged
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import partition, replication

BARS = {"header", "caption", "status", "keys"}


def visible(pilot):
    return pilot.app.panels.visible.keys() - BARS


async def press(pilot, *keys):
    await pilot.press(*keys)
    await show(pilot)


@pytest.mark.thorough
async def test_one_key_visits_every_layout_and_names_it():
    async with explorer(lab_of(replication()), (120, 30)) as pilot:
        for name in ("cluster", "logs", "projector", "everything", "auto"):
            await press(pilot, "u")
            assert f"layout {name}:" in text_of(pilot)
            assert pilot.app.panels.logs.is_main == (name == "logs")
            assert ("timeline" in visible(pilot)) == (name == "everything")


@pytest.mark.thorough
async def test_enlarging_takes_the_panel_under_the_mouse_or_else_the_picture():
    async with explorer(lab_of(replication()), WIDE) as pilot:
        before = visible(pilot)
        await press(pilot, "z")
        assert visible(pilot) - {"timeline"} == {"cluster"}
        await press(pilot, "tab")
        assert visible(pilot) - {"timeline"} == {"logs"}
        await press(pilot, "escape")
        assert visible(pilot) == before
        await pilot.hover("#feed")
        await press(pilot, "z")
        assert pilot.app.panels.feed.region.width == WIDE[0]
        await press(pilot, "z")
        assert visible(pilot) == before


@pytest.mark.thorough
async def test_tab_switches_the_panel_beside_the_cluster_and_a_load_brings_the_graphs():
    lab = lab_of(replication())
    async with explorer(lab, NARROW) as pilot:
        for name in ("feed", "server", "logs"):
            await press(pilot, "tab")
            assert {"cluster", name} <= visible(pilot)
        assert "ops/s" not in text_of(pilot)
        lab.feed(LoadChanged("load 10/s"))
        await show(pilot)
        assert "ops/s" in text_of(pilot)


async def test_a_partition_has_one_line_through_the_cluster_and_the_logs():
    async with explorer(lab_of(partition()), (100, 28)) as pilot:
        panels = pilot.app.panels
        (row,) = panels.cluster.boundary_rows()
        line = text_of(pilot).splitlines()[row]
        beside = set(line[panels.logs.region.x :]) - {" "}
        assert beside
        assert beside <= set(line[: panels.logs.region.x])
