"""Commands take effect in the order of their input, and a slow one holds up no key."""

import asyncio

import pytest

from raft.system.shell import quote_path
from raftviz.api.trust import Trusted
from raftviz.commands.language import CommandText
from tests.raftviz.tui.harness import MIDDLE, explorer, show
from tests.raftviz.tui.output.test_ordered_input import ESCAPE, burst
from tests.raftviz.tui.test_gestures import command
from tests.raftviz.tui.test_new_lab import explorer_with_new_labs, until
from tests.support.fake_lab import FakeLab, cluster

UNDO = "\x15"


class SlowLab(FakeLab):
    """A running cluster whose lab gives no answer until the test allows it."""

    def __init__(self):
        super().__init__(*cluster(leader=1, term=1))
        self.may_answer = asyncio.Event()

    async def command(self, text):
        answer = await super().command(text)
        await self.may_answer.wait()
        return answer


def pasted(text):
    return f"\x1b[200~{text}\x1b[201~"


async def answer_to(pilot, *texts):
    """Give commands without a pause, and return the last one's answer."""
    prompt = pilot.app.state.prompt
    for text in texts:
        pilot.app.actions.run(text)

    def is_answered():
        status = prompt.last_command
        return status and status.text == texts[-1] and status.answer

    await until(pilot, is_answered)
    return prompt.last_command.answer.text


@pytest.mark.thorough_variants
@pytest.mark.parametrize("change", ["put y 7", "timeout 3", "add 6", "load 5/s", "snapshot 1"])
async def test_undo_takes_back_the_command_just_before_it(change):
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 1\nadvance 100ms\npartition 4 5")
        assert (await answer_to(pilot, change, "undo")).startswith(f"undid {change},")


@pytest.mark.thorough
async def test_undo_does_not_wait_for_the_answer_to_a_write():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "timeout 1\nadvance 1s\nkill 2 3 4\nrate 1/1000")
        assert (await answer_to(pilot, "put y 7", "undo")).startswith("undid put y 7,")


@pytest.mark.thorough
async def test_undo_keeps_the_freeze_just_before_it():
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "advance 1s\nkill 2\nrate 1/1000")
        assert (await answer_to(pilot, "freeze", "undo")).startswith("undid kill 2,")
        assert pilot.app.state.frozen


@pytest.mark.thorough
async def test_a_saved_run_has_the_command_just_before_it(tmp_path):
    path = tmp_path / "run.txt"
    async with explorer_with_new_labs() as (pilot, _):
        await command(pilot, "advance 1s\nkill 2")
        pilot.app.actions.run("undo")
        pilot.app.actions.run("kill 3")
        pilot.app.actions.commands.run_typed(Trusted(CommandText(f"save {quote_path(str(path))}")))
        await until(pilot, lambda: all(worker.group != "save" for worker in pilot.app.workers))
    assert "kill 3" in path.read_text()


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("text", "commands"),
    [
        pytest.param(".2k", ["freeze", "step", "kill 2"], id="a step in running time"),
        pytest.param(
            pasted("kill 3\ncut 1 2\nkill 4\n") + "h",
            ["kill 3", "cut 1 2", "kill 4", "heal all"],
            id="pasted lines",
        ),
    ],
)
async def test_a_key_does_not_overtake_the_later_commands_of_one_input(text, commands):
    lab = SlowLab()
    async with explorer(lab, MIDDLE) as pilot:
        burst(pilot.app, text)
        await show(pilot)
        lab.may_answer.set()
        await show(pilot)
    assert lab.commands == commands


@pytest.mark.thorough_variants
@pytest.mark.parametrize("slow", ["put x 1", "restart 2", "stop 2", "advance 1000s", "fork 1s"])
async def test_a_slow_command_holds_up_neither_the_keys_of_time_nor_quitting(slow):
    lab = SlowLab()
    async with explorer(lab, MIDDLE) as pilot:
        burst(pilot.app, f":{slow}\r ")
        await show(pilot)
        assert lab.commands == [slow, "freeze"]
        burst(pilot.app, f"{UNDO}q")
        await pilot.pause()
        assert pilot.app.return_code == 0


@pytest.mark.thorough
async def test_escape_cancels_a_fork_for_which_other_commands_wait():
    lab = SlowLab()
    async with explorer(lab, MIDDLE) as pilot:
        burst(pilot.app, f":fork 1s\r{UNDO}h")
        await show(pilot)
        pilot.app.state.lab.forking = 0.5
        burst(pilot.app, ESCAPE)
        await show(pilot)
    assert lab.commands == ["fork 1s", "fork off"]


async def test_a_silent_command_survives_the_cancellation_of_its_caller():
    lab = SlowLab()
    async with explorer(lab) as pilot:
        caller = asyncio.create_task(pilot.app.actions.commands.send_silently("freeze"))
        await until(pilot, lambda: "freeze" in lab.commands)
        caller.cancel()
        with pytest.raises(asyncio.CancelledError):
            await caller
        lab.may_answer.set()
        await answer_to(pilot, "kill 1")
    assert lab.commands == ["freeze", "kill 1"]
