"""The CPU time of the explorer's start and of its idle screen, against another checkout.

Run it with `python -m tests.bench.explorer CHECKOUT`. Both explorers run at the same time, with the
default settings at 80×24, so that the host's load affects both alike.
"""

from __future__ import annotations

import argparse
import tempfile
import time
from contextlib import ExitStack, closing
from pathlib import Path
from statistics import median

import psutil

from tests.bench.idle import seconds_used
from tests.bench.machine import describe
from tests.bench.terminal import Explorer

HERE = Path(__file__).parents[2]
ROUNDS = 5
ELECTION_SECONDS = 10.0
"""The real seconds after which the first election has been shown to its end."""
IDLE_SECONDS = 10.0


def watch(explorers: list[Explorer], seconds: float) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for explorer in explorers:
            explorer.read(0.01)


def screen_seconds(explorer: Explorer) -> float:
    return seconds_used([psutil.Process(explorer.process.pid)])


def start_seconds(explorers: list[Explorer]) -> list[float]:
    """Return the CPU time of all processes of each explorer, until it shows its servers."""
    used: dict[Explorer, float] = {}
    while len(used) < len(explorers):
        watch(explorers, 0.01)
        for explorer in explorers:
            assert explorer.process.poll() is None, explorer.shown
            if explorer not in used and explorer.shows("5 of 5 up"):
                used[explorer] = sum(map(seconds_used, explorer.processes().values()))
    return [used[explorer] for explorer in explorers]


def measure(other: Path) -> dict[str, float]:
    """Return the ratios of one round: this checkout's CPU time to the other's."""
    with tempfile.TemporaryDirectory() as home, ExitStack() as running:
        explorers = []
        for checkout in (HERE, other):
            variables = {"PYTHONPATH": str(checkout), "XDG_CONFIG_HOME": home}
            explorer = Explorer("--seed", "1", size=(80, 24), **variables)
            explorers.append(running.enter_context(closing(explorer)))
        own_start, other_start = start_seconds(explorers)
        watch(explorers, ELECTION_SECONDS)
        before = {explorer: screen_seconds(explorer) for explorer in explorers}
        watch(explorers, IDLE_SECONDS)
        own_idle, other_idle = (
            screen_seconds(explorer) - before[explorer] for explorer in explorers
        )
    return {"start": own_start / other_start, "idle screen": own_idle / other_idle}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    other = parser.parse_args().checkout.resolve()
    rounds = [measure(other) for _ in range(ROUNDS)]
    print(describe())
    for name in rounds[0]:
        ratios = [ratios[name] for ratios in rounds]
        print(f"{name:12} {median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


if __name__ == "__main__":
    main()
