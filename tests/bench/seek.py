"""How long it takes to go to any moment of a recording, and to the event before it.

printf 'load 10/s\\nwait 3600s\\n' | raftviz run - --in-process --record hour.raftviz
python -m tests.bench.seek hour.raftviz
"""

from __future__ import annotations

import argparse
import asyncio
import gc
import random
import time
from pathlib import Path

from raftviz.lab.launch.playback import RecordedLab
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel
from tests.bench.machine import describe, quantile


async def run(recording: Path, times: int) -> None:
    state = ScreenState()
    travel = TimeTravel(state)
    travel.lab = await RecordedLab.open(recording)
    state.live.fold(await travel.lab.next_events())
    jumps: list[float] = []
    steps: list[float] = []
    for event in random.Random(1).choices(range(travel.position), k=times):
        for goal, took in ((event, jumps), (event - 1, steps)):
            began = time.perf_counter()
            await travel.seek(goal)
            took.append(1000 * (time.perf_counter() - began))
    for name, took in (("to any event", jumps), ("to the one before it", steps)):
        print(f"{name}: median {quantile(sorted(took), 0.5):.0f} ms, max {max(took):.0f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("recording", type=Path)
    parser.add_argument("--times", type=int, default=50)
    options = parser.parse_args()
    print(describe())
    gc.freeze()  # as the program does
    gc.set_threshold(10_000)
    asyncio.run(run(options.recording, options.times))


if __name__ == "__main__":
    main()
