"""A peer's reset harms neither a listening socket nor the cleanup of a connection."""

import asyncio
import socket
import struct
import sys

import pytest

from raft.system.loop import run_loop
from tests.support.deadline import DEADLINE

windows_only = pytest.mark.skipif(sys.platform != "win32", reason="only Windows has a proactor")


async def greet(reader, writer):
    writer.write(b"hello")
    writer.close()


async def greeting_of(server):
    reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
    try:
        return await asyncio.wait_for(reader.read(), DEADLINE)
    finally:
        writer.close()
        await writer.wait_closed()


def test_a_server_closes_after_its_peer_has_reset_the_connection(caplog):
    async def main():
        accepted, lost = asyncio.Event(), asyncio.Event()

        class Watcher(asyncio.Protocol):
            def connection_made(self, transport):
                accepted.set()

            def connection_lost(self, exc):
                lost.set()

        server = await asyncio.get_running_loop().create_server(Watcher, "127.0.0.1", 0)
        with socket.create_connection(server.sockets[0].getsockname()) as peer:
            await accepted.wait()
            linger = struct.pack("HH" if sys.platform == "win32" else "ii", 1, 0)
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
        await lost.wait()
        server.close()
        await asyncio.wait_for(server.wait_closed(), DEADLINE)

    run_loop(main())
    assert caplog.text == ""


# Wine does not report resets as Windows does, so these tests inject Windows' errors.


@windows_only
@pytest.mark.parametrize("code", [64, 10054])
def test_a_reset_before_the_accept_leaves_the_listener_open(monkeypatch, code):
    accept, errors = asyncio.IocpProactor.accept, [OSError(None, "reset", None, code)]

    def accept_or_fail(proactor, listener):
        if not errors:
            return accept(proactor, listener)
        failed = asyncio.get_running_loop().create_future()
        failed.set_exception(errors.pop())
        return failed

    async def main():
        async with await asyncio.start_server(greet, "127.0.0.1", 0) as server:
            return await greeting_of(server)

    monkeypatch.setattr(asyncio.IocpProactor, "accept", accept_or_fail)
    assert run_loop(main()) == b"hello"
    assert errors == []


@windows_only
def test_a_failed_shutdown_logs_nothing_at_either_end(monkeypatch, caplog):
    def fail(connection, how):
        raise OSError(None, "reset", None, 10054)

    async def main():
        async with (
            asyncio.timeout(DEADLINE),
            await asyncio.start_server(greet, "127.0.0.1", 0) as server,
        ):
            return await greeting_of(server)

    monkeypatch.setattr(socket.socket, "shutdown", fail)
    assert run_loop(main()) == b"hello"
    assert caplog.text == ""
