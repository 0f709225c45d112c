"""Those who have come: connections that may send little, and who of them watches the same."""

from __future__ import annotations

import asyncio
import socket
import zlib
from collections.abc import Callable
from contextlib import suppress
from ssl import SSLContext
from typing import Any, Protocol, cast

from websockets.asyncio.server import ServerConnection, broadcast

MAX_RECEIVED = 32 * 1024
"""Bytes that are taken from a connection: hours of a page's signs of life."""
UNREAD = 64 * 1024
"""Bytes that the system keeps for a guest that does not read: a few pictures."""
SOON = 10.0
"""Seconds within which whoever connects must have asked for something, and read the answer."""


class ConnectionRegistry(Protocol):
    """Who lets visitors in."""

    def enter(self, visitor: GuestConnection) -> bool:
        """Tell whether there is room for one more connection."""

    def leave(self, visitor: GuestConnection) -> None:
        """Take note that a connection has ended."""


class GuestConnection(ServerConnection):
    """A connection that may send little, and that ends unless it is given time."""

    guest = ""
    """By which a browser that comes again is known: nobody votes twice."""
    alone = False
    """It wants the events of the cluster, and not the picture."""

    def __init__(
        self, reception: ConnectionRegistry, tls: SSLContext | None, *arguments: Any, **options: Any
    ) -> None:
        super().__init__(*arguments, **options)
        self._reception = reception
        self._tls = tls
        self._securing: asyncio.Task[None] | None = None
        self._early: list[bytes] | None = []
        """What has come before the connection began; None: it has begun."""
        self._heard = 0
        self._end: asyncio.TimerHandle | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Begin, or end at once if there is no room.

        TLS begins only here, so that its handshakes are counted and bounded like all else.
        """
        self.transport = cast(asyncio.Transport, transport)
        self.allow(SOON)
        if not self._reception.enter(self):
            self.transport.abort()
            return
        transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, UNREAD)
        if self._tls is None:
            self._begin(transport)
        else:
            self._securing = self.loop.create_task(self._secure(self._tls))

    async def _secure(self, tls: SSLContext) -> None:
        plain, secure = self.transport, None
        if not plain.is_closing():
            with suppress(OSError):
                secure = await self.loop.start_tls(plain, self, tls, server_side=True)
        if secure is None or plain.is_closing():
            self.connection_lost(None)
        else:
            self._begin(secure)

    def _begin(self, transport: asyncio.BaseTransport) -> None:
        early, self._early = self._early, None
        super().connection_made(transport)
        if early:
            super().data_received(b"".join(early))

    def allow(self, seconds: float | None) -> None:
        """End the connection after this time; None: only when it wants to."""
        if self._end is not None:
            self._end.cancel()
        self._end = None if seconds is None else self.loop.call_later(seconds, self.transport.abort)

    def connection_lost(self, exc: Exception | None) -> None:
        """End."""
        if self._early is None:
            super().connection_lost(exc)
        self.allow(None)
        self._reception.leave(self)

    def eof_received(self) -> None:
        """Hear that nothing more will come."""
        if self._early is None:
            super().eof_received()

    def data_received(self, data: bytes) -> None:
        """Hear a guest, but not for ever."""
        self._heard += len(data)
        if self._heard > MAX_RECEIVED:
            self.transport.abort()
        elif self._early is not None:
            self._early.append(data)
        else:
            super().data_received(data)


class Audience:
    """Guests who watch the same: each gets all of it once, and then what changes.

    Whoever has not read the last change when the next one comes misses it, and gets all anew. All
    are sent the same bytes.
    """

    def __init__(self) -> None:
        self._guests: dict[GuestConnection, bool] = {}
        """With each whether it has the last change."""
        self._told = ""

    def __len__(self) -> int:
        """Return how many watch."""
        return len(self._guests)

    def add(self, guest: GuestConnection) -> None:
        """Let a guest watch from the next change on."""
        self._guests[guest] = False

    def remove(self, guest: GuestConnection) -> None:
        """Let a guest go."""
        del self._guests[guest]

    def show(self, whole: Callable[[], bytes], change: bytes | None, told: str) -> None:
        """Send what has changed, or to those who lack something all; and ``told`` if it is new.

        Without a change, None, everybody needs all; one that is empty is not sent. Both go packed
        by zlib, and ``told`` as text.
        """
        is_new, self._told = told != self._told, told
        late = []
        current = []
        for guest, has_last in self._guests.items():
            if guest.transport.get_write_buffer_size():
                self._guests[guest] = False
            elif has_last and change is not None:
                current.append(guest)
            else:
                late.append(guest)
        if current and change:
            broadcast(current, zlib.compress(change))
        if late:
            broadcast(late, zlib.compress(whole()))
            self._guests.update(dict.fromkeys(late, True))
        if asked := [*current, *late] if is_new else late:
            broadcast(asked, told)
