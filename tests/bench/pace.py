"""How much faster than real time a lab runs at full speed: with processes, and within one.

Run it with `python -m tests.bench.pace [SECONDS]`, of the cluster's time.
"""

from __future__ import annotations

import asyncio
import time
from contextlib import closing

from raftviz.api.lab import Lab
from raftviz.api.options import LabOptions
from raftviz.lab.backends.launcher import start_launcher
from raftviz.lab.launch.batch import run_batch
from tests.bench.machine import asked, describe

CASES = {
    "5 idle servers": (5, ""),
    "5 servers, load 100/s": (5, "load 100/s"),
    "25 idle servers": (25, ""),
}


def reached(servers: int, command: str, seconds: float, *, in_process: bool) -> float:
    """Return how many seconds of the cluster pass in one."""

    async def measure(lab: Lab) -> float:
        for text in ("run until leader != 0", "thaw", command):
            if text:
                answer = await lab.command(text)
                assert answer.ok, answer.text
        began = time.monotonic()
        await asyncio.sleep(seconds)  # of simulated time
        return seconds / (time.monotonic() - began)

    options = LabOptions(servers=servers, seed=1, in_process=in_process)
    if in_process:
        return asyncio.run(run_batch(options, measure))
    with closing(start_launcher()) as forks:
        return asyncio.run(run_batch(options, measure, forks))


def main() -> None:
    seconds = asked(__doc__, "SECONDS", float, 10.0)
    print(describe())
    print(f"{seconds:g} s of the cluster's time, times real time")
    for name, (servers, command) in CASES.items():
        there, here = (reached(servers, command, seconds, in_process=p) for p in (False, True))
        print(f"{name:24} processes ×{there:5.1f}   in one process ×{here:5.1f}")


if __name__ == "__main__":
    main()
