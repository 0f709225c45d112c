"""What it costs to check and to record each event of a cluster: idle, busy, and in chaos.

Run it with `python -m tests.bench.judging [SECONDS]`: so much of the cluster's time is looked at.
"""

from __future__ import annotations

import asyncio
import io
import time
from collections.abc import Callable

from raftviz.api.lab import Lab
from raftviz.api.options import LabOptions
from raftviz.diagnosis.checker import Checker
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import Event
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import Recorder
from raftviz.script.parser import read_script
from raftviz.script.runner import ScriptRunner, Transcript
from tests.bench.machine import asked, describe

Look = Callable[[Event, ClusterView], object]
TIMES = 3
CLUSTERS = {"idle": "", "busy": "load 100/s", "chaos": "load 20/s\nchaos on seed 7"}


class Listener(ScriptRunner):
    """Keeps all events of its script."""

    heard: list[Event]

    def _on_event(self, event: Event) -> None:
        self.heard.append(event)
        super()._on_event(event)


def events(script: str) -> list[Event]:
    async def play(lab: Lab) -> list[Event]:
        listener = Listener(lab, read_script(script.encode(), 5), Transcript(io.StringIO()))
        listener.heard = []
        await listener.play()
        return listener.heard

    return asyncio.run(run_batch(LabOptions(seed=7, in_process=True), play))


def cost(happened: list[Event], make: Callable[[], Look]) -> float:
    """Return the processor time of looking at all events, at the best of a few times."""

    def once() -> float:
        look, view = make(), ClusterView()
        begun = time.process_time()
        for event in happened:
            view.apply(event)
            look(event, view)
        return time.process_time() - begun

    return min(once() for _ in range(TIMES))


def main() -> None:
    seconds = asked(__doc__, "SECONDS", float, 20.0)
    print(describe())
    print("cluster, events a second, µs to judge and to record one, recording's share of a core")
    for name, doing in CLUSTERS.items():
        happened = events(f"wait settled\n{doing}\nwait {seconds}s")
        folding = cost(happened, lambda: lambda event, view: None)
        looks = (lambda: Checker().apply, lambda: Recorder().add)
        spent = [cost(happened, look) - folding for look in looks]
        rate = len(happened) / happened[-1].virtual_time
        each = "".join(f"{1e6 * duration / len(happened):6.1f}" for duration in spent)
        print(f"{name:6}{rate:6.0f}{each}{100 * spent[-1] / happened[-1].virtual_time:6.1f} %")


if __name__ == "__main__":
    main()
