"""A request times out even if the loop fires its timer a clock tick early."""

import asyncio

import pytest

from raft import NoLeaderError, Raft
from raft.deterministic.loop import simulate

TIMEOUT = 0.3
ROUNDING_ERROR = 1e-12


def test_a_request_times_out_just_after_another_timer():
    async def main():
        async with Raft({1: "127.0.0.1:7001"}, "test", b"s" * 32) as raft:
            asyncio.get_running_loop().call_later(TIMEOUT - ROUNDING_ERROR, lambda: None)
            await raft.propose(b"", TIMEOUT)

    with pytest.raises(NoLeaderError):
        simulate(main())
