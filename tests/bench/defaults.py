"""What the screen costs at the default settings, and how soon it shows the first leader.

    python -m tests.bench.defaults [--against PROGRAM] [--seeds 3] [--seconds 15]

For each seed, the real explorer runs in a terminal of 80×24 cells and in one of 120×30. Its share
of a core is measured for `--seconds` while the cluster is idle, and as long again from `k`, which
covers an election. The medians of the seeds are reported. With `--against`, another `raftviz` runs
at the same time, so that whatever else the machine does hits both.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from statistics import median

import psutil

from tests.bench.idle import seconds_used
from tests.bench.machine import describe
from tests.support.terminal import Program

SIZES = (80, 24), (120, 30)
SETTLING = 5.0
"""The real seconds from the first leader until the cluster is idle."""


def share_of_core(explorer: Program, seconds: float) -> float:
    """Return the percentage of a core that the screen's process uses in the next seconds."""
    screen = [psutil.Process(explorer.process.pid)]
    before, began = seconds_used(screen), time.monotonic()
    explorer.idle(seconds)
    return 100 * (seconds_used(screen) - before) / (time.monotonic() - began)


def measure(program: Path, size: tuple[int, int], seed: int, seconds: float) -> dict[str, float]:
    """Return the figures of one run, which ignores the user's settings."""
    with tempfile.TemporaryDirectory() as empty:
        explorer = Program(str(program), "--seed", str(seed), size=size, XDG_CONFIG_HOME=empty)
        try:
            servers = explorer.until(lambda: explorer.shows("5 of 5 up"))
            leader = explorer.until(lambda: explorer.shows("leader S"))
            explorer.idle(SETTLING)
            idle = share_of_core(explorer, seconds)
            explorer.press("k")
            return {
                "five servers after, s": servers - explorer.started,
                "a leader after, s": leader - explorer.started,
                "idle, % of a core": idle,
                "from k, % of a core": share_of_core(explorer, seconds),
            }
        finally:
            explorer.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("--against", type=Path, help="another raftviz program, to compare with")
    parser.add_argument("--seeds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=15.0)
    options = parser.parse_args()
    if options.against and not options.against.is_file():
        parser.error(f"{options.against} is not a program")
    programs = [Path(sys.executable).with_name("raftviz"), *filter(None, [options.against])]
    print(describe())
    print(f"{'':32}{'this':>8}" + f"{'other':>8}{'ratio':>8}" * (len(programs) - 1))
    for size in SIZES:
        run = partial(measure, size=size, seconds=options.seconds)
        with ThreadPoolExecutor() as threads:
            seeds = range(1, options.seeds + 1)
            rounds = [list(threads.map(partial(run, seed=seed), programs)) for seed in seeds]
        for row in rounds[0][0]:
            sides = zip(*rounds, strict=True)
            this, *others = (median(rows[row] for rows in side) for side in sides)
            compared = "".join(f"{other:8.1f}{this / other:8.2f}" for other in others)
            print(f"{size[0]:>3}×{size[1]}  {row:24}{this:8.1f}{compared}", flush=True)


if __name__ == "__main__":
    main()
