"""Connections between the processes of one user, addressed by a path in a private directory.

The path is a Unix socket where the system has them. Elsewhere it is a file that names a loopback
port and two random tokens. Any local user can connect to that port, so the client must first send
one token. The server answers with the other, which proves that no other process has taken over the
port of a server that has exited.
"""

from __future__ import annotations

import asyncio
import errno
import hmac
import secrets
import socket
import stat
import struct
import sys
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from raft.system import files, private

HAS_UNIX_SOCKETS = sys.platform != "win32"
"""Whether asyncio supports Unix sockets on this system."""
MAX_UNIX_PATH = 103
"""The longest path of a Unix socket, in bytes, that every system supports."""
HANDSHAKE_SECONDS = 10.0
"""The real seconds that each end of a loopback connection waits for the other's token."""

_LOOPBACK = "127.0.0.1"
_TOKEN_BYTES = 32
_ADDRESS = struct.Struct(f"!H{_TOKEN_BYTES}s{_TOKEN_BYTES}s")
"""The content of an address file: the port, the client's token and the server's token."""

_Protocol = TypeVar("_Protocol", bound=asyncio.Protocol)


async def listen(
    path: Path, new_protocol: Callable[[], asyncio.Protocol], *, over_tcp: bool = False
) -> asyncio.Server:
    """Accept connections from processes that may read ``path``. Raises OSError."""
    loop = asyncio.get_running_loop()
    if HAS_UNIX_SOCKETS and not over_tcp:
        return await loop.create_unix_server(new_protocol, str(path))
    expected, answer = secrets.token_bytes(_TOKEN_BYTES), secrets.token_bytes(_TOKEN_BYTES)
    server = await loop.create_server(lambda: _Gate(expected, answer, new_protocol), _LOOPBACK, 0)
    try:
        _write_address(path, server.sockets[0].getsockname()[1], expected, answer)
    except OSError:
        server.close()
        raise
    return server


async def connect(path: Path, new_protocol: Callable[[], _Protocol]) -> _Protocol:
    """Connect to the process that listens at ``path``, in either way. Raises OSError."""
    loop = asyncio.get_running_loop()
    if (address := _read_address(path)) is None:
        return (await loop.create_unix_connection(new_protocol, str(path)))[1]
    port, token, expected = address
    connection = socket.socket()
    try:
        connection.setblocking(False)
        async with asyncio.timeout(HANDSHAKE_SECONDS):
            await loop.sock_connect(connection, (_LOOPBACK, port))
            await loop.sock_sendall(connection, token)
            answer = b""
            while (missing := _TOKEN_BYTES - len(answer)) and (
                more := await loop.sock_recv(connection, missing)
            ):
                answer += more
        if not hmac.compare_digest(answer, expected):
            raise OSError(errno.ECONNREFUSED, "another program listens on its port")
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return (await loop.create_connection(new_protocol, sock=connection))[1]
    except BaseException:
        connection.close()
        raise


def _write_address(path: Path, port: int, client_token: bytes, server_token: bytes) -> None:
    unfinished = path.with_suffix(".new")
    with open(private.create(unfinished), "wb") as file:
        file.write(_ADDRESS.pack(port, client_token, server_token))
    files.replace(unfinished, path)


def _read_address(path: Path) -> tuple[int, bytes, bytes] | None:
    """Return the content of an address file, or None if ``path`` is not a file. Raises OSError."""
    if not stat.S_ISREG(path.stat().st_mode):
        return None
    try:
        return _ADDRESS.unpack(path.read_bytes())
    except struct.error:
        raise OSError(errno.EINVAL, "the file holds no address") from None


class _Gate(asyncio.Protocol):
    """Hands a connection to the real protocol once the client has sent its token."""

    _transport: asyncio.Transport
    _timeout: asyncio.TimerHandle

    def __init__(
        self, expected: bytes, answer: bytes, new_protocol: Callable[[], asyncio.Protocol]
    ) -> None:
        self._expected = expected
        self._answer = answer
        self._new_protocol = new_protocol
        self._received = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport
        self._timeout = asyncio.get_running_loop().call_later(HANDSHAKE_SECONDS, transport.abort)

    def data_received(self, data: bytes) -> None:
        self._received += data
        if len(self._received) < _TOKEN_BYTES:
            return
        self._timeout.cancel()
        if not hmac.compare_digest(self._received, self._expected):
            self._transport.abort()
            return
        self._transport.write(self._answer)
        protocol = self._new_protocol()
        self._transport.set_protocol(protocol)
        protocol.connection_made(self._transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._timeout.cancel()
