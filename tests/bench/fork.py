"""How long it takes to begin again from moments of a session, with standbys and without.

Run it with `python -m tests.bench.fork [SECONDS]`, of the cluster's time: 60 are ten minutes at the
rate with which the explorer opens. The session is played at full speed, and then the standbys get
the time that they would have had meanwhile.
"""

from __future__ import annotations

import asyncio
import time

import psutil

from raftviz.lab.api import Lab, LabClient, LabOptions
from raftviz.lab.paced import PacedLab
from tests.bench.idle import seconds_used
from tests.bench.machine import asked, describe


async def rested() -> None:
    """Wait until nobody works any more."""
    # This process, and the laboratory's: servers come and go.
    processes, before = [psutil.Process(), *psutil.Process().children()], -1.0
    while (used := seconds_used(processes)) > before + 0.03:
        before = used
        await asyncio.sleep(5)


async def forked(lab: Lab, moment: str) -> float:
    begun = time.monotonic()
    answer = await lab.command(f"fork {moment}")
    assert answer.ok, answer.text
    return time.monotonic() - begun


async def measure(seconds: float, *, in_process: bool) -> str:
    options = LabOptions(seed=7, in_process=in_process)
    lab: Lab = await (PacedLab().start if in_process else LabClient.spawn)(options)
    try:
        await lab.command(
            f"wait settled\nput x 1\nkill leader\nrestart all\nwait until {seconds}s\nfreeze"
        )
        # No standby has another seed.
        told = [f"the end, without: {await forked(lab, 'now with seed 8'):.1f} s"]
        for share in (1.0, 0.55, 0.2):
            await rested()
            told.append(f"{share:.0%}: {await forked(lab, f'{share * seconds:.3f}s'):.1f} s")
        return ", ".join(told)
    finally:
        await lab.close()


def main() -> None:
    seconds = asked(__doc__, "SECONDS", float, 60.0)
    print(describe())
    for name, in_process in (("processes", False), ("in one process", True)):
        print(f"{name:16}{asyncio.run(measure(seconds, in_process=in_process))}", flush=True)


if __name__ == "__main__":
    main()
