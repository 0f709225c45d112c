"""How long a fork takes, from several moments of a session.

Run it with `python -m tests.bench.fork [SECONDS]`: real ones, ten minutes if none are given. Four
sessions run side by side: on both backends, at ×1/10 and at ×1.
The floor to compare with is a fork with another seed, for which no state is kept.
"""

from __future__ import annotations

import asyncio
import time
from contextlib import AsyncExitStack

from raftviz.api.client import LabClient
from raftviz.api.lab import Lab
from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from tests.bench.machine import asked, describe

MOMENTS = 1.0, 0.9, 0.75, 0.55, 0.35, 0.15
"""Shares of the session, the latest first: a fork ends all that came after its moment."""


async def forked(lab: Lab, moment: str) -> float:
    begun = time.monotonic()
    answer = await lab.command(f"fork {moment}")
    assert answer.ok, answer.text
    return time.monotonic() - begun


async def live(lab: Lab, seconds: float) -> None:
    """Let a session go on at its own rate, up to this moment of the cluster's time."""
    assert (await lab.command("wait settled\nput x 1\nkill leader\nrestart all")).ok
    while not any(event.virtual_time >= seconds for event in await lab.next_events()):
        pass
    assert (await lab.command("freeze")).ok


async def measure(real: float) -> None:
    async with AsyncExitStack() as stack:
        sessions = {}
        for name, in_process in (("processes", False), ("in one process", True)):
            for rate in (0.1, 1.0):
                options = LabOptions(seed=7, rate=rate, in_process=in_process)
                lab = await (EmbeddedLab().start if in_process else LabClient.spawn)(options)
                stack.push_async_callback(lab.close)
                sessions[f"{name}, ×{rate:g}"] = lab, real * rate
        await asyncio.gather(*(live(*session) for session in sessions.values()))
        for name, (lab, seconds) in sessions.items():
            took = [await forked(lab, f"{share * seconds:.3f}s") for share in MOMENTS]
            told = [
                f"{share:.0%}: {duration:.1f} s"
                for share, duration in zip(MOMENTS, took, strict=True)
            ]
            without = await forked(lab, "now with seed 8")
            print(f"{name:22}{', '.join(told)} (without a state: {without:.1f} s)", flush=True)


def main() -> None:
    seconds = asked(__doc__, "SECONDS", float, 600.0)
    print(describe())
    asyncio.run(measure(seconds))


if __name__ == "__main__":
    main()
