"""A server that closes while it accepts leaves no socket for a later test to trip over."""

import asyncio
import gc
import socket


async def test_a_connection_accepted_just_before_the_server_closes_is_closed():
    loop = asyncio.get_running_loop()
    server = await loop.create_server(asyncio.Protocol, "127.0.0.1", 0)
    with socket.create_connection(server.sockets[0].getsockname()) as client:
        client.setblocking(False)
        before = asyncio.all_tasks()
        while not (accepting := asyncio.all_tasks() - before):
            await asyncio.sleep(0)
        server.close()
        await asyncio.wait(accepting)
        del accepting
        gc.collect(1)  # the young generations: the oldest holds the garbage of all earlier tests
        assert await loop.sock_recv(client, 1) == b""
