"""Writes per second, as a ratio to those of an earlier commit.

    python -m tests.bench.writes COMMIT [--window 100] [--seconds 50]

Each side has three servers and a client, as in ``throughput``. The sides write in short alternating
turns, so that whatever else the machine does hits both. Processes of the same code differ in speed,
so each round starts new ones. The standard error is that of the mean of the rounds.
"""

from __future__ import annotations

import argparse
import os
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.bench.cluster import running
from tests.bench.machine import describe
from tests.bench.throughput import drive, run_on_fastest_loop, writes
from tests.compatibility.releases import extract_library, is_available
from tests.support.paths import ROOT

TURN_SECONDS = 0.04
TURNS = 30
WARM_UP_TURNS = 3
MIN_ROUNDS = 2
VALUE_BYTES = 64


async def write_on_request(window: int) -> None:
    """Write for one turn per line of input, and print the rate."""
    with running(directory=ROOT) as cluster:
        async with cluster.client() as raft:
            write = writes(raft, VALUE_BYTES)
            for _ in sys.stdin:
                began = time.perf_counter()
                done = await drive(write, window, TURN_SECONDS)
                print(len(done) / (time.perf_counter() - began), flush=True)


def start_side(library: Path) -> subprocess.Popen[str]:
    """Start a client and its servers. They import ``raft`` from their working directory."""
    return subprocess.Popen(
        [sys.executable, "-m", "tests.bench.writes", "--side", *sys.argv[1:]],
        cwd=library,
        env=os.environ | {"PYTHONPATH": str(ROOT), "PYTHONDONTWRITEBYTECODE": ""},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )


def measure_round(libraries: list[Path]) -> dict[Path, float]:
    """Return the writes per second with each library."""
    rates: dict[Path, list[float]] = {library: [] for library in libraries}
    with ExitStack() as stack:
        sides = {library: stack.enter_context(start_side(library)) for library in libraries}
        for _ in range(WARM_UP_TURNS + TURNS):
            for library, side in sides.items():
                print(file=side.stdin, flush=True)
                rates[library].append(float(side.stdout.readline()))
    return {library: statistics.mean(rates[library][WARM_UP_TURNS:]) for library in libraries}


def compare(earlier: Path, seconds: float) -> None:
    until = time.monotonic() + seconds
    libraries = [ROOT, earlier]
    ratios: list[float] = []
    while len(ratios) < MIN_ROUNDS or time.monotonic() < until:
        rates = measure_round(libraries)
        ratios.append(rates[ROOT] / rates[earlier])
        print(f"{rates[ROOT]:8.0f} / {rates[earlier]:.0f} writes a second = {ratios[-1]:.3f}")
        libraries.reverse()
    error = statistics.stdev(ratios) / len(ratios) ** 0.5
    print(f"now / earlier: {statistics.geometric_mean(ratios):.3f}, standard error {error:.3f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("commit")
    parser.add_argument("--window", type=int, default=100, help="writes in flight")
    parser.add_argument("--seconds", type=float, default=50.0, help="no round starts after this")
    parser.add_argument("--side", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.side:
        run_on_fastest_loop(write_on_request(options.window))
        return
    if not is_available(options.commit):
        parser.error(f"this checkout lacks the commit {options.commit}")
    print(describe())
    with TemporaryDirectory() as earlier:
        extract_library(options.commit, earlier)
        compare(Path(earlier), options.seconds)


if __name__ == "__main__":
    main()
