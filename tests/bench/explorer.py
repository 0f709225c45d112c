"""The explorer's start and idle cost against another checkout, and its memory; all processes.

Run it with `python -m tests.bench.explorer CHECKOUT`. Both explorers run at the same time, with the
default settings at 80×24, so that the host's load affects both alike. Both have cached bytecode,
as an installed package has. Memory is the highest proportional set size in 100 s of `load 100/s`,
with two changes, each of which gets a checkpoint cluster, and an undo. Linux only.
"""

from __future__ import annotations

import argparse
import os
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from statistics import median
from typing import NamedTuple

from tests.bench.idle import seconds_used
from tests.bench.machine import describe
from tests.bench.undo import megabytes
from tests.support.terminal import Explorer

HERE = Path(__file__).parents[2]
FREE_PLAY = "--seed", "1"
SIZE = 80, 24
STARTS = 15
IDLE_ROUNDS = 5
ELECTION_SECONDS = 10.0
"""The real seconds after which the first election has been shown to its end."""
IDLE_SECONDS = 10.0
SAMPLE_SECONDS = 0.25
LOADED_LECTURE = {"load 100/s": 45, "isolate 1": 30, "heal": 15, "undo": 10}
"""The commands, each with the real seconds that follow it."""


def watch(explorers: list[Explorer], seconds: float) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for explorer in explorers:
            explorer.read(0.01)


def cpu_seconds(explorer: Explorer) -> float:
    return sum(map(seconds_used, explorer.processes().values()))


class Start(NamedTuple):
    """The CPU time of an explorer until it shows its servers, or the ratio of two such times."""

    screen: float
    all_processes: float


def start_seconds(explorers: list[Explorer]) -> list[Start]:
    used: dict[Explorer, Start] = {}
    while len(used) < len(explorers):
        watch(explorers, 0.01)
        for explorer in explorers:
            assert explorer.process.poll() is None, explorer.shown
            if explorer not in used and explorer.shows("5 of 5 up"):
                screen = seconds_used(explorer.processes()["screen"])
                used[explorer] = Start(screen, cpu_seconds(explorer))
    return [used[explorer] for explorer in explorers]


def new_explorer(
    checkout: Path, scratch: str, arguments: Sequence[str] = FREE_PLAY, size: tuple[int, int] = SIZE
) -> Explorer:
    """Start a checkout's explorer, with settings and bytecode in ``scratch``, and no progress."""
    variables = {
        "PYTHONPATH": str(checkout),
        "PYTHONDONTWRITEBYTECODE": "",
        "PYTHONPYCACHEPREFIX": scratch,
        "XDG_CONFIG_HOME": scratch,
        "XDG_DATA_HOME": tempfile.mkdtemp(dir=scratch),
    }
    return Explorer(*arguments, size=size, **variables)


@contextmanager
def both_explorers(
    other: Path, scratch: str, arguments: Sequence[str] = FREE_PLAY, size: tuple[int, int] = SIZE
) -> Iterator[list[Explorer]]:
    """Run both explorers on one core, because the cores of a virtual machine differ in speed."""
    core = max(os.sched_getaffinity(0))
    with ExitStack() as running:
        explorers = []
        for checkout in (HERE, other):
            explorer = new_explorer(checkout, scratch, arguments, size)
            running.enter_context(closing(explorer))
            os.sched_setaffinity(explorer.process.pid, {core})
            explorers.append(explorer)
        yield explorers


def start_ratio(other: Path, scratch: str) -> Start:
    """Return the CPU time of this checkout's start, as a share of the other's."""
    with both_explorers(other, scratch) as explorers:
        own, theirs = start_seconds(explorers)
    return Start(own.screen / theirs.screen, own.all_processes / theirs.all_processes)


def idle_ratio(other: Path, scratch: str) -> float:
    """Return the CPU time of this checkout's idle explorer, as a share of the other's."""
    with both_explorers(other, scratch) as explorers:
        start_seconds(explorers)
        watch(explorers, ELECTION_SECONDS)
        before = {explorer: cpu_seconds(explorer) for explorer in explorers}
        watch(explorers, IDLE_SECONDS)
        own_idle, other_idle = (cpu_seconds(explorer) - before[explorer] for explorer in explorers)
    return own_idle / other_idle


def peak_megabytes(scratch: str) -> float:
    """Return the most memory that this checkout's explorer takes, with no other to share pages."""
    samples = []
    with closing(new_explorer(HERE, scratch)) as explorer:
        explorer.idle(ELECTION_SECONDS)
        for command, seconds in LOADED_LECTURE.items():
            explorer.press(f":{command}\r")
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                explorer.idle(SAMPLE_SECONDS)
                samples.append(megabytes(explorer.process.pid))
    return max(samples)


def report(name: str, ratios: list[float]) -> None:
    print(f"{name:12} {median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    other = parser.parse_args().checkout.resolve()
    print(describe())
    with tempfile.TemporaryDirectory() as scratch:
        start_ratio(other, scratch)  # this start compiles the bytecode
        starts = [start_ratio(other, scratch) for _ in range(STARTS)]
        report("start", [start.all_processes for start in starts])
        report("its screen", [start.screen for start in starts])
        report("idle", [idle_ratio(other, scratch) for _ in range(IDLE_ROUNDS)])
        print(f"{'memory':12} {peak_megabytes(scratch):.0f} MB")


if __name__ == "__main__":
    main()
