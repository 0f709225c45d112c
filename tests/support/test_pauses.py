"""The clock of the library's tests counts the loop's waits, but neither its work nor its pauses."""

import asyncio
import socket
import time

import pytest

from tests.support.pauses import LONGEST_STEP, LONGEST_TURN

pytestmark = pytest.mark.usefixtures("steady_clock")

TIMEOUT = 2 * LONGEST_STEP
STALL = 2 * LONGEST_STEP
ROUND_TRIPS = 3


async def test_a_slow_exchange_on_one_loop_does_not_time_out():
    loop = asyncio.get_running_loop()
    sender, receiver = socket.socketpair()
    with sender, receiver:
        receiver.setblocking(False)
        async with asyncio.timeout(TIMEOUT):
            for _ in range(ROUND_TRIPS):
                loop.call_soon(time.sleep, STALL)
                loop.call_soon(sender.send, b"x")
                assert await loop.sock_recv(receiver, 1) == b"x"


async def test_a_timer_fires_while_the_loop_polls():
    fired = asyncio.Event()
    asyncio.get_running_loop().call_later(10 * LONGEST_TURN, fired.set)
    while not fired.is_set():
        await asyncio.sleep(0)


async def test_the_clock_is_never_faster_than_the_real_one():
    """Threads and other processes get at least the time that a timeout allows them."""
    start = time.monotonic()
    await asyncio.sleep(TIMEOUT)
    assert time.monotonic() - start >= TIMEOUT - LONGEST_TURN
