"""A running lab from another terminal: found, commanded, watched."""

import asyncio
import os
import signal
import sys
import tempfile
from asyncio.subprocess import DEVNULL, PIPE

import pytest
from click.testing import CliRunner

from raftviz.api.client import LabClient
from raftviz.api.lab import NOT_FORKING
from raftviz.cli.main import main
from raftviz.model.events import CommandGiven
from raftviz.model.view import ClusterView

pytestmark = pytest.mark.processes


@pytest.fixture
def apart(monkeypatch):
    """A temporary directory in which no other lab runs."""
    with tempfile.TemporaryDirectory(prefix="apart") as directory:
        monkeypatch.setenv("TMPDIR", directory)
        yield directory


async def raftviz(*arguments):
    """Run the command in a thread, because it starts its own event loop."""
    result = await asyncio.to_thread(CliRunner().invoke, main, arguments)
    return result.exit_code, result.output.strip()


def name(lab):
    return lab.client.socket.parent.name.removeprefix("raftviz-")


async def test_the_one_that_runs_is_found_and_of_several_the_one_that_is_named(apart, start_lab):
    assert await raftviz("do", "kill", "1") == (
        2,
        "no lab accepts connections; start one with raftviz, without --in-process",
    )
    lab = await start_lab(servers=3, rate=0)
    assert await raftviz("do", "cut", "1", "->", "2") == (0, "cut: S1 → S2")
    assert await raftviz("do", "kill 3") == (0, "S3 killed")
    assert await raftviz("do", "kill", "3") == (1, "S3 is dead")
    other = await start_lab(servers=1, rate=0)
    listed = f"running labs: {', '.join(sorted([name(lab), name(other)]))}"
    assert await raftviz("do", "kill", "1") == (2, f"{listed}; choose one with --lab NAME")
    status, text = await raftviz("do", "--lab", "xyz", "kill", "1")
    assert (status, text) == (2, f"there is no lab 'xyz'; {listed}")
    assert await raftviz("do", "--lab", name(other), "kill", "1") == (0, "S1 killed")
    await other.close()
    lab.process.kill()
    await lab.until_ended()
    await lab.client._process.process.wait()  # its socket listens until it has exited
    assert await raftviz("do", "kill", "1") == (
        2,
        "no lab accepts connections; start one with raftviz, without --in-process",
    )


async def test_a_watcher_gets_all_events_and_its_commands_are_refused(start_lab):
    lab = await start_lab(servers=3, rate=0)
    watcher = await LabClient.attach(lab.client.socket, watching=True)
    answer = await watcher.command("kill 1")
    assert (answer.ok, answer.text) == (
        False,
        "you only watch this lab; to give commands, attach to it",
    )
    await lab.do("pause 2")
    assert [what.text for what in lab.events_of(CommandGiven)] == ["pause 2"]
    view = ClusterView()
    while not (view.servers and view.servers[2].process.paused):
        for event in await watcher.next_events():
            view.apply(event)
    assert view.servers == lab.view.servers
    await watcher.close()


@pytest.mark.slow
async def test_ctrl_c_cancels_a_fork_and_the_cluster_keeps_running(apart, start_lab):
    lab = await start_lab(servers=3, seed=5)
    await lab.do("\nwait leader != 0\nput x 1\nwait 20s\nfreeze")
    process = await asyncio.create_subprocess_exec(
        *(sys.executable, "-m", "raftviz", "do", "fork", "20s"), stderr=PIPE, env=os.environ
    )
    while lab.client.forking == NOT_FORKING:
        await asyncio.sleep(0)
    process.send_signal(signal.SIGINT)
    _, errors = await process.communicate()
    assert (process.returncode, errors.decode()) == (
        1,
        "the fork was cancelled; nothing has changed\n",
    )
    await lab.do("thaw")
    assert await lab.do("get x") == "x is 1"


@pytest.mark.thorough
async def test_watch_plain_prints_sentences_without_a_terminal(apart, start_lab):
    lab = await start_lab(servers=1, rate=0)
    words = (sys.executable, "-m", "raftviz", "watch", "--plain")
    process = await asyncio.create_subprocess_exec(*words, stdin=DEVNULL, stdout=PIPE)
    assert b"1 of 1 servers are alive" in await process.stdout.readline()
    await lab.do("kill 1")
    await lab.close()
    told = (await process.communicate())[0].decode().splitlines()
    assert (told[0][:10], told[-1], process.returncode) == (
        "S1 crashed",
        "the lab has ended",
        0,
    )


@pytest.mark.thorough
async def test_a_lab_is_found_and_commanded_over_loopback_tcp(apart, start_lab, monkeypatch):
    monkeypatch.setenv("RAFTVIZ_LAB_SOCKET", "tcp")
    lab = await start_lab(servers=1)
    assert lab.client.socket.is_file()
    words = (sys.executable, "-m", "raftviz", "do", "kill", "1")
    process = await asyncio.create_subprocess_exec(*words, stdin=DEVNULL, stdout=PIPE, stderr=PIPE)
    assert (await process.communicate(), process.returncode) == ((b"S1 killed\n", b""), 0)
