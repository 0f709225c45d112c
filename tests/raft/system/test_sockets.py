"""A loopback connection admits only processes that can read the address file."""

import asyncio
import struct

import pytest

from raft.system import sockets


class Echo(asyncio.Protocol):
    def __init__(self, accepted):
        self.received = asyncio.Queue()
        accepted.append(self)

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.received.put_nowait(data)


@pytest.fixture
async def listening(tmp_path):
    accepted, path = [], tmp_path / "address"
    server = await sockets.listen(path, lambda: Echo(accepted), over_tcp=True)
    yield path, accepted
    server.close()
    for connection in accepted:
        connection.transport.abort()
    await asyncio.sleep(0)


async def test_bytes_pass_in_both_directions_without_the_tokens(listening):
    path, accepted = listening
    client = await sockets.connect(path, lambda: Echo([]))
    client.transport.write(b"request")
    assert await accepted[0].received.get() == b"request"
    accepted[0].transport.write(b"reply")
    assert await client.received.get() == b"reply"
    client.transport.abort()


@pytest.mark.parametrize("sent", [b"", b"short", bytes(32), bytes(1000)])
async def test_a_client_without_the_token_gets_nothing(listening, sent, monkeypatch):
    path, accepted = listening
    monkeypatch.setattr(sockets, "HANDSHAKE_SECONDS", 0.01)
    (port,) = struct.unpack_from("!H", path.read_bytes())
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    writer.write(sent)
    (answer,) = await asyncio.gather(reader.read(), return_exceptions=True)
    writer.close()
    assert answer == b"" or isinstance(answer, ConnectionError)
    assert not accepted


async def test_a_server_without_the_token_is_refused(listening):
    path, _ = listening
    path.write_bytes(path.read_bytes()[:-32] + bytes(32))
    with pytest.raises(OSError, match="another program"):
        await sockets.connect(path, asyncio.Protocol)


async def test_a_damaged_address_file_is_refused(tmp_path):
    (tmp_path / "address").write_text("?")
    with pytest.raises(OSError, match="holds no address"):
        await sockets.connect(tmp_path / "address", asyncio.Protocol)
