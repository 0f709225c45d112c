"""Records the README's animation: five server processes lose their leader and elect another.

It plays in real time, at the default settings.
Run ``python -m tests.docs.animation [FILE]``. The default is ``docs/images/election.svg``.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable
from pathlib import Path

from raftviz.api.client import LabClient
from raftviz.api.flags import resolve_options
from raftviz.commands.language import CommandText
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.screenshot import rows_of
from raftviz.tui.output.svg import Rows
from tests.docs.animated_svg import encode

FILE = Path(__file__).parents[2] / "docs" / "images" / "election.svg"
TITLE = "raftviz: the leader of five Raft servers is killed, and the others elect a new one"
SIZE = (120, 30)
FRAME = 0.1
"""Seconds for which the animation shows a frame."""
BEFORE, AFTER = 20, 10
"""Frames before the leader is killed, and after all survivors have committed in the new term."""
WITHIN = 120.0


async def record() -> tuple[list[Rows], int]:
    """Return the frames, and the index of the first one that shows the new leader."""
    lab = asyncio.create_task(LabClient.spawn(resolve_options({"seed": 7}, on_screen=True)))
    app = Explorer(lab)
    frames: list[Rows] = []
    loop = asyncio.get_running_loop()

    async def capture_until(holds: Callable[[], object]) -> None:
        """Add one frame for each ``FRAME`` of real time; a late frame is repeated."""
        began, first = loop.time(), len(frames)
        while not holds():
            app.frame()
            app.panels.repaint()
            count = first + int((loop.time() - began) / FRAME) + 1
            frames.extend([rows_of(app)] * (count - len(frames)))
            await asyncio.sleep(max(began + (count - first) * FRAME - loop.time(), 0.01))

    def has_committed(index: int) -> bool:
        alive = [server for server in app.state.view.servers.values() if server.alive]
        return bool(alive) and all(server.commit_index >= index for server in alive)

    try:
        async with asyncio.timeout(WITHIN), app.run_test(size=SIZE):
            await capture_until(lambda: has_committed(1))
            await app.actions.perform(CommandText("put x 1"))
            await capture_until(lambda: has_committed(2))
            frames.clear()
            await capture_until(lambda: len(frames) >= BEFORE)
            app.actions.press("kill")
            await capture_until(lambda: app.state.view.term > 1 and app.state.view.leader)
            elected = len(frames)
            await capture_until(lambda: has_committed(3))
            end = len(frames) + AFTER
            await capture_until(lambda: len(frames) >= end)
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
