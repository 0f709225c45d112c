"""A connection writes the same way on every Python and system, although their transports differ.

tests/windows also runs these tests, on Python 3.12, whose ``writelines`` would fail both.
"""

import asyncio
import selectors
import socket

import pytest

from raft.transport import Connection
from tests.support.deadline import DEADLINE

FRAMES = [b"frame %d" % number for number in range(10)]


@pytest.fixture
def run():
    """Run a coroutine with the selector of Windows, which raises if it watches a closed socket."""
    loop = asyncio.SelectorEventLoop(selectors.SelectSelector())
    yield lambda coroutine: loop.run_until_complete(asyncio.wait_for(coroutine, DEADLINE))
    loop.close()


@pytest.fixture
def sockets():
    ours, theirs = socket.socketpair()
    theirs.settimeout(DEADLINE)
    with ours, theirs:
        yield ours, theirs


async def connection_on(sock):
    """Return a connection, its transport, and a future for the reason why it closes."""
    loop = asyncio.get_running_loop()
    lost = loop.create_future()
    connection = Connection(lambda frame: None, lost.set_result)
    transport, _ = await loop.create_connection(lambda: connection, sock=sock)
    return connection, transport, lost


def test_a_frame_for_a_caller_that_has_just_left_is_dropped_quietly(run, sockets, caplog):
    ours, theirs = sockets

    async def main():
        connection, transport, lost = await connection_on(ours)
        theirs.close()
        transport.close()  # as asyncio does at the end of the stream, before `connection_lost`
        connection.send(b"too late", at_once=True)
        await lost

    run(main())
    assert caplog.text == ""


def test_all_frames_that_were_sent_before_the_close_arrive(run, sockets):
    ours, theirs = sockets

    async def main():
        connection, _, lost = await connection_on(ours)
        for frame in FRAMES:
            connection.send(frame)
        connection.close("done")
        await lost

    run(main())
    with theirs.makefile("rb") as received:
        assert received.read() == b"".join(FRAMES)
