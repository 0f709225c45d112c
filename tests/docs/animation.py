"""Records the README's animation: five servers lose their leader and elect another.

It plays in real time, at the default settings.
Run ``python -m tests.docs.animation [FILE]``. The default is ``docs/images/election.svg``.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from pathlib import Path

from raftviz.api.flags import resolve_options
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.picture.cells.svg import Rows
from raftviz.tui.explorer import Explorer
from raftviz.tui.recorder.frames import frame_recorder
from tests.docs.animated_svg import encode

FILE = Path(__file__).parents[2] / "docs" / "images" / "election.svg"
TITLE = "raftviz: the leader of five Raft servers is killed, and the others elect a new one"
SIZE = (120, 30)
FRAME = 0.1
"""Seconds for which the animation shows a frame."""
BEFORE, AFTER = 20, 10
"""Frames before the leader is killed, and after all survivors have committed in the new term."""


def record() -> tuple[list[Rows], int]:
    """Return the frames, and the index of the first one that shows the new leader."""
    options = resolve_options({"seed": 7, "in_process": True}, on_screen=True)
    frames: list[Rows] = []

    def capture() -> Rows:
        recorder.call(app.frame)
        return recorder.screen()

    def capture_until(holds: Callable[[], object]) -> None:
        frames.extend(recorder.frames(capture, holds))

    def has_committed(index: int) -> bool:
        alive = [server for server in app.state.view.servers.values() if server.process.alive]
        return bool(alive) and all(server.commit_index >= index for server in alive)

    with frame_recorder(FRAME) as recorder:
        lab = EmbeddedLab()
        app = Explorer(lab.start(options))
        recorder.open(app, SIZE)
        capture_until(lambda: has_committed(1))
        recorder.call(lambda: app.actions.run("put x 1"))
        capture_until(lambda: has_committed(2))
        frames.clear()
        capture_until(lambda: len(frames) >= BEFORE)
        recorder.call(lambda: app.actions.press("kill"))
        capture_until(lambda: app.state.view.term > 1 and app.state.view.leader)
        elected = len(frames)
        capture_until(lambda: has_committed(3))
        end = len(frames) + AFTER
        capture_until(lambda: len(frames) >= end)
        recorder.wait_until(recorder.loop.create_task(lab.close()).done)
    return frames, elected


def main() -> None:
    file = Path(sys.argv[1]) if len(sys.argv) > 1 else FILE
    frames, elected = record()
    file.write_text(encode(frames, FRAME, title=TITLE, still=elected), encoding="utf-8")
    print(f"wrote {file}: {len(frames)} frames, {file.stat().st_size // 1000} kB")


if __name__ == "__main__":
    main()
