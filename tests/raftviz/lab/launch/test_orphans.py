"""No process of a run outlives it, however it ends and whatever its servers are doing."""

import asyncio
import json
import os
import signal
import socket
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from raftviz.api.client import LabClient
from raftviz.api.frames import Attach, encode_frame
from raftviz.lab.backends.run_directory import running_labs
from tests.support.cases import few, only
from tests.support.deadline import DEADLINE
from tests.support.processes import assert_all_exit, of_run

OWNER = Path(__file__).parent / "owner.py"

STATES = {
    "running": [],
    "paused": ["pause 1 3"],
    "all paused": ["pause all"],
    "frozen": ["freeze"],
    "frozen and paused": ["freeze", "pause 2"],
    "partitioned": ["partition 1 | 2 3", "kill 3"],
}


class Run:
    """A process that owns a lab, and everything that it set in motion."""

    def __init__(self, process, temp):
        self.process = process
        self.temp = temp
        self.lab = None

    @classmethod
    async def start(cls, temp, commands=()):
        process = await asyncio.create_subprocess_exec(
            sys.executable,
            str(OWNER),
            *commands,
            stdout=asyncio.subprocess.PIPE,
            env={**os.environ, "TMPDIR": str(temp)},
        )
        return cls(process, temp)

    async def ready(self):
        """Wait until the owner's commands have run, and record all pids."""
        async with asyncio.timeout(DEADLINE):
            told = json.loads(await self.process.stdout.readline())
        self.lab = told["lab"]
        assert set(told["servers"]) <= {process.pid for process in of_run(self.temp)}

    async def ends(self):
        """Fail unless everything is gone in time."""
        with suppress(TimeoutError):  # asyncio first: waiting for a child consumes its status
            async with asyncio.timeout(DEADLINE):
                await self.process.wait()
        await asyncio.to_thread(assert_all_exit, self.temp)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("state", only(STATES, "running", "all paused", "frozen and paused"))
async def test_when_the_owner_is_killed_everything_ends(tmp_path, state):
    run = await Run.start(tmp_path, STATES[state])
    await run.ready()
    run.process.kill()
    await run.ends()
    assert list(tmp_path.iterdir()) == [], "the run's directory is gone, too"


@pytest.mark.thorough_variants
@pytest.mark.parametrize("state", only(STATES, "running", "all paused"))
async def test_when_the_lab_is_killed_its_servers_end(tmp_path, state, monkeypatch):
    run = await Run.start(tmp_path, STATES[state])
    await run.ready()
    os.kill(run.lab, signal.SIGKILL)
    async with asyncio.timeout(DEADLINE):
        assert await run.process.wait() == 0, "its owner sees the end of the stream"
    await run.ends()
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    assert running_labs() == {}
    assert list(tmp_path.iterdir()) == [], "listing the labs removes its leftovers"


@pytest.mark.thorough
async def test_when_the_lab_is_killed_spawned_servers_and_spares_end(tmp_path, monkeypatch):
    monkeypatch.setenv("RAFTVIZ_START_METHOD", "spawn")
    run = await Run.start(tmp_path, STATES["paused"])
    await run.ready()
    os.kill(run.lab, signal.SIGKILL)
    await run.ends()


@pytest.mark.thorough
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGHUP])
async def test_a_signal_ends_the_lab_and_all_that_is_in_it(tmp_path, number):
    run = await Run.start(tmp_path, STATES["paused"])
    await run.ready()
    os.kill(run.lab, number)
    await run.ends()
    assert list(tmp_path.iterdir()) == []


@pytest.mark.thorough
@pytest.mark.parametrize("processes", few([2, 3, 5, 1, 4], 3))
async def test_the_owner_may_be_killed_at_any_moment_of_the_start(tmp_path, processes):
    """Once it is there itself (1), the lab (2), and one server after the other."""
    run = await Run.start(tmp_path)
    async with asyncio.timeout(DEADLINE):
        while len(await asyncio.to_thread(of_run, run.temp)) < processes:
            assert run.process.returncode is None
    run.process.kill()
    await run.ends()
    assert run.process.returncode == -signal.SIGKILL


@pytest.mark.thorough
async def test_the_next_run_removes_what_a_killed_lab_left(tmp_path):
    run = await Run.start(tmp_path)
    await run.ready()
    os.kill(run.lab, signal.SIGKILL)
    await run.ends()
    [left] = tmp_path.iterdir()
    run = await Run.start(tmp_path)
    await run.ready()
    assert not left.exists()
    run.process.kill()
    await run.ends()


@pytest.mark.thorough
async def test_a_viewer_that_leaves_before_it_is_served_ends_nothing(tmp_path, monkeypatch):
    run = await Run.start(tmp_path)
    await run.ready()
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    [address] = running_labs().values()
    os.kill(run.lab, signal.SIGSTOP)
    with socket.socket(socket.AF_UNIX) as hasty:
        hasty.connect(str(address))
        hasty.sendall(encode_frame(Attach(owner=False)))
    os.kill(run.lab, signal.SIGCONT)
    viewer = await LabClient.attach(address)
    assert (await viewer.command("freeze")).ok
    await viewer.close()
    run.process.kill()
    await run.ends()
