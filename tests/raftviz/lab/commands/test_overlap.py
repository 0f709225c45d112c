"""Commands that overlap, from several viewers: each is answered, and the lab stays usable."""

import asyncio
import gc
import random
import sys

import psutil
import pytest

from raftviz.api.client import LabClient
from raftviz.api.lab import NOT_FORKING
from raftviz.api.options import LabOptions
from raftviz.lab.backends.in_process import InProcessBackend
from raftviz.lab.backends.launcher import START_METHOD
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.run import REPLACED
from raftviz.model.events import ServerSpawned
from raftviz.recording.replay_plan import FORK_CANCELLED
from tests.support.cases import few
from tests.support.deadline import DEADLINE

COMMANDS = (
    "begin",
    "begin servers 2 delay 0ms",
    "begin\nwait leader != 0\nadd 4\nkill all\nrestart all",
    "fork now",
    "fork 10ms\nthaw\nkill all\nrestart all\nwait 100ms",
    "fork now plus 1ms kill 1",
    "fork off",
    "kill {server}",
    "kill all",
    "restart all",
    "kill all\nrestart all\nwait until 1s",
    "stop {server}",
    "power {server}",
    "pause {server}",
    "resume all",
    "disk {server} tear",
    "break vote-twice",
    "mend",
    "add 4",
    "remove {server}",
    "wait leader != 0 within 1s\nremove {server}",
    "wait leader != 0 within 1s\nreplace {server} 5",
    "chaos on every 50ms",
    "chaos off",
    "load 50/s",
    "load off",
    "put x 1",
    "put x 1 once",
    "get x @{server}",
    "transfer {server}",
    "stop leader",
    "freeze",
    "thaw",
    "step",
    "advance 200ms",
    "run until leader != 0",
)
VIEWERS = 3
ROUNDS = 4
BURST = 8
"""The number of commands that each viewer sends in a round."""
GAPS = (0, 0, 0, 0.001, 0.003, 0.01, 0.03, 0.1)
"""The real seconds between two commands. They spread the commands over a server's start."""
EMBEDDED_GAPS = (1, 1, 1, 2, 3, 5, 10, 30)
"""The same for a lab that shares the viewer's event loop, in iterations of that loop."""
ABANDONED = 0.1
"""The share of commands whose viewer stops waiting for the answer."""
HEALTH_CHECK = "begin\nwait leader != 0\nput x 7\nget x"
LAB_WITHOUT_WATCHDOG = """
from raft.system import signals
from raftviz.lab.__main__ import run_and_exit

signals.end_within = lambda seconds: None
run_and_exit()
"""


def allow_slow_exit(monkeypatch):
    """Extend the lab's deadline for exiting, so that only a lab that hangs is killed.

    The lab waits for servers that are starting. On a busy host, they can miss the usual deadline.
    """
    monkeypatch.setattr(LabClient, "COMMAND", (sys.executable, "-P", "-c", LAB_WITHOUT_WATCHDOG))
    monkeypatch.setattr("raftviz.api.client.STOP_SECONDS", DEADLINE / 2)


async def send_burst(viewer, rng):
    """Send random commands without waiting for answers. Return the tasks that still expect one."""
    tasks = []
    for _ in range(BURST):
        text = rng.choice(COMMANDS).format(server=rng.randint(1, 3))
        task = asyncio.create_task(viewer.command(text), name=text)
        if isinstance(viewer, LabClient):
            await asyncio.sleep(rng.choice(GAPS))
        else:
            await yield_to_lab(rng.choice(EMBEDDED_GAPS))
        if rng.random() < ABANDONED:
            task.cancel()
        else:
            tasks.append(task)
    return tasks


async def send_bursts(viewers, rng):
    bursts = [send_burst(viewer, random.Random(rng.random())) for viewer in viewers]
    return [task for burst in await asyncio.gather(*bursts) for task in burst]


async def answers_to(tasks):
    _, unanswered = await asyncio.wait(tasks, timeout=DEADLINE)
    assert not [task.get_name() for task in unanswered]
    return [task.result() for task in tasks]


async def check_health(lab):
    answer = await lab.ask(HEALTH_CHECK)
    for _ in range(VIEWERS * BURST):  # another viewer's commands may still be on their way
        if answer.text != "x is 7":
            assert "did not start" not in answer.text
            answer = await lab.ask(HEALTH_CHECK)
    assert answer.text == "x is 7"


async def stress(lab, viewers, seed):
    """Run rounds of overlapping commands, and close the lab in the middle of the last one."""
    rng = random.Random(seed)
    for _ in range(ROUNDS):
        tasks = await send_bursts(viewers, rng)
        await check_health(lab)
        for answer in await answers_to(tasks):
            assert "in use" not in answer.text
            assert "column" not in answer.text, "the table has a malformed command"
    tasks = await send_bursts(viewers, rng)
    assert not lab.ended
    async with asyncio.timeout(DEADLINE):
        await lab.close()
    await answers_to(tasks)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", few(range(40), 1))
async def test_embedded_lab_survives_overlapping_commands(start_lab, caplog, seed):
    lab = await start_lab(servers=3, seed=seed + 1)
    await stress(lab, [lab.client] * VIEWERS, seed)
    gc.collect()  # a task reports an exception that nothing has retrieved when it is freed
    assert not [record.getMessage() for record in caplog.records if record.name == "asyncio"]


@pytest.mark.thorough
@pytest.mark.processes
@pytest.mark.parametrize("method", few(["", "spawn"], 1))
@pytest.mark.parametrize("seed", few(range(10), 1))
async def test_lab_process_survives_overlapping_commands(start_lab, monkeypatch, seed, method):
    monkeypatch.setenv(START_METHOD, method)
    allow_slow_exit(monkeypatch)
    lab = await start_lab(servers=3, seed=seed + 1)
    process = lab.client._process.process
    leaver, *guests = [await LabClient.attach(lab.client.socket) for _ in range(VIEWERS)]
    try:
        abandoned = await send_burst(leaver, random.Random(seed))
        await leaver.close()
        await answers_to(abandoned)
        await stress(lab, [lab.client, *guests], seed)
    finally:
        for guest in guests:
            await guest.close()
    assert process.returncode == 0
    assert not [server for server in lab.events_of(ServerSpawned) if psutil.pid_exists(server.pid)]


async def yield_to_lab(iterations):
    for _ in range(iterations):
        await asyncio.sleep(0)


@pytest.mark.thorough
@pytest.mark.processes
async def test_begin_cancels_a_restart_at_any_stage(start_lab):
    lab = await start_lab(servers=3, seed=1)
    for gap in GAPS * 2:
        await lab.do("kill all")
        restart = asyncio.create_task(lab.client.command("restart all"))
        await asyncio.sleep(gap)
        await lab.do("begin")
        answer = await restart
        assert answer.ok or answer.text == REPLACED


@pytest.mark.thorough
async def test_begin_cancels_a_fork_in_progress(start_lab):
    lab = await start_lab(servers=3, seed=1)
    await lab.do("wait 3s\nfreeze")
    fork = asyncio.create_task(lab.client.command("fork now"))
    while lab.client.forking == NOT_FORKING:
        await yield_to_lab(1)
    await lab.do("begin servers 2")
    assert (await fork).text == FORK_CANCELLED
    assert len(lab.view.servers) == 2


async def test_last_begin_determines_the_cluster(start_lab):
    lab = await start_lab(servers=3, seed=1)
    texts = ("begin servers 1", "fork now", "kill 1", "begin servers 2")
    answers = await asyncio.gather(*map(lab.ask, texts))
    assert [answer.ok for answer in answers] == [True, False, False, True]
    assert [server.process.alive for server in lab.view.servers.values()] == [True, True]


@pytest.mark.thorough
async def test_server_that_is_removed_during_its_restart_stays_removed(start_lab, monkeypatch):
    lab = await start_lab(servers=3, seed=1)
    await lab.do("wait settled\nadd 4 as learner\nwait settled\nkill 4")
    start = InProcessBackend.start

    async def start_slowly(*arguments):
        """Take simulated time, as the start of a real-time program does."""
        process = await start(*arguments)
        await asyncio.sleep(0.1)
        return process

    monkeypatch.setattr(InProcessBackend, "start", start_slowly)
    _, restart = await asyncio.gather(lab.do("remove 4"), lab.ask("restart 4"))
    assert restart.text == "S4 did not start: it has left the cluster"
    assert list(lab.view.servers) == [1, 2, 3]
    await lab.do("begin")


async def test_operation_ends_if_its_server_is_removed(start_lab):
    lab = await start_lab(servers=1, seed=1)
    await lab.do("wait settled\nadd 2 as learner\npause 2")
    read, _ = await asyncio.gather(lab.do("get x @2"), lab.do("remove 2"))
    assert read == "nothing was done: S2 has left the cluster"


async def test_begin_cancels_a_load_whose_next_operation_is_due(start_lab, monkeypatch):
    lab = await start_lab(servers=1, seed=1)
    await lab.do("wait settled\nrate 0.01\nload 1000/s")

    def catch_up_late(scheduler):
        """As on a busy host: the next timer is due when the command arrives."""
        scheduler.inner_loop.advance_to(scheduler.inner_loop.next_timer())

    with monkeypatch.context() as patch:
        patch.setattr(Scheduler, "catch_up", catch_up_late)
        await lab.do("begin")
    assert await lab.do("wait settled\nget x") == "there is no x"


async def test_failed_fork_keeps_the_automatic_rate(start_lab):
    lab = await start_lab(servers=1, seed=1)
    await lab.do("wait settled\nrate auto")
    await lab.refused("fork now plus 1ms kill 9")
    assert callable(lab.client._current.scheduler.speed)


async def test_only_the_first_and_the_last_of_many_begins_start_a_cluster():
    lab = await EmbeddedLab().start(LabOptions(servers=1, seed=1, in_process=True))
    try:
        answers = await asyncio.gather(*(lab.command("begin") for _ in range(4)))
    finally:
        await lab.close()
    assert [answer.ok for answer in answers] == [True, False, False, True]
