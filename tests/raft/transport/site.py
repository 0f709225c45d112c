"""A server that only listens and writes down what reaches it, for tests of connections."""

import asyncio
import contextlib
from collections.abc import AsyncIterator

import pytest

from raft.transport import Listener
from raft.wire.frames import ClientReply, Rejected
from tests.support.deadline import DEADLINE

SHORT_HANDSHAKE = 0.05
"""The listener's time limit for a handshake, in seconds, in tests that wait for it to expire."""
DRIPS_PER_HANDSHAKE = 20
"""Far fewer than the bytes of the frames and TLS records that the tests leave incomplete."""


async def drip_until_closed(end, send_byte):
    """Send bytes at the pace of the listener's clock, so that the host's speed does not matter."""
    async with asyncio.timeout(DEADLINE):
        while not end.closed:
            send_byte()
            await asyncio.sleep(SHORT_HANDSHAKE / DRIPS_PER_HANDSHAKE)


class News:
    """Something to wait for until a condition holds."""

    def __init__(self):
        self._happened = asyncio.Event()

    def happened(self, *_):
        self._happened.set()

    async def until(self, condition):
        async with asyncio.timeout(DEADLINE):
            while not condition():
                self._happened.clear()
                await self._happened.wait()


class Recorder(News):
    """What reaches the port of a server, by kinds."""

    def __init__(self, identity):
        super().__init__()
        self.attached, self.gone, self.messages = [], [], []
        self.requests, self.observers, self.controls, self.lost = [], [], [], []
        self.addresses = {}
        self.on_message = None
        self.listener = Listener(identity, self)

    async def start(self, address="127.0.0.1:0"):
        self.address = await self.listener.start(address)
        return self

    @property
    def connections(self):
        listener = self.listener
        return [*listener._unproven, *listener._callers, *listener._peer_connections.values()]

    def peer_attached(self, preamble):
        self.attached.append(preamble.src)
        self.addresses[preamble.src] = preamble.address
        self.happened()

    def peer_lost(self, peer):
        self.gone.append(peer)
        self.happened()

    def peer_message(self, message):
        self.messages.append(message)
        self.happened()
        if self.on_message:
            self.on_message(message)

    def client_request(self, connection, request):
        self.requests.append(request)
        connection.send(ClientReply(request.id, Rejected(self.answer(connection))))

    def answer(self, connection):
        return "only a test"

    def observer_attached(self, connection):
        self.observers.append(connection)
        self.happened()

    def control(self, connection, control):
        self.controls.append(control)
        self.happened()

    def connection_lost(self, connection):
        self.lost.append(connection)
        self.happened()


@pytest.fixture
async def cleanup() -> AsyncIterator[contextlib.AsyncExitStack]:
    """Take what is to be closed; at the end of the test all of it is, and every task over."""
    async with contextlib.AsyncExitStack() as stack:
        yield stack
    # Closing takes one more turn of the loop, and every transport says when it is closed.
    while len(asyncio.all_tasks()) > 1:
        await asyncio.sleep(0)
