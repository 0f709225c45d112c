"""From the command to five live servers on the screen, and to the first leader, at real-time rate.

And from `restart 3` until that server answers; and all of `raftviz run figure-8`.
Run it with `python -m tests.bench.start [TIMES]`.
"""

from __future__ import annotations

import asyncio
import subprocess
import sys
import time
from statistics import median

from raftviz.api.client import LabClient
from raftviz.api.options import LabOptions
from tests.bench.machine import asked, describe, spread
from tests.support.terminal import Explorer


def once(method: str) -> tuple[float, float]:
    """Start the explorer; return seconds to five servers, and to a leader, on the screen."""
    explorer = Explorer("--rate", "1", RAFTVIZ_START_METHOD=method)
    try:
        servers = explorer.until(lambda: all(f"S{n}" in explorer.shown for n in range(1, 6)))
        leader = explorer.until(lambda: "leader S" in explorer.shown)
        return servers - explorer.started, leader - explorer.started
    finally:
        explorer.close()


async def restarts(times: int) -> list[float]:
    """Return the seconds of each restart: it is answered when the server has told its state."""
    lab, took = await LabClient.spawn(LabOptions(seed=1)), []
    try:
        for _ in range(times):
            await lab.command("wait settled\nkill 3")
            began = time.monotonic()
            assert (await lab.command("restart 3")).ok
            took.append(time.monotonic() - began)
    finally:
        await lab.close()
    return took


def scenario(*options: str) -> float:
    """Return the seconds of playing Figure 8, from the command to its end."""
    began = time.monotonic()
    command = [sys.executable, "-m", "raftviz", "run", "figure-8", *options]
    subprocess.run(command, check=True, capture_output=True)
    return time.monotonic() - began


def main() -> None:
    times = asked(__doc__, "TIMES", int, 10)
    pairs = [(once("fork"), once("spawn")) for _ in range(times)]
    measured, spawned = [fork for fork, _ in pairs], [spawn[0] for _, spawn in pairs]
    ratio = median(spawned) / median(servers for servers, _ in measured)
    print(describe())
    print(f"{times} starts (files cached; the first one {1000 * measured[0][1]:.0f} ms)")
    print(f"five servers on the screen   {spread([servers for servers, _ in measured])}")
    print(f"the same without fork        {spread(spawned)}: {ratio:.2f} times as long")
    print(f"a leader on the screen       {spread([leader for _, leader in measured])}")
    print(f"restart 3                    {spread(asyncio.run(restarts(times)))}")
    for name, options in (("on processes", ()), ("in one process", ("--in-process",))):
        print(f"figure-8 {name:20}{spread([scenario(*options) for _ in range(times)])}")


if __name__ == "__main__":
    main()
