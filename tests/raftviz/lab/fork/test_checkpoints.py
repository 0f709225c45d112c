"""A fork from a checkpoint equals a fork that replays the run from its start."""

import asyncio
import os
import random
import signal
from contextlib import asynccontextmanager, closing
from dataclasses import replace
from functools import partial
from types import SimpleNamespace
from unittest.mock import Mock

import psutil
import pytest

from raft.system.children import FORK_IS_SAFE
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.export.from_lab import clusters_of
from raftviz.lab import replayer
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.backends.zygote import start_zygote
from raftviz.lab.fork import checkpoints
from raftviz.lab.launch import embedded
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.launch.processes import ProcessEnvironments
from raftviz.recording import chapters
from raftviz.recording.chapters import Recorder, open_recording, recorded_events
from raftviz.tui.actions.undo import _last_change
from tests.raftviz.lab.fork.test_begin import cluster_events
from tests.support.systems import needs_zygote

SCRIPT = "timeout 1\nwait 100ms\nput x 1\nwait 400ms\nkill 3\nwait 1s\nput y 2\nwait 50ms\nfreeze"


@pytest.fixture(autouse=True)
def _near(monkeypatch):
    monkeypatch.setattr(replayer, "MARK_EVENTS", 40)
    monkeypatch.setattr(checkpoints, "DISTANCE", 2)
    monkeypatch.setattr(checkpoints, "DUTY_CYCLE", 1.0)


@pytest.fixture
def on_processes(monkeypatch):
    """Run the servers of ``after`` as processes. Yield their parent."""
    directory = RunDirectory()
    with closing(start_zygote()) as zygote:
        environments = ProcessEnvironments(directory, zygote)
        monkeypatch.setattr(embedded, "EmbeddedLab", partial(EmbeddedLab, environments.create))
        yield psutil.Process(zygote.pid)
    directory.remove()


@asynccontextmanager
async def after(*scripts, servers=3, seed=5, **options):
    """Yield a lab that has run these scripts, and its checkpoints."""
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
    await lab._switchover.checkpoints.caught_up.wait()
    return [checkpoint.lab for checkpoint in lab._switchover.checkpoints._all]


@pytest.mark.thorough
async def test_in_process_checkpoints_reach_far_back():
    async with after("wait 10s\nfreeze", in_process=True) as (lab, states):
        assert len(states) == checkpoints.MAX_IN_PROCESS
        oldest = states[-1].handle.stream.now
        assert oldest < 0.3 * 10
        assert (await lab.command(f"fork {oldest + 0.1:.3f}s")).ok
        assert lab._current is states[-1]


@pytest.mark.thorough
async def test_a_fork_takes_the_nearest_checkpoint_and_records_the_whole_run():
    async with after(SCRIPT) as (lab, states):
        assert (await lab.command("fork now")).ok
        assert lab._current is states[0]
        before, again = await clusters_of(lab)
        assert cluster_events(before) == cluster_events(again)
        assert [event.sequence for event in before + again] == [*range(1, again[-1].sequence + 1)]
        nearest, _ = await kept(lab)
        assert nearest is states[1], "the other one moves up, and a new one comes behind it"


@pytest.fixture
def short_history(monkeypatch):
    """Limit a lab's history to a few chapters."""
    monkeypatch.setattr(chapters, "CHAPTER_EVENTS", 20)
    monkeypatch.setattr(chapters, "CHAPTER_SHARE", 0)
    monkeypatch.setattr(Recorder.__init__, "__defaults__", (None, 8000, ()))


def recorded_numbers(lab):
    recorder = lab.handle.stream.recorder
    if recorder is None:
        return []
    recorder.chapter(0)  # flushes the newest events
    return [event.sequence for event in recorded_events(recorder.chapters)]


async def test_the_history_is_in_memory_only_once():
    async with after(SCRIPT) as (lab, states):
        assert len(states) == checkpoints.MAX_WITH_PROCESSES
        kept_events = sum(len(recorded_numbers(each)) for each in (lab._current, *states))
        assert kept_events == lab._current.handle.stream.sequence


@pytest.mark.usefixtures("short_history")
@pytest.mark.parametrize("distance", [1, 6], ids=["within the history", "before it"])
async def test_a_short_history_has_no_gap_after_a_fork(distance, monkeypatch):
    monkeypatch.setattr(checkpoints, "DISTANCE", distance)
    async with after("wait 3s\nfreeze") as (lab, states):
        assert (await lab.command("fork now")).ok
        assert lab._current is states[0]
        numbers = recorded_numbers(lab._current)
        assert numbers == [*range(numbers[0], lab._current.handle.stream.sequence + 1)]


@pytest.mark.usefixtures("short_history")
async def test_a_file_gets_all_of_a_fork_although_the_history_is_short(tmp_path):
    async with after(SCRIPT, record=Trusted(tmp_path / "run")) as (lab, states):
        assert states == []
        assert (await lab.command("fork now")).ok
        last = lab._current.handle.stream.sequence
    recorded = recorded_events(open_recording(tmp_path / "run"))
    assert [event.sequence for event in recorded] == [*range(1, last + 1)]


async def test_a_borrowed_history_keeps_its_numbers_around_warnings_of_the_lab():
    async with after("wait 500ms\nfreeze") as (lab, _):
        lab._current.laboratory.warn("a replay does not repeat this")
        await give(lab, ("thaw", *LECTURE))
        await check_two_undos(lab)
        assert recorded_numbers(lab._current) == [
            *range(1, lab._current.handle.stream.sequence + 1)
        ]


@pytest.mark.thorough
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
async def test_a_checkpoint_that_is_not_a_prefix_of_the_fork_is_not_taken(fork, is_kept):
    async with after(SCRIPT) as (lab, states):
        assert (await lab.command(fork)).ok
        assert (lab._current in states) == is_kept


LECTURE = "wait 2s", "kill 1", "wait 1s", "restart 1", "wait 1s", "kill 2", "wait 2s\nfreeze"


async def give(lab, commands):
    """Give commands at a crawl, so that only waits move time, and let the checkpoints follow."""
    await lab.command("rate 0.001")
    for command in commands:
        await lab.command(f"{command}\n" if command.startswith("wait") else command)
        await kept(lab)


async def undo(lab):
    """Undo the last change. Return its text, and the number of events that the fork replayed."""
    ready = {
        checkpoint.lab: checkpoint.lab.laboratory._events.count
        for checkpoint in lab._switchover.checkpoints._all
    }
    change = await _last_change(lab, lab._current.handle.stream.sequence)
    assert (await lab.command(f"fork event {change.begun.sequence - 1}")).ok
    return change.text, lab._current.laboratory._events.count - ready.get(lab._current, 0)


async def check_two_undos(lab):
    """Undo the last two changes of a lecture. Each fork is quick, and a prefix of the original."""
    assert len(await kept(lab)) == checkpoints.MAX_TOTAL_WITH_PROCESSES
    for expected in ("kill 2", "restart 1"):
        text, replayed = await undo(lab)
        assert text == expected
        assert replayed < replayer.MARK_EVENTS
    clusters = await clusters_of(lab)
    numbers = [event.sequence for cluster in clusters for event in cluster]
    assert numbers == [*range(1, len(numbers) + 1)]
    original, *forks = map(cluster_events, clusters)
    for fork in forks:
        assert fork == original[: len(fork)]


@pytest.mark.thorough
@pytest.mark.parametrize(
    "commands",
    [
        (*LECTURE, "kill 2", "kill 2", "status"),  # these change nothing
        ("wait 2s", "kill 1", "wait 1s\nfreeze", "restart 1", "kill 2", "thaw", "wait 1s"),
        (*LECTURE[:-2], "wait 10ms\nkill 2\nwait 2s\nfreeze"),
    ],
)
async def test_undo_of_the_last_two_changes_replays_next_to_nothing(commands):
    async with after() as (lab, _):
        await give(lab, commands)
        await check_two_undos(lab)


@pytest.mark.parametrize(
    ("changes", "forked_at", "urgent_times"),
    [
        ([20, 40], 0, [40, 20]),
        ([20, 40, 99], 0, [99, 40, 97]),
        ([40], 99, [40, 97]),
        ([10, 15], 0, [15]),
    ],
    ids=["well after a change", "just after a change", "just after a fork", "after a long pause"],
)
def test_checkpoints_hurry_to_where_the_next_undo_is_likely(changes, forked_at, urgent_times):
    run = SimpleNamespace(progress_marks=range(100), undo_points=changes)
    assignments, _ = checkpoints._assign([], run, LabOptions(), forked_at)
    assert [wanted.time for wanted in assignments if wanted.is_urgent] == urgent_times


@pytest.mark.thorough
@needs_zygote
async def test_parked_checkpoints_leave_no_process_behind(on_processes):
    async with after() as (lab, _):
        await give(lab, LECTURE)
        _, replayed = await undo(lab)
        assert replayed < replayer.MARK_EVENTS
    assert on_processes.children() == []


@pytest.mark.thorough
async def test_a_checkpoint_is_replaced_after_a_fork_from_it_has_failed():
    async with after(SCRIPT) as (lab, states):
        assert not (await lab.command("fork now plus 1.58s kill 3")).ok
        assert states[0] not in await kept(lab)
        assert len(await kept(lab)) == len(states)


@pytest.mark.thorough
async def test_the_file_of_a_run_with_an_undo_has_the_events_that_the_lab_recalls(tmp_path):
    async with after(record=Trusted(tmp_path / "run")) as (lab, _):
        await give(lab, LECTURE)
        await undo(lab)
        before, again = await clusters_of(lab)
    assert list(recorded_events(open_recording(tmp_path / "run"))) == before + again


@pytest.mark.thorough
async def test_a_fork_does_not_hurry_the_checkpoints_of_the_next_cluster(monkeypatch):
    async with after(SCRIPT) as (lab, _):
        assert (await lab.command(f"fork event {lab._current.handle.stream.sequence - 1}")).ok
        assert (await lab.command("begin")).ok
        assign = Mock(wraps=checkpoints._assign)
        monkeypatch.setattr(checkpoints, "_assign", assign)
        assert (await lab.command(f"thaw\n{SCRIPT}")).ok
        await kept(lab)
        *_, forked_at = assign.call_args.args
        assert forked_at == 0


@pytest.mark.thorough
async def test_checkpoints_end_when_another_cluster_begins():
    async with after(SCRIPT) as (lab, states):
        await lab.command("begin")
        assert await kept(lab) == []
        assert [state.main.finished.done() for state in states] == [True, True]


@pytest.mark.thorough
@needs_zygote
async def test_a_checkpoint_whose_server_was_killed_is_not_taken_and_none_is_left(on_processes):
    async with after(SCRIPT) as (lab, states):
        stream, dead = states[0].handle.stream, asyncio.Event()
        stream.listener = lambda event: dead.set()
        os.kill(stream.view.servers[1].process.pid, signal.SIGKILL)
        await dead.wait()
        assert (await lab.command("fork now")).ok
        assert lab._current is states[1]
    assert on_processes.children() == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 201))
async def test_a_fork_of_chaos_continues_like_the_original_for_ten_seconds(
    seed, monkeypatch, request
):
    monkeypatch.setattr(checkpoints, "DISTANCE", 20)
    if seed % 5 == 0 and FORK_IS_SAFE:
        request.getfixturevalue("on_processes")
    chaos = f"chaos on every 300ms seed {seed}\nload 20/s\nwait 3s\nfreeze"
    async with after(chaos, servers=5, seed=seed) as (lab, states):
        assert len(states) > 0
        monkeypatch.setattr(checkpoints, "DISTANCE", 10**9)  # they stay where they are
        (events,) = await clusters_of(lab)
        moment = random.Random(seed).choice(
            [event for event in events if 0 < event.virtual_time < 3]
        )
        await lab.command("thaw\nwait 10100ms\nfreeze")
        assert (await lab.command(f"fork event {moment.sequence}")).ok
        await lab.command("thaw\nwait 10s\nfreeze")
        before, again = map(cluster_events, await clusters_of(lab))
        assert again[-1]["time"] > moment.virtual_time + 9.5
        assert (
            next((two for two in zip(before, again, strict=False) if two[0] != two[1]), None)
            is None
        )


@pytest.mark.thorough
async def test_the_duration_of_a_freeze_does_not_change_the_events():
    async def trace(*scripts):
        async with after(servers=3) as (lab, _):
            for script in scripts:
                await lab.command(f"thaw\n{script}\nfreeze")
                scheduler = lab._current.scheduler
                scheduler.clock = replace(
                    scheduler.clock, monotonic=scheduler.clock.monotonic - 5
                )  # 5 s ago
            return cluster_events((await clusters_of(lab))[0])

    busy = "chaos on every 100ms seed 3\nload 20/s"
    whole = await trace(f"{busy}\nwait 1s")
    assert await trace(f"{busy}\nwait 123ms", "wait 377ms", "wait 500ms") == whole


@pytest.mark.thorough
@pytest.mark.parametrize("count", [0, 2])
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
    scripts, moment, count, monkeypatch
):
    monkeypatch.setattr(checkpoints, "MAX_WITH_PROCESSES", count)
    async with after(*scripts) as (lab, _):
        assert f"forked at 00:0{moment:.3f};" in (await lab.command(f"fork {moment}s")).text
        before, again = map(cluster_events, await clusters_of(lab))
        assert again == [event for event in before if event["time"] <= moment]


@pytest.mark.thorough
async def test_warnings_of_the_lab_do_not_count_as_events_of_the_run():
    async with after() as (lab, _):
        for _ in range(20):
            lab._current.handle.slow_down()
        await lab.command(f"thaw\n{SCRIPT}")
        assert len(await kept(lab)) == 2


async def test_a_fork_can_begin_between_two_lines_of_a_script():
    async with after("freeze\nkill 1\nrestart 1\nkill 1\nkill 2") as (lab, _):
        (events,) = await clusters_of(lab)
        restarted = next(
            event for event in events if getattr(event.what, "answer", "") == "S1 restarted"
        )
        assert (await lab.command(f"fork event {restarted.sequence}")).ok
        assert all(
            server.process.alive for server in lab._current.handle.stream.view.servers.values()
        )


@pytest.mark.thorough
async def test_events_of_the_old_lab_during_a_fork_keep_their_numbers():
    async with after(SCRIPT) as (lab, _):
        present = lab._current.laboratory
        lab._switchover.on_progress = lambda share: present.warn("a last word")
        assert (await lab.command("fork now with pre-vote")).ok
        before, again = await clusters_of(lab)
        assert before[-1].what.text == "a last word"
        assert again[0].sequence == before[-1].sequence + 1
