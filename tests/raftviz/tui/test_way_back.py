"""The screen shows the active faults, and ``undo`` takes back commands."""

from functools import partial

import pytest

from raftviz.lesson import load, outlines
from raftviz.model.active_faults.links import network_remedies
from raftviz.tui.actions.undo import NOTHING_TO_UNDO
from tests.raftviz.tui.harness import text_of
from tests.raftviz.tui.test_gestures import command
from tests.raftviz.tui.test_mouse import click
from tests.raftviz.tui.test_new_lab import explorer_with_new_labs, until


async def undo(pilot):
    state = pilot.app.state
    state.prompt.last_command = None
    pilot.app.actions.run("undo")
    await until(pilot, lambda: state.prompt.last_command and state.prompt.last_command.answer)
    return state.prompt.last_command.answer.text


def dead(pilot):
    return [
        server.id for server in pilot.app.state.view.servers.values() if not server.process.alive
    ]


async def test_undo_takes_back_the_changes_of_one_instant_singly():
    async with explorer_with_new_labs() as (pilot, labs):
        for text in ("step until leader != 0", "kill 1", "kill 2", "restart 1", "heal"):
            await command(pilot, text)
        assert not (await labs[0].command("kill 2")).ok
        for text, left in (("restart 1", [1, 2]), ("kill 2", [1]), ("kill 1", [])):
            assert (await undo(pilot)).startswith(f"undid {text},")
            assert dead(pilot) == left
            assert pilot.app.state.frozen
        assert await undo(pilot) == NOTHING_TO_UNDO


@pytest.mark.thorough
async def test_a_burst_of_undos_takes_back_two_changes_and_time_runs_on():
    async with explorer_with_new_labs() as (pilot, _):
        for text in ("timeout 1", "advance 1s", "rate 1", "kill 2", "put x 1", "kill 3", "get x"):
            await command(pilot, text)
        await command(pilot, "rate 1/20")
        done = []
        for _ in range(10):
            pilot.app.actions.run("undo", lambda: done.append(True))
        await until(pilot, lambda: len(done) == 2)
        view = pilot.app.state.view
        assert (dead(pilot), view.operations, view.clock.rate) == ([2], [], 1 / 20)


@pytest.mark.thorough
async def test_a_lesson_keeps_its_scene_and_heal_names_no_fault_in_it():
    async with explorer_with_new_labs(load(outlines()[2].name)) as (pilot, labs):
        await until(pilot, lambda: pilot.app.state.view.lesson_step)
        await command(pilot, "clock 2 x2")
        assert (await undo(pilot)).startswith("undid clock 2 x2")
        assert await undo(pilot) == NOTHING_TO_UNDO
        await command(pilot, "clock 2 x2")
        assert "clock" not in (await labs[0].command("heal")).text


@pytest.mark.thorough
async def test_the_header_counts_faults_beside_two_leaders_and_a_click_lists_them():
    async with explorer_with_new_labs() as (pilot, _):
        assert "fault" not in text_of(pilot).splitlines()[0]
        await command(pilot, "timeout 1\nstep until settled\npartition 1 3\ntimeout 5")
        await command(pilot, "step until leaders == 2\ndelay 400ms\nrate 1/1000")
        await until(pilot, lambda: "2 faults" in text_of(pilot).splitlines()[0])
        await until(pilot, lambda: "delay 400 ms" in text_of(pilot))
        await click(pilot, "2 faults")
        await until(pilot, lambda: "partition S1 S3 | S2 S4 S5" in text_of(pilot))


@pytest.mark.thorough
@pytest.mark.parametrize("script", ["rate 1/1000\nwait 1s\nkill 2", "advance 1s\nkill 2"])
async def test_undo_takes_back_the_last_line_of_a_script(script):
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, script)
        assert (await undo(pilot)).startswith("undid kill 2")
        assert dead(pilot) == []


@pytest.mark.thorough
async def test_later_commands_wait_for_undo_and_for_the_removal_of_all_faults():
    async with explorer_with_new_labs() as (pilot, _):
        actions = pilot.app.actions
        await command(pilot, "advance 1s\nkill 1\nclock 3 x2\nkill 2")
        actions.run("undo")
        actions.run("kill 4")
        await until(pilot, lambda: dead(pilot) == [1, 4])
        actions.run("faults off", then=lambda: actions.run("kill 5"))
        await until(pilot, lambda: dead(pilot) == [5])
        assert pilot.app.state.view.servers[3].host.clock == 1


@pytest.mark.thorough
@pytest.mark.parametrize("way_back", ["undo", "fork 1050ms"])
async def test_faults_off_removes_the_faults_that_a_replay_restores(way_back):
    async with explorer_with_new_labs() as (pilot, _):
        for text in ("advance 1s", "disk 2 slow 50ms", "advance 100ms", "disk 2 ok"):
            await command(pilot, text)
        state = pilot.app.state
        answers = []
        pilot.app.actions.run(way_back)
        pilot.app.actions.run(
            "faults off", lambda: answers.append(state.prompt.last_command.answer)
        )
        await until(pilot, lambda: answers)
        assert answers[0].text.startswith("removed by disk")
        await until(pilot, lambda: state.live.fault_count == 0)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("burst", "left_dead"),
    [
        (["undo", "faults off", "kill 3"], [3]),
        (["undo", "kill 3", "faults off"], []),
        (["undo", "restart 1", "faults off"], []),
        (["faults off", "faults off"], []),
        (["faults off", "undo"], [1, 2]),
        (["faults off", "kill 3", "undo"], []),
        (["undo", "stop 3", "faults off"], []),
    ],
)
async def test_quick_commands_around_faults_off_take_effect_in_order(burst, left_dead):
    async with explorer_with_new_labs() as (pilot, _):
        for text in ("advance 1s", "kill 1", "cut 1 2", "kill 2"):
            await command(pilot, text)
        finished = []
        for text in burst:
            pilot.app.actions.run(text, partial(finished.append, text))
        await until(pilot, lambda: len(finished) == len(burst))
        assert finished == burst
        await until(pilot, lambda: dead(pilot) == left_dead)
        assert list(network_remedies(pilot.app.state.view)) == []


@pytest.mark.thorough
@pytest.mark.parametrize("faults", ["kill 2 3 4\nput x 1", "kill 1 2 3"])
async def test_undoing_a_repair_restores_the_stall(faults):
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, f"timeout 1\nadvance 500ms\n{faults}\nadvance 4s")
        state = pilot.app.state
        stall = state.stall
        assert stall.remedies
        await command(pilot, "restart 2")
        await undo(pilot)
        await until(pilot, lambda: state.stall)
        assert (state.stall.since, state.stall.remedies) == (stall.since, stall.remedies)
        assert state.statement.reason == stall.cause.text
