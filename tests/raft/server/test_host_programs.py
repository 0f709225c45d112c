"""A server and its clients inside of programs that fork, or that run several event loops."""

import asyncio
import os
import socket
import stat
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from unittest.mock import Mock

import pytest

from raft import Config, Member, NoLeaderError, Raft, RaftError, Register, ServerConfig, Wal
from raft.system import tcp
from raft.transport import Identity, Listener, PeerLink
from tests.support.cluster import eventually, free_addresses
from tests.support.deadline import DEADLINE

SECRET = b"s" * 32


def member_in(directory, address):
    config = ServerConfig(Config(1, (1,), addresses=((1, address),)), "test", SECRET)
    return Member(config, Wal(directory, "test", 1), Register())


@contextmanager
def forked_worker():
    """Run a child that does nothing, from when it has started until the end of the block."""
    ours, theirs = socket.socketpair()
    if (child := os.fork()) == 0:
        theirs.send(b"started")
        theirs.recv(1)
        os._exit(0)
    with ours, theirs:
        ours.recv(1)
        try:
            yield
        finally:
            ours.send(b"end")
            os.waitpid(child, 0)


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
async def test_a_forked_worker_keeps_neither_the_lock_nor_the_port_nor_a_connection(tmp_path):
    [address] = free_addresses(1)
    first = member_in(tmp_path, address)
    with forked_worker():
        await first.__aenter__()
        async with Raft({1: address}, "test", SECRET) as client:
            events = client.events(1)
            await anext(events)
            with forked_worker():
                await first.__aexit__()
                with suppress(RaftError):
                    async with asyncio.timeout(DEADLINE):
                        async for _ in events:  # they end when the connection closes
                            pass
                async with member_in(tmp_path, address) as second:
                    assert (await second.members(DEADLINE)).voters == (1,)


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
async def test_a_worker_keeps_a_socket_with_the_number_of_a_closed_port(monkeypatch):
    monkeypatch.setattr(os.path, "samestat", lambda *_: True)  # as for sockets on macOS
    listener = Listener(Identity("test", 1, SECRET), Mock())
    with socket.socket() as unrelated:
        await listener.start("127.0.0.1:0")
        number = listener._server.sockets[0].fileno()
        listener.close()
        os.dup2(unrelated.fileno(), number)
    if (child := os.fork()) == 0:
        os._exit(0 if stat.S_ISSOCK(os.fstat(number).st_mode) else 1)
    os.close(number)
    assert os.waitpid(child, 0) == (child, 0)


async def test_a_client_refuses_a_second_event_loop(tmp_path):
    [address] = free_addresses(1)
    client = Raft({1: address}, "test", SECRET)
    async with member_in(tmp_path, address), client:
        await client.members(DEADLINE)
        requests = client.members(), client.propose(b"x"), client.wait(bool), client.__aenter__()
        for request in requests:
            with pytest.raises(RaftError, match="belongs to another event loop"):
                await asyncio.to_thread(asyncio.run, request)


def test_a_client_that_never_connected_keeps_its_timeout_in_a_second_event_loop():
    client = Raft({1: free_addresses(1)[0]}, "test", SECRET, sessions=False)

    async def give_up_early():
        request = asyncio.create_task(client.propose(b"x", 0.01))
        await asyncio.sleep(0)
        request.cancel()

    with ThreadPoolExecutor(1) as thread:
        thread.submit(asyncio.run, give_up_early()).result()
        with pytest.raises(NoLeaderError):
            thread.submit(asyncio.run, client.propose(b"x", 0.02)).result(DEADLINE)


@pytest.mark.skipif(not hasattr(socket, "TCP_USER_TIMEOUT"), reason="needs Linux")
async def test_the_system_gives_up_on_a_link_to_a_dead_host(tmp_path):
    [address] = free_addresses(1)
    async with member_in(tmp_path, address):
        link = PeerLink(Identity("test", 2, SECRET), 1, address)
        link.start()

        async def is_connected():
            return link.connected

        await eventually(is_connected, "the link opens")
        option = link._connection._socket.getsockopt
        assert option(socket.SOL_SOCKET, socket.SO_KEEPALIVE)
        assert option(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT) == tcp.DEAD_SECONDS * 1000
        link.close()


async def test_both_ends_of_a_connection_send_without_delay(tmp_path, monkeypatch):
    """On macOS, asyncio does not set TCP_NODELAY on accepted sockets."""
    monkeypatch.setattr(asyncio.base_events, "_set_nodelay", lambda _: None)
    ends = []
    monkeypatch.setattr(tcp, "keep_alive", ends.append)
    [address] = free_addresses(1)
    async with member_in(tmp_path, address), Raft({1: address}, "test", SECRET) as client:
        await client.members(DEADLINE)
        assert len(ends) >= 2
        assert all(end.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY) for end in ends)
