"""Server processes whose time is the lab's: the same trace as in-process servers."""

import asyncio
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from itertools import zip_longest

import pytest
from click.testing import CliRunner

from raft.deterministic.loop import DeterministicLoop
from raftviz import lesson, scenarios
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.diagnosis.checker import Checker
from raftviz.lab.backends import process
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lesson.rehearsal import rehearse
from raftviz.model.events import Program, Warned
from raftviz.model.text.json import event_json

BUSY = """
wait leader != 0
load 50/s
chaos on every 300ms seed {seed}
wait 2s
chaos off
load off
wait leader != 0
add 6
disk 2 full
put x 1
wait leader != 0
stop leader
wait 500ms
"""
"""Whatever may happen at the same moment, in an order that only chance and time may decide."""
HANGING = """
import os, runpy, sys, time
from raft.deterministic.lockstep import LockstepLoop

marker, flush = sys.argv.pop(1), LockstepLoop.flush

def flush_late(self):
    while os.path.exists(marker):
        time.sleep(0.05)
    flush(self)

LockstepLoop.flush = flush_late
runpy.run_module("raft", run_name="__main__")
"""
"""A server that does not end its turn while the file in its first argument exists."""
BUSY_LOOPS = 4
TOGETHER = 5
"""Seeds that are played at the same time on a busy machine."""
BACKENDS = (), ("--in-process",)


def story(seed, *options):
    """What a run tells, line by line."""
    script = ["run", "--comparable", "--seed", str(seed), *options, "-"]
    played = CliRunner().invoke(main, script, input=BUSY.format(seed=seed))
    assert "wait 500ms" in played.stderr, played.stderr
    return played.stdout.splitlines()


def first_difference(lines, other_lines):
    return next((pair for pair in zip_longest(lines, other_lines) if pair[0] != pair[1]), None)


@pytest.mark.thorough
def test_one_seed_gives_one_trace_on_processes_and_without():
    assert first_difference(story(1), story(1, "--in-process")) is None


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("options", "script"),
    [
        ("--break fixed-timeouts", "wait 400ms"),
        ("--heartbeat 33.3333ms", "wait 400ms"),
        ("--servers 4", "wait settled; remove 1; kill 3; disk 3 wipe; restart 3; wait 300ms"),
        ("--servers 1", "wait settled; put x 1; kill 1; disk 1 flip log; restart 1"),
    ],
)
def test_seldom_things_are_the_same_on_processes_and_without(options, script):
    command = ["run", "--comparable", "--seed", "1", "--servers", "3", *options.split(), "-"]
    there, here = (
        CliRunner().invoke(main, command + more, input=script.replace("; ", "\n"))
        for more in ([], ["--in-process"])
    )
    assert script.split("; ")[-1] in here.stderr
    assert first_difference(there.stdout.splitlines(), here.stdout.splitlines()) is None


def events_of(script, *options):
    command = ["run", "--comparable", "--seed", "1", "--servers", "3", *options, "-"]
    played = CliRunner().invoke(main, command, input=script.replace("; ", "\n"))
    assert f"line {script.count('; ') + 1} " in played.stderr, played.stderr
    return played.stdout.splitlines()


SLOW_DISKS = {
    "a snapshot": "disk followers slow 20ms; load 50/s; wait 400ms",
    "a new segment": "disk followers slow 20ms; load 100/s size 4000; wait 200ms",
    "a failed sync": "disk leader slow 20ms; disk leader failsync; load 50/s; wait 200ms",
}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("case", SLOW_DISKS)
def test_a_slow_disk_acts_alike_on_processes_and_without(case):
    there, here = (
        events_of(f"wait settled; {SLOW_DISKS[case]}", "--snapshot-entries", "5", *backend)
        for backend in BACKENDS
    )
    assert first_difference(there, here) is None


NEW_SEGMENTS = "load 100/s size 4000; wait 200ms; load off"
LEFT_UNSYNCED = {
    "names": "break names-not-synced in 2; put a 1; kill 2",
    "writes": f"break fsync-skipped in 2; {NEW_SEGMENTS}; kill 2",
    "writes before a mend": f"break fsync-skipped in 2; {NEW_SEGMENTS}; kill 2; mend",
    "a failed sync": f"break fsync-error-ignored in 2; disk 2 failsync; {NEW_SEGMENTS}; kill 2",
    "names before a flip": "break names-not-synced in 2; put a 1; kill 2; disk 2 flip vote",
    "names before a wipe": "break names-not-synced in 2; put a 1; kill 2; disk 2 wipe",
}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("case", LEFT_UNSYNCED)
def test_a_power_cut_loses_what_an_earlier_process_left_unsynced(case):
    script = f"wait settled; {LEFT_UNSYNCED[case]}; restart 2; power 2; restart 2; wait 50ms"
    there, here = (events_of(script, *backend) for backend in BACKENDS)
    assert first_difference(there, here) is None


async def test_results_of_outside_work_return_in_request_order():
    """Else servers would start in the order in which the system happens to make processes."""
    scheduler, second_done, back = Scheduler(DeterministicLoop(), paced=False), asyncio.Event(), []

    async def second():
        second_done.set()

    async def ask(name, work):
        await scheduler.call_outer(work)
        back.append(name)

    async def ask_both():
        await asyncio.gather(ask("first", second_done.wait()), ask("second", second()))

    await scheduler.call(ask_both())
    scheduler.close()
    scheduler.inner_loop.close()
    assert back == ["first", "second"]


@contextmanager
def busy_machine():
    """Let others have most of the machine's time for a while."""
    for_ever = "import os\nowner = os.getppid()\nwhile os.getppid() == owner: pass"
    loops = [subprocess.Popen([sys.executable, "-c", for_ever]) for _ in range(BUSY_LOOPS)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def story_aside(seed, *options):
    """The same from a process of its own, so that several can be told at once."""
    command = [sys.executable, "-m", "raftviz", "run", "--comparable", "--seed", str(seed)]
    script = BUSY.format(seed=seed)
    played = subprocess.run([*command, *options, "-"], input=script, capture_output=True, text=True)
    assert "wait 500ms" in played.stderr, played.stderr
    return played.stdout.splitlines()


@pytest.mark.slow
@pytest.mark.parametrize("first", range(1, 201, TOGETHER))
def test_a_busy_host_changes_nothing_of_the_trace(first):
    runs = [(seed, *how) for seed in range(first, first + TOGETHER) for how in BACKENDS]
    quiet = {run: story(*run) for run in runs}
    with busy_machine(), ThreadPoolExecutor(len(runs)) as threads:
        busy = dict(zip(runs, threads.map(lambda run: story_aside(*run), runs), strict=True))
    for run in runs:
        assert first_difference(quiet[run], quiet[run[:1]]) is None, run
        assert first_difference(quiet[run], busy[run]) is None, run


@pytest.mark.thorough
@pytest.mark.processes
async def test_a_server_that_hangs_is_reported_and_time_advances(start_lab, tmp_path):
    script, marker = tmp_path / "hanging.py", tmp_path / "hang"
    script.write_text(HANGING)
    command = shlex.join([sys.executable, str(script), str(marker), "serve"])
    lab = await start_lab(seed=1, servers=3, programs=Trusted((Program(2, command),)))
    assert await lab.leader() != 2
    marker.touch()
    await lab.until(
        lambda view: any("has not finished its turn" in w.text for w in lab.events_of(Warned))
    )
    assert await lab.do("put x 1") == "x = 1 is stored"
    marker.unlink()
    await lab.until(lambda view: view.servers[2].machine.kv == {b"x": b"1"})
    assert process.HANG_SECONDS < 30
    assert max(event.monotonic_time for event in lab.events) <= lab.client.now()


@pytest.mark.slow
@pytest.mark.parametrize("name", scenarios.names())
def test_a_scenario_gives_one_trace_on_processes_and_without(name):
    script = ["run", "--comparable", "--seed", "1", name]
    there, here = (CliRunner().invoke(main, script + more) for more in ([], ["--in-process"]))
    assert there.exit_code == 0, there.stderr
    assert first_difference(there.stdout.splitlines(), here.stdout.splitlines()) is None


@pytest.mark.slow
@pytest.mark.parametrize("name", lesson.names())
def test_a_lesson_gives_one_trace_on_processes_and_without(name, monkeypatch):
    def told(**how):
        lines = []

        def apply(judge, event, view):
            lines.append(event_json(replace(event, sequence=0), comparable=True))
            return judged(judge, event, view)

        monkeypatch.setattr(Checker, "apply", apply)  # it sees each event once
        assert rehearse(intact, lambda step, problem: None, **how)
        return lines

    judged, read = Checker.apply, lesson.load(name)
    intact = replace(read, steps=tuple(replace(step, rule="") for step in read.steps))
    assert first_difference(told(in_process=False), told()) is None
