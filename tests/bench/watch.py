"""For how long the real explorer shows things at its default settings, in real seconds.

Run it with `python -m tests.bench.watch [SEEDS]`; a seed takes about 200 s, and three run at once.
On server processes and 80×24 cells, each run watches the first election, writes once, presses `k`,
and writes to a leader that it has isolated. Every frame's chips and caption are noted as drawn.
"""

import asyncio
import time
from collections import defaultdict
from concurrent.futures import ProcessPoolExecutor
from contextlib import asynccontextmanager
from statistics import median

from raftviz.api.client import LabClient
from raftviz.api.flags import resolve_options
from raftviz.commands.language import CommandText
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.picture.cells.wires.traffic import traffic_of
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from tests.bench.machine import asked, describe

AT_ONCE = 3
"""A run mostly sleeps."""


class Watched(Explorer):
    """An explorer that notes when each message's chip and each caption are on screen."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, pace=FrameRate(), **options)
        self.chips = {}
        """By message: its flight, its look, and the real times of its first and last frame."""
        self.captions = []
        """The real time, the text and the simulated time of the event of each caption."""

    def draw(self):
        super().draw()
        now, state, cluster = time.monotonic(), self.state, self.panels.cluster
        if cluster.display and state.view.servers:
            for chip in traffic_of(cluster._frame(cluster._seating())).chips:
                for flight in chip.stands_for:
                    self.chips.setdefault(flight.message_id, [flight, chip.look, now, now])[3] = now
        line, item = state.caption.line, state.caption._item
        about = line and line.text, item.news.event.virtual_time if item else -1.0
        if not self.captions or self.captions[-1][1:] != about:
            self.captions.append((now, *about))

    async def until(self, condition):
        """Return the real seconds until a condition holds of the view."""
        began = time.monotonic()
        while not condition(self.state.view):
            await asyncio.sleep(0.02)
        return time.monotonic() - began


@asynccontextmanager
async def watched(options, lesson=None, size=(80, 24)):
    starting = asyncio.create_task(LabClient.spawn(options))
    app = Watched(starting, lesson)
    try:
        async with app.run_test(size=size) as pilot:
            yield app, pilot
            app._ticks.stop()  # run_test removes the screens before it stops the timers
    finally:
        await (await starting).close()


def is_quiet(view):
    logs = {
        (server.log.last_index, server.commit_index)
        for server in view.servers.values()
        if server.process.alive
    }
    return view.leader and len(logs) == 1 and min(*logs) > 0 and not view.flights


def note_hops(app, figures):
    """Note how long each message was visible, and how late the caption of each hop was."""
    for flight, look, first, last in app.chips.values():
        kind = kind_of(flight.message)
        is_routine = look.is_routine and kind is not MessageKind.HEARTBEAT
        figures["reply to a heartbeat" if is_routine else kind.value].append(last - first)
        if not look.is_routine:
            shown = (at for at, _, about in app.captions if about >= flight.sent - 1e-6)
            figures["caption's delay"].append(max(min(last, *shown) - first, 0.0))


async def run(seed, figures):
    async with watched(resolve_options({"seed": seed}, on_screen=True)) as (app, pilot):
        await app.until(is_quiet)
        await app.actions.commands.perform(CommandText("put x 1"))
        await app.until(lambda view: is_quiet(view) and view.servers[1].commit_index > 1)
        note_hops(app, figures)
        leader = app.state.view.leader
        await pilot.press("k")
        seconds = await app.until(lambda view: view.leader not in (None, leader))
        figures["from k to the new leader"].append(seconds)
        await app.until(is_quiet)
        await pilot.press("i")
        app.actions.run(f"put x 2 @{app.state.view.leader}")
        seconds = await app.until(lambda view: view.operations[1:] and view.operations[1].outcome)
        figures["write to an isolated leader"].append(seconds)


def measure(seed):
    figures = defaultdict(list)
    asyncio.run(run(seed, figures))
    return figures


def main():
    seeds = range(1, asked(__doc__, "seeds", int, 20) + 1)
    figures = defaultdict(list)
    with ProcessPoolExecutor(AT_ONCE) as pool:
        for seed, measured in zip(seeds, pool.map(measure, seeds), strict=True):
            for name, values in measured.items():
                figures[name] += [(value, seed) for value in values]
    print(describe())
    for name, values in figures.items():
        (low, low_seed), (high, high_seed) = min(values), max(values)
        print(
            f"{name:28} min {low:5.2f} (seed {low_seed:2})  "
            f"median {median(value for value, _ in values):5.2f}  "
            f"max {high:5.2f} (seed {high_seed:2})  of {len(values)}"
        )


if __name__ == "__main__":
    main()
