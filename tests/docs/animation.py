"""Records the README's animation: five server processes lose their leader and elect another.

Run ``python -m tests.docs.animation [FILE]``. The default is ``docs/images/election.svg``.
"""

from __future__ import annotations

import asyncio
import sys
from pathlib import Path

from raft.core.events import Role
from raftviz.api.client import LabClient
from raftviz.api.options import LabOptions
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.screenshot import rows_of
from raftviz.tui.output.svg import Rows
from tests.docs.animated_svg import encode

FILE = Path(__file__).parents[2] / "docs" / "images" / "election.svg"
TITLE = "raftviz: the leader of five Raft servers is killed, and the others elect a new one"
SIZE = (120, 30)
FRAME = 0.1
"""Seconds for which the animation shows a frame."""
RATE, ELECTION_RATE = 1 / 20, 1 / 100
"""Time slows down for the election, so that each message can be followed."""
LEAD = 0.015
"""Simulated seconds before the first election timeout at which time slows down."""
BEFORE, AFTER = 20, 15
"""Frames before the leader is killed, and after all survivors have committed in the new term."""
WITHIN = 120.0


async def record() -> tuple[list[Rows], int]:
    """Return the frames, and the index of the first one that shows the new leader."""
    lab = asyncio.create_task(LabClient.spawn(LabOptions(seed=7, rate=RATE)))
    app = Explorer(lab)
    frames: list[Rows] = []
    loop = asyncio.get_running_loop()

    async def capture() -> None:
        due = loop.time() + FRAME
        app.frame()
        app.panels.repaint()
        frames.append(rows_of(app))
        await asyncio.sleep(max(due - loop.time(), 0.01))

    def has_committed(index: int) -> bool:
        alive = [server for server in app.state.view.servers.values() if server.alive]
        return bool(alive) and all(server.commit_index >= index for server in alive)

    def time_to_election() -> float:
        followers = [one for one in app.state.view.servers.values() if one.role is Role.FOLLOWER]
        return min(one.timer_deadline for one in followers if one.alive) - app.state.virtual

    try:
        async with asyncio.timeout(WITHIN), app.run_test(size=SIZE):
            while not has_committed(1):
                await capture()
            await app.actions.perform("put x 1")
            while not has_committed(2):
                await capture()
            frames.clear()
            for _ in range(BEFORE):
                await capture()
            await app.actions.perform("kill leader")
            while app.state.view.term == 1 and time_to_election() > LEAD:
                await capture()
            await app.actions.perform(f"rate {ELECTION_RATE}")
            while app.state.view.leader is None:
                await capture()
            elected = len(frames)
            while app.state.view.commit_index < 3:
                await capture()
            await app.actions.perform(f"rate {RATE}")
            while not has_committed(3):
                await capture()
            for _ in range(AFTER):
                await capture()
    finally:
        await (await lab).close()
    return frames, elected


def main() -> None:
    file = Path(sys.argv[1]) if len(sys.argv) > 1 else FILE
    frames, elected = asyncio.run(record())
    file.write_text(encode(frames, FRAME, title=TITLE, still=elected), encoding="utf-8")
    print(f"wrote {file}: {len(frames)} frames, {file.stat().st_size // 1000} kB")


if __name__ == "__main__":
    main()
