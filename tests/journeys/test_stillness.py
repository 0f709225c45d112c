"""Nothing moves without need: not when a preview is applied, in a partition, or at its heal."""

import asyncio
import re
from contextlib import contextmanager
from unittest.mock import patch

import pytest

from raftviz.explain.stops import is_at_rest
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.tui.phone_pictures import PHONE_WIDTH, PhonePictures
from raftviz.viewer.panel_names import CLUSTER, LOGS
from tests.journeys.audience import FRAME, LONGEST_WAIT, TICK, audience_of

LARGE = 120, 30
SIZES = [(80, 24), LARGE, (200, 50), (90, 13), (55, 40)]
SEED = 7
LINE = "━━━ ━━━"
BOX_TITLE = re.compile("╭─ client.*?─")
READING_SECONDS = 3.0
"""The real seconds for which an outcome must stand before anything moves."""


def places(audience):
    """Return where the panels, the cards, the clients and the logs' rows were last drawn."""
    panels = audience.recorder.explorer.panels
    regions = panels.arrangement.regions
    found = {name: region.offset for name, region in regions.items() if name != "caption"}
    found.pop("timeline", None)
    found["cards"] = dict(panels.cluster.seats.cards)
    found["clients"] = re.findall(r"client [A-Z]|clients", audience.picture.text)
    if LOGS in regions:
        top = panels.logs.content_region.y
        found["rows"] = [(row.server.id, top + row.y) for row in panels.logs.table.rows.shown]
    return found


def places_on_phone(audience):
    """Return the cells at which a phone's pictures name the servers and the clients."""
    phone = PhonePictures(audience.recorder.explorer.panels)
    cluster, logs = (phone.draw(name, PHONE_WIDTH) for name in (CLUSTER, LOGS))
    heads = [re.findall(r"^.(S\d) ", logs.read(y, 0, logs.width)) for y in range(logs.height)]
    titles = [cluster.read(y, 0, cluster.width).find("client ") for y in range(cluster.height)]
    return dict(phone._cluster.seats.cards), heads, titles


def watch_until(audience, holds, observe=places):
    """Return each different observation on the way to a condition."""
    seen = [observe(audience)]
    deadline = audience.now + LONGEST_WAIT
    while not holds():
        assert audience.now < deadline, audience.picture.text
        audience.look_after(FRAME)
        if (observed := observe(audience)) != seen[-1]:
            seen.append(observed)
    return seen


def rests(audience):
    return is_at_rest(audience.state.view)


@contextmanager
def contested(size):
    """Yield an audience in frozen time. S1 has x=2 in a minority, and S3 has committed x=3."""
    with audience_of(size, SEED) as audience:
        audience.wait_until(lambda: not audience.state.starting)
        audience.state.animation.enabled = False
        audience.press(":freeze")
        for command, outcome in [
            ("timeout 1; step until s5.commit == 1", lambda view: view.servers[5].commit_index),
            ("partition 1 4; put x 2 @1", lambda view: view.operations),
            ("timeout 3; step until leader == 3", lambda view: view.leader == 3),
            ("put x 3 @3", lambda view: len(view.operations) == 2),
            ("step until s5.commit == 3", lambda view: view.servers[5].commit_index == 3),
        ]:
            audience.skip(*(f":{part}" for part in command.split("; ")))
            audience.wait_until(lambda outcome=outcome: outcome(audience.state.view))
        audience.state.animation.enabled = True
        audience.wait_for(LINE)
        yield audience


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", SIZES)
def test_a_heal_removes_the_line_and_moves_nothing_until_its_outcome_has_been_shown(size):
    def both(audience):
        return places(audience), places_on_phone(audience)

    with contested(size) as audience:
        before = both(audience)
        audience.press("h", "Space")
        assert LINE not in audience.picture.text
        assert watch_until(audience, lambda: rests(audience), both) == [before]
        assert audience.state.view.operations[0].overwritten
        read_at = audience.now + READING_SECONDS
        assert watch_until(audience, lambda: audience.now >= read_at, both) == [before]
        audience.wait_until(lambda: places(audience)["cards"] != before[0]["cards"])
        assert len(audience.recorder.explorer.panels.cluster.seats.groups) == 1


@pytest.mark.thorough
def test_in_frozen_time_and_its_past_nothing_moves_until_the_next_change():
    with contested(LARGE) as audience:
        before = places(audience)
        audience.press("h")
        while not rests(audience):
            audience.next()
            assert places(audience) == before
        for key in ",", ",", "Esc":
            audience.next(key)
            assert places(audience) == before
            assert LINE not in audience.picture.text
        audience.press("k")
        assert places(audience)["cards"] != before["cards"]


@pytest.mark.thorough
@pytest.mark.parametrize("keys", [[":put y 1", "Ctrl-U"], [",", "f"], ["Ctrl-U"]])
def test_nothing_moves_at_an_undo_or_a_fork_after_a_heal(keys):
    with contested(LARGE) as audience:
        before = places(audience)
        audience.press("h")
        audience.next()
        assert not rests(audience)
        first_run = audience.state.live.roles
        audience.press(*keys)
        watch_until(audience, lambda: audience.state.live.roles is not first_run)
        end = audience.now + 1
        assert watch_until(audience, lambda: audience.now >= end) == [before]


def test_each_side_keeps_its_client_from_the_start_of_a_partition():
    def boxes(audience):
        rows = enumerate(audience.picture.text.splitlines())
        return [(y, box.start(), box[0]) for y, row in rows for box in BOX_TITLE.finditer(row)]

    with audience_of(LARGE, SEED, rate=0.2) as audience:
        audience.wait_until(lambda: audience.state.view.leader and rests(audience))
        view = audience.state.view
        old_leader = view.leader
        audience.press("%", "Enter")
        audience.wait_for("partition ━", "╭─ client")
        before = boxes(audience)
        assert watch_until(audience, lambda: view.leader != old_leader, boxes) == [before]
        for server in old_leader, view.leader:
            audience.press(f":put x {server} @{server}")
            assert boxes(audience) == before


def test_a_preview_stays_until_a_slow_lab_has_applied_it():
    may_answer = asyncio.Event()
    command = EmbeddedLab.command

    async def slow_command(lab, text):
        await may_answer.wait()
        return await command(lab, text)

    with audience_of(LARGE, SEED, rate=0.5) as audience:
        audience.wait_until(lambda: audience.state.view.leader)
        audience.press("%")
        audience.wait_until(lambda: not audience.state.animation.gliding)
        previewed = places(audience)["cards"]
        with patch.object(EmbeddedLab, "command", slow_command):
            audience.press("Enter")
            assert audience.picture.shows("━ preview ")
            audience.recorder.loop.call_soon(may_answer.set)
            audience.look_after(2 * TICK)
        assert audience.picture.shows("partition ━")
        assert not audience.state.animation.gliding
        assert places(audience)["cards"] == previewed


@pytest.mark.thorough
def test_a_preview_of_a_single_side_keeps_the_seats_that_the_heal_will_keep():
    with contested(LARGE) as audience:
        before = places(audience)["cards"]
        for keys in ("%", "1", "4"), ("Enter",):
            audience.press(*keys)
            assert places(audience)["cards"] == before
        assert LINE not in audience.picture.text
