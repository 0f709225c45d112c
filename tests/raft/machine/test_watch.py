"""The watch on the event loop ends with the snapshots that it watches."""

import asyncio

from raft.machine.watch import Stalls


async def test_overlapping_snapshots_leave_no_timer(monkeypatch):
    loop = asyncio.get_running_loop()
    call_later, timers = loop.call_later, []

    def recorded(*arguments):
        timers.append(call_later(*arguments))
        return timers[-1]

    monkeypatch.setattr(loop, "call_later", recorded)
    stalls = Stalls(0.05)
    stalls.snapshot_began()
    stalls.snapshot_began()  # before the end of the first is reported
    stalls.snapshot_ended()
    assert [timer.cancelled() for timer in timers] == [True, True]
