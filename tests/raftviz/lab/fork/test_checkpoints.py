"""A fork begins from a state that was kept, and is the same as one from the very beginning."""

import asyncio
import os
import random
import signal
from contextlib import asynccontextmanager, closing
from dataclasses import replace

import psutil
import pytest

from raft.deterministic.loop import DeterministicLoop
from raftviz.api.options import LabOptions
from raftviz.export.from_lab import clusters_of
from raftviz.lab import laboratory
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.backends.spawner import ProcessBackend
from raftviz.lab.backends.zygote import Zygote
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lab.fork import checkpoints
from raftviz.lab.fork.instance import LabEnvironment
from raftviz.lab.launch import embedded
from tests.raftviz.lab.fork.test_begin import without_aside

STORY = "timeout 1\nwait 100ms\nput x 1\nwait 400ms\nkill 3\nwait 1s\nput y 2\nwait 50ms\nfreeze"


@pytest.fixture(autouse=True)
def _near(monkeypatch):
    monkeypatch.setattr(laboratory, "MILESTONE_EVENTS", 40)
    monkeypatch.setattr(checkpoints, "DISTANCE", 2)
    monkeypatch.setattr(checkpoints, "SHARE", 1.0)


@pytest.fixture
def on_processes(monkeypatch):
    """Give the servers of a laboratory in this process a process each."""

    def place(options):
        scheduler = Scheduler(DeterministicLoop(options.seed))
        return LabEnvironment(
            scheduler,
            ProcessBackend(options, run.with_new_data(), scheduler, forks),
            scheduler.inner_loop.close,
        )

    run = RunDirectory()
    monkeypatch.setattr(embedded, "_place", place)
    monkeypatch.setattr(embedded, "SECRET", run.secret)
    with closing(Zygote.start()) as forks:
        yield psutil.Process(forks.pid)
    run.remove()


@asynccontextmanager
async def after(*scripts, servers=3, seed=5, **options):
    """Yield a laboratory that has been through these, and the states that it has kept."""
    lab = await embedded.EmbeddedLab().start(
        LabOptions(servers=servers, seed=seed, rate=0.0, **options)
    )
    try:
        for script in scripts:
            assert (await lab.command(f"thaw\n{script}")).ok
        yield lab, await kept(lab)
    finally:
        await lab.close()


async def kept(lab):
    await lab._switchover.checkpoints.rested.wait()
    return [one.generation for one in lab._switchover.checkpoints._all]


async def test_in_one_process_states_reach_far_back():
    async with after("wait 10s\nfreeze", in_process=True) as (lab, states):
        assert len(states) == checkpoints.MAX_IN_PROCESS
        oldest = states[-1].handle.stream.now
        assert oldest < 0.3 * 10
        assert (await lab.command(f"fork {oldest + 0.1:.3f}s")).ok
        assert lab._current is states[-1]


async def test_a_fork_takes_the_nearest_state_and_tells_the_whole_story():
    async with after(STORY) as (lab, states):
        assert (await lab.command("fork now")).ok
        assert lab._current is states[0]
        before, again = await clusters_of(lab)
        assert without_aside(before) == without_aside(again)
        assert [one.sequence for one in before + again] == [*range(1, again[-1].sequence + 1)]
        nearest, _ = await kept(lab)
        assert nearest is states[1], "the other one moves up, and a new one comes behind it"


@pytest.mark.parametrize(
    ("fork", "is_kept"),
    [
        ("fork 50ms", False),
        ("fork event 30", False),
        ("fork now with pre-vote", False),
        ("fork now without put x 1", False),
        ("fork now plus 50ms kill 2", False),
        ("fork now plus 1.58s kill 2", True),
    ],
)
async def test_no_state_is_taken_that_has_gone_too_far_or_another_way(fork, is_kept):
    async with after(STORY) as (lab, states):
        assert (await lab.command(fork)).ok
        assert (lab._current in states) == is_kept


async def test_they_end_when_another_cluster_begins():
    async with after(STORY) as (lab, states):
        await lab.command("begin")
        assert await kept(lab) == []
        assert [state.life.over.done() for state in states] == [True, True]


async def test_one_whose_server_was_killed_is_not_taken_and_none_is_left(on_processes):
    async with after(STORY) as (lab, states):
        stream, dead = states[0].handle.stream, asyncio.Event()
        stream.listener = lambda event: dead.set()
        os.kill(stream.view.servers[1].pid, signal.SIGKILL)
        await dead.wait()
        assert (await lab.command("fork now")).ok
        assert lab._current is states[1]
    assert on_processes.children() == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 201))
async def test_a_fork_of_chaos_goes_on_as_the_original_did_for_ten_seconds(
    seed, monkeypatch, request
):
    monkeypatch.setattr(checkpoints, "DISTANCE", 20)
    if seed % 5 == 0:
        request.getfixturevalue("on_processes")
    chaos = f"chaos on every 300ms seed {seed}\nload 20/s\nwait 3s\nfreeze"
    async with after(chaos, servers=5, seed=seed) as (lab, states):
        assert len(states) > 0
        monkeypatch.setattr(checkpoints, "MAX_STANDBYS", 0)  # they stay where they are
        (events,) = await clusters_of(lab)
        moment = random.Random(seed).choice([one for one in events if 0 < one.virtual_time < 3])
        await lab.command("thaw\nwait 10100ms\nfreeze")
        assert (await lab.command(f"fork event {moment.sequence}")).ok
        await lab.command("thaw\nwait 10s\nfreeze")
        before, again = map(without_aside, await clusters_of(lab))
        assert again[-1]["time"] > moment.virtual_time + 9.5
        assert (
            next((two for two in zip(before, again, strict=False) if two[0] != two[1]), None)
            is None
        )


async def test_how_long_one_looks_at_a_frozen_cluster_changes_nothing_of_its_story():
    async def story(*scripts):
        async with after(servers=3) as (lab, _):
            for script in scripts:
                await lab.command(f"thaw\n{script}\nfreeze")
                scheduler = lab._current.place.scheduler
                scheduler.clock = replace(
                    scheduler.clock, monotonic=scheduler.clock.monotonic - 5
                )  # 5 s ago
            return without_aside((await clusters_of(lab))[0])

    busy = "chaos on every 100ms seed 3\nload 20/s"
    whole = await story(f"{busy}\nwait 1s")
    assert await story(f"{busy}\nwait 123ms", "wait 377ms", "wait 500ms") == whole


@pytest.mark.parametrize("standbys", [0, 2])
@pytest.mark.parametrize(
    ("scripts", "moment"),
    [
        (["wait 500ms\nkill 1\nkill 2\nfreeze", "wait 500ms\nfreeze"], 1.0),
        (["freeze\nkill 1\nthaw\nwait 1s\nfreeze\nthaw\nwait 1s\nfreeze"], 1.5),
        (["wait 500ms\nfreeze\nadvance 100ms"], 0.6),
        (["wait 500ms\nfreeze\nstop leader\nthaw\nwait 1s\nfreeze"], 1.5),
    ],
)
async def test_a_fork_finds_its_moment_among_scripts_that_freeze(
    scripts, moment, standbys, monkeypatch
):
    monkeypatch.setattr(checkpoints, "MAX_STANDBYS", standbys)
    async with after(*scripts) as (lab, _):
        assert f"as it was at 00:0{moment:.3f};" in (await lab.command(f"fork {moment}s")).text
        before, again = map(without_aside, await clusters_of(lab))
        assert again == [event for event in before if event["time"] <= moment]


async def test_a_warning_of_the_laboratory_is_no_part_of_the_story():
    async with after() as (lab, _):
        for _ in range(20):
            lab._current.handle.late()
        await lab.command(f"thaw\n{STORY}")
        assert len(await kept(lab)) == 2


async def test_a_fork_can_begin_between_two_lines_of_a_script():
    async with after("freeze\nkill 1\nrestart 1\nkill 1\nkill 2") as (lab, _):
        (events,) = await clusters_of(lab)
        restarted = next(one for one in events if getattr(one.what, "answer", "") == "S1 restarted")
        assert (await lab.command(f"fork event {restarted.sequence}")).ok
        assert all(server.alive for server in lab._current.handle.stream.view.servers.values())


async def test_what_the_present_still_tells_during_a_fork_keeps_its_numbers():
    async with after(STORY) as (lab, _):
        present = lab._current.laboratory
        lab._switchover.forked = lambda share: present.warn("a last word")
        assert (await lab.command("fork now with pre-vote")).ok
        before, again = await clusters_of(lab)
        assert before[-1].what.text == "a last word"
        assert again[0].sequence == before[-1].sequence + 1
