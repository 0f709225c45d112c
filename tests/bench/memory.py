"""Whether the memory of the explorer and all its processes levels off under load.

Run it with `python -m tests.bench.memory [MINUTES]`, of simulated time. The explorer runs five
server processes under `load 100/s`, at full speed and 160×48 cells. After each minute, it prints
the proportional set size of each process in MB, oldest first, and the CPU time so far. The lab's
second process is its zygote, and all but five servers belong to checkpoint clusters. Linux only.
"""

from __future__ import annotations

import re
import tempfile
from contextlib import closing, suppress
from functools import partial

import psutil

from tests.bench.idle import seconds_used
from tests.bench.machine import asked, describe
from tests.support.terminal import Explorer

CLOCK = re.compile(r"(\d+)\.\d+ s\b")
"""The simulated time in the header."""
POLL_SECONDS = 0.5


def minutes_shown(explorer: Explorer) -> int:
    """Return how many minutes the clock in the header shows."""
    assert explorer.process.poll() is None, explorer.shown
    header, *_ = explorer.shown.splitlines()
    clock = CLOCK.search(header)
    return int(clock[1]) // 60 if clock else 0


def report(minute: int, explorer: Explorer) -> None:
    parts = []
    total_megabytes = cpu_seconds = 0.0
    for kind, processes in explorer.processes().items():
        sizes = []
        for process in sorted(processes, key=psutil.Process.create_time):
            with suppress(psutil.Error):  # a checkpoint cluster has ended
                sizes.append(process.memory_full_info().pss / 1e6)
                cpu_seconds += seconds_used([process])
        total_megabytes += sum(sizes)
        parts.append(f"{kind} {' '.join(f'{size:.1f}' for size in sizes)}")
    totals = f"minute {minute:2}: {total_megabytes:.0f} MB, CPU {cpu_seconds:.0f} s"
    print(totals, *parts, sep="; ", flush=True)


def main() -> None:
    minutes = asked(__doc__, "MINUTES", int, 30)
    print(describe())
    with (
        tempfile.TemporaryDirectory() as settings,
        closing(Explorer("--seed", "1", "--rate", "1", XDG_CONFIG_HOME=settings)) as explorer,
    ):
        explorer.until(partial(explorer.shows, "leader S"))
        explorer.press(":load 100/s\r")
        explorer.until(partial(explorer.shows, "load 100/s put"))
        explorer.press(":rate max\r")
        for minute in range(minutes + 1):
            while minutes_shown(explorer) < minute:
                explorer.idle(POLL_SECONDS)
            report(minute, explorer)


if __name__ == "__main__":
    main()
