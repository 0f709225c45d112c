"""Partitions, writes and faults need no typing."""

from dataclasses import replace

import pytest

from raftviz.menus.table import OfCluster, OfLink, OfServer, OfStall, menu_of, notes_of
from raftviz.model.events import ServerExited
from raftviz.viewer.lab import LabEnding, LabStatus
from tests.raftviz.tui.harness import NARROW, explorer, show, text_of
from tests.raftviz.tui.test_mouse import click, click_card
from tests.raftviz.tui.test_new_lab import explorer_with_new_labs, until
from tests.support.fake_lab import FakeLab, cluster

CLASSIC_DEMO = {
    "keys": (["%", "enter"], ["w", "enter"], ["h"]),
    "clicks": (["% partition", "Enter apply"], ["w write ", "► put x"], ["h heal"]),
}
"""The inputs that partition, that write, and that heal."""


def quiet_lab(servers=5):
    return FakeLab(*cluster(servers, leader=1, term=1))


async def command(pilot, text):
    answer = await pilot.app.actions.lab.command(text)
    assert answer.ok, f"{text}: {answer.text}"
    await until(pilot, lambda: pilot.app.state.live.view.sequence >= answer.sequence)


async def advance_until(pilot, condition):
    """Skip ahead, and then let time run too slowly to matter."""
    await command(pilot, f"freeze\nstep until {condition}\nrate 1/1000")


ECHOED = {"heal all", "put y 7", "put x 10", "get x", "disk 2 slow 100ms"}
"""The commands below that were typed, or that get no caption."""


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("keys", "commands"),
    [
        ("% enter", ["partition 1 4 | 2 3 5"]),
        ("% 4 5 9 % enter", ["partition 1 5 | 2 3 4"]),
        ("% 1 4 enter", ["heal all"]),
        ("% 1 2 4 enter", ["partition 2 | 1 3 4 5"]),
        ("% escape enter", []),
        ("% k enter", ["kill 1"]),
        ("w enter w enter", ["put x 1", "put x 2"]),
        ("w y space 7 enter", ["put y 7"]),
        ("w tab 0 enter", ["put x 10"]),
        ("g enter", ["get x"]),
        ("& enter enter escape", []),
        ("& 3 k", ["kill 3"]),
        ("3 enter down enter", ["kill 3"]),
        ("& up enter down down enter", ["cut 1 -> 5"]),
        ("& 5 right % enter", ["partition 1 4 | 2 3 5"]),
        ("2 ctrl+p s l o w space d i s k enter", ["disk 2 slow 100ms"]),
    ],
)
async def test_a_gesture_runs_a_command(keys, commands):
    lab = quiet_lab()
    async with explorer(lab, NARROW) as pilot:
        await pilot.press(*keys.split())
        await show(pilot)
        assert lab.commands == commands
        echoed = [text for text in commands if f": {text}" in text_of(pilot)]
        assert echoed == [text for text in commands if text in ECHOED]


async def test_the_first_screen_offers_the_main_actions():
    async with explorer(quiet_lab(), NARROW) as pilot:
        *picture, footer = text_of(pilot).splitlines()
    for offer in ("n next", "k kill", "% partition", "& menu", "? help", "q quit"):
        assert offer in footer
    assert "w writes" in "".join(picture)


async def test_a_narrow_footer_keeps_quit_beside_the_repair_of_a_crash():
    lab = quiet_lab()
    lab.feed(ServerExited(2, 82, "killed", True, status=-9))
    async with explorer(lab, NARROW) as pilot:
        *_, footer = text_of(pilot).splitlines()
    for offer in ("n next", "r restart S2", "Space freeze", "? help", "q quit"):
        assert offer in footer


async def test_a_dead_server_joins_the_minority_so_that_the_majority_can_elect():
    lab = quiet_lab()
    lab.feed(ServerExited(2, 82, "killed", True, status=-9))
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("%")
        await show(pilot)
        assert "partition 1 2 | 3 4 5" in text_of(pilot)
        await click(pilot, "S5", panel="cluster")
        await click(pilot, "Enter apply")
    assert lab.commands == ["partition 1 2 5 | 3 4"]


async def test_one_server_cannot_be_partitioned():
    async with explorer(quiet_lab(servers=1), NARROW) as pilot:
        await pilot.press("%")
        await show(pilot)
        assert "at least two servers" in text_of(pilot)


@pytest.mark.thorough
async def test_a_menu_shows_the_state_and_follows_the_server():
    lab = quiet_lab()
    async with explorer(lab, NARROW) as pilot:
        await click_card(pilot, 2)
        for shown in ("currentTerm", "votedFor", "commitIndex", "pid ", "disk 2 slow 100ms"):
            assert shown in text_of(pilot)
        await pilot.press("down")
        lab.feed(ServerExited(2, 82, "killed", True, status=-9))
        await show(pilot)
        await pilot.press("enter")  # the highlighted kill no longer applies
        await click(pilot, "faults")
        await click(pilot, "restart 2")
    assert lab.commands == ["restart 2"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "mode",
    [
        {},
        {"lab": LabStatus(watching=True)},
        {"lab": LabStatus(recorded=True)},
        {"ending": LabEnding("gone")},
    ],
)
async def test_every_menu_has_a_way_on_and_a_reason_for_what_it_lacks(mode):
    async with explorer(quiet_lab(servers=1), NARROW) as pilot:
        state = replace(pilot.app.state, **mode)
    missing = [OfServer(2), OfLink(1, 2), OfCluster.NETWORK]
    for topic in (*missing, OfServer(1), OfStall(), *OfCluster):
        first = menu_of(topic, state).items[0]
        assert first.commands or first.key or first.opens
        assert bool(notes_of(topic, state)) == (state.is_read_only or topic in missing)


@pytest.mark.thorough
async def test_the_past_shows_fields_and_its_menus_lead_to_the_present():
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        await command(pilot, "step until settled")
        await pilot.press(",")
        await until(pilot, lambda: state.past is not None)
        for key, shown in (("m", "(Figure 2)"), ("&", "fork the run from here")):
            await pilot.press(key)
            await show(pilot)
            assert shown in text_of(pilot)
            assert "This is the past" in text_of(pilot)
            await pilot.press("escape")
        assert state.past is not None
        await pilot.press("&", "enter")
        await until(pilot, lambda: state.past is None)


@pytest.mark.thorough
async def test_a_menu_adds_a_server_under_an_unused_id_and_starts_afresh():
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        await command(pilot, "rate 1\ntimeout 1\nwait settled\nremove 5")
        await pilot.press("&", "4", "right", "right")
        await click(pilot, "add a server")
        await until(pilot, lambda: 6 in state.view.configuration.voters)
        await pilot.press("&", "6", "right", "right")
        await click(pilot, "start afresh")
        await until(pilot, lambda: list(state.view.servers) == [1, 2, 3, 4, 5])


@pytest.mark.thorough
async def test_the_lab_accepts_every_item_that_a_menu_offers():
    async with explorer_with_new_labs() as (pilot, labs):
        scene = "begin\nrate 1\ntimeout 1\nwait settled\nfreeze\nkill 2\npause 3\ndisk 4 slow 5ms"
        await command(pilot, scene)
        topics = [*map(OfServer, range(1, 5)), OfLink(1, 2), OfCluster.NETWORK, OfCluster.ALL]
        items = [item for topic in topics for item in menu_of(topic, pilot.app.state).items]
        offered = [text for item in items for text in item.commands if item.key != "undo"]
        assert {"restart 2", "resume 3", "disk 4 ok"} <= set(offered)
        for text in offered:
            assert (await labs[0].command(scene)).ok
            answer = await labs[0].command(text)
            assert answer.ok, answer.text


@pytest.mark.thorough
@pytest.mark.parametrize("device", CLASSIC_DEMO)
async def test_the_classic_demo_takes_seven_inputs(device):
    partition, write, heal = CLASSIC_DEMO[device]
    async with explorer_with_new_labs() as (pilot, _):
        state = pilot.app.state
        state.animation.enabled = False
        view = state.view

        async def give(inputs):
            for one_input in inputs:
                await (pilot.press(one_input) if device == "keys" else click(pilot, one_input))

        await advance_until(pilot, "settled")
        old_leader = view.leader
        await give(partition)
        await until(pilot, lambda: state.prompt.last_command.answer)
        await advance_until(pilot, "leaders == 2")
        await give(write)
        await until(pilot, lambda: len(view.operations) == 1)
        await give(write)
        await until(pilot, lambda: len(view.operations) == 2)
        assert [operation.server for operation in view.operations] == [old_leader, view.leader]
        await give(heal)
        await until(pilot, lambda: not any(link.blocked for link in view.links.values()))
        await advance_until(pilot, "settled && commit == 3")
        assert [server.machine.kv for server in view.servers.values()] == [{b"x": b"2"}] * 5


@pytest.mark.thorough
async def test_the_user_picks_a_leader_and_edits_the_partition():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 1\nstep until settled\npartition 1 3\ntimeout 5")
        await advance_until(pilot, "leaders == 2")
        await pilot.press("g", "down", "enter")
        assert pilot.app.state.prompt.last_command.text == "get x @5"
        await pilot.press("%", "2", "enter")
        assert pilot.app.state.prompt.last_command.text == "partition 4 5 | 1 2 3"


async def test_escape_closes_a_menu_and_then_deselects():
    lab = quiet_lab()
    async with explorer(lab, NARROW) as pilot:
        before = text_of(pilot).splitlines()[-1]
        await pilot.press("4", "enter", "escape")
        await show(pilot)
        assert "k kill S4" in text_of(pilot)
        await pilot.press("escape", "k")
        await show(pilot)
        (command,) = lab.commands
        assert command.replace(" ", " S") in before
