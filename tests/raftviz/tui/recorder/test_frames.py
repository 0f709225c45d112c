"""The recorder that runs an explorer on a simulated clock."""

import asyncio

from raftviz.tui.recorder.frames import frame_recorder


def test_closing_cancels_a_task_that_still_waits():
    with frame_recorder(0.1) as recorder:
        waiting = recorder.loop.create_task(asyncio.Event().wait())
        recorder.advance()
    assert waiting.cancelled()
