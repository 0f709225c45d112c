"""Makes the picture of the README from the real program: five real servers on a real screen.

Run it with `python -m tests.raftviz.tui.picture [FILE]` (`tests/raftviz/tui/screen.svg` unless told
otherwise).
"""

from __future__ import annotations

import asyncio
import sys
import time
from collections.abc import Callable
from pathlib import Path

from raft.core.messages import AppendEntries
from raftviz.api.client import LabClient
from raftviz.api.options import LabOptions
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from raftviz.tui.output.screenshot import svg_of
from raftviz.tui.state.messages import progress

FILE = Path(__file__).with_name("screen.svg")
SIZE = (150, 44)
WITHIN = 30.0


def under_way(app: Explorer) -> bool:
    """Return whether the new leader's first entry has just begun its way."""
    messages = ((flight, flight.message) for flight in app.state.view.flights.values())
    return any(
        isinstance(message, AppendEntries)
        and message.entries
        and 0.2 < progress(flight, app.state.virtual) < 0.3
        for flight, message in messages
    )


async def take() -> str:
    """Let five servers replicate, then let two of them ask for votes at once, in slow motion."""
    lab = asyncio.create_task(LabClient.spawn(LabOptions(seed=4)))
    app = Explorer(lab, pace=FrameRate())
    async with app.run_test(size=SIZE) as pilot:
        view = app.state.view

        async def until(holds: Callable[[], object]) -> None:
            end = time.monotonic() + WITHIN
            while not holds():
                assert time.monotonic() < end, "the cluster did not come so far"
                await pilot.pause(0.02)

        await until(lambda: view.leader is not None and view.commit_index >= 1)
        for text in ("put x 1", "put y 2", "put colour blue"):
            await app.actions.perform(text)
        await until(lambda: all(server.commit_index >= 4 for server in view.servers.values()))
        await pilot.pause(1.0)  # until the last entry's arrival is seen no more
        others = [server for server in view.servers if server != view.leader]
        for text in ("rate 1/100", "kill leader", f"timeout {others[0]}", f"timeout {others[2]}"):
            answer = await app.actions.perform(text)
            assert answer.ok, f"{text}: {answer.text}"
        await until(lambda: view.leader is not None and under_way(app))
        app.frame()
        await pilot.pause()
        picture = svg_of(app)
    await (await lab).close()
    return picture


def main() -> None:
    file = Path(sys.argv[1]) if len(sys.argv) > 1 else FILE
    file.write_text(asyncio.run(take()) + "\n", encoding="utf-8")
    print(f"wrote {file}")


if __name__ == "__main__":
    main()
